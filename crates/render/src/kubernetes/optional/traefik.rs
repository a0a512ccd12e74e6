//! The settings of Traefik's Ingress provider, version 3.4 or later.

use serde_json::json;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Challenge;

use super::{Resource, resource};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;

pub(super) const RESOURCE: Resource =
    resource("traefik.io/v1alpha1", "ServersTransport", "serverstransports");

/// Returns whether an Ingress class is Traefik's. Its Helm chart names the class after the release.
pub(super) fn serves(class: &str) -> bool {
    class.contains("traefik")
}

/// Makes Traefik verify the proxies by the name of their Service. By default it expects the pod's address.
pub(super) fn servers_transport(names: &Names) -> Object {
    let spec =
        json!({"serverName": names.service_host(), "rootCAs": [{"configMap": names.trust()}]});
    RESOURCE.object(names, names.front(), json!({"spec": spec}))
}

/// Restricts the route to TLS. HTTP-01 challenges need port 80, where the proxies refuse everything else.
pub(super) fn ingress_annotations(cluster: &Cluster) -> Vec<(&'static str, String)> {
    if cluster.acme().is_some_and(|acme| acme.challenge == Challenge::Http01) {
        return Vec::new();
    }
    vec![("traefik.ingress.kubernetes.io/router.tls", "true".to_owned())]
}

/// Refers to the `ServersTransport`. Traefik reads this annotation only from the Service.
pub(super) fn service_annotations(names: &Names) -> Vec<(&'static str, String)> {
    // Traefik collapses repeated separators (`Normalize` in pkg/provider/configuration.go).
    let id = format!("{}-{}", names.namespace(), names.front());
    let words: Vec<_> = id.split('-').filter(|word| !word.is_empty()).collect();
    let transport = format!("{}@kubernetescrd", words.join("-"));
    vec![("traefik.ingress.kubernetes.io/service.serverstransport", transport)]
}
