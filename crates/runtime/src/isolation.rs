//! Decides what a copy of a cluster's data contains and may connect to. Rehearsals, restore tests and opened snapshots
//! share these rules.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use vaultyard_model::Cluster;
use vaultyard_model::address::Host;
use vaultyard_model::cluster::Seal;
use vaultyard_model::mount::{Mount, Purpose, keeps_to_itself};
use vaultyard_target_local::process::isolation::DNS;

/// The network restrictions of a temporary server.
#[derive(Serialize, Deserialize)]
pub struct NetworkIsolation {
    /// The ports that it may connect to, for its seal.
    pub ports: Vec<u16>,
    /// The variables that block HTTP and HTTPS.
    pub environment: BTreeMap<String, String>,
}

impl NetworkIsolation {
    /// Returns the restrictions for this cluster, or `None` if they could cut off its seal: a PKCS#11 module chooses its
    /// own connections, and a key service may be behind a proxy. The copy has no external credentials in either case.
    pub fn for_cluster(cluster: &Cluster) -> Option<Self> {
        let (seal, ports) = (cluster.asked_seal(), seal_ports(cluster));
        let has_proxy = cluster.servers.environment.keys().any(|name| names_a_proxy(name));
        if matches!(seal, Some(Seal::Pkcs11(_))) || has_proxy && !ports.is_empty() {
            return None;
        }
        let variables = without_http(cluster.namespace.as_str(), seal);
        let environment = variables.map(|(name, value)| (name.to_owned(), value)).into();
        Some(Self { ports, environment })
    }
}

/// Returns whether an environment variable of this name sets an HTTP proxy.
pub fn names_a_proxy(name: &str) -> bool {
    ["HTTP_PROXY", "HTTPS_PROXY"].iter().any(|it| it.eq_ignore_ascii_case(name))
}

/// Returns the ports that the cluster's seal needs.
pub fn seal_ports(cluster: &Cluster) -> Vec<u16> {
    let services = cluster.asked_seal().map(Seal::services).unwrap_or_default();
    let names = services.iter().any(|it| matches!(it.host, Host::Name(_))).then_some(DNS);
    services.iter().map(|it| it.port).chain(names).collect()
}

/// Returns variables that point servers and plugins at a nonexistent proxy, except for each other, Kubernetes and the
/// seal. Not every network enforces NetworkPolicy, and the unsealer in the same pod may need a cloud KMS. Go prefers
/// the upper-case names (`httpproxy.FromEnvironment`), and the kubelet expands `$(...)`.
pub(crate) fn without_http(namespace: &str, seal: Option<&Seal>) -> [(&'static str, String); 3] {
    const NOWHERE: &str = "http://127.0.0.1:0";
    const KUBERNETES: &str = "$(KUBERNETES_SERVICE_HOST),kubernetes.default,kubernetes.default.svc,kubernetes.default.svc.cluster.local";
    let mut direct = vec![format!(".{namespace}.svc"), KUBERNETES.to_owned()];
    direct.extend(seal.into_iter().flat_map(Seal::services).map(|it| it.to_string()));
    [
        ("HTTP_PROXY", NOWHERE.to_owned()),
        ("HTTPS_PROXY", NOWHERE.to_owned()),
        ("NO_PROXY", direct.join(",")),
    ]
}

/// Returns the UUIDs of the secrets engines whose data stays in a copy, and a note for the user about each other one.
pub(crate) fn engines_to_keep(mounts: Vec<Mount>) -> (BTreeSet<String>, Vec<String>) {
    let engines = mounts.into_iter().filter(|it| it.purpose == Purpose::Secrets);
    let (kept, emptied): (Vec<_>, Vec<_>) = engines.partition(|it| keeps_to_itself(&it.kind));
    let note = |mount: &Mount| {
        format!("{mount} is empty in the copy, so that it cannot revoke external credentials")
    };
    (kept.into_iter().map(|it| it.uuid).collect(), emptied.iter().map(note).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use vaultyard_manifest::Target;

    use super::*;
    use crate::document;

    fn open_ports(spec: &Value) -> Option<Vec<u16>> {
        let text = json!({"apiVersion": "vaultyard.dev/v1alpha1", "kind": "VaultCluster", "metadata": {"name": "vault"}, "spec": spec});
        let cluster = document::parse("it", text.to_string(), Target::Local).unwrap().cluster;
        NetworkIsolation::for_cluster(&cluster).map(|it| it.ports)
    }

    #[test]
    fn the_network_is_restricted_unless_the_seal_may_need_a_proxy() {
        let seal = json!({"azurekeyvault": {"tenantId": "t", "vaultName": "v", "keyName": "k"}});
        let direct = json!({"version": "2.6.2"});
        let proxied = json!({"version": "2.6.2", "environment": {"HTTPS_PROXY": "http://p"}});
        assert_eq!(open_ports(&json!({"servers": proxied})), Some(Vec::new()));
        let ports = open_ports(&json!({"servers": direct, "seal": seal}));
        assert_eq!(ports, Some(vec![443, 443, 80, DNS]));
        assert_eq!(open_ports(&json!({"servers": proxied, "seal": seal})), None);
    }
}
