//! Reads the nodes of servers: their zones, and whether a cordon would prevent a pod from being rescheduled.
//!
//! Nodes and PersistentVolumes are cluster-scoped. They are read with a dedicated service account that no pod runs as.

use serde_json::Value;
use tokio::sync::Mutex;
use tracing::{debug, warn};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::{ServerName, Zone};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::pod::ZONE;
use vaultyard_render::kubernetes::server_pod::DATA;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::kind::{NODE, VOLUME, VOLUME_CLAIM};
use vaultyard_target_kubernetes::{Api, Reference};

use crate::reviewer::{LIFETIME, Span};

/// A reader of nodes and their volumes.
pub(super) struct Nodes {
    api: Api,
    names: Names,
    /// The API client for that account, cached while its token is fresh.
    reader: Mutex<Option<(Api, Span)>>,
}

impl Nodes {
    pub(super) fn new(api: Api, names: Names) -> Self {
        Self { api, names, reader: Mutex::default() }
    }

    /// Returns the zone of a node, or `None` if it has none or cannot be read.
    pub(super) async fn zone(&self, node: &str) -> Option<Zone> {
        let node = self.reader().await.ok()?.get(&Reference::within(NODE, "", node)).await;
        let node = node.inspect_err(|error| debug!("{error}")).ok()??;
        Zone::new(node["metadata"]["labels"][ZONE].as_str()?).ok()
    }

    /// Returns why this server's pod could not be rescheduled on `node`. Returns `None` if it could, or if that is
    /// unknown.
    pub(super) async fn in_the_way(&self, server: &ServerName, node: &str) -> Option<String> {
        let cordoned = self.is_cordoned_with_volume(server, node).await;
        let cordoned = cordoned.unwrap_or_else(|failure| {
            debug!("cannot determine whether {node} is schedulable: {}", failure.message());
            false
        });
        cordoned.then(|| {
            format!(
                "its volume is on the node {node}, which is cordoned, so its pod could not be rescheduled; run `kubectl uncordon {node}`"
            )
        })
    }

    async fn is_cordoned_with_volume(
        &self,
        server: &ServerName,
        node: &str,
    ) -> Result<bool, Failure> {
        let reader = self.reader().await?;
        let of_node = reader.get(&Reference::within(NODE, "", node)).await.map_err(failed)?;
        if of_node.is_none_or(|node| node["spec"]["unschedulable"] != true) {
            return Ok(false);
        }
        let claim = format!("{DATA}-{server}");
        let claim = Reference::within(VOLUME_CLAIM, self.names.namespace(), &claim);
        let claim = self.api.get(&claim).await.map_err(failed)?.unwrap_or_default();
        let Some(volume) = claim["spec"]["volumeName"].as_str() else { return Ok(false) };
        let volume = reader.get(&Reference::within(VOLUME, "", volume)).await.map_err(failed)?;
        Ok(volume.is_some_and(|volume| lies_on_one_node(&volume)))
    }

    async fn reader(&self) -> Result<Api, Failure> {
        let mut reader = self.reader.lock().await;
        let now = SystemClock.now();
        if let Some((api, _)) = reader.as_ref().filter(|(_, given)| given.is_young(now)) {
            return Ok(api.clone());
        }
        let (operations, account) = (self.names.operations(), self.names.node_reader());
        let token = self.api.request_token(operations, &account, None, LIFETIME).await;
        let token = token.inspect_err(|error| warn!("cannot read nodes: {error}"));
        let token = token.map_err(failed)?;
        let api = Api::in_cluster_as(&token.token).map_err(failed)?;
        *reader = Some((api.clone(), Span { since: now, until: token.until }));
        Ok(api)
    }
}

/// Returns whether the volume is bound to a single node.
fn lies_on_one_node(volume: &Value) -> bool {
    let terms = &volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"];
    let by_name = |rule: &Value| {
        rule["key"] == "kubernetes.io/hostname"
            && rule["operator"] == "In"
            && rule["values"].as_array().is_some_and(|values| values.len() == 1)
    };
    let bound = |term: &Value| {
        term["matchExpressions"].as_array().is_some_and(|rules| rules.iter().any(by_name))
    };
    terms.as_array().is_some_and(|terms| terms.len() == 1 && terms.iter().all(bound))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_node_local_volume_is_bound_to_one_node_and_a_zonal_one_is_not() {
        let on = |key: &str, values: &[&str]| {
            let rule = json!({"key": key, "operator": "In", "values": values});
            let terms = json!([{"matchExpressions": [rule]}]);
            let affinity = json!({"required": {"nodeSelectorTerms": terms}});
            lies_on_one_node(&json!({"spec": {"nodeAffinity": affinity}}))
        };
        assert!(on("kubernetes.io/hostname", &["node-a"]));
        assert!(!on("kubernetes.io/hostname", &["node-a", "node-b"]));
        assert!(!on("topology.kubernetes.io/zone", &["zone-a"]));
        assert!(!lies_on_one_node(&json!({"spec": {}})));
    }
}
