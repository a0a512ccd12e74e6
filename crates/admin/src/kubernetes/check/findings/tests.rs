use vaultyard_model::Cluster;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::access_review::Act;
use vaultyard_target_kubernetes::apply::ApplyError;
use vaultyard_target_kubernetes::error::FieldConflict;
use vaultyard_target_kubernetes::kind::{Kind, NAMESPACE, VAULT_CLUSTER};

use super::super::facts::ExistingObject;
use super::*;
use vaultyard_runtime::document;

fn facts() -> Facts {
    let node = |zone: &str| Node { name: format!("node-{zone}"), zone: Some(zone.to_owned()) };
    Facts {
        missing: Vec::new(),
        existing: Vec::new(),
        held: Vec::new(),
        versions: Some(vec![version().to_owned()]),
        nodes: Some(["a", "b", "c"].map(node).into()),
        autoscales: false,
        classes: Some(vec![Class { name: "fast".to_owned(), is_default: true, grows: false }]),
        key_files: KeyFilesSeen::NotNeeded,
        absent_extras: Vec::new(),
        service_conflicts: Vec::new(),
        servers_exist: false,
        unfollowed: Vec::new(),
        grown: false,
    }
}

fn found(servers: &str, facts: &Facts) -> Vec<Finding> {
    found_in(&format!("servers: {{{servers}}}"), facts)
}

fn found_in(spec: &str, facts: &Facts) -> Vec<Finding> {
    let cluster = &cluster(spec);
    evaluate(
        &Wanted { cluster, installation: &[], workload: &[], takeover: crate::Takeover::Nothing },
        facts,
    )
}

fn cluster(spec: &str) -> Cluster {
    let text = format!(
        "apiVersion: {API_VERSION}\nkind: {KIND}\nmetadata: {{name: vault}}\n\
         spec: {{{spec}}}\n"
    );
    let document = document::parse("test", text, vaultyard_manifest::Target::Kubernetes);
    let Ok(document) = document else { panic!("the document is refused") };
    document.cluster
}

/// Returns the message of the only finding.
#[track_caller]
fn sentence(servers: &str, facts: &Facts) -> String {
    let all = found(servers, facts);
    assert_eq!(all.len(), 1, "{all:?}");
    assert!(all[0].bars());
    all[0].to_string()
}

fn seen(kind: Kind, ownership: ObjectOwnership) -> ExistingObject {
    ExistingObject { reference: Reference::within(kind, "vault", "vault"), ownership }
}

#[test]
fn nothing_is_in_the_way_of_a_cluster_that_fits() {
    assert_eq!(found("", &facts()), []);
    assert_eq!(found("zones: [a, c]", &facts()), []);
    assert_eq!(found("replicas: 5", &facts()), []);
}

#[test]
fn what_may_not_be_looked_at_is_not_held_against_it() {
    let hidden = vec![seen(NAMESPACE, ObjectOwnership::Hidden)];
    let facts = Facts { nodes: None, classes: None, versions: None, existing: hidden, ..facts() };
    assert_eq!(found("", &facts), []);
}

#[test]
fn a_node_without_a_zone_is_named() {
    let mut facts = facts();
    facts.nodes.as_mut().unwrap()[1].zone = None;
    let said = sentence("", &facts);
    assert!(said.starts_with("the node node-b has no label topology.kubernetes.io/zone"));
    assert_eq!(found("zones: [a, c]", &facts), [], "no server stands on it");
}

#[test]
fn a_zone_without_a_node_is_named_with_those_there_are() {
    let said = sentence("zones: [a, d]", &facts());
    assert!(said.contains("zone d") && said.contains("in the zones a, b, c"), "{said}");
}

#[test]
fn too_few_zones_are_counted() {
    let mut facts = facts();
    facts.nodes.as_mut().unwrap().truncate(2);
    let said = sentence("", &facts);
    assert!(said.starts_with("3 servers need a zone each; the nodes are in the zones a, b"));
    assert_eq!(found("replicas: 1", &facts), [Finding::NoBudget], "no zone is missing");
    assert_eq!(found("replicas: 5", &facts), [], "they share zones");
    facts.nodes = Some(Vec::new());
    assert_eq!(found("", &facts), [Finding::NoNode]);
}

#[test]
fn a_placeholder_for_a_client_id_is_reported() {
    let with = |id: &str| {
        let annotations = format!("{{azure.workload.identity/client-id: {id}}}");
        found(&format!("serviceAccount: {{annotations: {annotations}}}"), &facts())
    };
    assert_eq!(with("CLIENT_ID"), [Finding::InvalidClientId("CLIENT_ID".to_owned())]);
    assert_eq!(with("00001111-aaaa-2222-bbbb-3333cccc4444"), []);
}

#[test]
fn the_proxy_protocol_is_reported_behind_an_ingress_that_does_not_send_it() {
    let with = |class: &str, expected: bool| {
        let proxy = format!("{{proxyProtocol: {expected}, trustedProxies: [10.0.0.0/8]}}");
        found_in(&format!("ingress: {{className: {class}, proxy: {proxy}}}"), &facts())
    };
    for class in ["alb", "openshift-default"] {
        assert_eq!(with(class, true), [Finding::NoProxyProtocol(class.to_owned())]);
        assert_eq!(with(class, false), []);
    }
    assert_eq!(with("haproxy", true), []);
}

#[test]
fn a_node_port_outside_the_default_range_is_reported() {
    let with = |port: u16| {
        found_in(&format!("ingress: {{service: {{type: NodePort, nodePort: {port}}}}}"), &facts())
    };
    assert!(matches!(&with(8200)[..], [it @ Finding::UnusualNodePort(8200)] if !it.bars()));
    assert_eq!(with(32_767), []);
}

fn autoscaled(zones: &[&str]) -> Facts {
    let node = |zone: &&str| Node { name: (*zone).to_owned(), zone: Some((*zone).to_owned()) };
    Facts { nodes: Some(zones.iter().map(node).collect()), autoscales: true, ..facts() }
}

#[test]
fn missing_nodes_are_only_noted_if_the_cluster_creates_them() {
    for (servers, zones) in [
        ("", &[][..]),
        ("", &["us-east4-a"]),
        ("zones: [us-east4-a, us-east4-b, us-east4-c]", &[]),
        ("zones: [us-east-1a, us-east-1b, us-east-1c]", &["us-east-1b"]),
        ("zones: [north, south, west]", &["north"]),
    ] {
        let all = found(servers, &autoscaled(zones));
        assert!(matches!(&all[..], [it @ Finding::AwaitsNodes { .. }] if !it.bars()), "{all:?}");
    }
    assert_eq!(found("", &autoscaled(&["a", "b", "c"])), []);
}

#[test]
fn a_zone_outside_the_region_is_refused_even_if_the_cluster_creates_nodes() {
    for zones in [&[][..], &["us-east4-f"]] {
        let all = found("zones: [us-east4-a, us-east4-b, us-eats4-c]", &autoscaled(zones));
        let refused: Vec<_> = all.iter().filter(|it| it.bars()).collect();
        assert!(
            matches!(refused[..], [Finding::OtherRegion { zone, .. }] if zone == "us-eats4-c"),
            "{all:?}"
        );
    }
}

#[test]
fn no_default_class_names_those_there_are() {
    let mut facts = facts();
    facts.classes.as_mut().unwrap()[0].is_default = false;
    let said = sentence("", &facts);
    assert!(said.contains("kubectl annotate storageclass fast"), "{said}");
    facts.classes = Some(Vec::new());
    assert!(sentence("", &facts).contains("there is none yet"));
}

#[test]
fn a_class_that_is_named_is_looked_for_and_not_the_default_one() {
    let named = "storage: {raft: {storageClassName: slow}}";
    let class = |name: &str| Class { name: name.to_owned(), is_default: false, grows: false };
    let mut facts = facts();
    let said = sentence(named, &facts);
    let words = ["the StorageClass slow in spec.servers.storage", "there is only fast,"];
    assert!(words.iter().all(|word| said.contains(word)), "{said}");
    facts.classes = Some(vec![class("a"), class("b")]);
    assert!(sentence(named, &facts).contains("there are only a, b,"));
    facts.classes = Some(Vec::new());
    assert!(sentence(named, &facts).contains("there is no StorageClass at all"));
    facts.classes = Some(vec![class("slow")]);
    assert_eq!(found(named, &facts), [], "none need be the default one");
    facts.classes = None;
    assert_eq!(found(named, &facts), [], "classes may not be looked at");
}

#[test]
fn files_that_are_not_there_yet_are_named_with_how_to_bring_them() {
    let spec = "keys: {encryption: {transit: {address: 'https://vault.example:8200', \
                key: unseal, caCert: /etc/ca.pem, auth: {tokenFile: /run/token}}}}";
    let with = |key_files| found_in(spec, &Facts { key_files, ..facts() });
    let entries =
        |all: &[&str]| KeyFilesSeen::Entries(all.iter().map(|entry| (*entry).to_owned()).collect());
    let said = with(KeyFilesSeen::Absent);
    assert!(!said[0].bars(), "pods wait for it");
    let command = "kubectl -n vault create secret generic vault-key-files \
                   --from-file=ca.pem=/etc/ca.pem --from-file=token=/run/token";
    assert!(said[0].to_string().ends_with(command), "{}", said[0]);
    let said = with(entries(&["ca.pem"]));
    assert!(said[0].to_string().contains(" has token; "), "{}", said[0]);
    assert_eq!(with(entries(&["ca.pem", "other", "token"])), []);
    assert_eq!(with(KeyFilesSeen::Hidden), []);
}

#[test]
fn servers_that_stand_have_their_places() {
    let mut facts = facts();
    facts.nodes.as_mut().unwrap().truncate(2);
    facts.classes = Some(Vec::new());
    facts.servers_exist = true;
    for servers in ["", "storage: {raft: {storageClassName: slow}}"] {
        let all = found(servers, &facts);
        assert_eq!(all.len(), 2);
        assert!(!all.iter().any(Finding::bars), "{all:?}");
    }
}

#[test]
fn volumes_that_are_to_grow_must_be_able_to() {
    let mut facts = Facts { grown: true, servers_exist: true, ..facts() };
    let said = sentence("", &facts);
    assert!(said.starts_with("cannot expand volumes of the StorageClass fast;"), "{said}");
    facts.classes.as_mut().unwrap()[0].grows = true;
    assert_eq!(found("", &facts), []);
}

#[test]
fn what_the_cluster_cannot_follow_is_refused() {
    let (old, new) = (cluster(""), cluster("servers: {storage: {raft: {size: 5Gi}}}"));
    let unfollowed = vaultyard_controllers::declared::unfollowed(&old, &new, None);
    let said = sentence("", &Facts { unfollowed, ..facts() });
    assert!(said.contains("raft.size from 10Gi to 5Gi"), "{said}");
    let new = cluster("servers: {storage: {raft: {storageClassName: fast}}}");
    let unfollowed = vaultyard_controllers::declared::unfollowed(&old, &new, None);
    let said =
        sentence("storage: {raft: {storageClassName: fast}}", &Facts { unfollowed, ..facts() });
    assert!(said.contains("storageClassName from the default class to fast"), "{said}");
}

#[test]
fn a_single_server_is_told_what_a_drain_does() {
    let said = found("replicas: 1", &facts());
    let [note] = said.as_slice() else { panic!("{said:?}") };
    assert!(!note.bars());
    let sentence = note.to_string();
    assert!(sentence.contains("no PodDisruptionBudget"), "{sentence}");
    assert!(sentence.contains("a drain causes an outage"), "{sentence}");
}

#[test]
fn another_version_of_our_kind_is_refused() {
    let mut facts = facts();
    facts.versions = Some(["v1alpha1", "v2"].map(str::to_owned).into());
    assert!(sentence("", &facts).contains("versions v1alpha1, v2"));
    facts.versions = Some(Vec::new());
    assert_eq!(found("", &facts), [], "it is not installed yet");
}

#[test]
fn objects_of_others_and_those_that_end_are_named() {
    let existing = |existing| Facts { existing: vec![seen(NAMESPACE, existing)], ..facts() };
    let said = sentence("", &existing(ObjectOwnership::Foreign("Helm".to_owned())));
    assert!(said.starts_with("the Namespace vault already exists and belongs to Helm"));
    let said = sentence("", &existing(ObjectOwnership::Ending));
    assert!(said.starts_with("the Namespace vault is being deleted"));
}

#[test]
fn fields_that_somebody_else_holds_are_named() {
    let field = FieldConflict { manager: "kubectl".into(), field: ".spec.replicas".into() };
    let held = ApplyError::Conflict { object: "the Deployment a".into(), fields: vec![field] };
    let said = sentence("", &Facts { held: vec![held], ..facts() });
    assert!(said.contains("the Deployment a: kubectl owns .spec.replicas"), "{said}");
}

#[test]
fn a_kind_that_nobody_installed_is_named_unless_it_is_ours() {
    let gateway = Kind::find("gateway.networking.k8s.io/v1", "Gateway").unwrap();
    let mut facts = facts();
    facts.existing = vec![seen(VAULT_CLUSTER, ObjectOwnership::NoSuchKind)];
    assert_eq!(found("", &facts), []);
    facts.existing = vec![seen(gateway, ObjectOwnership::NoSuchKind)];
    assert!(sentence("", &facts).contains("the kind gateway.networking.k8s.io/v1 Gateway"));
}

#[test]
fn missing_rights_are_one_finding() {
    let act = |verb| Act::on(verb, NAMESPACE, None, Some("vault"));
    let missing: Vec<_> = ["get", "patch"].map(act).into();
    let facts = Facts { missing: missing.clone(), ..facts() };
    assert_eq!(found("", &facts), [Finding::Rights(missing)]);
}
