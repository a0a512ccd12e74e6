//! Reports failing extra containers, and stops a rollout at the first. Their server keeps running, but its pod is not
//! ready, so the PodDisruptionBudget counts it as unavailable. Pure.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde_json::Value;
use vaultyard_model::status::{Condition, ConditionType};
use vaultyard_model::{Cluster, ServerName};
use vaultyard_target_kubernetes::pods::{self, Waits};

use super::revisions::Pod;

/// The first failure in each server's pod.
pub(super) struct ExtraContainers {
    /// Whether the document declares any.
    are_declared: bool,
    failures: BTreeMap<ServerName, Waits>,
}

impl ExtraContainers {
    pub(super) fn new(
        cluster: &Cluster,
        pods: &BTreeMap<ServerName, Value>,
        now: Timestamp,
    ) -> Self {
        let declared = cluster.kubernetes.extras.containers.iter();
        Self::named(&Vec::from_iter(declared.map(|it| it.name.as_str())), pods, now)
    }

    fn named(names: &[&str], pods: &BTreeMap<ServerName, Value>, now: Timestamp) -> Self {
        let failure = |(server, pod): (&ServerName, &Value)| {
            Some((server.clone(), names.iter().find_map(|name| pods::failure(pod, name, now))?))
        };
        Self {
            are_declared: !names.is_empty(),
            failures: pods.iter().filter_map(failure).collect(),
        }
    }

    /// Returns the condition, or `None` if the document declares no extra container.
    pub(super) fn condition(&self) -> Option<Condition> {
        let failures = Vec::from_iter(
            self.failures.iter().map(|(server, why)| format!("the pod {server} {why}")),
        );
        let (holds, reason, message) = match failures.is_empty() {
            true => (true, "NoFailure", "no extra container is failing".to_owned()),
            false => (false, "Failing", failures.join("; ")),
        };
        self.are_declared.then_some(Condition::new(
            ConditionType::ExtraContainersHealthy,
            holds,
            reason,
            message,
        ))
    }

    /// Returns why no further pod may be replaced. A failure in an outdated pod does not count, because replacing that
    /// pod may fix it.
    pub(super) fn rollout_hold(&self, pods: &BTreeMap<ServerName, Pod>) -> Option<String> {
        let is_updated = |server| pods.get(server).is_some_and(|pod| pod.stale.is_none());
        let (server, why) = self.failures.iter().find(|(server, _)| is_updated(*server))?;
        pods.values()
            .any(|pod| pod.stale.is_some())
            .then(|| format!("the updated pod {server} {why}"))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_model::ClusterName;
    use vaultyard_model::port::rollout::Stale;

    use super::*;

    const NOW: &str = "2026-11-29T22:56:40Z";

    fn server(ordinal: u8) -> ServerName {
        ClusterName::new("vault").unwrap().server(ordinal)
    }

    fn exited() -> Value {
        json!({"terminated": {"exitCode": 2}})
    }

    /// Observes the pod of the first server, with one container.
    fn observe(status: &Value, deleted: Option<&str>) -> ExtraContainers {
        let pod = json!({"metadata": {"deletionTimestamp": deleted}, "status": {"containerStatuses": [status]}});
        ExtraContainers::named(&["shipper"], &[(server(0), pod)].into(), NOW.parse().unwrap())
    }

    #[test]
    fn every_state_of_a_crash_loop_is_a_failure_but_a_first_start_is_not() {
        let waiting = |reason: &str| json!({"waiting": {"reason": reason}});
        let running =
            |since: &str| json!({"running": {"startedAt": format!("2026-11-29T22:{since}Z")}});
        for (state, last, is_healthy) in [
            (exited(), json!({}), false),
            (waiting("CrashLoopBackOff"), exited(), false),
            (waiting("ImagePullBackOff"), json!({}), false),
            (running("56:39"), exited(), false),
            (running("56:00"), exited(), true),
            (running("56:39"), json!({}), true),
            (waiting("ContainerCreating"), json!({}), true),
        ] {
            let holds = |name: &str, deleted| {
                observe(&json!({"name": name, "state": state, "lastState": last}), deleted)
                    .condition()
                    .unwrap()
                    .holds
            };
            assert_eq!(holds("shipper", None), is_healthy, "{state} after {last}");
            assert!(holds("server", None) && holds("shipper", Some(NOW)), "{state}");
        }
    }

    #[test]
    fn only_a_failure_in_an_updated_pod_stops_a_rollout() {
        let failing = observe(&json!({"name": "shipper", "state": exited()}), None);
        let hold = |are_stale: [bool; 2]| {
            let pod = |is_stale: bool| Pod {
                uid: String::new(),
                node: None,
                stale: is_stale.then_some(Stale::Configuration),
            };
            failing.rollout_hold(&(0..).map(server).zip(are_stale.map(pod)).collect())
        };
        let why = hold([false, true]).unwrap();
        assert!(
            why.contains("vault-0 is failing: its container shipper exited with code 2"),
            "{why}"
        );
        assert_eq!([[true, true], [true, false], [false, false]].map(hold), [None, None, None]);
    }
}
