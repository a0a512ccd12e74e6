//! The `HTTPRoute`s: one to the proxies, and one that redirects HTTP to HTTPS.

use serde_json::json;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Front;

use super::{HTTP, HTTPS, VERSION, backends, parents};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::front::timeout_seconds;
use crate::kubernetes::optional::ingress::hosts;
use crate::kubernetes::optional::{Resource, resource};

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource(VERSION, "HTTPRoute", "httproutes");

/// The route to the proxies. GKE does not support route timeouts, so its backend policy sets them.
pub(super) fn http_route(cluster: &Cluster, names: &Names, front: &Front) -> Object {
    let mut rule = json!({
        "matches": [{"path": {"type": "PathPrefix", "value": "/"}}],
        "backendRefs": backends(names),
    });
    if front.google.is_none() {
        let timeout = format!("{}s", timeout_seconds(cluster));
        rule["timeouts"] = json!({"request": timeout, "backendRequest": timeout});
    }
    let spec = json!({
        "parentRefs": parents(cluster, names, front, HTTPS),
        "hostnames": hosts(cluster),
        "rules": [rule],
    });
    RESOURCE.object(names, names.front(), json!({"spec": spec}))
}

/// The route that redirects HTTP to HTTPS.
pub(super) fn redirect(cluster: &Cluster, names: &Names, front: &Front) -> Object {
    let spec = json!({
        "parentRefs": parents(cluster, names, front, HTTP),
        "hostnames": hosts(cluster),
        "rules": [{
            "matches": [{"path": {"type": "PathPrefix", "value": "/"}}],
            "filters": [{
                "type": "RequestRedirect",
                "requestRedirect": {"scheme": "https", "statusCode": 301},
            }],
        }],
    });
    RESOURCE.object(names, names.redirect(), json!({"spec": spec}))
}
