//! Adapts the servers' CPU request to GKE Autopilot, which refuses a required pod anti-affinity below a minimum.
//!
//! Autopilot is detected from that error, because its API groups also exist on Standard clusters
//! (GoogleCloudPlatform/anthos-service-mesh-packages#1366), whose requests and pods must not change.

use serde_json::Value;
use vaultyard_model::cluster::Cpu;
use vaultyard_render::kubernetes::server_pod::SERVER;
use vaultyard_target_kubernetes::apply::ApplyError;
use vaultyard_target_kubernetes::{ApiError, Reason};

/// Autopilot's minimum CPU request for a pod with a required anti-affinity.
const MINIMUM: &str = "500m";
/// Phrases that every known wording of the refusal contains.
const REFUSAL: [&str; 2] = ["Autopilot minimum", "anti affinity"];

/// Returns the StatefulSet with the minimum request, if Autopilot has refused it for a smaller one. Returns `None` for
/// any other error, and if the document's CPU limit is below the minimum.
pub fn admissible(set: &Value, error: &ApplyError) -> Option<Value> {
    let ApplyError::Api(ApiError { reason, .. }) = error else { return None };
    let (Reason::Invalid { message } | Reason::Forbidden { message, .. }) = reason else {
        return None;
    };
    if !REFUSAL.iter().all(|phrase| message.contains(phrase)) {
        return None;
    }
    let mut set = set.clone();
    let containers = set.pointer_mut("/spec/template/spec/containers")?.as_array_mut()?;
    let resources = &mut containers.iter_mut().find(|it| it["name"] == SERVER)?["resources"];
    let is_below = |field: &str| {
        let cpu = resources[field]["cpu"].as_str().and_then(Cpu::new);
        cpu.is_some() && cpu < Cpu::new(MINIMUM)
    };
    if !is_below("requests") || is_below("limits") {
        return None;
    }
    resources["requests"]["cpu"] = MINIMUM.into();
    Some(set)
}

#[cfg(test)]
mod tests {
    use vaultyard_render::kubernetes::{Release, workload};
    use vaultyard_testkit::matrix::among_others;

    use super::*;

    /// The wording that users quote, as in replicatedhq/kots#3434.
    const DENIED: &str = "[denied by autogke-pod-limit-constraints]: workload 'vault' cpu requests '140m' is \
                          lower than the Autopilot minimum required of '500m' for using pod anti affinity.";

    fn set(request: &str, limit: Option<&str>) -> Value {
        let mut cluster = among_others(3);
        cluster.servers.resources.requests.cpu = Cpu::new(request).unwrap();
        cluster.servers.resources.limits.cpu = limit.and_then(Cpu::new);
        let mut all = workload(&cluster, &Release::default(), "").into_iter();
        all.find(|it| it.kind == "StatefulSet").unwrap().body
    }

    fn refusal(message: &str) -> ApplyError {
        let reason = Reason::Invalid { message: message.to_owned() };
        ApiError { act: String::new(), reason }.into()
    }

    #[test]
    fn only_autopilots_refusal_raises_the_request() {
        let small = set("100m", None);
        assert_eq!(admissible(&small, &refusal(DENIED)), Some(set("500m", None)));
        assert_eq!(admissible(&small, &refusal("denied by another policy")), None);
    }

    #[test]
    fn a_request_is_neither_lowered_nor_raised_above_the_limit() {
        assert_eq!(admissible(&set("2", None), &refusal(DENIED)), None);
        assert_eq!(admissible(&set("100m", Some("250m")), &refusal(DENIED)), None);
    }
}
