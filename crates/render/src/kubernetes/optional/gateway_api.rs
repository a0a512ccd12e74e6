//! The Gateway API objects: a Gateway unless it is shared, the routes, and the policy that verifies the proxies'
//! certificate.

pub(super) mod backend_tls_policy;
pub(super) mod gateway;
pub(super) mod http_route;
pub(super) mod tls_route;

use serde_json::{Value as Json, json};
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Front, FrontTls, RouteKind};

use super::front::PORT_NUMBER;
use super::google;
use super::ingress::hosts;
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;

/// The `apiVersion` of the Gateway API kinds.
const VERSION: &str = "gateway.networking.k8s.io/v1";
/// The name of our Gateway's HTTPS listener.
const HTTPS: &str = "https";
/// The name of the listener that redirects to HTTPS.
const HTTP: &str = "http";

/// Returns the Gateway API objects.
pub(super) fn objects(cluster: &Cluster, names: &Names, front: &Front) -> Vec<Object> {
    let mut all = Vec::new();
    if let RouteKind::Gateway { class } = &front.way {
        all.push(gateway::gateway(cluster, names, front, class.as_str()));
    }
    if front.tls == FrontTls::Passthrough {
        if let Some(google) = &front.google {
            all.extend(google::treatments(cluster, names, google));
        }
        all.push(tls_route::tls_route(cluster, names, front));
        return all;
    }
    all.push(backend_tls_policy::backend_tls_policy(cluster, names));
    if let Some(google) = &front.google {
        all.extend(google::policies(cluster, names, front, google));
    }
    all.push(http_route::http_route(cluster, names, front));
    if matches!(front.way, RouteKind::Gateway { .. }) {
        all.push(http_route::redirect(cluster, names, front));
    }
    all
}

/// Returns a reference to a Gateway.
pub(super) fn reference(name: &str) -> Json {
    json!({"group": "gateway.networking.k8s.io", "kind": "Gateway", "name": name})
}

/// Returns a route's parents: the shared Gateway, or the `listener` of each host name on our own.
fn parents(cluster: &Cluster, names: &Names, front: &Front, listener: &str) -> Vec<Json> {
    match &front.way {
        RouteKind::SharedGateway { name, namespace, listener } => {
            let mut parent = reference(name.as_str());
            if let Some(namespace) = namespace {
                parent["namespace"] = json!(namespace.as_str());
            }
            if let Some(listener) = listener {
                parent["sectionName"] = json!(listener.as_str());
            }
            vec![parent]
        }
        RouteKind::Gateway { .. } | RouteKind::Ingress { .. } => {
            let parent = |(name, _): (String, String)| {
                let mut parent = reference(names.front());
                parent["sectionName"] = json!(name);
                parent
            };
            listeners(cluster, listener).map(parent).collect()
        }
    }
}

/// Returns the names and host names of our Gateway's listeners of one kind. A listener matches only one host name.
fn listeners(cluster: &Cluster, kind: &str) -> impl Iterator<Item = (String, String)> {
    (1..).zip(hosts(cluster)).map(move |(number, host)| match number {
        1 => (kind.to_owned(), host),
        _ => (format!("{kind}-{number}"), host),
    })
}

/// Returns the routes' backend, which is the proxies' Service.
fn backends(names: &Names) -> Json {
    json!([{"group": "", "kind": "Service", "name": names.service(), "port": PORT_NUMBER, "weight": 1}])
}
