//! The kinds that Vaultyard uses, listed statically to avoid API discovery.

/// A kind of object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Kind {
    /// The `apiVersion` of the kind.
    pub api_version: &'static str,
    /// The name of the kind.
    pub kind: &'static str,
    /// The resource name in API paths.
    pub plural: &'static str,
    /// Whether its objects are namespaced.
    pub namespaced: bool,
}

const fn namespaced(api_version: &'static str, kind: &'static str, plural: &'static str) -> Kind {
    Kind { api_version, kind, plural, namespaced: true }
}

const fn everywhere(api_version: &'static str, kind: &'static str, plural: &'static str) -> Kind {
    Kind { api_version, kind, plural, namespaced: false }
}

/// The `ConfigMap` kind.
pub const CONFIG_MAP: Kind = namespaced("v1", "ConfigMap", "configmaps");
/// The `Deployment` kind.
pub const DEPLOYMENT: Kind = namespaced("apps/v1", "Deployment", "deployments");
/// The `Service` kind.
pub const SERVICE: Kind = namespaced("v1", "Service", "services");
/// The `EndpointSlice` kind.
pub const ENDPOINT_SLICE: Kind =
    namespaced("discovery.k8s.io/v1", "EndpointSlice", "endpointslices");
/// The `Event` kind.
pub const EVENT: Kind = namespaced("v1", "Event", "events");
/// The `Ingress` kind.
pub const INGRESS: Kind = namespaced("networking.k8s.io/v1", "Ingress", "ingresses");
/// The `Lease` kind.
pub const LEASE: Kind = namespaced("coordination.k8s.io/v1", "Lease", "leases");
/// The `Namespace` kind.
pub const NAMESPACE: Kind = everywhere("v1", "Namespace", "namespaces");
/// The `Node` kind.
pub const NODE: Kind = everywhere("v1", "Node", "nodes");
/// The `PersistentVolume` kind.
pub const VOLUME: Kind = everywhere("v1", "PersistentVolume", "persistentvolumes");
/// The `PersistentVolumeClaim` kind.
pub const VOLUME_CLAIM: Kind = namespaced("v1", "PersistentVolumeClaim", "persistentvolumeclaims");
/// The `Pod` kind.
pub const POD: Kind = namespaced("v1", "Pod", "pods");
/// The `ServiceAccount` kind.
pub const SERVICE_ACCOUNT: Kind = namespaced("v1", "ServiceAccount", "serviceaccounts");
/// The `Secret` kind.
pub const SECRET: Kind = namespaced("v1", "Secret", "secrets");
/// The `StatefulSet` kind.
pub const STATEFUL_SET: Kind = namespaced("apps/v1", "StatefulSet", "statefulsets");
/// The `StorageClass` kind.
pub const STORAGE_CLASS: Kind = everywhere("storage.k8s.io/v1", "StorageClass", "storageclasses");
/// The `ClusterRoleBinding` kind.
pub const CLUSTER_ROLE_BINDING: Kind =
    everywhere(RBAC, "ClusterRoleBinding", "clusterrolebindings");
/// The `VaultCluster` kind, which holds the document.
pub const VAULT_CLUSTER: Kind =
    namespaced("vaultyard.dev/v1alpha1", "VaultCluster", "vaultclusters");
/// The `VaultSettings` kind, which holds a cluster's settings.
pub const VAULT_SETTINGS: Kind =
    namespaced("vaultyard.dev/v1alpha1", "VaultSettings", "vaultsettings");

const ADMISSION: &str = "admissionregistration.k8s.io/v1";
const RBAC: &str = "rbac.authorization.k8s.io/v1";
const GATEWAY: &str = "gateway.networking.k8s.io/v1";
const GKE: &str = "networking.gke.io/v1";
const GOOGLE_MONITORING: &str = "monitoring.googleapis.com/v1";
const OPERATOR_MONITORING: &str = "monitoring.coreos.com/v1";

const KINDS: &[Kind] = &[
    CONFIG_MAP,
    EVENT,
    LEASE,
    NAMESPACE,
    POD,
    SECRET,
    SERVICE_ACCOUNT,
    VAULT_CLUSTER,
    VAULT_SETTINGS,
    NODE,
    VOLUME,
    VOLUME_CLAIM,
    SERVICE,
    DEPLOYMENT,
    STATEFUL_SET,
    INGRESS,
    namespaced("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies"),
    namespaced("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"),
    namespaced(RBAC, "Role", "roles"),
    namespaced(RBAC, "RoleBinding", "rolebindings"),
    everywhere(RBAC, "ClusterRole", "clusterroles"),
    CLUSTER_ROLE_BINDING,
    STORAGE_CLASS,
    everywhere("apiextensions.k8s.io/v1", "CustomResourceDefinition", "customresourcedefinitions"),
    everywhere(ADMISSION, "ValidatingAdmissionPolicy", "validatingadmissionpolicies"),
    everywhere(ADMISSION, "ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings"),
    // Third-party CRDs, which may not be installed. They are used only if the document requests them.
    namespaced("cloud.google.com/v1", "BackendConfig", "backendconfigs"),
    namespaced("networking.gke.io/v1beta1", "FrontendConfig", "frontendconfigs"),
    namespaced("traefik.io/v1alpha1", "ServersTransport", "serverstransports"),
    namespaced(GATEWAY, "Gateway", "gateways"),
    namespaced(GATEWAY, "HTTPRoute", "httproutes"),
    namespaced(GATEWAY, "TLSRoute", "tlsroutes"),
    namespaced(GATEWAY, "BackendTLSPolicy", "backendtlspolicies"),
    namespaced(GKE, "HealthCheckPolicy", "healthcheckpolicies"),
    namespaced(GKE, "GCPBackendPolicy", "gcpbackendpolicies"),
    namespaced(GKE, "GCPGatewayPolicy", "gcpgatewaypolicies"),
    namespaced(GOOGLE_MONITORING, "PodMonitoring", "podmonitorings"),
    namespaced(GOOGLE_MONITORING, "Rules", "rules"),
    namespaced(OPERATOR_MONITORING, "PodMonitor", "podmonitors"),
    namespaced(OPERATOR_MONITORING, "PrometheusRule", "prometheusrules"),
];

impl Kind {
    /// Returns the kind with this API version and name, or `None` if Vaultyard does not use it.
    pub fn find(api_version: &str, kind: &str) -> Option<Self> {
        KINDS.iter().find(|known| known.api_version == api_version && known.kind == kind).copied()
    }

    /// Returns the group of [`Self::api_version`], which is empty for the core group.
    pub fn group(&self) -> &'static str {
        self.api_version.split_once('/').map_or("", |(group, _)| group)
    }

    /// Returns the collection path, within `namespace` if one is given.
    pub(crate) fn path(&self, namespace: Option<&str>) -> String {
        let root = if self.api_version.contains('/') { "apis" } else { "api" };
        let (version, plural) = (self.api_version, self.plural);
        match namespace {
            Some(namespace) => format!("/{root}/{version}/namespaces/{namespace}/{plural}"),
            None => format!("/{root}/{version}/{plural}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_optional_kinds_are_known_by_the_same_names() {
        for resource in vaultyard_render::kubernetes::optional::RESOURCES {
            let known = Kind::find(resource.api_version, resource.kind).unwrap();
            assert_eq!((known.plural, known.namespaced), (resource.plural, true));
        }
    }

    #[test]
    fn paths_are_those_of_the_api() {
        assert_eq!(STATEFUL_SET.path(Some("vault")), "/apis/apps/v1/namespaces/vault/statefulsets");
        assert_eq!(SECRET.path(Some("vault")), "/api/v1/namespaces/vault/secrets");
        assert_eq!(NAMESPACE.path(None), "/api/v1/namespaces");
        assert_eq!(Kind::find("apps/v1", "Pod"), None);
    }
}
