//! The record of the last apply, which the drift reconciler reads.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use serde_json::json;
use vaultyard_model::access::OWN_MOUNT;

use crate::api::Api;
use crate::{Address, DriftMode, SettingsError};

/// The path of the [`Marker`] in Vaultyard's own KV mount.
pub const MARKER_PATH: &str = "settings";
/// The time after which an apply that has not finished counts as interrupted.
const APPLY_TIMEOUT: SignedDuration = SignedDuration::from_mins(15);

/// A record that signals to the reconciler that a cluster has settings, without requiring access to them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    /// The drift handling mode.
    pub mode: DriftMode,
    /// The start of the last apply. It changes with every apply.
    pub revision: String,
    /// The start time of the apply in progress, if any.
    pub applying_since: Option<Timestamp>,
    /// Whether the server has yet to confirm the access tests. Every apply asks it until it does.
    pub is_unconfirmed: bool,
}

impl Marker {
    pub(crate) fn applying(mode: DriftMode, started: Timestamp, is_unconfirmed: bool) -> Self {
        Self { mode, revision: started.to_string(), applying_since: Some(started), is_unconfirmed }
    }

    /// Reads the stored fields.
    pub fn parse(fields: &BTreeMap<String, String>) -> Self {
        let field = |name: &str| fields.get(name).map_or("", String::as_str);
        let mode = if field("drift") == "enforce" { DriftMode::Enforce } else { DriftMode::Report };
        Self {
            mode,
            revision: field("revision").to_owned(),
            applying_since: field("applyingSince").parse().ok(),
            is_unconfirmed: field("unconfirmed") == "true",
        }
    }

    /// Returns whether an apply is in progress, whose writes would look like drift.
    pub fn is_applying(&self, now: Timestamp) -> bool {
        self.applying_since.is_some_and(|since| now.duration_since(since).abs() < APPLY_TIMEOUT)
    }

    fn address() -> Address {
        Address::new("", format!("{OWN_MOUNT}/data/{MARKER_PATH}"))
    }

    pub(crate) async fn read(api: &dyn Api) -> Result<Option<Self>, SettingsError> {
        let data =
            api.read(&Self::address()).await.map_err(SettingsError::reading(&Self::address()))?;
        Ok(data
            .and_then(|it| serde_json::from_value(it["data"].clone()).ok())
            .map(|it| Self::parse(&it)))
    }

    pub(crate) async fn write(&self, api: &dyn Api) -> Result<(), SettingsError> {
        let since = self.applying_since.map(|it| it.to_string()).unwrap_or_default();
        let body = json!({"data": {
            "drift": self.mode, "revision": self.revision, "applyingSince": since,
            "unconfirmed": self.is_unconfirmed.to_string(),
        }});
        api.write(&Self::address(), &body)
            .await
            .map(drop)
            .map_err(SettingsError::writing(&Self::address()))
    }
}
