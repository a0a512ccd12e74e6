//! Compares the proxies' Service with the existing Services. A dry run cannot replace this: it needs the namespace to
//! exist, and its error does not name the Service that has a port.

use serde_json::Value;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Service, ServiceType};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::Failure;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::kind::SERVICE;

use super::read::list;

/// A reason why the API server would reject the proxies' Service.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ServiceConflict {
    /// Node ports are unique across all namespaces.
    #[error(
        "the node port {port} is used by the Service {name} in the namespace {namespace}; choose another in \
         spec.ingress.service.nodePort, or remove the field"
    )]
    NodePort {
        /// The declared port.
        port: u16,
        /// The namespace of the Service that has it.
        namespace: String,
        /// The name of that Service.
        name: String,
    },
    /// The class is immutable while the type is `LoadBalancer` (`ServiceSpec` in the Kubernetes API reference).
    #[error(
        "cannot change spec.ingress.service.loadBalancerClass from {was} to {is}: it is immutable while the load \
         balancer exists; revert the change, or first apply the document without spec.ingress.service, which deletes \
         the load balancer and its address"
    )]
    Class {
        /// The current class.
        was: String,
        /// The declared class.
        is: String,
    },
}

/// Returns the conflicts with the Services that we may list. `current` is the document in effect.
pub(super) async fn conflicts(
    api: &Api,
    cluster: &Cluster,
    current: Option<&Cluster>,
) -> Result<Vec<ServiceConflict>, Failure> {
    let declared = &cluster.ingress.service;
    let had_class = current.is_some_and(|it| it.ingress.service.class.is_some());
    // A webhook may set a class, which remains as long as the document has none.
    let manages_class = declared.class.is_some() || had_class;
    if declared.node_port.is_none() && !manages_class {
        return Ok(Vec::new());
    }
    let names = Names::for_cluster(cluster);
    let is_ours = |service: &Value| {
        service["metadata"]["namespace"] == names.namespace()
            && service["metadata"]["name"] == names.service()
    };
    let all = list(api, SERVICE).await?.unwrap_or_default();
    let ports = all.iter().filter_map(|it| node_port(declared, it, is_ours(it)));
    let ours = all.iter().find(|it| manages_class && is_ours(it));
    Ok(ports.chain(ours.and_then(|it| class(declared, it))).collect())
}

fn node_port(declared: &Service, service: &Value, is_ours: bool) -> Option<ServiceConflict> {
    let (port, spec) = (declared.node_port?, &service["spec"]);
    let ports = spec["ports"].as_array().into_iter().flatten();
    let mut others = ports.filter(|it| !(is_ours && it["port"] == 443));
    let is_used = others.any(|it| it["nodePort"] == port) || spec["healthCheckNodePort"] == port;
    let text = |field: &str| service["metadata"][field].as_str().unwrap_or_default().to_owned();
    is_used.then(|| ServiceConflict::NodePort {
        port,
        namespace: text("namespace"),
        name: text("name"),
    })
}

fn class(declared: &Service, ours: &Value) -> Option<ServiceConflict> {
    let (was, is) = (ours["spec"]["loadBalancerClass"].as_str(), declared.class.as_deref());
    let remains =
        ours["spec"]["type"] == "LoadBalancer" && declared.kind == ServiceType::LoadBalancer;
    let name = |class: Option<&str>| class.unwrap_or("the default class").to_owned();
    (remains && was != is).then(|| ServiceConflict::Class { was: name(was), is: name(is) })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_node_port_conflicts_with_every_port_but_the_one_that_it_declares() {
        let service = json!({"metadata": {"namespace": "web", "name": "shop"}, "spec": {
            "ports": [{"port": 443, "nodePort": 30443}, {"port": 8200, "nodePort": 30820}],
            "healthCheckNodePort": 30001,
        }});
        let conflicts = |is_ours| {
            [30443, 30820, 30001, 30002].map(|port| {
                let declared = Service { node_port: Some(port), ..Service::default() };
                node_port(&declared, &service, is_ours).is_some()
            })
        };
        assert_eq!(conflicts(false), [true, true, true, false]);
        assert_eq!(conflicts(true), [false, true, true, false]);
    }

    #[test]
    fn the_class_can_change_only_together_with_the_type() {
        let conflicts = |was: (&str, Option<&str>), kind, is: Option<&str>| {
            let ours = json!({"spec": {"type": was.0, "loadBalancerClass": was.1}});
            let declared = Service { kind, class: is.map(str::to_owned), ..Service::default() };
            class(&declared, &ours).is_some()
        };
        let (one, other, balanced) = (Some("one"), Some("other"), ServiceType::LoadBalancer);
        for (was, is) in [(one, other), (one, None), (None, one)] {
            assert!(conflicts(("LoadBalancer", was), balanced, is), "{was:?} {is:?}");
        }
        assert!(!conflicts(("LoadBalancer", one), balanced, one));
        assert!(!conflicts(("ClusterIP", None), balanced, one));
        assert!(!conflicts(("LoadBalancer", one), ServiceType::ClusterIp, None));
    }
}
