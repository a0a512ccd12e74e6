//! Egress rules to image registries and advisory sources, if they use non-standard ports.

use std::collections::BTreeSet;

use k8s_openapi::api::networking::v1::NetworkPolicyEgressRule;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Page, PluginSource, is_registry_of_google};

use super::keys::google_egress;
use super::port;
use crate::kubernetes::release::Release;

/// Returns the rules for the images controller.
pub(crate) fn server_clients(cluster: &Cluster, release: &Release) -> Vec<NetworkPolicyEgressRule> {
    let Some(watch) = &cluster.images.watch else { return Vec::new() };
    let hosts = [&release.vaultyard, &release.server].map(|it| it.split('/').next().unwrap_or(it));
    let hosts = hosts.map(|host| (host, watch.plain_http));
    to_hosts(&hosts, watch.advisories.as_ref().map(Page::port), &release.ports.https())
}

/// Returns the rules for server pods, which download their plugins.
pub(super) fn plugin_egress(
    cluster: &Cluster,
    open: &BTreeSet<u16>,
) -> Vec<NetworkPolicyEgressRule> {
    let hosts = cluster.servers.plugins.iter().filter_map(|plugin| match &plugin.source {
        PluginSource::Image { name, plain_http, .. } => Some((name.host(), *plain_http)),
        PluginSource::File(_) => None,
    });
    to_hosts(&hosts.collect::<Vec<_>>(), None, open)
}

/// Returns the rules for these registries, each paired with whether it uses plain HTTP. They match by port only.
fn to_hosts(
    hosts: &[(&str, bool)],
    more: Option<u16>,
    open: &BTreeSet<u16>,
) -> Vec<NetworkPolicyEgressRule> {
    let named = |host: &str| host.rsplit_once(':')?.1.parse().ok();
    let ports =
        hosts.iter().map(|(host, plain)| named(host).unwrap_or(if *plain { 80 } else { 443 }));
    let ports: BTreeSet<_> = ports.chain(more).collect();
    let ports: Vec<_> = ports.difference(open).map(|it| port("TCP", (*it).into())).collect();
    let ports =
        (!ports.is_empty()).then_some(NetworkPolicyEgressRule { to: None, ports: Some(ports) });
    let identity = hosts.iter().any(|(host, _)| is_registry_of_google(host)).then(google_egress);
    ports.into_iter().chain(identity.into_iter().flatten()).collect()
}
