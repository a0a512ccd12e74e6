//! The processes of a pod, accessed from the host, on which all nodes run.

use std::path::PathBuf;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use super::Kube;
use crate::wait;

/// A container of a server's pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Container {
    /// The server.
    Server,
    /// The unsealer sidecar.
    Unsealer,
    /// The sidecar that runs restore tests.
    Prover,
}

impl Container {
    fn name(self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Unsealer => "unsealer",
            Self::Prover => "prover",
        }
    }
}

impl Kube {
    /// Sends a signal to the process of a container.
    ///
    /// # Panics
    /// If the container is not running.
    #[track_caller]
    pub fn signal(&self, pod: &str, container: Container, signal: Signal) {
        let id = self.process(pod, container.name());
        let id = id.unwrap_or_else(|| panic!("{container:?} of {pod} does not run"));
        kill_process(id, signal).unwrap();
    }

    /// Returns a function that lets the server of a pod run for only about 4% of the given time.
    pub fn throttle(&self, pod: &str) -> impl FnOnce(Duration) + use<> {
        let id = self.process(pod, Container::Server.name()).expect("the server is running");
        move |time| crate::processes::slow_down(id.as_raw_nonzero().get().unsigned_abs(), time)
    }

    /// Kills the servers in these pods at once with `SIGKILL`.
    #[track_caller]
    pub fn kill(&self, servers: &[&str]) {
        let ids: Vec<Pid> =
            servers.iter().filter_map(|pod| self.process(pod, Container::Server.name())).collect();
        assert_eq!(ids.len(), servers.len(), "not all of {servers:?} run");
        ids.iter().for_each(|id| kill_process(*id, Signal::KILL).unwrap());
    }

    /// Returns a container's restart count.
    #[must_use]
    pub fn restarts(&self, pod: &str, container: Container) -> Option<u64> {
        self.restarts_in(self.name(), pod, container.name())
    }

    /// Like [`Self::restarts`], for a pod in any namespace.
    #[must_use]
    pub fn restarts_in(&self, namespace: &str, pod: &str, container: &str) -> Option<u64> {
        let pod = self.pod_in(namespace, pod)?;
        state_of(&pod, container)?["restartCount"].as_u64()
    }

    /// Applies `harm`, then waits until kubelet has restarted each server and the cluster is `Ready` again.
    #[track_caller]
    pub fn recovers_from(&self, servers: &[&str], harm: impl FnOnce(&Self)) {
        let before: Vec<_> =
            servers.iter().map(|pod| self.restarts(pod, Container::Server)).collect();
        harm(self);
        for (pod, before) in servers.iter().zip(before) {
            wait(&format!("{pod} is restarted"), Duration::from_secs(120), || {
                let now = self.restarts(pod, Container::Server);
                (now.is_some() && now != before).then_some(())
            });
        }
        let _ = self.wait_until_ready();
    }

    /// Deletes pods at once and waits until they are replaced.
    #[track_caller]
    pub fn delete_pods(&self, pods: &[&str]) {
        let uid = |pod: &str| Some(self.pod(pod)?["metadata"]["uid"].clone());
        let before: Vec<_> = pods.iter().map(|pod| uid(pod)).collect();
        let _ = self.kubectl(&[&["delete", "pod", "--wait=false"], pods].concat());
        for (pod, before) in pods.iter().zip(before) {
            wait(&format!("{pod} is replaced"), Duration::from_secs(120), || {
                let now = uid(pod);
                (now.is_some() && now != before).then_some(())
            });
        }
    }

    /// Returns the node that a pod runs on.
    ///
    /// # Panics
    /// When there is no such pod.
    #[must_use]
    #[track_caller]
    pub fn node_of(&self, pod: &str) -> String {
        let pod = self.pod(pod).expect("the pod is there");
        pod["spec"]["nodeName"].as_str().expect("it is on a node").to_owned()
    }

    /// Kills a container of any pod with `SIGKILL`.
    ///
    /// # Panics
    /// If the container is not running.
    #[track_caller]
    pub fn kill_pod(&self, namespace: &str, pod: &str, container: &str) {
        assert!(self.try_kill_pod(namespace, pod, container), "{container} of {pod} does not run");
    }

    /// Kills the container if it is running, and returns whether it was.
    pub fn try_kill_pod(&self, namespace: &str, pod: &str, container: &str) -> bool {
        let id = self.process_in(namespace, pod, container);
        id.is_some_and(|id| kill_process(id, Signal::KILL).is_ok())
    }

    /// Returns the host path of a container's root file system.
    ///
    /// # Panics
    /// If the container is not running.
    #[must_use]
    #[track_caller]
    pub fn files_of(&self, pod: &str, container: Container) -> PathBuf {
        let id = self.process(pod, container.name());
        let id = id.unwrap_or_else(|| panic!("{container:?} of {pod} does not run"));
        PathBuf::from(format!("/proc/{}/root", id.as_raw_nonzero()))
    }

    /// Returns a container's main process.
    fn process(&self, pod: &str, container: &str) -> Option<Pid> {
        self.process_in(self.name(), pod, container)
    }

    /// Returns the main process of a container in any namespace.
    #[must_use]
    pub fn process_in(&self, namespace: &str, pod: &str, container: &str) -> Option<Pid> {
        let pod = self.pod_in(namespace, pod)?;
        let id = state_of(&pod, container)?["containerID"].as_str()?.to_owned();
        let id = id.rsplit_once("//")?.1.to_owned();
        let processes = std::fs::read_dir("/proc").unwrap().flatten();
        let numbers = processes.filter_map(|it| it.file_name().to_str()?.parse::<i32>().ok());
        let within = numbers.filter(|number| {
            let cgroups = std::fs::read_to_string(format!("/proc/{number}/cgroup"));
            cgroups.is_ok_and(|cgroups| cgroups.contains(&id))
        });
        within.min().and_then(Pid::from_raw)
    }
}

fn state_of<'a>(pod: &'a Value, container: &str) -> Option<&'a Value> {
    let statuses = |list: &str| pod["status"][list].as_array().into_iter().flatten();
    let mut all = statuses("initContainerStatuses").chain(statuses("containerStatuses"));
    all.find(|state| state["name"] == container)
}
