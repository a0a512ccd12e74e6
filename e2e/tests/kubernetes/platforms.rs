//! OpenShift, imitated with an admission policy, and a Service with a load balancer.

use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE, Undo};
use vaultyard_e2e::wait;

/// A user from the range of an OpenShift namespace.
const ASSIGNED: u64 = 1_000_700_000;

/// Does what `restricted-v2` does in the cluster's namespaces: a pod without a user gets one, with the group 0 and an
/// `fsGroup` ("Managing security context constraints" in OpenShift's documentation). One that names a user keeps it,
/// which [`runs_as_the_assigned_user`] detects.
fn assign_users(cluster: &Kube) {
    let (name, version) = (cluster.name(), "admissionregistration.k8s.io/v1beta1");
    let namespaces = json!([{"key": "kubernetes.io/metadata.name", "operator": "In", "values": [name, cluster.operations(), format!("{name}-probe")]}]);
    let context = format!(
        "Object.spec.securityContext{{runAsUser: {ASSIGNED}, runAsGroup: 0, fsGroup: {ASSIGNED}}}"
    );
    let change = format!("Object{{spec: Object.spec{{securityContext: {context}}}}}");
    let policy = json!({"apiVersion": version, "kind": "MutatingAdmissionPolicy", "metadata": {"name": name}, "spec": {
        "matchConstraints": {
            "namespaceSelector": {"matchExpressions": namespaces},
            "resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}],
        },
        "matchConditions": [{"name": "unset", "expression": "!object.spec.?securityContext.?runAsUser.hasValue()"}],
        "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": change}}],
    }});
    let binding = json!({"apiVersion": version, "kind": "MutatingAdmissionPolicyBinding", "metadata": {"name": name}, "spec": {"policyName": name}});
    for object in [policy, binding] {
        let _ =
            cluster.kubectl(&["create", "-f", &cluster.write("object.json", &object.to_string())]);
    }
    let probe = format!("{name}-probe");
    let _ = cluster.kubectl(&["create", "namespace", &probe]);
    let run = [
        "run",
        "probe",
        "--image=none",
        "--dry-run=server",
        "--namespace",
        &probe,
        "--output=json",
    ];
    wait("the policy is in force", Duration::from_secs(60), || {
        cluster.try_kubectl(&run).stdout.contains(&ASSIGNED.to_string()).then_some(())
    });
    let _ = cluster.kubectl(&["delete", "namespace", &probe, "--wait=false"]);
}

fn runs_as_the_assigned_user(cluster: &Kube) {
    assign_users(cluster);
    let up = cluster.up(&[]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    for namespace in [cluster.name(), &cluster.operations()] {
        let pods = cluster.object_in(namespace, &["pods"]).unwrap();
        let users = Vec::from_iter(
            pods["items"]
                .as_array()
                .unwrap()
                .iter()
                .map(|it| &it["spec"]["securityContext"]["runAsUser"]),
        );
        assert!(users.len() > 1 && users.iter().all(|it| **it == ASSIGNED), "{users:?}");
    }
    let _ = cluster.vaultyard(&["snapshot", "take"]).done();
    let _ = cluster.vaultyard(&["snapshot", "verify", "--restore"]).done();
    cluster.delete_pods(&[&cluster.server(0)]);
    let _ = cluster.wait_until_ready();
}

fn stop_assigning_users(cluster: &Kube) {
    let _ = cluster.kubectl(&[
        "delete",
        "mutatingadmissionpolicybinding,mutatingadmissionpolicy",
        cluster.name(),
    ]);
}

#[test]
fn a_cluster_runs_as_the_user_that_openshift_assigns_behind_a_load_balancer() {
    let _machines = Machines::shared();
    let pods = "  kubernetes: {platform: openshift, servers: {podLabels: {tier: secrets}}}\n";
    let service_fields = "{type: LoadBalancer, loadBalancerClass: example.test/one, externalTrafficPolicy: Local, annotations: {example.test/internal: 'true'}}";
    let cluster =
        Kube::declared(&format!("{SINGLE}{pods}  ingress: {{service: {service_fields}}}\n"));
    runs_as_the_assigned_user(&cluster);
    let labelled = cluster.kubectl(&["get", "pods", "--selector=tier=secrets", "--output=name"]);
    assert_eq!(labelled.trim(), format!("pod/{}", cluster.server(0)));

    let name = format!("service/{}", cluster.name());
    let service = || cluster.object(&[&name]).unwrap();
    let node_port = |service: &Value| service["spec"]["ports"][0]["nodePort"].as_u64();
    let before = service();
    assert!(
        before["spec"]["type"] == "LoadBalancer"
            && before["spec"]["externalTrafficPolicy"] == "Local",
        "{before:#}"
    );
    assert!(
        before["metadata"]["annotations"]["example.test/internal"] == "true"
            && node_port(&before).is_some(),
        "{before:#}"
    );
    assert_eq!(cluster.plan(&["--detailed-exitcode"]).code, Some(0));
    assert_eq!(before["spec"]["loadBalancerClass"], "example.test/one");
    let other_class = service_fields.replace("/one", "/other");
    cluster.declare(&format!("{SINGLE}{pods}  ingress: {{service: {other_class}}}\n"));
    let refused = cluster.apply(&["--yes"]);
    let why = "loadBalancerClass from example.test/one to example.test/other";
    assert!(refused.code == Some(2) && refused.stderr.contains(why), "{refused:#?}");
    cluster.declare(&format!("{SINGLE}{pods}  ingress: {{className: openshift-default}}\n"));
    let _ = cluster.apply(&["--yes"]).done();
    assert!(
        service()["spec"]["type"] == "ClusterIP" && node_port(&service()).is_none(),
        "{:#}",
        service()
    );
    a_router_can_verify_the_proxies(&cluster);
    stop_assigning_users(&cluster);
}

/// Connects as the router of a re-encrypting Route does: it trusts `tls.crt` of the Secret that the Ingress names
/// (`destinationCACertificateForIngress` in openshift/route-controller-manager).
fn a_router_can_verify_the_proxies(cluster: &Kube) {
    let name = cluster.name();
    let annotations = &cluster.object(&["ingress", name]).unwrap()["metadata"]["annotations"];
    assert_eq!(annotations["route.openshift.io/termination"], "reencrypt");
    let secret =
        annotations["route.openshift.io/destination-ca-certificate-secret"].as_str().unwrap();
    wait("the Secret exists", Duration::from_secs(60), || cluster.object(&["secret", secret]));
    let entry = r#"-o=go-template={{index .data "tls.crt" | base64decode}}"#;
    let root = cluster.write("root.pem", &cluster.kubectl(&["get", "secret", secret, entry]));
    let address = cluster.kubectl(&["get", "service", name, "-o=jsonpath={.spec.clusterIP}"]);
    let host = format!("{name}.{name}.svc");
    let curl = format!(
        "curl -sSf --cacert {root} --capath /none --resolve {host}:443:{address} https://{host}/v1/sys/health"
    );
    let _ = cluster.shell(&curl).done();
}

/// The API group would change every cluster that another test creates meanwhile.
pub(crate) fn openshift_is_detected_by_its_api_group(machines: &Machines) {
    let (cluster, name) =
        (Kube::declared(SINGLE), "securitycontextconstraints.security.openshift.io");
    let definition = json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": name}, "spec": {
        "group": "security.openshift.io", "scope": "Cluster",
        "names": {"plural": "securitycontextconstraints", "kind": "SecurityContextConstraints"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}}],
    }});
    let _undo = Undo::new(machines, &["delete", "crd", name]);
    let _ = cluster.kubectl(&["create", "-f", &cluster.write("crd.json", &definition.to_string())]);
    runs_as_the_assigned_user(&cluster);
    stop_assigning_users(&cluster);
}
