//! The files of `render --monitoring` work with a real Prometheus that discovers the pods.

use std::fs::File;
use std::io::Write;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;

use serde_json::json;
use vaultyard_e2e::Said;
use vaultyard_e2e::kubernetes::{BRIDGE, Container, Kube, Machines};
use vaultyard_e2e::prometheus::{DiscardingCollector, Prometheus, begin_root_generation};
use vaultyard_render::kubernetes::deletion_policy::MAY_BE_DELETED;
use vaultyard_testkit::parts;

const NODES: [&str; 3] = ["node-a", "node-b", "node-c"];

/// One small volume on each node, in a StorageClass of this name. The usual volumes share the machine's disk.
struct SmallVolumes(String);

impl SmallVolumes {
    fn create(cluster: &Kube) -> Self {
        let volumes = Self(cluster.name().to_owned());
        let path = format!("/run/{}", volumes.0);
        for node in NODES {
            let _ =
                on_node(node, &format!("mkdir {path} && mount -t tmpfs -o size=400m none {path}"))
                    .done();
            let on_it =
                json!({"key": "kubernetes.io/hostname", "operator": "In", "values": [node]});
            let volume = json!({
                "apiVersion": "v1",
                "kind": "PersistentVolume",
                "metadata": {"name": format!("{}-{node}", volumes.0)},
                "spec": {
                    "accessModes": ["ReadWriteOnce"],
                    "capacity": {"storage": "10Gi"},
                    "local": {"path": path},
                    "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_it]}]}},
                    "storageClassName": volumes.0,
                },
            });
            let _ = cluster.kubectl(&[
                "create",
                "-f",
                &cluster.write("volume.json", &volume.to_string()),
            ]);
        }
        let class = json!({
            "apiVersion": "storage.k8s.io/v1",
            "kind": "StorageClass",
            "metadata": {"name": volumes.0},
            "provisioner": "kubernetes.io/no-provisioner",
            "volumeBindingMode": "WaitForFirstConsumer",
        });
        let _ =
            cluster.kubectl(&["create", "-f", &cluster.write("class.json", &class.to_string())]);
        volumes
    }
}

impl Drop for SmallVolumes {
    fn drop(&mut self) {
        let name = &self.0;
        let mut delete = Command::new("kubectl");
        delete.args(["delete", "--wait=false", &format!("storageclass/{name}")]);
        let _ = Said::from_command(
            delete.args(NODES.map(|node| format!("persistentvolume/{name}-{node}"))),
        );
        for node in NODES {
            let _ = on_node(node, &format!("umount --lazy /run/{name} && rmdir /run/{name}"));
        }
    }
}

/// Runs a script in the mount namespace of a node of the test cluster.
fn on_node(node: &str, script: &str) -> Said {
    let records = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/test-cluster/pids");
    let record = std::fs::read_to_string(records.join(format!("node:{node}"))).unwrap();
    let process = record.split(' ').next().unwrap();
    Said::from_command(
        Command::new("nsenter").args(["--mount", "--target", process, "sh", "-c", script]),
    )
}

#[test]
fn prometheus_fills_the_dashboard_and_fires_the_right_alerts() {
    let program = parts::path("prometheus-kubernetes", "conda-prometheus/bin/prometheus");
    let _machines = Machines::shared();
    let (cluster, collector) = (Kube::declared(""), DiscardingCollector::start(BRIDGE.into()));
    let name = cluster.name();
    let _volumes = SmallVolumes::create(&cluster);
    cluster.declare(&format!(
        "  servers: {{storage: {{raft: {{storageClassName: {name}}}}}}}\n  \
         monitoring: {{prometheus: {{}}}}\n{}",
        collector.spec()
    ));
    let said = cluster.up(&[]);
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    let render = |kind: &str| {
        cluster.vaultyard(&["render", "--monitoring", kind, "-f", &cluster.document()]).done()
    };
    let prometheus = Prometheus::start(Path::new(&program), Ipv4Addr::LOCALHOST, render);
    let _ = cluster.vaultyard(&["snapshot", "take"]).done();
    let _ = cluster.vaultyard(&["snapshot", "verify", "--restore"]).done();
    let writing = cluster.start_writing();
    prometheus.expect_healthy(name);
    let _ = writing.stop();

    drop(collector);
    let leader = cluster.leader();
    let files = || cluster.files_of(&leader, Container::Unsealer).join("vaultyard");
    let _ = cluster.vaultyard(&["keys", "generate-root", "--yes", name]).done();
    begin_root_generation(&files().join("run/admin.sock"));
    for alert in ["RootTokenGenerating", "RootTokenCreated", "RootTokenInUse", "AuditNotDelivered"]
    {
        prometheus.expect_alert(&format!("Vaultyard{alert}"), "");
    }

    let keys = format!("{name}-keys-0001");
    let _ = cluster.kubectl(&["annotate", "secret", &keys, &format!("{MAY_BE_DELETED}=true")]);
    let _ = cluster.kubectl(&["delete", "secret", &keys]);
    // An unsealer checks the keys at startup, and then every ten minutes.
    cluster.kill_pod(name, &leader, "unsealer");
    prometheus.expect_alert("VaultyardKeysUnreadable", "");
    prometheus.expect_answer("Keys readable", 0);

    let mut filling = File::create(files().join("data/filling")).unwrap();
    // Bounded, in case this is not one of the small volumes.
    let is_full = (0..=400 << 8).any(|_| filling.write_all(&[0x55; 1 << 12]).is_err());
    assert!(is_full);
    for alert in ["AuditFailing", "VolumeFull", "VolumeFillingUp"] {
        prometheus.expect_alert(&format!("Vaultyard{alert}"), &format!(r#"pod="{leader}""#));
    }
}
