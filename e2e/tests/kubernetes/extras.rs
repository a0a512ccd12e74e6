//! Extra containers and volumes, and a Service of the type `NodePort`.

use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::{BRIDGE, Kube, Machines, image};
use vaultyard_e2e::{Authority, Said, Status, wait};

use crate::permissions::policy::is_refused;
use crate::public_certificate::{answered, provide_files};

/// Outside the range from which Kubernetes prefers to allocate ports.
const NODE_PORT: u16 = 30043;
/// The unsealer finds the server by this argument, and must not take the sidecar for it.
const SERVERS_ARGUMENT: &str = "-config=/vaultyard/run/server.json";

fn from_secret(name: &str) -> Value {
    json!({"secretKeyRef": {"name": name, "key": "token"}})
}

#[test]
fn a_cluster_has_a_sidecar_without_its_keys_and_is_published_at_its_nodes() {
    let _machines = Machines::shared();
    let authority = Authority::start(BRIDGE.into());
    let mounts = json!([{"name": "files", "mountPath": "/etc/files"}]);
    let variables = json!([
        {"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
        {"name": "TOKEN", "valueFrom": from_secret("login")},
    ]);
    let servers = json!({
        "replicas": 1,
        "extraVolumes": [{"name": "files", "configMap": {"name": "files-map", "defaultMode": 0o755}}],
        "extraVolumeMounts": mounts,
        "extraContainers": [{"name": "sidecar", "image": image("pause"), "args": [SERVERS_ARGUMENT, "'\"\\"], "env": variables, "volumeMounts": mounts}],
    });
    let spec = |service: &str| {
        let dns = format!("{{zone: example.test, provider: {}}}", authority.bind.provider());
        format!(
            "  servers: {servers}\n  dns: {dns}\n  ingress: {{service: {{type: NodePort, {service}}}}}\n"
        )
    };
    let cluster = Kube::declared(&spec(&format!("nodePort: {NODE_PORT}")));
    provide_files(&cluster, &authority);
    assert_eq!(warnings(&cluster), [true, true]);
    let _ = cluster.kubectl(&["create", "configmap", "files-map", "--from-literal=greeting=hello"]);
    let _ = cluster.kubectl(&["create", "secret", "generic", "login", "--from-literal=token=abc"]);
    assert_eq!(warnings(&cluster), [false, false]);
    let up = cluster.up(&[]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    assert_eq!(cluster.plan(&["--detailed-exitcode"]).code, Some(0));
    is_kept_from_the_keys(&cluster);
    another_cluster_cannot_have_the_node_port(&cluster);

    let (name, node) = (cluster.name(), answered(cluster.name(), &authority));
    assert_eq!(cluster.pod(&cluster.server(0)).unwrap()["status"]["hostIP"], *node);
    let root = cluster.kubectl(&[
        "get",
        "configmap",
        &format!("{name}-ca"),
        r"-o=jsonpath={.data.ca\.crt}",
    ]);
    let (root, host) = (cluster.write("ca.crt", &root), format!("{name}.example.test:{NODE_PORT}"));
    let _ = cluster
        .shell(&format!(
            "curl -sSf --cacert {root} --resolve {host}:{node} https://{host}/v1/sys/health"
        ))
        .done();

    // The pod waits for this ConfigMap, and the next change must replace it nevertheless.
    cluster.declare(&spec("").replace("files-map", "typo"));
    let _ = cluster.apply_within("5s", &["--yes"]);
    wait("the pod names the missing ConfigMap", Duration::from_secs(120), || {
        cluster.pod(&cluster.server(0))?["spec"]["volumes"]
            .to_string()
            .contains("typo")
            .then_some(())
    });
    cluster.declare(&spec("annotations: {external-dns.kubernetes.io/target: 192.0.2.9}"));
    let _ = cluster.apply(&["--yes"]).done();
    wait("the declared target is published", Duration::from_secs(60), || {
        (answered(name, &authority) == "192.0.2.9").then_some(())
    });
    a_failing_sidecar_is_reported(&cluster);
}

fn another_cluster_cannot_have_the_node_port(cluster: &Kube) {
    let other = Kube::declared(&format!(
        "  ingress: {{service: {{type: NodePort, nodePort: {NODE_PORT}}}}}\n"
    ));
    let refused = other.up(&[]);
    let holder = format!("{NODE_PORT} is used by the Service {}", cluster.name());
    assert!(refused.code == Some(2) && refused.stderr.contains(&holder), "{refused:#?}");
}

fn a_failing_sidecar_is_reported(cluster: &Kube) {
    let is_healthy = |status: &Status| status.holds("ExtraContainersHealthy");
    assert_eq!(is_healthy(&cluster.wait_until_ready()), Some(true));
    // The kubelet restarts a container at once after its first exit, and delays the later restarts.
    wait("the failure is reported", Duration::from_secs(120), || {
        cluster.try_kill_pod(cluster.name(), &cluster.server(0), "sidecar");
        let status = cluster.vaultyard(&["status"]);
        status.stdout.contains("its container sidecar was killed by signal 9").then_some(())
    });
}

/// Returns whether `check` warns about the ConfigMap, and about the Secret.
fn warnings(cluster: &Kube) -> [bool; 2] {
    let checked = cluster.check(&[]);
    let output = checked.stdout + &checked.stderr;
    ["without the ConfigMap files-map", "without the Secret login"].map(|it| output.contains(it))
}

fn is_kept_from_the_keys(cluster: &Kube) {
    let (name, pod) = (cluster.name(), cluster.server(0));
    let process = |container| {
        format!("/proc/{}", cluster.process_in(name, &pod, container).unwrap().as_raw_nonzero())
    };
    let read = |path: String| std::fs::read_to_string(path).unwrap();
    for container in ["server", "sidecar"] {
        assert_eq!(read(format!("{}/root/etc/files/greeting", process(container))), "hello");
    }
    let file =
        std::fs::metadata(format!("{}/root/etc/files/greeting", process("sidecar"))).unwrap();
    assert_eq!(file.permissions().mode() & 0o777, 0o755);
    assert!(read(format!("{}/status", process("sidecar"))).contains("Uid:\t65533\t"));
    let variables = read(format!("{}/environ", process("sidecar")));
    assert!(variables.contains(&format!("POD={pod}\0")) && variables.contains("TOKEN=abc\0"));
    let mounted = read(format!("{}/mounts", process("sidecar")));
    assert!(!mounted.contains(" /vaultyard") && !mounted.contains("serviceaccount"), "{mounted}");
    // The pod's processes see each other, so only the user separates them.
    let reaches_the_data = |user: &str| {
        let mut list = Command::new("setpriv");
        list.args(["--reuid", user, "--regid", user, "--groups", "65532", "ls"]);
        Said::from_command(list.arg(format!("{}/root/vaultyard/data", process("server")))).code
            == Some(0)
    };
    assert_eq!(["65532", "65533"].map(reaches_the_data), [true, false]);

    let controller = cluster.account(&cluster.operations(), &format!("{name}-cluster-controller"));
    for (what, change) in [
        ("user", json!({"name": "sidecar", "securityContext": {"runAsUser": 65532}})),
        (
            "mount",
            json!({"name": "sidecar", "volumeMounts": [{"name": "token", "mountPath": "/token"}]}),
        ),
        (
            "variable",
            json!({"name": "sidecar", "env": [{"name": "TOKEN", "valueFrom": from_secret(&format!("{name}-identities"))}]}),
        ),
        ("command", json!({"name": "sidecar", "command": ["sh"]})),
    ] {
        let (pod, refusal) =
            (json!({"containers": [change]}), "must run as the document declares it");
        is_refused(cluster, &controller, ["StatefulSet", name, what], &pod, refusal);
    }
}

pub(crate) fn a_crashing_sidecar_stops_the_rollout_and_is_rolled_back() {
    let _machines = Machines::shared();
    let cluster = Kube::new();
    let uids =
        || [0, 1, 2].map(|it| cluster.pod(&cluster.server(it)).unwrap()["metadata"]["uid"].clone());
    let before = uids();
    // It runs long enough for its pod to become ready at times, so the PodDisruptionBudget alone would not suffice.
    let sidecar = json!({"name": "sidecar", "image": image("git"), "command": ["sh", "-c", "sleep 2; exit 3"]});
    cluster.declare(&format!("  servers: {}\n", json!({"extraContainers": [sidecar]})));
    let stopped = cluster.apply_within("60s", &["--yes"]);
    let why = "its container sidecar exited with code 3";
    assert!(stopped.code != Some(0) && stopped.stderr.contains(why), "{stopped:#?}");
    let explained = cluster.vaultyard(&["why"]);
    assert!(explained.stdout.contains(why), "{explained:#?}");
    assert_eq!(before.iter().zip(uids()).filter(|(before, now)| *before != now).count(), 1);
    let _ = cluster.vaultyard(&["rollback", "--yes"]).done();
    assert_eq!(cluster.wait_until_ready().holds("ExtraContainersHealthy"), None);
}
