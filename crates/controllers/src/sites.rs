//! The addresses of a cluster's servers within Kubernetes.

use vaultyard_model::address::Host;
use vaultyard_model::layout::{API_PORT, Site};
use vaultyard_model::{Address, Cluster, DnsName, ServerName};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::{Failure, bad_input};

/// Returns the servers by ordinal. Their zones are known only once their pods are scheduled.
pub fn for_cluster(cluster: &Cluster) -> Result<Vec<Site>, Failure> {
    let names = Names::for_cluster(cluster);
    let site = |ordinal| {
        let name = cluster.name.server(ordinal);
        let host = Host::Name(host(&names, &name)?);
        Ok(Site { name, zone: None, address: Address { host, port: API_PORT } })
    };
    (0..cluster.servers.replicas.count()).map(site).collect()
}

/// Returns the name of a server's pod in cluster DNS.
pub fn host(names: &Names, server: &ServerName) -> Result<DnsName, Failure> {
    DnsName::new(&names.server_host(server.ordinal())).map_err(bad_input)
}

/// Returns the URL for clients within Kubernetes.
pub fn url(names: &Names) -> String {
    format!("https://{}:{API_PORT}", names.service_host())
}
