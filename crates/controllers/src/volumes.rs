//! Expands volumes. A StatefulSet's `volumeClaimTemplates` are immutable, so the PersistentVolumeClaims are resized
//! first, and then the StatefulSet is recreated without restarting its pods.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::sleep;
use vaultyard_manifest::bytes;
use vaultyard_model::status::{Condition, ConditionType, Remedy};
use vaultyard_model::{Cluster, ServerName};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_render::kubernetes::server_pod::DATA;
use vaultyard_target_kubernetes::kind::{STATEFUL_SET, VOLUME_CLAIM};
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use super::rollout::{name, pods_of};

/// The poll interval while waiting for a deletion.
const PAUSE: Duration = Duration::from_millis(100);

/// Returns the volume size in a StatefulSet's claim template.
fn size(set: &Value) -> &Value {
    &set["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]
}

/// Prepares for the StatefulSet `wanted` if its volume size differs from the existing one's: resizes every server's
/// claim and deletes the StatefulSet, orphaning its pods. Returns whether it did.
pub(super) async fn make_way(
    api: &Api,
    names: &Names,
    wanted: &Value,
    manager: &str,
) -> Result<bool, ApiError> {
    let set = Reference::within(STATEFUL_SET, names.namespace(), names.stateful_set());
    let existing = api.get(&set).await?.filter(|existing| size(existing) != size(wanted));
    let Some(existing) = existing else { return Ok(false) };
    let larger = json!({"spec": {"resources": {"requests": {"storage": size(wanted)}}}});
    for claim in names.every_claim() {
        let claim = Reference::within(VOLUME_CLAIM, names.namespace(), &claim);
        match api.change(&claim, manager, &larger).await {
            // The cluster has never had a server with this ordinal.
            Err(error) if error.is_not_found() => {}
            Err(error) => {
                // A claim can keep a larger size from an expansion that failed for the others.
                let claim = api.get(&claim).await?.unwrap_or_default();
                if to_bytes(requested(&claim)) < to_bytes(size(wanted)) {
                    return Err(error);
                }
            }
            Ok(_) => {}
        }
    }
    let uid = &existing["metadata"]["uid"];
    api.delete_alone(&set, uid.as_str().unwrap_or_default()).await?;
    while api.get(&set).await?.is_some_and(|now| now["metadata"]["uid"] == *uid) {
        sleep(PAUSE).await;
    }
    Ok(true)
}

/// Describes a server volume that has not reached its requested size, if any.
pub async fn pending(api: &Api, cluster: &Cluster) -> Result<Option<String>, ApiError> {
    let names = &Names::for_cluster(cluster);
    let is_small = |it: &&Value| {
        to_bytes(&it["status"]["capacity"]["storage"]) < Some(cluster.servers.volume_bytes)
    };
    for pod in pods_of(api, names, names.namespace(), Component::Server).await? {
        let claim = claim(names, &name(&pod));
        let seen = match api.get(&claim).await {
            // Skip the check if the user may not read claims.
            Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => return Ok(None),
            seen => seen?,
        };
        if let Some(why) = seen.as_ref().filter(is_small).and_then(behind) {
            return Ok(Some(format!("{claim} {why}")));
        }
    }
    Ok(None)
}

/// Returns a server's PersistentVolumeClaim.
pub fn claim(names: &Names, server: &str) -> Reference {
    Reference::within(VOLUME_CLAIM, names.namespace(), &format!("{DATA}-{server}"))
}

/// Returns whether a claim was deleted, and exists only as long as its pod does.
pub(crate) fn is_terminating(claim: &Value) -> bool {
    claim["metadata"]["deletionTimestamp"].is_string()
}

/// Describes a terminating claim.
pub(crate) fn describe_terminating(server: &ServerName) -> String {
    format!(
        "the PersistentVolumeClaim {DATA}-{server} is terminating, so its data and snapshots would be deleted with the \
         pod; if other servers have the data, run `vaultyard replace {server}`, and otherwise first back it up"
    )
}

/// Returns the condition that is present while a claim is terminating.
pub(crate) fn condition(terminating: &BTreeSet<ServerName>, servers: usize) -> Option<Condition> {
    let remedy = Some(Remedy::Replace(terminating.first()?.clone())).filter(|_| servers > 2);
    let message = Vec::from_iter(terminating.iter().map(describe_terminating)).join("; ");
    Some(
        Condition::new(ConditionType::VolumesIntact, false, "Terminating", message)
            .with_remedy(remedy),
    )
}

/// Returns `accepted` with the size that all its volumes have really been granted, if `desired` asks for another one.
pub async fn as_granted(
    api: &Api,
    accepted: &Cluster,
    desired: &Cluster,
) -> Result<Cluster, ApiError> {
    let (names, mut granted) = (Names::for_cluster(accepted), accepted.clone());
    if accepted.servers.volume_bytes == desired.servers.volume_bytes {
        return Ok(granted);
    }
    for server in accepted.wanted() {
        let claim = api.get(&claim(&names, server.as_str())).await?.unwrap_or_default();
        let sizes = [requested(&claim), &claim["status"]["capacity"]["storage"]].map(to_bytes);
        granted.servers.volume_bytes =
            sizes.into_iter().flatten().fold(granted.servers.volume_bytes, u64::min);
    }
    Ok(granted)
}

fn requested(claim: &Value) -> &Value {
    &claim["spec"]["resources"]["requests"]["storage"]
}

fn to_bytes(quantity: &Value) -> Option<u64> {
    bytes(quantity.as_str()?)
}

/// Returns why a claim's volume is still smaller than requested.
fn behind(claim: &Value) -> Option<String> {
    let wanted = claim["spec"]["resources"]["requests"]["storage"].as_str()?;
    let is = claim["status"]["capacity"]["storage"].as_str()?;
    let conditions = claim["status"]["conditions"].as_array().into_iter().flatten();
    let mut said = conditions.filter_map(|condition| condition["message"].as_str());
    let said = said.find(|message| !message.is_empty());
    let said = said.map(|message| format!(": {message}")).unwrap_or_default();
    (bytes(is)? < bytes(wanted)?).then(|| format!("has yet to grow from {is} to {wanted}{said}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_volume_is_expanded_once_it_reaches_the_requested_size_in_any_unit() {
        let claim = |is: &str, message: &str| {
            behind(&json!({"spec": {"resources": {"requests": {"storage": "11Gi"}}},
                "status": {"capacity": {"storage": is}, "conditions": [{"message": message}]}}))
        };
        assert_eq!(claim("11811160064", ""), None);
        assert_eq!(claim("12Gi", ""), None);
        assert_eq!(claim("10Gi", "").unwrap(), "has yet to grow from 10Gi to 11Gi");
        let why = claim("10Gi", "waiting for the node").unwrap();
        assert_eq!(why, "has yet to grow from 10Gi to 11Gi: waiting for the node");
        assert_eq!(behind(&Value::Null), None);
    }
}
