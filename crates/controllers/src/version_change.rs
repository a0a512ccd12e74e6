//! The current or most recent version change, as recorded in the `VaultCluster` status.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::Value;
use vaultyard_api::object::{Field, VaultCluster, VersionChangeStatus};
use vaultyard_model::Version;
use vaultyard_model::port::rollout::VersionChange;

/// Reads the version change. Returns `None` if it is missing or malformed, which counts as a change without a snapshot.
pub fn read(object: &Value) -> Option<VersionChange> {
    let change = VaultCluster::new(object).status().version_change.into_option()?;
    let from = change.from.iter().map(|version| Version::new(version).ok());
    Some(VersionChange {
        from: from.collect::<Option<_>>()?,
        towards: Version::new(&change.towards).ok()?,
        snapshot: match change.snapshot.into_option() {
            None if change.without_snapshot == Field::Valid(true) => None,
            named => Some(named?),
        },
        taken: change.taken,
        led: change.led,
    })
}

/// Converts a version change to its form in the status.
pub(crate) fn write(change: &VersionChange) -> VersionChangeStatus {
    let VersionChange { from, towards, snapshot, taken, led } = change;
    VersionChangeStatus {
        from: from.iter().map(Version::to_string).collect(),
        towards: towards.to_string(),
        snapshot: snapshot.clone().into(),
        without_snapshot: snapshot.is_none().then_some(true).into(),
        taken: *taken,
        led: *led,
    }
}

/// Returns the server versions in the status, or `None` if any is unknown.
pub fn running(object: &Value) -> Option<BTreeSet<Version>> {
    #[derive(Deserialize)]
    struct Server {
        version: String,
    }
    let servers = VaultCluster::new(object).status().servers.project::<Vec<Server>>();
    let servers = servers.filter(|servers| !servers.is_empty())?;
    servers.iter().map(|server| Version::new(&server.version).ok()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const FIELD: &str = "versionChange";

    #[test]
    fn a_stored_version_change_round_trips_and_invalid_data_is_ignored() {
        let version = |text| Version::new(text).unwrap();
        let change = VersionChange {
            from: [version("2.6.2"), version("2.6.1")].into(),
            towards: version("2.7.2"),
            snapshot: Some("20261129T225620Z".to_owned()),
            taken: "2026-11-29T22:56:20Z".parse().unwrap(),
            led: true,
        };
        let mut object = json!({"status": {FIELD: write(&change)}});
        assert_eq!(read(&object), Some(change.clone()));
        object["status"][FIELD]["snapshot"] = Value::Null;
        assert_eq!(read(&object), None, "the snapshot is not marked as skipped");
        let without = VersionChange { snapshot: None, ..change };
        object["status"][FIELD] = json!(write(&without));
        let patch = r#"{"from":["2.6.1","2.6.2"],"towards":"2.7.2","snapshot":null,"withoutSnapshot":true,"taken":"2026-11-29T22:56:20Z","led":true}"#;
        assert_eq!(object["status"][FIELD].to_string(), patch);
        assert_eq!(read(&object), Some(without));
        object["status"][FIELD]["led"] = json!("perhaps");
        assert_eq!(read(&object), None);
        assert_eq!(read(&json!({})), None);
    }
}
