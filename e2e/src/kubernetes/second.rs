//! A second Kubernetes cluster, for a test that needs two API servers.

use super::nodes::xtask;
use crate::home::Said;

/// An empty one-node Kubernetes cluster next to the test cluster, removed on drop. A machine has only one, so tests
/// that use it must not run concurrently.
#[derive(Debug)]
pub struct SecondCluster {
    kubeconfig: String,
}

impl SecondCluster {
    /// Starts the cluster and waits until its node and DNS work.
    ///
    /// # Panics
    /// If it does not start.
    #[must_use]
    #[track_caller]
    pub fn start() -> Self {
        // The guard exists first, so that a cluster that fails to start is removed too.
        let mut cluster = Self { kubeconfig: String::new() };
        cluster.kubeconfig.push_str(run("up").done().trim_end());
        cluster
    }

    /// Returns the path of a kubeconfig with the contexts `first` (the current one) and `second`.
    #[must_use]
    pub fn kubeconfig(&self) -> &str {
        &self.kubeconfig
    }
}

impl Drop for SecondCluster {
    fn drop(&mut self) {
        let said = run("down");
        if said.code != Some(0) {
            eprintln!("cannot remove the second cluster: {}", said.stderr);
        }
    }
}

fn run(command: &str) -> Said {
    Said::from_command(xtask().args(["cluster", "second", command]))
}
