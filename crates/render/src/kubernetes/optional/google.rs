//! The settings of Google's load balancers, for an Ingress or a Gateway.

pub(super) mod backend_config;
pub(super) mod frontend_config;
pub(super) mod gcp_backend_policy;
pub(super) mod gcp_gateway_policy;
pub(super) mod health_check_policy;

use serde_json::{Value as Json, json};
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Front, FrontTls, GoogleLoadBalancer, GoogleName, RouteKind};

use super::front::{request_seconds, timeout_seconds};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;

/// The API version of GKE's Gateway policies.
const GKE: &str = "networking.gke.io/v1";
/// The interval of each of Google's dozens of health check probers, in seconds.
const CHECK_SECONDS: u64 = 5;
/// The health check timeout.
const ANSWER_SECONDS: u64 = 3;
/// The number of successful checks after which a proxy is healthy.
const HEALTHY: u64 = 1;
/// The number of failed checks after which a proxy is unhealthy.
const UNHEALTHY: u64 = 2;
/// The longest draining timeout that Google accepts.
const MOST_DRAINING_SECONDS: u64 = 3600;

/// Returns the `BackendConfig` of a GKE Ingress, and its `FrontendConfig` if it faces the internet.
pub(super) fn configs(
    cluster: &Cluster,
    names: &Names,
    front: &Front,
    google: &GoogleLoadBalancer,
) -> Vec<Object> {
    let mut all = vec![backend_config::backend_config(cluster, names, google)];
    if front.way.is_global() {
        all.push(frontend_config::frontend_config(names, google));
    }
    all
}

/// Returns the policies of a GKE Gateway.
pub(super) fn policies(
    cluster: &Cluster,
    names: &Names,
    front: &Front,
    google: &GoogleLoadBalancer,
) -> Vec<Object> {
    let mut all = treatments(cluster, names, google);
    if let (RouteKind::Gateway { .. }, Some(policy)) = (&front.way, &google.ssl_policy) {
        all.push(gcp_gateway_policy::gcp_gateway_policy(names, policy));
    }
    all
}

/// Returns the health check and backend policies. They are needed for TLS passthrough too, where the default 30 s is an
/// idle timeout that a held request would exceed.
pub(super) fn treatments(
    cluster: &Cluster,
    names: &Names,
    google: &GoogleLoadBalancer,
) -> Vec<Object> {
    vec![
        health_check_policy::health_check_policy(names),
        gcp_backend_policy::gcp_backend_policy(cluster, names, google),
    ]
}

/// Returns the annotations of a GKE Ingress.
pub(super) fn annotations(
    names: &Names,
    front: &Front,
    google: &GoogleLoadBalancer,
    class: &str,
) -> Vec<(&'static str, String)> {
    // GKE ignores `ingressClassName`.
    let mut all = vec![("kubernetes.io/ingress.class", class.to_owned())];
    let global = front.way.is_global();
    if global {
        all.push(("networking.gke.io/v1beta1.FrontendConfig", names.front().to_owned()));
    } else {
        // Internal load balancers cannot redirect, and tokens must not be sent in plain text.
        all.push(("kubernetes.io/ingress.allow-http", "false".to_owned()));
    }
    let address = google.static_address.as_ref().map(|name| name.as_str().to_owned());
    all.extend(address.map(|name| match global {
        true => ("kubernetes.io/ingress.global-static-ip-name", name),
        false => ("kubernetes.io/ingress.regional-static-ip-name", name),
    }));
    if let FrontTls::PreShared(certificates) = &front.tls {
        all.push(("ingress.gcp.kubernetes.io/pre-shared-cert", joined(certificates)));
    }
    all
}

/// Joins names in the format of Google's annotations and options.
pub(super) fn joined(names: &[GoogleName]) -> String {
    names.iter().map(GoogleName::as_str).collect::<Vec<_>>().join(",")
}

/// Returns the backend settings that `BackendConfig` and `GCPBackendPolicy` share.
fn treatment(cluster: &Cluster, google: &GoogleLoadBalancer) -> Json {
    let wanted = google.connection_draining.map(|draining| draining.as_secs());
    let draining = wanted.unwrap_or_else(|| request_seconds(cluster)).min(MOST_DRAINING_SECONDS);
    json!({
        "timeoutSec": timeout_seconds(cluster),
        "connectionDraining": {"drainingTimeoutSec": draining},
    })
}

/// Returns the spec of a policy that is attached to `target`.
fn attached(default: Json, target: &Json) -> Json {
    json!({"spec": {"default": default, "targetRef": target}})
}

/// The proxies' Service as the target of a policy.
fn service(names: &Names) -> Json {
    json!({"group": "", "kind": "Service", "name": names.service()})
}
