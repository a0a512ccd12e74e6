//! Polls the API server directly, because a `kubectl` process for each poll would use more CPU than the cluster does.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use kube::{Client, Config};
use serde_json::Value;

use super::Kube;
use crate::Status;
use crate::journal::runtime;

/// Timeout for one request. The API server may be down.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The interval between polls of the status that the controller writes.
const PAUSE: Duration = Duration::from_millis(200);
/// How long to poll before running `vaultyard status` again, which alone detects a controller that has stopped.
const SILENCE: Duration = Duration::from_secs(3);

impl Kube {
    /// Waits up to [`SILENCE`] for the controller to write a status that satisfies `holds`.
    pub(super) fn wait_until_written(&self, holds: impl Fn(&Status) -> bool) {
        let name = self.name();
        let path = format!("/apis/vaultyard.dev/v1alpha1/namespaces/{name}/vaultclusters/{name}");
        let written = || serde_json::from_value(get(&path)?["status"].take()).ok();
        let until = Instant::now() + SILENCE;
        while Instant::now() < until {
            std::thread::sleep(PAUSE);
            if written().is_some_and(|status| holds(&status)) {
                return;
            }
        }
    }

    /// Returns a pod, or `None` if it does not exist or the request fails.
    #[must_use]
    pub fn pod_in(&self, namespace: &str, name: &str) -> Option<Value> {
        get(&format!("/api/v1/namespaces/{namespace}/pods/{name}"))
    }

    /// Returns a pod in the cluster's namespace.
    #[must_use]
    pub fn pod(&self, name: &str) -> Option<Value> {
        self.pod_in(self.name(), name)
    }

    /// Returns all pods in the cluster's namespace.
    #[must_use]
    pub fn pods(&self) -> Option<Vec<Value>> {
        let list = get(&format!("/api/v1/namespaces/{}/pods", self.name()))?;
        list["items"].as_array().cloned()
    }

    /// Returns the names of a component's pods.
    #[must_use]
    pub fn pods_of(&self, namespace: &str, part: &str) -> Vec<String> {
        let label = format!("app.kubernetes.io/component%3D{part}");
        let list = get(&format!("/api/v1/namespaces/{namespace}/pods?labelSelector={label}"));
        let pods = list.as_ref().and_then(|list| list["items"].as_array()).into_iter().flatten();
        pods.filter_map(|pod| pod["metadata"]["name"].as_str().map(str::to_owned)).collect()
    }

    /// Returns the pod that holds a controller's Lease.
    #[must_use]
    pub fn leading(&self, controller: &str) -> Option<String> {
        let (namespace, lease) = (self.operations(), format!("{}-{controller}", self.name()));
        let leases = format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases");
        let lease = get(&format!("{leases}/{lease}"))?;
        let holder = lease["spec"]["holderIdentity"].as_str()?;
        (!holder.is_empty()).then(|| holder.to_owned())
    }
}

impl Kube {
    /// Returns the lines that the cluster's containers logged within the last `within`.
    #[must_use]
    pub fn lines_of_all(&self, within: Duration) -> Vec<String> {
        let label = format!("app.kubernetes.io/instance%3D{}", self.name());
        let seconds = within.as_secs();
        let mut lines = Vec::new();
        for namespace in [self.name().to_owned(), self.operations()] {
            let pods = format!("/api/v1/namespaces/{namespace}/pods");
            let list = get(&format!("{pods}?labelSelector={label}")).unwrap_or_default();
            for pod in list["items"].as_array().into_iter().flatten() {
                let name = pod["metadata"]["name"].as_str().unwrap_or_default();
                let spec = &pod["spec"];
                let containers = [&spec["initContainers"], &spec["containers"]];
                let containers = containers.iter().filter_map(|all| all.as_array()).flatten();
                for container in containers.filter_map(|container| container["name"].as_str()) {
                    let log = format!("{pods}/{name}/log?container={container}");
                    // A container that has not started has no log.
                    let said = text(&format!("{log}&sinceSeconds={seconds}")).unwrap_or_default();
                    lines.extend(said.lines().map(str::to_owned));
                }
            }
        }
        lines
    }
}

fn text(path: &str) -> Option<String> {
    let request = http::Request::get(path).body(Vec::new()).unwrap();
    let client = client();
    runtime().block_on(async {
        let answer = tokio::time::timeout(TIMEOUT, client.request_text(request)).await;
        answer.ok()?.ok()
    })
}

fn get(path: &str) -> Option<Value> {
    serde_json::from_str(&text(path)?).ok()
}

/// Returns the client shared by all tests, configured from `$KUBECONFIG`.
fn client() -> &'static Client {
    static CLIENT: OnceLock<Client> = OnceLock::new();
    CLIENT.get_or_init(|| {
        runtime().block_on(async {
            let config = Config::infer().await.expect("KUBECONFIG names the test cluster");
            Client::try_from(config).expect("its credentials can be used")
        })
    })
}
