//! The `HealthCheckPolicy` of a GKE Gateway.

use serde_json::json;

use super::{ANSWER_SECONDS, CHECK_SECONDS, GKE, HEALTHY, UNHEALTHY, attached, service};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::front::HEALTH;
use crate::kubernetes::optional::{Resource, resource};
use crate::kubernetes::pod::API;

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource(GKE, "HealthCheckPolicy", "healthcheckpolicies");

pub(super) fn health_check_policy(names: &Names) -> Object {
    // A port without `portSpecification` is rejected, because that defaults to the backend's port
    // (GoogleCloudPlatform/gke-gateway-api, apis/networking/v1/healthcheck_types.go).
    let probe = json!({"requestPath": HEALTH, "portSpecification": "USE_FIXED_PORT", "port": API});
    let check = json!({
        "checkIntervalSec": CHECK_SECONDS,
        "timeoutSec": ANSWER_SECONDS,
        "healthyThreshold": HEALTHY,
        "unhealthyThreshold": UNHEALTHY,
        "config": {"type": "HTTPS", "httpsHealthCheck": probe},
    });
    RESOURCE.object(names, names.front(), attached(check, &service(names)))
}
