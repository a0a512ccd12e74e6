//! Finds and reverts changes made outside Vaultyard. The receipts suffice for both; no document is needed.

pub(crate) mod reader;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use serde_json::json;
use vaultyard_model::access::OWN_MOUNT;

use crate::api::Api;
use crate::observe::Live;
use crate::plan::{StepKind, plan_with};
use crate::receipt::{Receipt, Store};
use crate::{Address, DriftMode, Options, Outcome, Secrets, Settings, SettingsError, apply};

pub use reader::reader_token;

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
}

impl Marker {
    pub(crate) fn new(mode: DriftMode, started: Timestamp, is_applying: bool) -> Self {
        Self { mode, revision: started.to_string(), applying_since: is_applying.then_some(started) }
    }

    /// Reads the stored fields.
    pub fn parse(fields: &BTreeMap<String, String>) -> Self {
        let field = |name: &str| fields.get(name).map_or("", String::as_str);
        let mode = if field("drift") == "enforce" { DriftMode::Enforce } else { DriftMode::Report };
        Self {
            mode,
            revision: field("revision").to_owned(),
            applying_since: field("applyingSince").parse().ok(),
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
        let body = json!({"data": {"drift": self.mode, "revision": self.revision, "applyingSince": since}});
        api.write(&Self::address(), &body)
            .await
            .map(drop)
            .map_err(SettingsError::writing(&Self::address()))
    }
}

/// Returns the managed items that were changed or deleted outside Vaultyard. Writes nothing.
///
/// # Errors
/// Fails if the cluster cannot be read.
pub async fn find(reader: &dyn Api) -> Result<Vec<Address>, SettingsError> {
    let store = Store::load(reader).await?;
    let receipts = || store.receipts.values().filter(|it| it.observed.is_some());
    let items: Vec<_> = receipts().map(|receipt| &receipt.item).collect();
    let mut live = Live::new(&items);
    live.read_mounts(reader, &items).await?;
    live.read(reader, &items).await?;
    let has_drifted = |receipt: &&Receipt| {
        live.items
            .get(&receipt.item.address)
            .is_none_or(|it| !receipt.drifted(it, &store.key).is_empty())
    };
    Ok(receipts().filter(has_drifted).map(|receipt| receipt.item.address.clone()).collect())
}

/// Restores the items that have drifted. It does not recreate one that held data: an empty engine or a new key in its
/// place would hide the loss.
///
/// # Errors
/// As for [`apply`].
pub async fn revert(
    admin: &dyn Api,
    secrets: &Secrets,
    now: Timestamp,
) -> Result<Outcome, SettingsError> {
    let store = Store::load(admin).await?;
    let receipts = store.receipts.values().filter(|it| it.observed.is_some());
    let items = receipts.map(|receipt| receipt.item.clone()).collect();
    let settings = Settings { drift: DriftMode::Enforce, items, ..Settings::default() };
    let mut plan = plan_with(
        admin,
        store,
        &settings,
        secrets,
        Options { rollback: true, ..Options::default() },
    )
    .await?;
    let mounts = &plan.live.mounts;
    plan.steps.retain(|step| match step.operation {
        StepKind::Update => !step.drifted.is_empty(),
        StepKind::Create => {
            !step.class.holds_data(step.item.kind)
                && mounts.accessor_of(&step.item.address).is_some()
        }
        _ => false,
    });
    // An apply may have started since the caller looked. Its writes are not drift.
    let marker = Marker::read(admin).await?;
    let is_enforced =
        marker.as_ref().is_some_and(|it| it.mode == DriftMode::Enforce && !it.is_applying(now));
    if plan.steps.is_empty() || !is_enforced || marker != plan.marker {
        return Ok(Outcome::default());
    }
    apply(admin, plan, secrets, now).await
}
