//! A typed view of a `VaultCluster` as the Kubernetes API server returns it.

pub mod annotation;
mod field;
mod status;

use serde::Deserialize;
use serde_json::Value;

pub use annotation::Annotations;
pub use field::Field;
pub use status::{ClusterStatus, Frozen, Leaving, TimedCondition, VersionChangeStatus};

use crate::Status;

/// The parts of a `VaultCluster` that Vaultyard reads. Metadata that is missing or malformed is `None`.
#[derive(Debug, Clone, Copy)]
pub struct VaultCluster<'a> {
    /// The cluster's name.
    pub name: Option<&'a str>,
    /// The namespace of the servers.
    pub namespace: Option<&'a str>,
    /// The UID, which changes when the object is recreated.
    pub uid: Option<&'a str>,
    /// The generation, which increases when the spec changes.
    pub generation: Option<u64>,
    /// Vaultyard's annotations.
    pub annotations: Annotations<'a>,
    /// The spec, which `vaultyard-manifest` parses.
    pub spec: &'a Value,
    status: &'a Value,
}

impl<'a> VaultCluster<'a> {
    /// Creates a view of `object`. The status is parsed only on request.
    pub fn new(object: &'a Value) -> Self {
        let metadata = &object["metadata"];
        Self {
            name: metadata["name"].as_str(),
            namespace: metadata["namespace"].as_str(),
            uid: metadata["uid"].as_str(),
            generation: metadata["generation"].as_u64(),
            annotations: Annotations::new(&metadata["annotations"]),
            spec: &object["spec"],
            status: &object["status"],
        }
    }

    /// Parses the status. Each field is read independently of the others.
    pub fn status(&self) -> ClusterStatus {
        ClusterStatus::deserialize(self.status).unwrap_or_default()
    }

    /// Returns the fields of `status --output json`, or `None` unless all required ones have been written.
    pub fn summary(&self) -> Option<Status> {
        Status::deserialize(self.status).ok()
    }

    /// Returns whether the status describes the current generation.
    pub fn is_observed(&self) -> bool {
        self.status().observed_generation.into_option() == self.generation
    }
}

/// Sets the number of servers in a local copy of a `VaultCluster`, to match the stored one.
pub fn set_current_replicas(object: &mut Value, servers: u8) {
    object["status"]["standing"] = servers.into();
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_model::status::Phase;

    use super::*;

    #[test]
    fn a_malformed_field_leaves_the_others_readable() {
        let object = json!({
            "metadata": {"generation": 7, "uid": 1, "annotations": {annotation::LEAVES: "true"}},
            "status": {"phase": "Ready", "observedGeneration": 7, "standing": 3, "coming": null,
                "leaving": "vault-2", "servers": [{}], "names": [], "ofALaterVersion": true},
        });
        let cluster = VaultCluster::new(&object);
        assert!(cluster.is_observed() && cluster.annotations.leaves);
        assert_eq!((cluster.uid, cluster.summary()), (None, None));
        let status = cluster.status();
        assert_eq!(status.phase(), Some(Phase::Ready));
        assert_eq!((status.standing, status.coming), (Field::Valid(3), Field::Null));
        assert_eq!(status.leaving, Field::Malformed(json!("vault-2")));
        assert_eq!((status.names, status.snapshots), (Field::Valid(Vec::new()), Field::Absent));
    }

    #[test]
    fn an_object_without_a_status_has_no_status_fields() {
        for object in [Value::Null, json!({}), json!({"status": "none"})] {
            assert_eq!(VaultCluster::new(&object).status(), ClusterStatus::default());
        }
    }
}
