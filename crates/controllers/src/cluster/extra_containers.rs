//! Reports failing extra containers. Their server keeps running, but its pod is not ready, so the
//! PodDisruptionBudget counts it as unavailable.

use std::collections::BTreeMap;

use serde_json::Value;
use vaultyard_model::ServerName;
use vaultyard_model::cluster::ExtraContainer;
use vaultyard_model::status::Condition;
use vaultyard_target_kubernetes::pods;

/// Returns the condition with the first failure, or `None` if the document declares no extra container.
pub(super) fn condition(
    declared: &[ExtraContainer],
    pods: &BTreeMap<ServerName, Value>,
) -> Option<Condition> {
    let names = Vec::from_iter(declared.iter().map(|it| it.name.as_str()));
    (!names.is_empty()).then(|| for_names(&names, pods))
}

fn for_names(names: &[&str], pods: &BTreeMap<ServerName, Value>) -> Condition {
    let failure = pods.iter().find_map(|(server, pod)| {
        let why = names.iter().find_map(|name| pods::failure(pod, name))?;
        Some(format!("the pod {server} {why}; node drains and rollouts may wait for it"))
    });
    let (holds, reason, message) = match failure {
        Some(message) => (false, "Failing", message),
        None => (true, "NoFailure", "no extra container is failing".to_owned()),
    };
    Condition { kind: "ExtraContainersHealthy", holds, reason, message }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_testkit::sample;

    use super::*;

    fn with(container: &str, state: &Value, deleted: Option<&str>) -> Condition {
        let pod = json!({"metadata": {"deletionTimestamp": deleted},
            "status": {"containerStatuses": [{"name": container, "state": state}]}});
        let server = crate::sites::for_cluster(&sample::cluster(1)).unwrap().remove(0).name;
        for_names(&["shipper"], &[(server, pod)].into())
    }

    #[test]
    fn only_a_failure_of_an_extra_container_is_reported() {
        let waiting = |reason: &str| json!({"waiting": {"reason": reason}});
        let exited = json!({"terminated": {"exitCode": 2}});
        for state in [&exited, &waiting("CrashLoopBackOff"), &waiting("ImagePullBackOff")] {
            assert!(!with("shipper", state, None).holds, "{state}");
            assert!(with("server", state, None).holds, "{state}");
        }
        for state in [json!({"running": {}}), waiting("ContainerCreating")] {
            assert!(with("shipper", &state, None).holds, "{state}");
        }
        assert!(with("shipper", &exited, Some("2026-11-29T22:56:20Z")).holds);
        let message = with("shipper", &exited, None).message;
        assert!(message.contains("its container shipper exited with code 2"), "{message}");
    }
}
