//! The current or most recent version change, as recorded in the `VaultCluster` status.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use vaultyard_model::Version;
use vaultyard_model::port::rollout::VersionChange;

/// The status field.
pub const FIELD: &str = "versionChange";
/// The nested field that records that the snapshot was skipped.
const WITHOUT: &str = "withoutSnapshot";

/// Reads the version change. Returns `None` if it is missing or malformed, which counts as a change without a snapshot.
pub fn read(object: &Value) -> Option<VersionChange> {
    let change = &object["status"][FIELD];
    let version = |text: &Value| Version::new(text.as_str()?).ok();
    let from = change["from"].as_array()?.iter().map(version);
    Some(VersionChange {
        from: from.collect::<Option<_>>()?,
        towards: version(&change["towards"])?,
        snapshot: match change["snapshot"].as_str() {
            None if change[WITHOUT] == true => None,
            named => Some(named?.to_owned()),
        },
        taken: change["taken"].as_str()?.parse().ok()?,
        led: change["led"].as_bool()?,
    })
}

/// Serialises a version change for the status.
pub fn write(change: &VersionChange) -> Value {
    let VersionChange { from, towards, snapshot, taken, led } = change;
    let from: Vec<_> = from.iter().map(Version::to_string).collect();
    json!({
        "from": from,
        "towards": towards.to_string(),
        "snapshot": snapshot,
        // A merge patch drops null fields, so a skipped snapshot needs an explicit marker.
        WITHOUT: snapshot.is_none().then_some(true),
        "taken": taken.to_string(),
        "led": led,
    })
}

/// Returns the server versions in the status, or `None` if any is unknown.
pub fn running(object: &Value) -> Option<BTreeSet<Version>> {
    let servers = object["status"]["servers"].as_array().filter(|servers| !servers.is_empty())?;
    servers.iter().map(|server| Version::new(server["version"].as_str()?).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_kept_is_read_again_and_anything_else_is_no_change() {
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
        object["status"][FIELD] = write(&without);
        assert_eq!(read(&object), Some(without));
        object["status"][FIELD]["led"] = json!("perhaps");
        assert_eq!(read(&object), None);
        assert_eq!(read(&json!({})), None);
    }
}
