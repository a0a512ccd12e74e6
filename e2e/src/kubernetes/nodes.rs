//! Disruptions of the nodes. All test clusters share them, so a test that disrupts them needs exclusive use.

use std::fs::File;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;
use vaultyard_testkit::parts;

use super::registry::own_image;
use super::undo::Undo;
use crate::home::{Said, target};
use crate::wait;

/// Timeout for Kubernetes to resume reconciling.
const AT_WORK: Duration = Duration::from_secs(120);

/// Shared or exclusive use of the nodes.
#[derive(Debug)]
pub enum Machines {
    /// Shared use: the nodes must not be disrupted.
    Shared(File),
    /// Exclusive use.
    Own(File),
}

/// A Kubernetes component that can be stopped.
#[derive(Debug, Clone)]
pub enum Part {
    /// The API server.
    ApiServer,
    /// A node's kubelet.
    Kubelet(String),
}

impl Part {
    fn name(&self) -> String {
        match self {
            Self::ApiServer => "apiserver".to_owned(),
            Self::Kubelet(node) => format!("kubelet:{node}"),
        }
    }
}

/// Acquires a lock that all test processes share.
pub(super) fn lock(name: &str, acquire: fn(&File) -> std::io::Result<()>) -> File {
    let file = File::create(target().join(format!("test-{name}.lock"))).unwrap();
    acquire(&file).unwrap();
    file
}

impl Machines {
    /// Acquires shared use, for a test that does not disrupt the nodes.
    #[must_use]
    pub fn shared() -> Self {
        let _queue = lock("queue", File::lock);
        Self::Shared(lock("nodes", File::lock_shared))
    }

    /// Acquires exclusive use, for a test that disrupts the nodes.
    #[must_use]
    pub fn own() -> Self {
        // Later tests wait in the queue, or they could keep the nodes shared for ever.
        let _queue = lock("queue", File::lock);
        Self::Own(lock("nodes", File::lock))
    }

    /// Enforces NetworkPolicies with kube-network-policies until the guard is dropped.
    #[must_use]
    #[track_caller]
    pub fn enforce_policies(&self) -> Undo<'_> {
        parts::require("network-policies");
        let undo = Undo::by(self, tool(&["policies", "off"]));
        self.tool(&["policies", "on"]);
        undo
    }

    /// Gives cluster DNS the TTL of kube-dns, until the guard is dropped.
    #[must_use]
    pub fn cache_names_like_gke(&self) -> Undo<'_> {
        let undo = Undo::by(self, tool(&["dns-ttl", "5"]));
        self.tool(&["dns-ttl", "30"]);
        undo
    }

    /// Waits until a new Deployment gets its pods. After an API server outage, Kubernetes controllers take up to half a
    /// minute to reconnect.
    ///
    /// # Panics
    /// On timeout, or without exclusive use.
    #[track_caller]
    pub fn wait_until_at_work(&self) {
        let words = ["create", "deployment", "at-work", "--namespace=default", "--replicas=3"];
        let image = format!("--image={}", own_image());
        self.kubectl(&[&words[..], &[&image]].concat());
        let words = ["delete", "deployment", "at-work", "--namespace=default"];
        let _undo = Undo::new(self, &words);
        wait("a new Deployment has pods", AT_WORK, || {
            let words = ["get", "pods", "--namespace=default", "--selector=app=at-work"];
            let said =
                Said::from_command(Command::new("kubectl").args(words).args(["--output", "json"]));
            let pods: Value = serde_json::from_str(&said.stdout).ok()?;
            let pods = pods["items"].as_array()?;
            let begun = |pod: &Value| pod["status"]["containerStatuses"][0]["imageID"].is_string();
            (pods.len() == 3 && pods.iter().all(begun)).then_some(())
        });
    }

    /// Makes the volumes of deleted clusters available again. The nodes have a fixed number of them.
    #[track_caller]
    pub fn recycle_volumes(&self) {
        let _ = Said::from_command(&mut tool(&["volumes"])).done();
    }

    /// Stops a component.
    #[track_caller]
    pub fn stop(&self, part: &Part) {
        self.tool(&["stop", &part.name()]);
    }

    /// Starts a stopped component.
    #[track_caller]
    pub fn start(&self, part: &Part) {
        self.tool(&["start", &part.name()]);
    }

    /// Disconnects a node from the network.
    #[track_caller]
    pub fn cut(&self, node: &str) {
        self.tool(&["cut", node]);
    }

    /// Reconnects a node.
    #[track_caller]
    pub fn join(&self, node: &str) {
        self.tool(&["join", node]);
    }

    /// Drains a node, which stays cordoned afterwards.
    #[track_caller]
    pub fn drain(&self, node: &str) {
        let words = ["drain", node, "--ignore-daemonsets", "--delete-emptydir-data"];
        self.kubectl(&[&words[..], &["--timeout=170s"]].concat());
    }

    /// Marks a node unschedulable.
    #[track_caller]
    pub fn cordon(&self, node: &str) {
        self.kubectl(&["cordon", node]);
    }

    /// Marks a node schedulable.
    #[track_caller]
    pub fn uncordon(&self, node: &str) {
        self.kubectl(&["uncordon", node]);
    }

    #[track_caller]
    fn kubectl(&self, words: &[&str]) {
        assert!(matches!(self, Self::Own(_)), "others use these machines");
        let said = Said::from_command(Command::new("kubectl").args(words));
        assert_eq!(said.code, Some(0), "kubectl {}: {said:#?}", words.join(" "));
    }

    #[track_caller]
    fn tool(&self, words: &[&str]) {
        assert!(matches!(self, Self::Own(_)), "others use these machines");
        let said = Said::from_command(&mut tool(words));
        assert_eq!(said.code, Some(0), "{said:#?}");
    }
}

/// Returns a command for the prebuilt `cargo xtask`.
pub(super) fn xtask() -> Command {
    let built = std::env::var_os("VAULTYARD_CLUSTER_TOOL");
    Command::new(built.expect("VAULTYARD_CLUSTER_TOOL is set: run `cargo xtask test`"))
}

/// Returns a `cargo xtask cluster` command with these arguments.
fn tool(words: &[&str]) -> Command {
    let mut tool = xtask();
    tool.arg("cluster").args(words);
    tool
}
