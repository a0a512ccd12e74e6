//! The cluster's own Gateway.

use serde_json::{Value as Json, json};
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Front, FrontTls};

use super::{HTTP, HTTPS, VERSION, listeners};
use crate::kubernetes::labels::{Scope, metadata};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::front::PORT_NUMBER;
use crate::kubernetes::optional::ingress::secret;
use crate::kubernetes::optional::{Resource, google, resource};

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource(VERSION, "Gateway", "gateways");

pub(super) fn gateway(cluster: &Cluster, names: &Names, front: &Front, class: &str) -> Object {
    let from_here = json!({"namespaces": {"from": "Same"}});
    let for_each_host = |kind: &str, port: i32, protocol: &str, tls: Option<Json>| -> Vec<Json> {
        let listener = |(name, host): (String, String)| {
            let mut listener = json!({
                "name": name, "port": port, "protocol": protocol, "hostname": host,
                "allowedRoutes": from_here,
            });
            if let Some(tls) = &tls {
                listener["tls"] = tls.clone();
            }
            listener
        };
        listeners(cluster, kind).map(listener).collect()
    };
    let listeners = if front.tls == FrontTls::Passthrough {
        for_each_host(HTTPS, PORT_NUMBER, "TLS", Some(json!({"mode": "Passthrough"})))
    } else {
        let tls = certificates(cluster, front, names);
        let https = for_each_host(HTTPS, PORT_NUMBER, "HTTPS", Some(tls));
        [https, for_each_host(HTTP, 80, "HTTP", None)].concat()
    };
    let mut spec = json!({"gatewayClassName": class, "listeners": listeners});
    let address = front.google.as_ref().and_then(|google| google.static_address.as_ref());
    if let Some(address) = address {
        spec["addresses"] = json!([{"type": "NamedAddress", "value": address.as_str()}]);
    }
    let mut metadata = metadata(names, Scope::Application, None, names.front());
    let annotations = &front.annotations;
    metadata.annotations = (!annotations.is_empty()).then(|| annotations.clone());
    RESOURCE.object_with(metadata, json!({"spec": spec}))
}

fn certificates(cluster: &Cluster, front: &Front, names: &Names) -> Json {
    match (&front.tls, secret(cluster, front, names)) {
        (FrontTls::PreShared(shared), _) => json!({
            "mode": "Terminate",
            "options": {"networking.gke.io/pre-shared-certs": google::joined(shared)},
        }),
        (_, secret) => json!({
            "mode": "Terminate",
            "certificateRefs": [{"group": "", "kind": "Secret", "name": secret}],
        }),
    }
}
