//! The headless Service of the servers and the client Service of the proxies.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::ServiceType;

use super::labels::{Component, Scope, metadata, selector};
use super::names::Names;
use super::object::Object;
use super::{optional, pod};

/// The headless Service, which only Vaultyard's components use. It publishes unready pods, because sealed servers must
/// find each other to be unsealed.
pub(super) fn servers(names: &Names) -> Object {
    Object::from_resource(&Service {
        metadata: metadata(names, Scope::Application, Some(Component::Server), names.servers()),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".to_owned()),
            publish_not_ready_addresses: Some(true),
            selector: Some(selector(names, Component::Server)),
            ports: Some(vec![
                port("api", pod::API, pod::API),
                port("cluster", pod::CLUSTER, pod::CLUSTER),
                port("unsealer", pod::UNSEALER, pod::UNSEALER),
            ]),
            ..Default::default()
        }),
        ..Default::default()
    })
}

/// The Service of the proxies, for clients.
pub(super) fn proxy(cluster: &Cluster, names: &Names) -> Object {
    let declared = &cluster.ingress.service;
    let own = optional::service_annotations(cluster, names)
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value));
    let annotations: BTreeMap<_, _> = own.chain(declared.annotations.clone()).collect();
    let ranges = Vec::from_iter(declared.source_ranges.iter().map(ToString::to_string));
    let kind = match declared.kind {
        ServiceType::ClusterIp => "ClusterIP",
        ServiceType::NodePort => "NodePort",
        ServiceType::LoadBalancer => "LoadBalancer",
    };
    let https = ServicePort {
        app_protocol: optional::application_protocol(cluster),
        node_port: declared.node_port.map(i32::from),
        ..port("https", 443, pod::API)
    };
    Object::from_resource(&Service {
        metadata: ObjectMeta {
            annotations: (!annotations.is_empty()).then_some(annotations),
            ..metadata(names, Scope::Application, Some(Component::Proxy), names.service())
        },
        spec: Some(ServiceSpec {
            type_: Some(kind.to_owned()),
            external_traffic_policy: declared.is_local_traffic.then(|| "Local".to_owned()),
            load_balancer_class: declared.class.clone(),
            load_balancer_source_ranges: (!ranges.is_empty()).then_some(ranges),
            selector: Some(selector(names, Component::Proxy)),
            ports: Some(vec![port("api", pod::API, pod::API), https]),
            ..Default::default()
        }),
        ..Default::default()
    })
}

fn port(name: &str, number: i32, target: i32) -> ServicePort {
    ServicePort {
        name: Some(name.to_owned()),
        port: number,
        target_port: Some(IntOrString::Int(target)),
        protocol: Some("TCP".to_owned()),
        ..Default::default()
    }
}
