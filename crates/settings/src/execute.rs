//! Executes a plan in batches. Each batch is written, read back and recorded before the next one starts.

mod issuer;
mod order;
mod record;
mod request;
mod run;
mod write;

use std::collections::BTreeMap;

use jiff::Timestamp;

use self::run::Run;
use crate::access::{self, Directory};
use crate::api::Api;
use crate::drift::reader;
use crate::error::Incomplete;
use crate::lock::Locked;
use crate::marker::Marker;
use crate::observe::Live;
use crate::plan::{StepKind, Work, plan_with};
use crate::receipt::Store;
use crate::{Address, Diagnostics, Plan, Secrets, SettingsError};

/// The result of an apply.
#[derive(Debug, Default)]
pub struct Outcome {
    /// The number of items that were created, updated, deleted or run.
    pub changed: usize,
    /// Warnings about writes that the server ignored and steps that a rehearsal skipped.
    pub warnings: Vec<String>,
}

/// Applies a plan. An item that fails does not stop those that are independent of it.
///
/// # Errors
/// Fails if an item fails, the server contradicts an access test, or the cluster becomes unavailable. Apply a new plan
/// to resume.
pub async fn apply(
    api: &dyn Api,
    plan: Plan,
    secrets: &Secrets,
    now: Timestamp,
) -> Result<Outcome, SettingsError> {
    let Some(Work { settings, options, schemas, .. }) = plan.work else {
        return Ok(Outcome::default());
    };
    let api = &Locked::acquire(api).await?;
    // Unoptimised builds copy nested futures on the stack, so the large ones are boxed.
    Box::pin(api.hold(async {
        // The cluster may have changed while the plan waited for its confirmation, or for the lock.
        let current =
            Box::pin(plan_with(api, Store::load(api).await?, schemas, &settings, secrets, options))
                .await?;
        if let Some(path) = current.summary.first_beyond(&plan.summary) {
            return Err(SettingsError::Stale(path.to_owned()));
        }
        let Some(work) = current.work else { return Ok(Outcome::default()) };
        Box::pin(execute(api, work, secrets, now)).await
    }))
    .await
}

pub(crate) async fn execute(
    api: &Locked<'_>,
    mut plan: Work,
    secrets: &Secrets,
    now: Timestamp,
) -> Result<Outcome, SettingsError> {
    let mut marker =
        Marker::applying(plan.settings.drift, now, plan.is_unconfirmed || plan.tested.is_some());
    plan.store.create(api).await?;
    marker.write(api).await?;
    for step in &plan.moves {
        step.execute(api).await.map_err(SettingsError::writing(&step.from))?;
    }
    let outcome = Outcome {
        changed: plan.moves.iter().filter(|it| it.is_rename()).count(),
        warnings: Vec::new(),
    };
    let released = plan.steps.iter().filter(|it| it.operation == StepKind::Forget);
    for (record, fields) in
        Vec::from_iter(released.filter_map(|it| crate::plan::undeclared::before_removal(it, &plan)))
    {
        <dyn Api>::write(api, &record, &fields).await.map_err(SettingsError::writing(&record))?;
    }
    let batches = order::batches(std::mem::take(&mut plan.steps));
    batches.iter().flatten().for_each(|step| record::claim(&mut plan, step, secrets));
    plan.store.save(api).await?;

    let mut run = Run { api, secrets, plan, outcome, failed: BTreeMap::new() };
    let mut refused = Vec::new();
    for batch in batches {
        refused.extend(Box::pin(run.batch(batch)).await?);
    }
    // The order within an unknown plugin is not known, so what was refused gets a second attempt.
    if run.outcome.changed > 0 {
        for step in &refused {
            run.failed.remove(&step.item.address);
        }
        for batch in order::batches(refused) {
            Box::pin(run.batch(batch)).await?;
        }
    }
    let Run { mut plan, outcome, failed, .. } = run;
    plan.store.compact(api).await?;
    reader::update(api, &plan.store, &plan.live.mounts).await?;
    marker.applying_since = None;
    marker.write(api).await?;
    if !failed.is_empty() {
        let failures =
            failed.iter().map(|(address, why)| secrets.redact(&format!("{address}: {why}")));
        return Err(SettingsError::Incomplete(Incomplete {
            changed: outcome.changed,
            failures: failures.collect(),
        }));
    }
    if let Some(expected) = &plan.tested {
        let path = Address::new("", "sys/capabilities");
        let mut errors = access::confirm(api, expected, &plan.settings)
            .await
            .map_err(SettingsError::reading(&path))?;
        // The server can ignore a write. A rehearsal omits some on purpose.
        if !plan.options.rehearsal {
            let mut actual = Directory::read_rest(api, &Live::default(), &mut plan.schemas).await?;
            actual.declare(&plan.settings);
            errors.extend(access::test(&actual, &plan.settings).errors);
        }
        Diagnostics::check(errors).map_err(SettingsError::Contradicted)?;
        Marker { is_unconfirmed: false, ..marker }.write(api).await?;
    }
    Ok(outcome)
}
