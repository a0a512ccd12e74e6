//! Validation rules for `spec.ingress.service`.

use std::net::IpAddr;

use vaultyard_model::DnsName;

use super::ingress::{KEY_HINT, is_key};
use super::{Rule, Rules};
use crate::cluster;
use crate::document::{Service, ServiceType};

const ANNOTATIONS: &str = "spec.ingress.service.annotations";

impl Rules<'_, '_> {
    pub(super) fn service(&mut self, service: &Service) {
        self.annotations_at(ANNOTATIONS);
        let targets = cluster::service(service).map(|it| it.targets()).unwrap_or_default();
        let is_name = matches!(&targets[..], [name] if DnsName::new(name).is_ok());
        if !is_name && !targets.iter().all(|it| it.parse::<IpAddr>().is_ok()) {
            let hint = "write it as lb.example.com, or as 192.0.2.1,192.0.2.2";
            self.broken(Rule::InvalidTarget, &[ANNOTATIONS], hint);
        }
        // Kubernetes validates the class as it does the key of a label.
        if service.load_balancer_class.as_deref().is_some_and(|class| !is_key(class)) {
            let path = "spec.ingress.service.loadBalancerClass";
            self.broken(Rule::InvalidLoadBalancerClass, &[path], KEY_HINT);
        }
        self.fields_of_other_types(service);
    }

    fn fields_of_other_types(&mut self, service: &Service) {
        let external = (service.kind != ServiceType::ClusterIp, "NodePort or LoadBalancer");
        let balanced = (service.kind == ServiceType::LoadBalancer, "LoadBalancer");
        for (name, is_set, (is_supported, types)) in [
            ("nodePort", service.node_port.is_some(), external),
            ("externalTrafficPolicy", service.external_traffic_policy.is_some(), external),
            ("loadBalancerClass", service.load_balancer_class.is_some(), balanced),
            ("loadBalancerSourceRanges", !service.load_balancer_source_ranges.is_empty(), balanced),
        ] {
            if is_set && !is_supported {
                let path = format!("spec.ingress.service.{name}");
                let hint = "set spec.ingress.service.type, or remove the field";
                self.broken(Rule::ServiceType { name, types }, &[&path], hint);
            }
        }
    }
}
