//! Compares settings with a cluster, using reads only.

mod decide;
mod describe;
mod prune;
mod refuse;

use std::collections::BTreeSet;

use crate::api::Api;
use crate::class::Class;
use crate::drift::{Marker, reader};
use crate::mounts::Mounts;
use crate::observe::Live;
use crate::receipt::Store;
use crate::schema::Schemas;
use crate::{Diagnostics, DriftMode, Item, Secrets, Settings, SettingsError, Summary, access};

pub use describe::preview;
pub(crate) use prune::parents;

/// The options for applying settings.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Options {
    /// Whether the cluster is a rehearsal copy, which must not contact other systems.
    pub rehearsal: bool,
    /// Whether earlier settings are being restored. Irreversible changes are then left in place.
    pub rollback: bool,
}

/// The changes needed to apply settings, and the state from which they were derived.
pub struct Plan {
    /// The plan's summary, for display and for `--output json`.
    pub summary: Summary,
    pub(crate) steps: Vec<Step>,
    /// The settings, if they have access tests that the server should confirm.
    pub(crate) tested: Option<Settings>,
    pub(crate) drift: DriftMode,
    pub(crate) options: Options,
    pub(crate) marker: Option<Marker>,
    /// Whether the marker or the reader's policy must be written, even if no item changes.
    is_unsettled: bool,
    pub(crate) store: Store,
    pub(crate) live: Live,
    pub(crate) schemas: Schemas,
}

impl Plan {
    /// Returns whether an item would change.
    pub fn has_changes(&self) -> bool {
        !self.summary.changes.is_empty()
    }

    /// Returns whether applying would write nothing at all, not even a receipt.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty() && !self.is_unsettled
    }
}

/// Creates a plan that only describes changes, for a cluster that cannot be read yet. Applying it does nothing.
impl From<Summary> for Plan {
    fn from(summary: Summary) -> Self {
        let (steps, tested, drift, options, marker, live, schemas) = Default::default();
        Self {
            summary,
            steps,
            tested,
            drift,
            options,
            marker,
            is_unsettled: false,
            store: Store::new(String::new(), false),
            live,
            schemas,
        }
    }
}

/// The work for one item.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    /// The declared item, or its last applied form if it is no longer declared.
    pub(crate) item: Item,
    pub(crate) class: Class,
    pub(crate) operation: StepKind,
    /// The fields that the document sets to another value, or no longer sets.
    pub(crate) changed: BTreeSet<String>,
    /// The fields that were changed outside Vaultyard.
    pub(crate) drifted: BTreeSet<String>,
    /// Whether the item was managed by Vaultyard and was deleted externally.
    pub(crate) is_lost: bool,
}

impl Step {
    /// Returns whether the step creates an item that has no receipt to fall back on.
    pub(crate) fn is_first_write(&self) -> bool {
        self.operation == StepKind::Create && !self.is_lost
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StepKind {
    Create,
    Update,
    Delete,
    /// Only writes a receipt, for an item that is as declared.
    Record,
    /// Only deletes the receipt.
    Forget,
}

/// Runs the offline checks: paths and field names of built-in backends, and the access tests.
///
/// # Errors
/// Returns every error found.
pub fn check(settings: &Settings) -> Result<(), Diagnostics> {
    let (schemas, mounts) = (Schemas::default(), Mounts::declared(&settings.items));
    let errors = settings.items.iter().flat_map(|item| schemas.validate(item, &mounts));
    Diagnostics::check(errors.chain(access::test(settings)).collect())
}

/// Computes the changes needed to apply the settings.
///
/// # Errors
/// Fails if the cluster cannot be read, an access test fails, or the server would reject or ignore a change.
pub async fn plan(
    api: &dyn Api,
    settings: &Settings,
    secrets: &Secrets,
    options: Options,
) -> Result<Plan, SettingsError> {
    plan_with(api, Store::load(api).await?, settings, secrets, options).await
}

pub(crate) async fn plan_with(
    api: &dyn Api,
    store: Store,
    settings: &Settings,
    secrets: &Secrets,
    options: Options,
) -> Result<Plan, SettingsError> {
    let marker = Marker::read(api).await?;
    let declared: BTreeSet<_> = settings.items.iter().map(|item| &item.address).collect();
    let former =
        store.receipts.values().map(|it| &it.item).filter(|it| !declared.contains(&it.address));
    let items: Vec<_> = former.chain(&settings.items).collect();
    let mut live = Live::new(&items);
    live.read_mounts(api, &items).await?;

    // Validation comes before the reads, because reading a path such as `database/creds/NAME` has effects.
    let is_new = |item: &&Item| {
        store.receipts.get(&item.address).is_none_or(|it| it.pending || it.item != **item)
    };
    let new: Vec<_> = settings.items.iter().filter(is_new).collect();
    let mut schemas = Schemas::default();
    schemas.fetch(api, &live.mounts, &new).await?;
    let errors = new.iter().flat_map(|item| schemas.validate(item, &live.mounts));
    Diagnostics::check(errors.chain(access::test(settings)).collect())?;
    live.read(api, &items).await?;

    let state = decide::State { settings, store: &store, live: &live, secrets, options };
    let mut decisions = state.decide();
    Diagnostics::check(refuse::impossible(&state, &mut decisions))?;
    let summary = describe::summary(&state, &decisions);
    let tested =
        (!settings.tests.is_empty() && !summary.changes.is_empty()).then(|| settings.clone());
    let (steps, drift) = (decisions.steps, settings.drift);
    let is_current =
        marker.as_ref().is_some_and(|it| it.mode == drift && it.applying_since.is_none());
    let has_settings = marker.is_some() || !store.receipts.is_empty();
    let is_unsettled =
        has_settings && !(is_current && reader::is_current(api, &store, &live.mounts).await?);
    Ok(Plan { summary, steps, tested, drift, options, marker, is_unsettled, store, live, schemas })
}
