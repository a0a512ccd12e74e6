//! The objects that exist only if the document requests them: ingress and monitoring. Most are third-party kinds. A
//! Role lists them only while they are requested, so enabling them requires running `up` again.

mod alb;
pub mod front;
mod gateway_api;
mod google;
mod ingress;
mod monitoring;
pub mod openshift;
#[cfg(test)]
mod tests;
mod traefik;

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Value as Json, json};
use vaultyard_model::Cluster;

use super::controllers;
use super::labels::{Scope, metadata};
use super::names::Names;
use super::object::Object;
use super::role::reads_sources;
use gateway_api::{backend_tls_policy, gateway, http_route, tls_route};
use google::{
    backend_config, frontend_config, gcp_backend_policy, gcp_gateway_policy, health_check_policy,
};
use monitoring::{dashboard, pod_monitor, pod_monitoring, prometheus_rule, rules};

pub(super) use front::{application_protocol, service_annotations};
pub(super) use monitoring::scrapers;

/// A kind of object that is optional.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Resource {
    /// The `apiVersion` of the kind.
    pub api_version: &'static str,
    /// The name of the kind.
    pub kind: &'static str,
    /// Its resource name in RBAC rules.
    pub plural: &'static str,
}

const fn resource(api_version: &'static str, kind: &'static str, plural: &'static str) -> Resource {
    Resource { api_version, kind, plural }
}

/// All optional kinds.
pub const RESOURCES: [Resource; 16] = [
    dashboard::RESOURCE,
    ingress::RESOURCE,
    traefik::RESOURCE,
    backend_config::RESOURCE,
    frontend_config::RESOURCE,
    gateway::RESOURCE,
    http_route::RESOURCE,
    tls_route::RESOURCE,
    backend_tls_policy::RESOURCE,
    health_check_policy::RESOURCE,
    gcp_backend_policy::RESOURCE,
    gcp_gateway_policy::RESOURCE,
    pod_monitoring::RESOURCE,
    rules::RESOURCE,
    pod_monitor::RESOURCE,
    prometheus_rule::RESOURCE,
];

/// Returns the optional objects that the document requests, in apply order.
pub(super) fn objects(cluster: &Cluster, names: &Names) -> Vec<Object> {
    let mut all = front::objects(cluster, names);
    all.extend(monitoring::objects(cluster, names));
    all
}

/// Returns whether this is one of the document's optional objects.
pub fn includes(cluster: &Cluster, object: &Object) -> bool {
    objects(cluster, &Names::for_cluster(cluster)).iter().any(|optional| optional.is(object))
}

/// Returns the optional objects that the document does not request, by kind and name only. Any that exist with our
/// labels are left over from an earlier document, and may still expose the cluster.
pub fn unwanted(cluster: &Cluster) -> Vec<Object> {
    let (names, mut all) = (Names::for_cluster(cluster), prunable(cluster));
    if cluster.dns.sources.is_empty() {
        all.extend(reads_sources(cluster, &names));
    }
    all.extend(controllers::unwanted(cluster, &names));
    all
}

/// Returns those of the [`unwanted`] objects that the cluster controller creates.
pub fn prunable(cluster: &Cluster) -> Vec<Object> {
    let names = Names::for_cluster(cluster);
    let bare = |resource: &Resource, name: String| resource.object(&names, name, json!({}));
    let named_alike = RESOURCES.iter().filter(|resource| **resource != dashboard::RESOURCE);
    let mut all: Vec<Object> =
        named_alike.map(|resource| bare(resource, names.front().to_owned())).collect();
    all.extend([
        bare(&http_route::RESOURCE, names.redirect()),
        bare(&dashboard::RESOURCE, names.dashboard()),
    ]);
    let in_operations = |resource: Resource| {
        let metadata = metadata(&names, Scope::Operations, None, names.front());
        resource.object_with(metadata, json!({}))
    };
    all.extend([pod_monitoring::RESOURCE, rules::RESOURCE].map(in_operations));
    let wanted = objects(cluster, &names);
    all.retain(|object| !wanted.iter().any(|wanted| wanted.is(object)));
    all
}

/// Returns the names of the optional objects in one namespace by API group and resource, for RBAC rules.
pub(super) fn named(
    objects: Vec<Object>,
    names: &Names,
    scope: Scope,
) -> BTreeMap<(&'static str, &'static str), Vec<String>> {
    let namespace = if scope == Scope::Operations { names.operations() } else { names.namespace() };
    let mut all: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for object in objects {
        let is_kind = |resource: &&Resource| {
            resource.kind == object.kind && resource.api_version == object.api_version
        };
        let known = RESOURCES.iter().find(is_kind);
        if let Some(known) = known.filter(|_| object.namespace.as_deref() == Some(namespace)) {
            let group = known.api_version.split_once('/').map_or("", |(group, _)| group);
            all.entry((group, known.plural)).or_default().push(object.name);
        }
    }
    all
}

impl Resource {
    /// Builds an object of this kind in the application namespace. `body` holds the fields other than the metadata.
    fn object(&self, names: &Names, name: impl Into<String>, body: Json) -> Object {
        self.object_with(metadata(names, Scope::Application, None, name), body)
    }

    fn object_with(&self, metadata: ObjectMeta, body: Json) -> Object {
        let mut whole = json!({
            "apiVersion": self.api_version,
            "kind": self.kind,
            "metadata": metadata,
        });
        if let (Json::Object(whole), Json::Object(body)) = (&mut whole, body) {
            whole.extend(body);
        }
        Object::from_json(whole)
    }
}
