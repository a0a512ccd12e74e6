//! The `BackendTLSPolicy` that makes a Gateway use TLS to the proxies and verify them against the cluster's host name.

use serde_json::json;
use vaultyard_model::Cluster;

use super::VERSION;
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::front::PORT;
use crate::kubernetes::optional::{Resource, resource};

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource(VERSION, "BackendTLSPolicy", "backendtlspolicies");

/// Returns the policy. It refers to the CA certificate in a ConfigMap, because Gateways need not support Secrets.
pub(super) fn backend_tls_policy(cluster: &Cluster, names: &Names) -> Object {
    let spec = json!({
        "targetRefs": [{
            "group": "", "kind": "Service", "name": names.service(), "sectionName": PORT,
        }],
        "validation": {
            "hostname": cluster.dns.host.as_str(),
            "caCertificateRefs": [{
                "group": "", "kind": "ConfigMap", "name": names.trust(),
            }],
        },
    });
    RESOURCE.object(names, names.front(), json!({"spec": spec}))
}
