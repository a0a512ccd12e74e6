//! Compares settings with a cluster, using reads only.

mod change;
mod decide;
mod describe;
mod ending;
mod payload;
mod preview;
mod prune;
mod refuse;
mod step;
pub(crate) mod undeclared;

use std::collections::BTreeSet;

use crate::access::{self, Directory, Findings};
use crate::api::Api;
use crate::drift::reader;
use crate::marker::Marker;
use crate::mounts::Mounts;
use crate::moves::{self, AfterMoves};
use crate::observe::Live;
use crate::receipt::Store;
use crate::schema::Schemas;
use crate::{Diagnostic, Diagnostics, Item, Move, Secrets, Settings, SettingsError, Summary};
use decide::State;

pub use preview::preview;
pub(crate) use prune::parents;
pub(crate) use step::{Ending, Payload, Step, StepKind};

/// The options for applying settings.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Options {
    /// Whether the cluster is a rehearsal copy, which must not contact other systems.
    pub rehearsal: bool,
    /// Whether earlier settings are being restored. Irreversible changes are then left in place.
    pub rollback: bool,
    /// Whether manual changes are left in the items whose declaration stays the same.
    pub keep_drift: bool,
}

/// The changes needed to apply settings.
pub struct Plan {
    /// The plan's summary, for display and for `--output json`.
    pub summary: Summary,
    /// `None` if there is nothing to write, not even a receipt.
    pub(crate) work: Option<Work>,
}

/// The steps of a plan, and the state from which they were derived.
pub(crate) struct Work {
    pub(crate) settings: Settings,
    pub(crate) options: Options,
    pub(crate) moves: Vec<Move>,
    pub(crate) steps: Vec<Step>,
    /// The expected directory, if the server should confirm the access tests.
    pub(crate) tested: Option<Directory>,
    /// Whether the tests of an earlier apply remain to be confirmed afterwards.
    pub(crate) is_unconfirmed: bool,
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
        self.work.is_none()
    }
}

/// Creates a plan that only describes changes, for a cluster that cannot be read yet. Applying it does nothing.
impl From<Summary> for Plan {
    fn from(summary: Summary) -> Self {
        Self { summary, work: None }
    }
}

/// Runs the offline checks: paths and field names of built-in backends, and the access tests. Returns their warnings.
///
/// # Errors
/// Returns every error found.
pub fn check(settings: &Settings) -> Result<Vec<Diagnostic>, Diagnostics> {
    let (schemas, mounts) = (Schemas::default(), Mounts::declared(&settings.items));
    let errors = settings.items.iter().flat_map(|item| schemas.validate(item, &mounts));
    let (findings, lockouts) = (
        access::test_offline(settings),
        access::lockouts(&Directory::default(), &settings.into(), &Vec::from_iter(&settings.items)),
    );
    Diagnostics::check(errors.chain(findings.errors).chain(lockouts).collect())?;
    Ok(findings.warnings)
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
    Box::pin(plan_with(
        api,
        Store::load(api).await?,
        Schemas::default(),
        settings,
        secrets,
        options,
    ))
    .await
}

pub(crate) async fn plan_with(
    api: &dyn Api,
    mut store: Store,
    mut schemas: Schemas,
    settings: &Settings,
    secrets: &Secrets,
    options: Options,
) -> Result<Plan, SettingsError> {
    let marker = Marker::read(api).await?;
    let moves = moves::pending(api, settings, &mut store, options).await?;
    let api: &dyn Api = &AfterMoves { api, moves: &moves };
    let mut live = observe(api, settings, &store, &mut schemas).await?;
    moves::follow_spellings(settings, &live, &mut store);
    let state = State { settings, store: &store, live: &live, secrets, options, moves: &moves };
    let mut decisions = state.decide();
    if options.keep_drift {
        let is_unchanged =
            |item: &Item| state.receipt(item).is_some_and(|it| !it.pending && it.item == *item);
        let is_drift = |it: &Step| {
            it.is_lost
                || it.operation == StepKind::Update && it.ending.is_none() && !it.drifted.is_empty()
        };
        decisions.steps.retain(|it| !(is_drift(it) && is_unchanged(&it.item)));
    }
    Diagnostics::check(refuse::impossible(&state, &mut decisions))?;
    if options.rollback {
        let originals = undeclared::moved_originals(api, &decisions.steps, &store).await?;
        decisions.steps.extend(originals);
    }
    let written: Vec<_> =
        decisions.steps.iter().filter(|it| it.writes()).map(|it| &it.item).collect();
    let affects_access = !moves.is_empty() || written.iter().any(|it| Directory::depends_on(it));
    schemas.fetch(api, &live.mounts, &written).await?;

    // Reading all principals costs a request for each, which a plan without tests or changes does not need.
    let before = match affects_access || !settings.tests.is_empty() {
        true => Directory::read_rest(api, &live, &mut schemas).await?,
        false => Directory::default(),
    };
    undeclared::recall(api, &mut decisions.steps, (&store, &mut live, &before), &schemas, options)
        .await?;
    let state = State { settings, store: &store, live: &live, secrets, options, moves: &moves };
    state.complete(&mut decisions, &schemas);
    let mut after = state.project(&before, &decisions.steps);
    after.read_role_ids(api).await?;
    let Findings { errors, warnings } = access::test(&after, settings);
    // A test that other people's changes have broken must not prevent a rollback.
    let (mut errors, failed_tests) =
        if options.rollback { (Vec::new(), errors) } else { (errors, Vec::new()) };
    if affects_access {
        errors.extend(access::lockouts(
            &before,
            &after,
            &Vec::from_iter(
                settings.items.iter().chain(store.receipts.values().map(|it| &it.item)),
            ),
        ));
    }
    Diagnostics::check(errors)?;
    decisions.warnings.extend(warnings.iter().chain(&failed_tests).map(|it| it.message.clone()));
    let is_resumed = marker.as_ref().is_some_and(|it| it.applying_since.is_some());
    let summary = describe::summary(&state, &decisions, &before, &after, is_resumed);

    let is_unconfirmed = marker.as_ref().is_some_and(|it| it.is_unconfirmed);
    let is_tested =
        !settings.tests.is_empty() && failed_tests.is_empty() && (affects_access || is_unconfirmed);
    let is_current =
        marker.as_ref().is_some_and(|it| it.mode == settings.drift && it.applying_since.is_none());
    let has_settings = marker.is_some() || !store.receipts.is_empty();
    let is_settled = !has_settings
        || is_current && !is_unconfirmed && reader::is_current(api, &store, &live.mounts).await?;
    let has_work = !is_settled || !decisions.steps.is_empty() || store.has_unsaved();
    let (steps, tested) = (decisions.steps, is_tested.then_some(after));
    let work = has_work.then(|| Work {
        settings: settings.clone(),
        options,
        moves,
        steps,
        tested,
        is_unconfirmed: false,
        store,
        live,
        schemas,
    });
    Ok(Plan { summary, work })
}

/// Validates the new items, and reads those that are declared or have receipts.
async fn observe(
    api: &dyn Api,
    settings: &Settings,
    store: &Store,
    schemas: &mut Schemas,
) -> Result<Live, SettingsError> {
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
    schemas.fetch(api, &live.mounts, &new).await?;
    let errors = new.iter().flat_map(|item| schemas.validate(item, &live.mounts));
    Diagnostics::check(errors.collect())?;
    live.read(api, &items).await?;

    Ok(live)
}
