//! Egress rules to the key and snapshot stores, the key encryption service and the seal.

use std::collections::BTreeSet;

use k8s_openapi::api::networking::v1::NetworkPolicyEgressRule;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Encryption, Seal, Store, Transit, Web};

use super::{port, to_block};
use crate::kubernetes::pod;

/// The addresses and ports of Google's metadata server. GKE redirects pods to a process on their node, in one of two
/// ways.
const GOOGLE_IDENTITY: [(&str, &[i32]); 2] =
    [("169.254.169.254/32", &[80, 8080]), ("169.254.169.252/32", &[987, 988])];
/// The Azure endpoint for the machine's managed identity.
const AZURE_IDENTITY: (&str, &[i32]) = ("169.254.169.254/32", &[80]);

/// The port of cloud APIs.
const CLOUDS: u16 = 443;

/// Returns the rules that this document needs in addition to the ports that are `open` to all addresses.
pub(super) fn server_clients(
    cluster: &Cluster,
    open: &BTreeSet<u16>,
) -> Vec<NetworkPolicyEgressRule> {
    let mut all = Vec::new();
    let ports = ports(cluster, open);
    if !ports.is_empty() {
        // Match by port only, because a policy cannot select the addresses of Services or load balancers.
        let ports = ports.into_iter().map(|number| port("TCP", number)).collect();
        all.push(NetworkPolicyEgressRule { to: None, ports: Some(ports) });
    }
    let by_google = |encryption: &Encryption| matches!(encryption, Encryption::GoogleKms { .. });
    if cluster.keys.encryptions().any(by_google)
        || cluster.stores().iter().any(|store| matches!(store, Store::GoogleStorage { .. }))
        || matches!(cluster.asked_seal(), Some(Seal::Gcpckms(_)))
        || cluster.servers.bucket.is_some()
    {
        all.extend(google_egress());
    }
    if cluster.keeps_at_aws() || matches!(cluster.asked_seal(), Some(Seal::Awskms(_))) {
        all.extend(aws_egress());
    }
    if cluster.keeps_at_azure() || matches!(cluster.asked_seal(), Some(Seal::Azurekeyvault(_))) {
        all.push(azure_egress());
    }
    all
}

/// Returns the rules for Google's metadata server.
pub(super) fn google_egress() -> [NetworkPolicyEgressRule; 2] {
    GOOGLE_IDENTITY.map(|(block, ports)| to_block(block, ports))
}

/// Returns the rule for the instance role and the Pod Identity agent. It has no addresses, because Cilium counts the agent
/// as the host, which no `ipBlock` matches (cilium/cilium#34387).
pub(super) fn aws_egress() -> [NetworkPolicyEgressRule; 1] {
    [NetworkPolicyEgressRule { to: None, ports: Some(vec![port("TCP", 80)]) }]
}

/// Returns the rule for Azure's managed identity.
pub(super) fn azure_egress() -> NetworkPolicyEgressRule {
    to_block(AZURE_IDENTITY.0, AZURE_IDENTITY.1)
}

/// Returns the ports of the stores, the key encryption and the seal that are not already `open`.
fn ports(cluster: &Cluster, open: &BTreeSet<u16>) -> BTreeSet<i32> {
    let encryptions = cluster.keys.encryptions().filter_map(|encryption| match encryption {
        Encryption::Transit(Transit { address, .. }) => Some(address),
        Encryption::AwsKms { endpoint, .. } => endpoint.as_ref(),
        Encryption::AzureKeyVault { vault, .. } => Some(vault),
        _ => None,
    });
    let stores = cluster.stores().into_iter().filter_map(|store| match store {
        Store::S3 { endpoint, .. } | Store::AzureBlob { endpoint, .. } => endpoint.as_ref(),
        _ => None,
    });
    let seal = cluster.asked_seal().and_then(Seal::service).map(|it| it.port);
    let ports = encryptions.chain(stores);
    let ports = ports.map(|service: &Web| service.address().port);
    let by_a_cloud =
        |it: &Encryption| matches!(it, Encryption::GoogleKms { .. } | Encryption::AwsKms { .. });
    // Azure's tokens come from this port even if the service has another.
    let cloud =
        (cluster.keys.encryptions().any(by_a_cloud) || cluster.keeps_at_azure()).then_some(CLOUDS);
    let ports = ports.chain(seal).chain(cloud).filter(|port| !open.contains(port));
    let mut ports: BTreeSet<_> = ports.map(i32::from).collect();
    // A policy sees the pod's port, not the Service's. For another Vault cluster, that is the standard API port.
    if takes_another_cluster(cluster) {
        ports.insert(pod::API);
    }
    ports
}

fn takes_another_cluster(cluster: &Cluster) -> bool {
    let transit = |encryption: &Encryption| matches!(encryption, Encryption::Transit(_));
    cluster.keys.encryptions().any(transit)
        || matches!(cluster.asked_seal(), Some(Seal::Transit(_)))
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::matrix::transit;

    use super::*;

    #[test]
    fn the_former_key_encryption_is_reachable_too() {
        let ports = |cluster: &Cluster| ports(cluster, &[443].into());
        let mut cluster = transit();
        let former = std::mem::replace(&mut cluster.keys.encryption, Encryption::Local);
        assert_eq!(ports(&cluster), BTreeSet::new());
        cluster.keys.former_encryption = Some(former);
        assert_eq!(ports(&cluster), BTreeSet::from([8200]));
        let Some(Encryption::Transit(other)) = &mut cluster.keys.former_encryption else {
            panic!("transit")
        };
        other.address = Web::new("https://vault.other.svc").unwrap();
        assert_eq!(
            ports(&cluster),
            BTreeSet::from([8200]),
            "the Service's is 443, its pods' is not"
        );
    }
}
