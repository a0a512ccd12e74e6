//! Ingress, Gateway and monitoring settings for Kubernetes. On one machine, clients connect directly to the proxy.

use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use super::{Network, Page, Proxy};
use crate::DnsName;

/// How clients reach the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ingress {
    /// Vaultyard's leader-aware proxy.
    pub proxy: Proxy,
    /// The Ingress or Gateway in front of the proxy. If `None`, clients use the proxy's Service.
    pub front: Option<Front>,
    /// The proxies' Service.
    pub service: Service,
    /// The address at which a local cluster serves other machines, if it does.
    pub exposure: Option<Exposure>,
}

/// The Service of the proxies.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Service {
    /// How it is exposed.
    pub kind: ServiceType,
    /// Its annotations, which configure a cloud's load balancer.
    pub annotations: BTreeMap<String, String>,
    /// Whether a node forwards external traffic only to its own proxies, which preserves the client's address.
    pub is_local_traffic: bool,
    /// The networks that a load balancer admits; empty for all.
    pub source_ranges: Vec<Network>,
    /// The port on every node that leads to the port 443; `None` lets Kubernetes choose.
    pub node_port: Option<u16>,
    /// The implementation of the load balancer; `None` for the default.
    pub class: Option<String>,
}

impl Service {
    /// The annotation whose comma-separated addresses or host name are published instead of the Service's own.
    pub const TARGET: &str = "external-dns.kubernetes.io/target";

    /// Returns the targets in the annotation [`Self::TARGET`], or in its older spelling.
    pub fn targets(&self) -> Vec<String> {
        let older = || self.annotations.get("external-dns.alpha.kubernetes.io/target");
        let listed = self.annotations.get(Self::TARGET).or_else(older).into_iter();
        listed.flat_map(|it| it.split(',')).map(|it| it.trim().to_owned()).collect()
    }
}

/// The type of a Service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ServiceType {
    /// An address within Kubernetes.
    #[default]
    ClusterIp,
    /// Also a port on every node.
    NodePort,
    /// Also a load balancer.
    LoadBalancer,
}

/// The addresses at which a local cluster serves other machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Exposure {
    /// Where the proxy listens in addition to its loopback address. HTTP-01 challenges are served on the same IP
    /// address.
    pub listen: SocketAddr,
    /// The address in the DNS record and in the proxy's certificate.
    pub advertised: IpAddr,
}

/// An Ingress or a Gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Front {
    /// The kind of entry point.
    pub way: RouteKind,
    /// The certificate served to clients. A shared Gateway has its own, so only [`FrontTls::Passthrough`] affects it.
    pub tls: FrontTls,
    /// User-defined annotations for the Ingress or Gateway.
    pub annotations: BTreeMap<String, String>,
    /// The Google Cloud load balancer settings; `None` for any other kind of load balancer.
    pub google: Option<GoogleLoadBalancer>,
}

/// The objects that route traffic to the proxies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RouteKind {
    /// An Ingress of this class.
    Ingress {
        /// The IngressClass name.
        class: ObjectName,
    },
    /// A Gateway of this class, and routes.
    Gateway {
        /// The GatewayClass name.
        class: ObjectName,
    },
    /// Routes on a Gateway that Vaultyard does not manage.
    SharedGateway {
        /// The Gateway's name.
        name: ObjectName,
        /// Its namespace; `None` for the cluster's.
        namespace: Option<ObjectName>,
        /// The listener; `None` for all matching listeners.
        listener: Option<ObjectName>,
    },
}

/// The source of the certificate served to clients.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FrontTls {
    /// The proxies' certificate.
    OwnCertificate,
    /// A Secret in the proxies' namespace.
    Secret(ObjectName),
    /// Certificates stored in Google Cloud; never empty.
    PreShared(Vec<GoogleName>),
    /// A certificate in AWS Certificate Manager.
    AwsCertificateManager,
    /// TLS is passed through to the proxies.
    Passthrough,
}

/// Google Cloud load balancer settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GoogleLoadBalancer {
    /// The name of a reserved static IP address.
    pub static_address: Option<GoogleName>,
    /// The SSL policy, which limits TLS versions and ciphers.
    pub ssl_policy: Option<GoogleName>,
    /// The Cloud Armor security policy.
    pub security_policy: Option<GoogleName>,
    /// The drain timeout for a removed proxy, in whole seconds; `None` for the longest a request can take.
    pub connection_draining: Option<Duration>,
}

/// The monitoring objects to create.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Monitoring {
    /// The metrics collector.
    pub collector: Option<Collector>,
    /// Whether to create alert rules for the collector.
    pub alerts: bool,
    /// Whether to create a Grafana dashboard.
    pub dashboard: bool,
    /// The page with the runbooks of the alerts, if the user has published it.
    pub runbooks: Option<Page>,
}

/// A metrics collector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Collector {
    /// Google Cloud Managed Service for Prometheus, configured with a `PodMonitoring`.
    Google,
    /// A Prometheus managed by prometheus-operator, configured with a `PodMonitor`.
    Operator {
        /// The labels that Prometheus uses to select monitors and rules.
        labels: BTreeMap<String, String>,
        /// Its namespace; `None` for any.
        namespace: Option<ObjectName>,
    },
    /// A Prometheus that is configured with files.
    Plain {
        /// Its namespace; `None` for any.
        namespace: Option<ObjectName>,
    },
}

/// GKE's Ingress classes: the external and the internal load balancer.
pub const GOOGLE_INGRESS_CLASSES: [&str; 2] = ["gce", "gce-internal"];
/// The prefix of GKE's Gateway class names.
pub const GOOGLE_GATEWAY_CLASSES: &str = "gke-l7-";

impl RouteKind {
    /// Returns whether the class is one of GKE's. Always false for a shared Gateway, whose class is unknown.
    pub fn is_of_google(&self) -> bool {
        match self {
            Self::Ingress { class } => GOOGLE_INGRESS_CLASSES.contains(&class.as_str()),
            Self::Gateway { class } => class.as_str().starts_with(GOOGLE_GATEWAY_CLASSES),
            Self::SharedGateway { .. } => false,
        }
    }

    /// Returns whether the class is one of the AWS Load Balancer Controller, by the names in common use.
    pub fn is_of_aws(&self) -> bool {
        let Self::Ingress { class } = self else { return false };
        let class = class.as_str();
        class == "alb" || class.starts_with("alb-") || class.ends_with("-alb")
    }

    /// Returns whether OpenShift turns the Ingress into Routes. Each of its routers has a class `openshift-NAME`.
    pub fn is_of_openshift(&self) -> bool {
        matches!(self, Self::Ingress { class } if class.as_str().starts_with("openshift-"))
    }

    /// Returns whether the load balancer has a global address. GKE's other classes are regional.
    pub fn is_global(&self) -> bool {
        match self {
            Self::Ingress { class } => class.as_str() == "gce",
            Self::Gateway { class } => {
                let class = class.as_str();
                class.starts_with("gke-l7-global-") || class.starts_with("gke-l7-gxlb")
            }
            Self::SharedGateway { .. } => false,
        }
    }
}

/// A Kubernetes object name: a DNS subdomain (RFC 1123).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectName(DnsName);

impl ObjectName {
    /// Returns the name if it is valid.
    pub fn new(text: &str) -> Option<Self> {
        DnsName::new(text).ok().filter(|_| !text.ends_with('.')).map(Self)
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }
}

/// A Google Compute Engine resource name: an RFC 1035 label.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GoogleName(String);

impl GoogleName {
    /// The maximum name length, in characters.
    pub const LONGEST: usize = 63;

    /// Returns the name if it is valid.
    pub fn new(text: &str) -> Option<Self> {
        let alphanumeric = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
        let well_formed = text.starts_with(|c: char| c.is_ascii_lowercase())
            && text.ends_with(alphanumeric)
            && text.chars().all(|c| alphanumeric(c) || c == '-');
        (well_formed && text.len() <= Self::LONGEST).then(|| Self(text.to_owned()))
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Display for GoogleName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn google_resource_names_begin_with_a_letter() {
        assert!(GoogleName::new("vault-address-1").is_some());
        for wrong in ["", "1-vault", "Vault", "vault-", "va.ult", &"v".repeat(64)] {
            assert_eq!(GoogleName::new(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn names_of_objects_are_subdomains() {
        for right in ["nginx", "1", "a.b-c.d"] {
            assert!(ObjectName::new(right).is_some(), "{right}");
        }
        for wrong in ["", "a_b", "A", "a.", "-a"] {
            assert_eq!(ObjectName::new(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_ingress_class_determines_the_provider_and_the_address_scope() {
        let name = |text: &str| ObjectName::new(text).unwrap();
        let ingress = |class: &str| RouteKind::Ingress { class: name(class) };
        let gateway = |class: &str| RouteKind::Gateway { class: name(class) };
        for (way, google, global) in [
            (ingress("gce"), true, true),
            (ingress("gce-internal"), true, false),
            (ingress("nginx"), false, false),
            (gateway("gke-l7-global-external-managed"), true, true),
            (gateway("gke-l7-gxlb"), true, true),
            (gateway("gke-l7-rilb"), true, false),
            (gateway("istio"), false, false),
        ] {
            assert_eq!((way.is_of_google(), way.is_global()), (google, global), "{way:?}");
        }
    }
}
