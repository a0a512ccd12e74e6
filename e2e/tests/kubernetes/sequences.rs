//! Sequences of operations and faults on Kubernetes.

use std::sync::Mutex;

use serde_json::Value;
use vaultyard_e2e::kubernetes::{Kube, Machines};
use vaultyard_e2e::sequences::{self, SERVERS, Target};
use vaultyard_e2e::{Access, Said};

use crate::keys;

/// `restart` exists only on one machine, the volumes share this machine's disk, and the others take minutes.
const EXCLUDED: [&str; 4] = ["restart", "fill-disk", "rollback", "rotate-ca"];

pub(crate) fn play() {
    let steps = sequences::chosen(|seed| sequences::random(seed, 3, &EXCLUDED));
    let machines = if steps.contains("cut-off") { Machines::own() } else { Machines::shared() };
    let cluster = Kube::declared_up(&format!("  servers: {{{SERVERS}}}\n"));
    let [.., encryption_key] = keys::objects(&cluster);
    sequences::play(&Pods { cluster, machines, encryption_key, cut_off: Mutex::default() }, &steps);
}

struct Pods {
    cluster: Kube,
    machines: Machines,
    encryption_key: Value,
    cut_off: Mutex<Option<String>>,
}

impl Target for Pods {
    fn shell(&self, line: &str) -> Said {
        let (name, file) = (self.cluster.name(), self.cluster.document());
        self.cluster.shell(&format!("NAME={name} FILE={file} SELECT='--namespace {name}'; {line}"))
    }

    fn access(&self) -> Access {
        self.cluster.access()
    }

    fn inject(&self, fault: &str, servers: &[&str]) {
        let Self { cluster, machines, .. } = self;
        for server in servers {
            match fault {
                "kill" => drop(cluster.try_kill_pod(cluster.name(), server, "server")),
                "lose-data" => drop(cluster.try_kubectl(&[
                    "delete",
                    &format!("pvc/data-{server}"),
                    &format!("pod/{server}"),
                    "--wait=false",
                ])),
                "cut-off" => {
                    let node = cluster
                        .pod(server)
                        .and_then(|it| Some(it["spec"]["nodeName"].as_str()?.to_owned()));
                    *self.cut_off.lock().unwrap() = node.inspect(|it| machines.cut(it));
                }
                "hide-keys" => keys::delete(cluster, &self.encryption_key),
                _ => panic!("cannot play {fault:?}"),
            }
        }
    }

    fn revert(&self, fault: &str) {
        self.cut_off.lock().unwrap().take().inspect(|it| self.machines.join(it));
        if fault == "hide-keys" {
            keys::put(&self.cluster, &self.encryption_key);
        }
    }

    fn fingerprint(&self) -> String {
        let object = self.cluster.object(&["vaultcluster", self.cluster.name()]).unwrap();
        let holds = ["sealed", "paused", "stopped", "operation"]
            .map(|it| &object["metadata"]["annotations"][format!("vaultyard.dev/{it}")]);
        format!(
            "{} {holds:?} {}",
            object["spec"],
            self.cluster.kubectl(&["get", "secrets", "--output=name"])
        )
    }
}
