//! The certificates that a cluster on Kubernetes needs, keyed by their entry names in the Secrets.

use std::collections::BTreeMap;

use vaultyard_certificates::Wanted;
use vaultyard_model::access::Identity;
use vaultyard_model::cluster::PrivateCa;
use vaultyard_model::{Cluster, DnsName};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::identities;

use crate::{proxy, sites};

/// Returns all required certificates.
pub(super) fn all(cluster: &Cluster, names: &Names) -> Result<Vec<Wanted>, Failure> {
    let all = [for_servers(cluster, names)?, for_identities(), for_proxies(cluster, names)?];
    Ok(all.into_iter().flat_map(BTreeMap::into_values).collect())
}

/// Returns one certificate per server, for its name in cluster DNS.
pub(super) fn for_servers(
    cluster: &Cluster,
    names: &Names,
) -> Result<BTreeMap<String, Wanted>, Failure> {
    let PrivateCa { lifetime } = cluster.certificates.servers;
    let one = |ordinal| {
        let server = cluster.name.server(ordinal);
        let own = [name(server.as_str())?, sites::host(names, &server)?];
        let wanted = Wanted::server_by_name(&server, &cluster.dns, own, lifetime);
        Ok((server.to_string(), wanted))
    };
    (0..cluster.servers.replicas.count()).map(one).collect()
}

pub(super) fn for_identities() -> BTreeMap<String, Wanted> {
    Identity::ALL.map(|it| (it.as_str().to_owned(), identities::wanted(it))).into()
}

/// Returns the proxies' shared serving certificate, for the Service names, and their client certificate for unsealers.
pub(super) fn for_proxies(
    cluster: &Cluster,
    names: &Names,
) -> Result<BTreeMap<String, Wanted>, Failure> {
    let lifetime = cluster.certificates.private_lifetime();
    let (service, namespace) = (names.service(), names.namespace());
    let own = [service.to_owned(), format!("{service}.{namespace}"), names.service_host()];
    let own = own.iter().map(|text| name(text)).collect::<Result<Vec<_>, _>>()?;
    let wanted = Wanted::proxy_by_name(&cluster.name, &cluster.dns, own, lifetime);
    let client = identities::wanted_of_proxies(&cluster.name);
    let both = [(proxy::SERVED, wanted), (proxy::CLIENT, client)];
    Ok(both.map(|(name, wanted)| (name.to_owned(), wanted)).into())
}

/// Returns the proxies' client certificate for servers, which the forwarding CA issues.
pub(super) fn for_forwarding(cluster: &Cluster) -> BTreeMap<String, Wanted> {
    [(proxy::FORWARDING.to_owned(), identities::wanted_of_proxies(&cluster.name))].into()
}

fn name(text: &str) -> Result<DnsName, Failure> {
    DnsName::new(text).map_err(failed)
}
