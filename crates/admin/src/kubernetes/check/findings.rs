//! Derives the problems that affect `up` from the collected facts, without I/O.

use std::collections::{BTreeMap, BTreeSet};

use vaultyard_manifest::{API_VERSION, KIND};
use vaultyard_model::Zone;
use vaultyard_model::azure::{AZURE_CLIENT_ID, is_guid};
use vaultyard_model::cluster::{ObjectName, RouteKind};
use vaultyard_render::kubernetes::server_pod;

use super::facts::{Class, Facts, KeyFilesSeen, Node, ObjectOwnership};
use super::finding::{Finding, Missing, Placement};
use super::{Wanted, autoscaling};

/// Returns all findings, in the order in which a user should fix them.
pub fn evaluate(plan: &Wanted<'_>, facts: &Facts) -> Vec<Finding> {
    let mut all = Vec::new();
    if !facts.missing.is_empty() {
        all.push(Finding::Rights(facts.missing.clone()));
    }
    all.extend(definition(facts));
    all.extend(existing(facts));
    all.extend(facts.held.iter().cloned().map(Finding::Held));
    all.extend(facts.unfollowed.iter().cloned().map(Finding::Unfollowed));
    let since = if facts.servers_exist { Placement::Done } else { Placement::Open };
    if let Some(nodes) = &facts.nodes {
        let mut found = places(plan, nodes, since);
        if facts.autoscales {
            let listed: Vec<_> = plan.cluster.servers.zones.iter().map(Zone::as_str).collect();
            found = autoscaling::relax(found, &listed, &zones(nodes), since);
        }
        all.extend(found);
    }
    if let Some(classes) = &facts.classes {
        all.extend(volumes(plan, classes, facts.grown, since));
    }
    all.extend(key_files(plan, facts));
    all.extend(facts.absent_extras.iter().cloned().map(Finding::AbsentExtra));
    all.extend(facts.service_conflicts.iter().cloned().map(Finding::Service));
    all.extend(node_port(plan));
    all.extend(proxy_protocol(plan));
    all.extend(budget(plan));
    all.extend(client_id(plan));
    all
}

/// Checks that the specified or default StorageClass exists, and allows expansion if the volumes need it.
fn volumes(plan: &Wanted<'_>, classes: &[Class], grown: bool, since: Placement) -> Option<Finding> {
    let wanted = plan.cluster.servers.storage_class.as_ref();
    if let Some(class) = class(wanted, classes) {
        let fixed = grown && !class.grows;
        return fixed.then(|| Finding::FixedSize { class: class.name.clone() });
    }
    let classes = classes.iter().map(|class| class.name.clone()).collect();
    Some(match wanted {
        Some(name) => Finding::UnknownClass { class: name.to_string(), classes, since },
        None => Finding::NoClass { classes, since },
    })
}

/// Returns the StorageClass that the claims will use.
pub fn class<'a>(wanted: Option<&ObjectName>, classes: &'a [Class]) -> Option<&'a Class> {
    classes.iter().find(|class| match wanted {
        Some(name) => class.name == name.as_str(),
        None => class.is_default,
    })
}

/// Warns about a port outside the default of the API server's `--service-node-port-range`, which a dry run accepts.
fn node_port(plan: &Wanted<'_>) -> Option<Finding> {
    let port = plan.cluster.ingress.service.node_port;
    port.filter(|port| !(30_000..=32_767).contains(port)).map(Finding::UnusualNodePort)
}

/// Warns about the PROXY protocol behind an Ingress that sends `X-Forwarded-For` instead. It is not an error, because
/// `trustedProxies` may list only another load balancer.
fn proxy_protocol(plan: &Wanted<'_>) -> Option<Finding> {
    let ingress = &plan.cluster.ingress;
    let way @ RouteKind::Ingress { class } = &ingress.front.as_ref()?.way else { return None };
    (ingress.proxy.proxy_protocol && (way.is_of_aws() || way.is_of_openshift()))
        .then(|| Finding::NoProxyProtocol(class.to_string()))
}

/// Warns that a single server may be evicted, which nothing else reports before the first drain.
fn budget(plan: &Wanted<'_>) -> Option<Finding> {
    (plan.cluster.servers.replicas.count() == 1).then_some(Finding::NoBudget)
}

/// Warns about a client ID that is not a GUID, such as the placeholder that `init` writes.
fn client_id(plan: &Wanted<'_>) -> Option<Finding> {
    let accounts =
        [&plan.cluster.servers.account_annotations, &plan.cluster.dns.account_annotations];
    let mut ids = accounts.into_iter().filter_map(|it| it.get(AZURE_CLIENT_ID));
    ids.find(|id| !is_guid(id)).cloned().map(Finding::InvalidClientId)
}

/// Reports missing key files. Users or their tools provide them, possibly after `up`.
fn key_files(plan: &Wanted<'_>, facts: &Facts) -> Option<Finding> {
    let wanted = server_pod::entries(plan.cluster, server_pod::files(plan.cluster))?;
    let there = |entry: &str| match &facts.key_files {
        KeyFilesSeen::NotNeeded | KeyFilesSeen::Hidden => true,
        KeyFilesSeen::Absent => false,
        KeyFilesSeen::Entries(entries) => entries.contains(entry),
    };
    // This includes the files of the former encryption, which stay mounted while it still encrypts anything.
    let missing = server_pod::files(plan.cluster).filter_map(|file| {
        let entry = file.entry().filter(|entry| !there(entry))?.to_owned();
        Some((entry, file.path.display().to_string()))
    });
    let missing: BTreeMap<_, _> = missing.collect();
    let missing: Vec<_> =
        missing.into_iter().map(|(entry, path)| Missing { entry, path }).collect();
    let namespace = plan.cluster.namespace.to_string();
    let secret = wanted.secret;
    (!missing.is_empty()).then_some(Finding::NoKeyFiles { namespace, secret, missing })
}

/// Returns the CRD version that this Vaultyard uses.
pub fn version() -> &'static str {
    API_VERSION.rsplit_once('/').map_or(API_VERSION, |(_, version)| version)
}

/// Checks the CRD's versions. Applying our CRD over one with other versions would make their objects unreadable.
fn definition(facts: &Facts) -> Option<Finding> {
    let theirs = facts.versions.clone()?;
    let others = theirs.iter().any(|found| found != version());
    others.then(|| Finding::OtherVersions { theirs, ours: version().to_owned() })
}

fn existing(facts: &Facts) -> impl Iterator<Item = Finding> {
    facts.existing.iter().filter_map(|seen| {
        let object = seen.reference.to_string();
        let kind = seen.reference.kind();
        match &seen.ownership {
            ObjectOwnership::Foreign(whose) => {
                Some(Finding::Foreign { object, whose: whose.clone() })
            }
            ObjectOwnership::Ending => Some(Finding::Ending { object }),
            // `up` installs this CRD.
            ObjectOwnership::NoSuchKind if kind.kind == KIND => None,
            ObjectOwnership::NoSuchKind => {
                let version = format!("{} {}", kind.api_version, kind.kind);
                Some(Finding::NoSuchKind { object, version })
            }
            ObjectOwnership::Absent | ObjectOwnership::Ours | ObjectOwnership::Hidden => None,
        }
    })
}

/// Returns the distinct zones of the nodes.
pub fn zones(nodes: &[Node]) -> Vec<String> {
    let zones = nodes.iter().filter_map(|node| node.zone.clone());
    zones.collect::<BTreeSet<_>>().into_iter().collect()
}

fn places(plan: &Wanted<'_>, nodes: &[Node], since: Placement) -> Vec<Finding> {
    if nodes.is_empty() {
        return vec![Finding::NoNode];
    }
    let servers = &plan.cluster.servers;
    let known = zones(nodes);
    let missing = |zone: &&str| !known.iter().any(|known| known == zone);
    if !servers.zones.is_empty() {
        let named = servers.zones.iter().map(|zone| zone.as_str());
        let empty = named.filter(missing).map(str::to_owned);
        return empty
            .map(|zone| Finding::EmptyZone { zone, known: known.clone(), since })
            .collect();
    }
    let nowhere = nodes.iter().filter(|node| node.zone.is_none());
    let nowhere: Vec<_> = nowhere.map(|node| node.name.clone()).collect();
    if !nowhere.is_empty() {
        return vec![Finding::NoZone { nodes: nowhere, since }];
    }
    let wanted = zones_wanted(plan);
    let few = known.len() < wanted;
    few.then_some(Finding::FewZones { wanted, known, since }).into_iter().collect()
}

/// Returns the number of zones required if the document lists none: one per server, up to what a region offers. Larger
/// clusters are spread over the existing zones.
fn zones_wanted(plan: &Wanted<'_>) -> usize {
    let servers = usize::from(plan.cluster.servers.replicas.count());
    if vaultyard_render::kubernetes::zone_each(plan.cluster) { servers } else { 1 }
}

#[cfg(test)]
mod tests;
