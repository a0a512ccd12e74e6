//! The names, addresses and files of the test cluster.

mod topology;

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::shell;

pub(super) use topology::{Cluster, NODES, Node};
use topology::{FIRST, SECOND};

/// The network namespace that joins the nodes; registry, control plane and DNS run in it too.
pub(super) const FABRIC: &str = "vaultyard-fabric";

/// The fabric's address, as seen from nodes and pods.
pub(super) const FABRIC_ADDRESS: &str = "10.99.0.1";

/// Machine-wide cluster state. Like the network namespaces, it does not survive a reboot.
pub(super) const RUN: &str = "/run/vaultyard-test-cluster";

/// Where `ip netns` keeps namespaces.
pub(super) const NAMESPACES: &str = "/run/netns";

/// The registry, as images name it.
pub(super) const REGISTRY: &str = "10.99.0.1:5000";

/// Lists the network namespaces of the fabric and the first cluster.
pub(super) fn namespaces() -> Vec<String> {
    let nodes = NODES.iter().map(Node::namespace);
    std::iter::once(FABRIC.to_owned()).chain(nodes).collect()
}

/// The file that keeps a network namespace alive.
pub(super) fn namespace_file(namespace: &str) -> PathBuf {
    Path::new(NAMESPACES).join(namespace)
}

/// A command that runs in a network namespace and sees the machine's files as they are. `ip netns
/// exec` would mount another /sys and hide the cgroups.
pub(super) fn within(namespace: &str, program: impl AsRef<std::ffi::OsStr>) -> Command {
    let mut command = Command::new("nsenter");
    let file = namespace_file(namespace);
    command.arg(format!("--net={}", file.display())).arg("--").arg(program);
    command
}

/// The paths of a cluster, under `target/test-cluster`.
pub(super) struct Layout {
    /// Absolute, because servers start elsewhere and are given paths in it.
    pub state: PathBuf,
    pub cluster: &'static Cluster,
    logs: PathBuf,
}

impl Layout {
    pub(super) fn for_this_checkout() -> Self {
        Self::first(shell::root().join("target/test-cluster"))
    }

    /// Returns the layout of the first cluster in this directory.
    pub(super) fn first(state: PathBuf) -> Self {
        Self { logs: state.join("logs"), state, cluster: &FIRST }
    }

    /// Returns the layout of the second cluster, which is nested in that of the first.
    pub(super) fn second(&self) -> Self {
        let name = SECOND.name;
        Self { state: self.state.join(name), logs: self.logs.join(name), cluster: &SECOND }
    }

    /// Returns the log directory, which is retained until the next cluster is created.
    pub(super) fn logs(&self) -> PathBuf {
        self.logs.clone()
    }

    pub(super) fn log(&self, process: &str) -> PathBuf {
        self.logs().join(format!("{process}.log"))
    }

    /// Lists everything in the state directory except the logs.
    pub(super) fn remains(&self) -> Vec<PathBuf> {
        let Ok(entries) = std::fs::read_dir(&self.state) else { return Vec::new() };
        let paths = entries.flatten().map(|entry| entry.path());
        paths.filter(|path| *path != self.logs).collect()
    }

    /// Returns the file with a process's PID and start time.
    pub(super) fn pid(&self, process: &str) -> PathBuf {
        self.state.join("pids").join(process)
    }

    pub(super) fn kubernetes(&self, file: &str) -> PathBuf {
        self.state.join("kubernetes").join(file)
    }

    /// kubectl caches API discovery by server address, which test clusters of different versions share. This cache is
    /// deleted with the cluster.
    pub(super) fn kubectl_cache(&self) -> PathBuf {
        self.state.join("kubectl-cache")
    }

    /// A certificate or key of the control plane.
    pub(super) fn pki(&self, file: &str) -> PathBuf {
        self.kubernetes("pki").join(file)
    }

    pub(super) fn node(&self, node: &Node) -> PathBuf {
        self.state.join("nodes").join(node.name)
    }

    pub(super) fn volumes(&self, node: &Node) -> PathBuf {
        self.state.join("volumes").join(node.name)
    }

    /// Returns the host directory that the node sees at `path`.
    pub(super) fn own(&self, node: &Node, path: &str) -> PathBuf {
        self.node(node).join("own").join(path.trim_start_matches('/'))
    }

    /// Returns the file that `up` writes last, which identifies the cluster's binaries.
    pub(super) fn finished(&self) -> PathBuf {
        self.state.join("up")
    }
}

/// The template with each `{{name}}` replaced by its value.
pub(super) fn fill(template: &str, values: &[(&str, &str)]) -> String {
    values.iter().fold(template.to_owned(), |text, (name, value)| {
        text.replace(&["{{", name, "}}"].concat(), value)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::{remove, write};

    #[test]
    fn a_template_gets_its_values() {
        assert_eq!(fill("a: {{one}}/{{two}} {{one}}", &[("one", "1"), ("two", "2")]), "a: 1/2 1");
    }

    #[test]
    fn only_the_logs_do_not_count_as_remains() {
        let state = std::env::temp_dir().join(format!("vaultyard-remains-{}", std::process::id()));
        let layout = Layout::first(state);
        write(&layout.log("etcd"), "kept").unwrap();
        assert_eq!(layout.remains(), [] as [PathBuf; 0]);
        write(&layout.finished(), "programs").unwrap();
        assert_eq!(layout.remains(), [layout.finished()]);
        remove(&layout.state).unwrap();
    }
}
