//! Clusters that create nodes only for pending pods, where a zone without a node is not an error.

use serde_json::Value;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::kind::CONFIG_MAP;
use vaultyard_target_kubernetes::{Api, Reference};

use super::finding::{Finding, Placement};
use super::read::{Look, look, look_at_definition};

/// The namespace and name of the ConfigMap that the cluster autoscaler writes, also on GKE and AKS.
const STATUS: (&str, &str) = ("kube-system", "cluster-autoscaler-status");
/// The CRD of Karpenter, which EKS Auto Mode also uses.
const KARPENTER: &str = "nodepools.karpenter.sh";

/// Returns whether the cluster creates nodes on demand. `nodes` includes those that cannot run the servers.
pub(super) async fn detect(api: &Api, nodes: &[Value]) -> Result<bool, Failure> {
    if nodes.is_empty() {
        return Ok(true);
    }
    Ok(match look(api, &Reference::within(CONFIG_MAP, STATUS.0, STATUS.1)).await? {
        Look::At(Some(_)) => true,
        // Nothing else reliably distinguishes Autopilot from the other GKE clusters.
        Look::Hidden if api.version().await.map_err(failed)?.contains("-gke.") => true,
        _ => matches!(look_at_definition(api, KARPENTER).await?, Look::At(Some(_))),
    })
}

/// Replaces the findings about missing nodes with one note. A zone outside the cluster's region remains an error.
/// `listed` are the document's zones, and `known` those of the nodes.
pub(super) fn relax(
    found: Vec<Finding>,
    listed: &[&str],
    known: &[String],
    since: Placement,
) -> Vec<Finding> {
    // Without nodes, the document's zones can only be compared with each other.
    let peers = |zone: &&str| listed.iter().filter(|it| region(it) == region(zone)).count();
    let example = known.first().map(String::as_str).or(listed.iter().copied().max_by_key(peers));
    let elsewhere = example.filter(|it| region(it).is_some()).into_iter().flat_map(|example| {
        let is_stray = move |zone: &&&str| {
            region(zone) != region(example) && !known.iter().any(|it| it == **zone)
        };
        listed.iter().filter(is_stray).map(move |zone| Finding::OtherRegion {
            zone: (*zone).to_owned(),
            example: example.to_owned(),
            since,
        })
    });
    let (lacking, mut all): (Vec<_>, Vec<_>) = found.into_iter().partition(|it| {
        matches!(it, Finding::NoNode | Finding::EmptyZone { .. } | Finding::FewZones { .. })
    });
    all.extend(elsewhere);
    if !lacking.is_empty() {
        all.push(Finding::AwaitsNodes { known: known.to_vec() });
    }
    all
}

/// Returns the part of a zone's name that it shares with its region's other zones, if it is named as in a cloud:
/// `us-east4-a`, `eastus-1` or `us-east-1a`.
fn region(zone: &str) -> Option<&str> {
    let region = zone.strip_suffix(|it: char| it.is_ascii_alphanumeric())?;
    region.ends_with(|it: char| it == '-' || it.is_ascii_digit()).then_some(region)
}
