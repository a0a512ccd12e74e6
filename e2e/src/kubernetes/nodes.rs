//! Disruptions of the nodes. All test clusters share them, so a test that disrupts them needs exclusive use.

use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::Duration;

use serde_json::Value;

use super::registry::own_image;
use super::undo::Undo;
use crate::home::Said;
use crate::wait;

/// Timeout for Kubernetes to resume reconciling.
const AT_WORK: Duration = Duration::from_secs(120);

static MACHINES: RwLock<()> = RwLock::new(());
/// The number of tests that share the nodes.
static SHARED_BY: Mutex<usize> = Mutex::new(0);
static LOOKING: Mutex<()> = Mutex::new(());
/// This many tests always run concurrently, and more only while the CPUs are idle for `REST` of the time. On an
/// overloaded machine probes fail, and the restarts add more load.
const BESIDE: usize = 2;
const REST: f64 = 0.25;
/// How long CPU usage is sampled. A shorter pause may only be pods that wait for each other.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Shared or exclusive use of the nodes.
#[derive(Debug)]
pub enum Machines<'a> {
    /// Shared use: the nodes must not be disrupted.
    Shared(Share, RwLockReadGuard<'a, ()>),
    /// Exclusive use.
    Own(RwLockWriteGuard<'a, ()>),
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

/// A slot for one concurrently running test.
#[derive(Debug)]
pub struct Share(());

impl Share {
    fn count() -> MutexGuard<'static, usize> {
        SHARED_BY.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take() -> Self {
        loop {
            if let Some(share) = Self::below(BESIDE) {
                return share;
            }
            // Sample one at a time, or two tests would claim the same idle capacity.
            let _looking = LOOKING.lock().unwrap_or_else(PoisonError::into_inner);
            if processors_rest() > REST {
                *Self::count() += 1;
                return Self(());
            }
        }
    }

    fn below(most: usize) -> Option<Self> {
        let mut count = Self::count();
        let is_below = *count < most;
        *count += usize::from(is_below);
        is_below.then(|| Self(()))
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        *Self::count() -= 1;
    }
}

/// Returns the fraction of time that the CPUs are idle (`/proc/stat`, proc(5)).
fn processors_rest() -> f64 {
    let look = || {
        let text = std::fs::read_to_string("/proc/stat").unwrap_or_default();
        let first = text.lines().next().unwrap_or_default();
        let ticks = first.split_whitespace().skip(1).filter_map(|word| word.parse::<f64>().ok());
        let ticks: Vec<f64> = ticks.collect();
        // I/O wait counts as idle.
        (ticks.iter().skip(3).take(2).sum::<f64>(), ticks.iter().sum::<f64>())
    };
    let (rest, all) = look();
    std::thread::sleep(POLL_INTERVAL);
    let (rest_then, all_then) = look();
    (rest_then - rest) / (all_then - all).max(1.0)
}

impl Machines<'static> {
    /// Acquires shared use, for a test that does not disrupt the nodes.
    #[must_use]
    pub fn shared() -> Self {
        let share = Share::take();
        Self::Shared(share, MACHINES.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Acquires exclusive use, for a test that disrupts the nodes.
    #[must_use]
    pub fn own() -> Self {
        Self::Own(MACHINES.write().unwrap_or_else(PoisonError::into_inner))
    }

    /// Enforces NetworkPolicies with kube-network-policies until the guard is dropped.
    #[must_use]
    #[track_caller]
    pub fn enforce_policies(&self) -> Undo<'_> {
        let undo = Undo::by(self, tool(&["policies", "off"]));
        self.tool(&["policies", "on"]);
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
}

impl Machines<'_> {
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
