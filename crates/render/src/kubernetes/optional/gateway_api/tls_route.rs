//! The `TLSRoute` for passthrough, where the proxies terminate TLS.

use serde_json::json;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Front;

use super::{HTTPS, VERSION, backends, parents};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::ingress::hosts;
use crate::kubernetes::optional::{Resource, resource};

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource(VERSION, "TLSRoute", "tlsroutes");

pub(super) fn tls_route(cluster: &Cluster, names: &Names, front: &Front) -> Object {
    let spec = json!({
        "parentRefs": parents(cluster, names, front, HTTPS),
        "hostnames": hosts(cluster),
        "rules": [{"backendRefs": backends(names)}],
    });
    RESOURCE.object(names, names.front(), json!({"spec": spec}))
}
