//! Tests of the rendered objects as a whole.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use vaultyard_model::cluster::{
    Encryption, EnginePath, GoogleKey, Platform, SecretSource, TRANSIT_TOKEN, TransitLogin,
};
use vaultyard_model::{Cluster, Version};
use vaultyard_testkit::matrix::{self, transit, zoned};

use super::*;
use crate::sample;

mod upgrades;

pub(super) fn release() -> Release {
    let digest = |digit: &str| format!("@sha256:{}", digit.repeat(64));
    Release {
        vaultyard: format!("registry.example:5000/vaultyard{}", digest("a")),
        server: format!("registry.example:5000/openbao/openbao:2.7.2{}", digest("b")),
        ..Release::default()
    }
}

fn document() -> Json {
    json!({
        "apiVersion": "vaultyard.dev/v1alpha1",
        "kind": "VaultCluster",
        "metadata": {"name": "vault"},
        "spec": {},
    })
}

/// A placeholder for the CRD, whose golden file is `schema/vaultcluster.crd.yaml`.
fn definition() -> Json {
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": names::DEFINITION},
    })
}

pub(super) fn everything(cluster: &Cluster) -> Vec<Object> {
    let text = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n";
    let mut all = installation(cluster, &release(), &definition(), &document());
    all.extend(workload(cluster, &release(), text));
    all
}

pub(super) fn the<'a>(objects: &'a [Object], kind: &str, name: &str) -> &'a Json {
    let found = objects.iter().find(|object| object.kind == kind && object.name == name);
    &found.unwrap_or_else(|| panic!("no {kind} {name}")).body
}

/// Returns the egress ports that a policy opens to any address.
fn open_to_all(objects: &[Object], policy: &str) -> BTreeSet<u64> {
    let rules = &the(objects, "NetworkPolicy", policy)["spec"]["egress"];
    let anywhere = rules.as_array().unwrap().iter().filter(|rule| rule["to"].is_null());
    let ports = anywhere.flat_map(|rule| rule["ports"].as_array().unwrap());
    ports.map(|port| port["port"].as_u64().unwrap()).collect()
}

#[test]
fn a_rehearsal_reaches_the_api_server_and_its_key_encryption() {
    let api_addresses = ["10.96.0.1:443", "[fd00::1]:6443"].map(|it| it.parse().unwrap()).into();
    let release = Release { ports: Ports { api_addresses, ..Ports::default() }, ..release() };
    let mut cluster = sample::cluster(3);
    cluster.kubernetes.labels.insert(Cluster::REHEARSAL.to_owned(), "true".to_owned());
    let all = workload(&cluster, &release, "");
    assert_eq!(open_to_all(&all, "vault-servers"), [53].into());
    let policy = the(&all, "NetworkPolicy", "vault-servers").to_string();
    assert!(policy.contains("10.96.0.1/32") && policy.contains("fd00::1/128"), "{policy}");

    let key = GoogleKey::new("projects/project/locations/global/keyRings/r/cryptoKeys/k").unwrap();
    cluster.keys.encryption = Encryption::GoogleKms { key };
    assert_eq!(open_to_all(&workload(&cluster, &release, ""), "vault-servers"), [53, 443].into());
}

/// Without these ports, enforced policies would block the API server and DNS.
#[test]
fn all_kubernetes_clients_can_reach_the_api_server() {
    let ports = Ports { api_server: [16443].into(), dns: [5353].into(), ..Ports::default() };
    let release = Release { ports, ..release() };
    let mut all = installation(&sample::cluster(3), &release, &definition(), &document());
    all.extend(workload(&sample::cluster(3), &release, ""));
    let open = |policy| open_to_all(&all, policy);
    for policy in ["vault-servers", "vault-cluster-controller", "vault-certificates-controller"] {
        assert_eq!(open(policy), [53, 443, 5353, 6443, 16443].into(), "{policy}");
    }
    assert_eq!(open("vault-proxy"), [53, 5353].into(), "it needs only DNS");
    let controller = the(&all, "Deployment", "vault-cluster-controller").to_string();
    assert!(controller.contains("16443") && controller.contains("5353"), "it writes policies too");
}

#[test]
fn every_object_and_pod_has_the_required_labels() {
    let mut cluster = matrix::among_others(3);
    cluster.kubernetes.labels.insert(labels::INSTANCE.to_owned(), "mine".to_owned());
    for object in everything(&cluster) {
        let of_others = object.is_shared() || object.kind == "VaultCluster";
        for place in ["/metadata", "/spec/template/metadata"] {
            let Some(metadata) = object.body.pointer(place) else { continue };
            assert_eq!(metadata["labels"]["cost-centre"] == "4711", !of_others, "{}", object.kind);
            assert_eq!(metadata["annotations"]["example.com/owner"] == "platform", !of_others);
            assert_ne!(metadata["labels"][labels::INSTANCE], "mine", "it identifies the owner");
        }
    }
    // The Secrets that the controllers write need the labels too.
    let names = Names::for_cluster(&cluster);
    let encoded = Names::new(&cluster.name, &cluster.namespace)
        .labelled(&names.common_labels_value().unwrap());
    assert_eq!(encoded, names);
}

/// Returns the name and pod spec of every workload.
fn pods(objects: &[Object]) -> impl Iterator<Item = (&str, &Json)> {
    let workloads = objects.iter().filter(|object| object.api_version == "apps/v1");
    workloads.map(|object| (object.name.as_str(), &object.body["spec"]["template"]["spec"]))
}

fn containers(pod: &Json) -> impl Iterator<Item = &Json> {
    let list = |field: &str| pod[field].as_array().map(Vec::as_slice).unwrap_or_default();
    list("initContainers").iter().chain(list("containers"))
}

#[test]
fn all_objects_match_the_golden_files() {
    for (name, cluster) in matrix::plain() {
        sample::golden(&format!("kubernetes/{name}.yaml"), &yaml(&everything(&cluster)));
    }
}

#[test]
fn the_yaml_matches_the_objects() {
    for (_, cluster) in matrix::plain() {
        for object in everything(&cluster) {
            let text = yaml(std::slice::from_ref(&object));
            let back: Json = serde_saphyr::from_str(&text).unwrap();
            assert_eq!(back, object.body, "{text}");
        }
    }
}

#[test]
fn no_two_objects_have_the_same_name() {
    for (_, cluster) in matrix::plain() {
        let objects = everything(&cluster);
        let identity =
            |object: &Object| (object.kind.clone(), object.namespace.clone(), object.name.clone());
        let distinct: BTreeSet<_> = objects.iter().map(identity).collect();
        assert_eq!(distinct.len(), objects.len());
    }
}

#[test]
fn an_objects_fields_match_its_body() {
    for object in everything(&sample::cluster(3)) {
        assert_eq!(object.body["apiVersion"], object.api_version);
        assert_eq!(object.body["kind"], object.kind);
        assert_eq!(object.body["metadata"]["name"], object.name);
        assert_eq!(object.body["metadata"]["namespace"].as_str(), object.namespace.as_deref());
    }
}

#[test]
fn everything_except_shared_objects_and_the_document_has_our_labels() {
    for object in everything(&sample::cluster(3)) {
        if !object.is_shared() && object.kind != "VaultCluster" {
            let labels = &object.body["metadata"]["labels"];
            assert_eq!(labels[labels::MANAGED_BY], "vaultyard", "{} {}", object.kind, object.name);
            assert_eq!(labels[labels::INSTANCE], "vault", "{} {}", object.kind, object.name);
        }
    }
}

#[test]
fn namespaces_come_first_and_the_document_last() {
    let objects = installation(&sample::cluster(3), &release(), &definition(), &document());
    assert_eq!(objects[0].kind, "Namespace");
    assert_eq!(objects[1].kind, "Namespace");
    let last = objects.last().unwrap();
    assert_eq!((last.kind.as_str(), last.namespace.as_deref()), ("VaultCluster", Some("vault")));
}

#[test]
fn every_rule_of_every_role_names_its_objects_unless_their_names_are_generated() {
    let objects = everything(&sample::cluster(3));
    let roles: Vec<_> = objects.iter().filter(|object| object.kind == "Role").collect();
    assert_eq!(roles.len(), 6);
    for role in roles {
        for rule in role.body["rules"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|it| it["resources"][0] != "endpointslices")
        {
            let names = rule["resourceNames"].as_array().unwrap();
            assert!(!names.is_empty(), "{rule}");
            assert!(!rule.to_string().contains('*'), "{rule}");
        }
    }
}

#[test]
fn settings_change_no_pod_and_allow_reading_only_their_secrets() {
    let (before, mut after) = (everything(&sample::cluster(3)), sample::cluster(3));
    let entry = |key: &str| SecretSource::Kubernetes { name: "pg".into(), key: key.into() };
    let secrets = [("a", entry("a")), ("b", entry("b")), ("c", SecretSource::File("/c".into()))];
    after.settings.secrets = secrets.map(|(name, source)| (name.to_owned(), source)).into();
    after.settings.files.push("settings.yaml".into());
    let after = everything(&after);
    let changed: Vec<_> = before.iter().zip(&after).filter(|(a, b)| a.body != b.body).collect();
    let [(before, after)] = changed[..] else { panic!("{} objects changed", changed.len()) };
    let mut rules = before.body["rules"].as_array().unwrap().clone();
    rules.push(json!({"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["pg"], "verbs": ["get"]}));
    assert_eq!((after.name.as_str(), &after.body["rules"]), ("vault-unsealer", &json!(rules)));
}

#[test]
fn audit_devices_change_no_pod_and_open_only_their_ports_and_secrets() {
    use vaultyard_model::cluster::{
        AuditDevice, AuditHttp, AuditSocket, BatchFormat, HttpUrl, SocketUrl,
    };
    let (before, mut after) = (everything(&sample::cluster(3)), sample::cluster(3));
    let changed = |cluster: &Cluster| -> Vec<Json> {
        let all = everything(cluster).into_iter().zip(&before);
        all.filter(|(new, old)| new.body != old.body).map(|(new, _)| new.body).collect()
    };
    after.audit.devices.push(AuditDevice::Stdout);
    assert!(changed(&after).is_empty());
    let token = SecretSource::Kubernetes { name: "logs".into(), key: "token".into() };
    after.audit.devices.extend([
        AuditDevice::Socket(AuditSocket {
            address: SocketUrl::new("udp://a:514").unwrap(),
            ca_bundle: None,
        }),
        AuditDevice::Http(AuditHttp {
            url: HttpUrl::new("https://b:8088/in").unwrap(),
            format: BatchFormat::Json,
            headers: [("Authorization".to_owned(), token)].into(),
            ca_bundle: None,
        }),
    ]);
    let last = |body: &Json| {
        let rules = body["rules"].as_array().or(body["spec"]["egress"].as_array());
        rules.unwrap().last().unwrap().clone()
    };
    let added: Vec<_> = changed(&after).iter().map(last).collect();
    let secret = json!({"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["logs"], "verbs": ["get"]});
    let ports =
        json!({"ports": [{"port": 514, "protocol": "UDP"}, {"port": 8088, "protocol": "TCP"}]});
    assert!(added.len() == 2 && added.contains(&secret) && added.contains(&ports), "{added:#?}");
}

/// The permissions are to review tokens, and to read nodes and volumes.
#[test]
fn two_accounts_have_one_cluster_wide_permission_each_and_no_pod_uses_them() {
    let objects = everything(&sample::cluster(3));
    let beyond = |kind: &str, part: &str| -> Vec<Json> {
        let ours = objects.iter().filter(|object| object.kind == kind && !object.is_shared());
        ours.map(|object| object.body[part].clone()).collect()
    };
    let rule = |group: &str, resources: &[&str], verb: &str| json!([{"apiGroups": [group], "resources": resources, "verbs": [verb]}]);
    let review = rule("authentication.k8s.io", &["tokenreviews"], "create");
    let look = rule("", &["nodes", "persistentvolumes"], "get");
    assert_eq!(beyond("ClusterRole", "rules"), [review, look]);
    let accounts = ["vault-token-reviewer", "vault-node-reader"];
    let subject =
        |name| json!([{"kind": "ServiceAccount", "name": name, "namespace": "vault-operations"}]);
    assert_eq!(beyond("ClusterRoleBinding", "subjects"), accounts.map(subject));
    let account = |pod: &Json| pod["serviceAccountName"].as_str().unwrap_or_default().to_owned();
    assert!(pods(&objects).all(|(_, pod)| !accounts.contains(&account(pod).as_str())));
}

/// The built-in roles cover our kind, and a namespace admin can grant what our accounts need.
#[test]
fn users_access_clusters_through_their_existing_roles() {
    let objects = shared(&definition());
    for (role, verb) in [("view", "list"), ("edit", "patch"), ("admin", "update")] {
        let found = the(&objects, "ClusterRole", &format!("vaultyard-{role}"));
        let label = format!("rbac.authorization.k8s.io/aggregate-to-{role}");
        assert_eq!(found["metadata"]["labels"][&label], "true");
        assert!(found["rules"][0]["verbs"].as_array().unwrap().contains(&json!(verb)), "{found:#}");
    }
}

#[test]
fn roles_do_not_change_with_the_number_of_servers() {
    let roles = |replicas| {
        let mut objects = everything(&sample::cluster(replicas));
        objects.retain(|object| object.kind.starts_with("Role"));
        objects
    };
    assert_eq!(roles(1), roles(9));
}

/// Returns the namespace, resource and name of each object that the cluster controller may create.
fn allowed(objects: &[Object]) -> BTreeSet<(String, String, String)> {
    let is_its =
        |object: &&Object| object.kind == "Role" && object.name == "vault-cluster-controller";
    let mut allowed = BTreeSet::new();
    for role in objects.iter().filter(is_its) {
        for rule in role.body["rules"].as_array().unwrap() {
            if !rule["verbs"].as_array().unwrap().contains(&json!("create")) {
                continue;
            }
            for name in rule["resourceNames"].as_array().unwrap() {
                let resource = rule["resources"][0].as_str().unwrap().to_owned();
                let namespace = role.namespace.clone().unwrap();
                allowed.insert((namespace, resource, name.as_str().unwrap().to_owned()));
            }
        }
    }
    allowed
}

#[test]
fn the_cluster_controller_may_write_exactly_what_it_reconciles() {
    let plural = |kind: &str| match kind {
        "NetworkPolicy" => "networkpolicies".to_owned(),
        kind => match optional::RESOURCES.iter().find(|resource| resource.kind == kind) {
            Some(resource) => resource.plural.to_owned(),
            None => format!("{}s", kind.to_lowercase()),
        },
    };
    let clusters = matrix::plain().map(|(_, cluster)| cluster).into_iter();
    for cluster in clusters.chain(matrix::optional().map(|(_, cluster)| cluster)) {
        let kept = workload(&cluster, &release(), "").into_iter();
        let mut kept: BTreeSet<_> = kept
            .map(|object| (object.namespace.unwrap(), plural(&object.kind), object.name))
            .collect();
        let lease = "vault-cluster-controller".to_owned();
        kept.insert(("vault-operations".to_owned(), "leases".to_owned(), lease));
        let names = Names::for_cluster(&cluster);
        let mut beside = |resource: &str, objects: Vec<String>| {
            let entry = |name| ("vault".to_owned(), resource.to_owned(), name);
            kept.extend(objects.into_iter().map(entry));
        };
        beside("events", names.events());
        beside("pods/eviction", names.every_server());
        let reader = (
            "vault-operations".to_owned(),
            "serviceaccounts/token".to_owned(),
            names.node_reader(),
        );
        kept.insert(reader);
        let may = allowed(&everything(&cluster));
        // Permissions do not depend on the number of servers, but a single server has no budgets.
        let budgets = |entry: &&(String, String, String)| entry.1 == "poddisruptionbudgets";
        let surplus: Vec<_> = may.difference(&kept).filter(|entry| !budgets(entry)).collect();
        assert_eq!(surplus, Vec::<&(String, String, String)>::new());
        assert!(kept.is_subset(&may));
    }
}

#[test]
fn pods_also_get_the_files_of_the_former_key_encryption() {
    let mut cluster = transit();
    cluster.keys.encryption =
        Encryption::Age { recipients: Vec::new(), identity_file: "/run/vaultyard/identity".into() };
    let template = |cluster: &Cluster| {
        let objects = workload(cluster, &release(), "");
        the(&objects, "StatefulSet", "vault")["spec"]["template"].clone()
    };
    let alone = template(&cluster);
    cluster.keys.former_encryption = Some(transit().keys.encryption);
    assert_eq!(server_pod::key_files(&cluster).unwrap().entries, ["identity", "ca.pem", "token"]);
    let both = template(&cluster);
    let noted = |template: &Json| {
        template["metadata"]["annotations"]["vaultyard.dev/keys-opened-by"].clone()
    };
    assert_eq!(noted(&both), "age, formerly the transit key transit/unseal");
    assert_eq!(noted(&alone), Json::Null);
}

#[test]
fn immutable_fields_do_not_change() {
    let mut other = zoned(5);
    other.servers.version = Version::new("2.8.0").unwrap();
    let newer = Release {
        vaultyard: release().vaultyard.replace('a', "c"),
        server: release().server.replace('b', "d"),
        ..Release::default()
    };
    let before = workload(&sample::cluster(3), &release(), "before");
    let after = workload(&other, &newer, "after");
    let fields = |objects: &[Object]| {
        let set = the(objects, "StatefulSet", "vault")["spec"].clone();
        let mut all: Vec<Json> = ["selector", "serviceName", "podManagementPolicy"]
            .into_iter()
            .chain(["volumeClaimTemplates", "revisionHistoryLimit"])
            .map(|field| set[field].clone())
            .collect();
        all.push(the(objects, "Deployment", "vault-proxy")["spec"]["selector"].clone());
        for service in ["vault", "vault-servers"] {
            all.push(the(objects, "Service", service)["spec"]["clusterIP"].clone());
        }
        all
    };
    assert_eq!(fields(&before), fields(&after));
    let controllers = |cluster: &Cluster| {
        let objects = installation(cluster, &release(), &definition(), &document());
        let names = ["vault-cluster-controller", "vault-certificates-controller"];
        names.map(|name| {
            let selector = the(&objects, "Deployment", name)["spec"]["selector"].clone();
            (selector, the(&objects, "RoleBinding", name)["roleRef"].clone())
        })
    };
    assert_eq!(controllers(&sample::cluster(3)), controllers(&other));
}

#[test]
fn no_pod_has_privileges_on_its_node() {
    for (name, pod) in pods(&everything(&sample::cluster(3))) {
        assert_eq!(pod["securityContext"]["runAsNonRoot"], true, "{name}");
        assert_eq!(pod["securityContext"]["seccompProfile"]["type"], "RuntimeDefault", "{name}");
        for container in containers(pod) {
            let context = &container["securityContext"];
            assert_eq!(context["allowPrivilegeEscalation"], false, "{name}");
            assert_eq!(context["readOnlyRootFilesystem"], true, "{name}");
            assert_eq!(context["capabilities"]["drop"], json!(["ALL"]), "{name}");
            assert!(container["image"].as_str().unwrap().contains("@sha256:"), "{name}");
        }
    }
}

#[test]
fn no_pod_is_bound_to_a_node_that_cannot_run_it() {
    let all = everything(&sample::cluster(3));
    let pods: Vec<_> = pods(&all).collect();
    assert_eq!(pods.len(), 4);
    for (name, pod) in pods {
        assert_eq!(pod["nodeSelector"], json!({"kubernetes.io/os": "linux"}), "{name}");
    }
}

#[test]
fn every_mount_has_its_volume_and_every_volume_its_mount() {
    let clusters = [sample::cluster(3), transit()].map(|cluster| everything(&cluster));
    for (name, pod) in clusters.iter().flat_map(|objects| pods(objects)) {
        let named = |list: &Json| -> BTreeSet<String> {
            let entries = list.as_array().map(Vec::as_slice).unwrap_or_default();
            entries.iter().map(|entry| entry["name"].as_str().unwrap().to_owned()).collect()
        };
        let mut volumes = named(&pod["volumes"]);
        if name == "vault" {
            volumes.insert(server_pod::DATA.to_owned());
        }
        let mounts: BTreeSet<String> =
            containers(pod).flat_map(|container| named(&container["volumeMounts"])).collect();
        assert_eq!(mounts, volumes, "{name}");
    }
}

#[test]
fn only_the_unsealer_mounts_the_files_that_decrypt_the_keys() {
    let mut cluster = transit();
    let pod = |cluster: &Cluster| {
        let objects = everything(cluster);
        the(&objects, "StatefulSet", "vault")["spec"]["template"]["spec"].clone()
    };
    let volume = |pod: &Json| {
        let volumes = pod["volumes"].as_array().unwrap().clone();
        volumes.into_iter().find(|volume| volume["name"] == server_pod::KEY_FILES).unwrap()
    };
    let seen = |pod: &Json| -> Vec<String> {
        let sees = |container: &&Json| {
            let mounts = container["volumeMounts"].as_array().unwrap();
            mounts.iter().any(|mount| mount["name"] == server_pod::KEY_FILES)
        };
        let names = containers(pod).filter(sees).map(|it| it["name"].as_str().unwrap().to_owned());
        names.collect()
    };
    let source = json!({"secretName": "vault-key-files", "defaultMode": 0o440, "items": [
        {"key": "ca.pem", "path": "ca.pem"}, {"key": "token", "path": "token"},
    ]});
    assert_eq!(volume(&pod(&cluster))["secret"], source);
    assert_eq!(seen(&pod(&cluster)), [server_pod::UNSEALER]);
    cluster.keys.files_secret = vaultyard_model::cluster::ObjectName::new("handed-over");
    assert_eq!(volume(&pod(&cluster))["secret"]["secretName"], "handed-over");
    assert!(seen(&pod(&sample::cluster(3))).is_empty());
}

#[test]
fn only_the_servers_mount_the_seal_files() {
    let cluster = matrix::sealed_by_transit(3);
    let objects = everything(&cluster);
    let pod = &the(&objects, "StatefulSet", "vault")["spec"]["template"]["spec"];
    let mut volumes = pod["volumes"].as_array().unwrap().iter();
    let volume = volumes.find(|volume| volume["name"] == server_pod::SEAL_FILES).unwrap();
    assert_eq!(volume["secret"]["secretName"], "vault-key-files");
    let sees = |container: &&Json| {
        let mut mounts = container["volumeMounts"].as_array().unwrap().iter();
        mounts.any(|mount| mount["name"] == server_pod::SEAL_FILES)
    };
    let seeing: Vec<_> = containers(pod).filter(sees).map(|it| &it["name"]).collect();
    assert_eq!(seeing, [server_pod::SERVER, server_pod::RESTORE_TESTER]);
    let server = cluster.name.server(0);
    let text = server_configuration::server_configuration(
        &cluster,
        &server,
        &server_configuration::paths(),
        server_configuration::DEFAULT_OWNER,
    );
    let token = format!("file://{}/token", server_pod::SEAL_FILES_FOLDER);
    assert!(text.contains(&token), "{text}");
}

/// With a token for the API server, the other cluster's operator could read this cluster's Secrets.
#[test]
fn the_transit_cluster_gets_a_token_that_is_valid_for_nothing_else() {
    let mut cluster = transit();
    let Encryption::Transit(transit) = &mut cluster.keys.encryption else { panic!("transit") };
    let (mount, role) = (EnginePath::new("kubernetes").unwrap(), transit.key.clone());
    transit.login = TransitLogin::Kubernetes { mount, role, token_file: TRANSIT_TOKEN.into() };
    let objects = everything(&cluster);
    let pod = &the(&objects, "StatefulSet", "vault")["spec"]["template"]["spec"];
    let mut volumes = pod["volumes"].as_array().unwrap().iter();
    let volume = volumes.find(|volume| volume["name"] == server_pod::TRANSIT).unwrap();
    let token = json!({"path": "token", "expirationSeconds": 3600, "audience": "vault"});
    assert_eq!(volume["projected"]["sources"], json!([{"serviceAccountToken": token}]));
    let sees = |container: &&Json| {
        let mut mounts = container["volumeMounts"].as_array().unwrap().iter();
        mounts.any(|mount| mount["name"] == server_pod::TRANSIT)
    };
    let seeing: Vec<_> = containers(pod).filter(sees).map(|it| &it["name"]).collect();
    assert_eq!(seeing, [server_pod::UNSEALER]);
}

/// The prover runs the server's binary, which may have been tampered with.
#[test]
fn the_restore_tester_has_the_servers_mounts() {
    let objects = everything(&transit());
    let pod = &the(&objects, "StatefulSet", "vault")["spec"]["template"]["spec"];
    let seen = |name: &str| {
        let container = containers(pod).find(|container| container["name"] == name).unwrap();
        let mounts = container["volumeMounts"].as_array().unwrap().iter();
        // The prover handles no logins, so it does not mount the reviewer token.
        let mounts: Vec<_> = mounts.filter(|it| it["subPath"] != server_pod::REVIEWER).collect();
        (json!(mounts), container["env"].to_string().contains("secretKeyRef"))
    };
    assert_eq!(seen(server_pod::RESTORE_TESTER), seen(server_pod::SERVER));
}

#[test]
fn the_server_has_no_token_and_is_not_killed_by_a_probe() {
    let objects = everything(&sample::cluster(3));
    let pod = &the(&objects, "StatefulSet", "vault")["spec"]["template"]["spec"];
    assert_eq!(pod["automountServiceAccountToken"], false);
    let server = &pod["containers"][0];
    assert_eq!(server["livenessProbe"], Json::Null);
    let mounts = server["volumeMounts"].as_array().unwrap();
    assert!(mounts.iter().all(|mount| mount["name"] != server_pod::TOKEN));
}

#[test]
fn a_drain_preserves_quorum_and_never_waits_for_the_only_server() {
    let objects = everything(&sample::cluster(5));
    let budget = &the(&objects, "PodDisruptionBudget", "vault")["spec"];
    assert_eq!(budget["minAvailable"], 3);
    assert_eq!(budget["unhealthyPodEvictionPolicy"], "AlwaysAllow");
    let alone = everything(&sample::cluster(1));
    assert!(alone.iter().all(|object| object.kind != "PodDisruptionBudget"));
}

#[test]
fn a_stopped_cluster_runs_nothing_and_keeps_its_other_objects() {
    let cluster = sample::cluster(3);
    let working = workload(&cluster, &release(), "");
    let resting = at_rest(working.clone());
    let mut changed = Vec::new();
    for (one, other) in working.iter().zip(&resting) {
        if one != other {
            assert_eq!(other.body["spec"]["replicas"], 0);
            changed.push(one.kind.as_str());
        }
    }
    assert_eq!(changed, ["StatefulSet", "Deployment"]);
}

#[test]
fn on_openshift_no_pod_names_a_user_unless_the_document_declares_another_platform() {
    let (mut cluster, detected) =
        (sample::cluster(3), Release { platform: Platform::OpenShift, ..release() });
    for (declared, release, names_user) in [
        (None, release(), true),
        (None, detected.clone(), false),
        (Some(Platform::OpenShift), release(), false),
        (Some(Platform::Standard), detected, true),
    ] {
        cluster.kubernetes.platform = declared;
        let all = [
            installation(&cluster, &release, &definition(), &document()),
            workload(&cluster, &release, ""),
        ]
        .concat();
        for (name, pod) in pods(&all) {
            let named = ["runAsUser", "runAsGroup", "fsGroup"]
                .map(|it| pod["securityContext"][it].is_number());
            assert_eq!(named, [names_user; 3], "{name} with {declared:?}");
        }
    }
}
