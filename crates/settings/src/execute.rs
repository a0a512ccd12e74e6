//! Executes a plan in batches. Each batch is written, read back and recorded before the next one starts.

mod issuer;
mod order;
mod record;
mod request;
mod write;

use std::collections::BTreeMap;

use jiff::Timestamp;

use self::write::{Failure, Writer};
use crate::api::{Api, concurrently};
use crate::drift::{Marker, reader};
use crate::error::Incomplete;
use crate::plan::{Step, StepKind, parents};
use crate::receipt::Receipt;
use crate::{Address, Kind, Plan, Secrets, SettingsError, access};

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
    mut plan: Plan,
    secrets: &Secrets,
    now: Timestamp,
) -> Result<Outcome, SettingsError> {
    if plan.is_empty() {
        return Ok(Outcome::default());
    }
    plan.store.create(api).await?;
    Marker::new(plan.drift, now, true).write(api).await?;
    let batches = order::batches(std::mem::take(&mut plan.steps));
    // Claim new items first, so that they are ours even if this process dies right after a write.
    for Step { item, .. } in batches.iter().flatten().filter(|it| it.is_first_write()) {
        if item.kind != Kind::Once {
            plan.store.put(Receipt::pending(item, None));
        }
    }
    plan.store.save(api).await?;

    let mut run = Run { api, secrets, plan, outcome: Outcome::default(), failed: BTreeMap::new() };
    let mut refused = Vec::new();
    for batch in batches {
        refused.extend(run.batch(batch).await?);
    }
    // The order within an unknown plugin is not known, so what was refused gets a second attempt.
    if run.outcome.changed > 0 {
        for step in &refused {
            run.failed.remove(&step.item.address);
        }
        for batch in order::batches(refused) {
            run.batch(batch).await?;
        }
    }
    let Run { mut plan, outcome, failed, .. } = run;
    plan.store.compact(api).await?;
    reader::update(api, &plan.store, &plan.live.mounts).await?;
    Marker::new(plan.drift, now, false).write(api).await?;
    if !failed.is_empty() {
        let failures =
            failed.iter().map(|(address, why)| secrets.redact(&format!("{address}: {why}")));
        return Err(SettingsError::Incomplete(Incomplete {
            changed: outcome.changed,
            failures: failures.collect(),
        }));
    }
    if let Some(settings) = &plan.tested {
        let path = Address::new("", "sys/capabilities");
        let contradictions =
            access::confirm(api, settings).await.map_err(SettingsError::reading(&path))?;
        crate::Diagnostics::check(contradictions).map_err(SettingsError::Contradicted)?;
    }
    Ok(outcome)
}

/// An apply in progress.
struct Run<'a> {
    api: &'a dyn Api,
    secrets: &'a Secrets,
    plan: Plan,
    outcome: Outcome,
    /// The reason for each item that has failed.
    failed: BTreeMap<Address, String>,
}

impl Run<'_> {
    /// Executes independent steps, and returns those that may succeed later.
    async fn batch(&mut self, steps: Vec<Step>) -> Result<Vec<Step>, SettingsError> {
        let items: Vec<_> = steps.iter().map(|step| &step.item).collect();
        self.plan.schemas.fetch(self.api, &self.plan.live.mounts, &items).await?;
        let (mut ready, mut refused) = (Vec::new(), Vec::new());
        for step in steps {
            match self.obstacle(&step) {
                Some(reason) => {
                    self.failed.insert(step.item.address.clone(), reason);
                    refused.push(step);
                }
                None => ready.push(step),
            }
        }
        // A one-time action is recorded before it runs: it is better missed than repeated.
        for Step { item, .. } in
            ready.iter().filter(|it| it.is_first_write() && it.item.kind == Kind::Once)
        {
            let mount = self.plan.live.mounts.accessor_of(&item.address);
            self.plan.store.put(Receipt::pending(item, mount));
        }
        self.plan.store.save(self.api).await?;

        let writer = Writer { api: self.api, plan: &self.plan, secrets: self.secrets };
        let results = concurrently(ready.iter().map(|step| writer.execute(step)).collect()).await;
        let (mut written, mut unavailable) = (Vec::new(), None);
        for (step, result) in ready.into_iter().zip(results) {
            let address = step.item.address.clone();
            // An issuer takes several requests, of which some may have succeeded.
            let is_unwritten = step.item.kind != Kind::Issuer
                && result.as_ref().is_err_and(Failure::had_no_effect);
            if is_unwritten && step.is_first_write() {
                self.plan.store.forget(&address);
            }
            match result {
                Ok(warnings) => {
                    self.outcome.warnings.extend(
                        warnings.iter().map(|it| self.secrets.redact(&format!("{address}: {it}"))),
                    );
                    self.outcome.changed +=
                        usize::from(!matches!(step.operation, StepKind::Record | StepKind::Forget));
                    written.push(step);
                }
                Err(Failure::Rehearsal) => self.outcome.warnings.push(format!(
                    "{address} is not rehearsed, because it contacts an external system"
                )),
                Err(Failure::Unavailable(error)) => {
                    unavailable = Some(SettingsError::writing(&address)(error))
                }
                Err(failure) => {
                    self.failed.insert(address, failure.to_string());
                    refused.extend((step.item.kind != Kind::Once).then_some(step));
                }
            }
        }
        if let Some(error) = unavailable {
            return Err(error);
        }
        self.record(&written).await?;
        Ok(refused)
    }

    /// Returns why a step is not attempted.
    fn obstacle(&self, step: &Step) -> Option<String> {
        let (Step { item, operation, .. }, Plan { live, schemas, .. }) = (step, &self.plan);
        if !matches!(operation, StepKind::Create | StepKind::Update) {
            return None;
        }
        if step.is_lost && step.class.holds_data(item.kind) && self.plan.options.rollback {
            return Some("was deleted outside Vaultyard with its data; restore a snapshot, or create it again with `vaultyard settings apply`".to_owned());
        }
        let mount = |address| live.mounts.find(address).map(|(path, ..)| path);
        let parent =
            parents(item, &live.mounts).into_iter().find(|it| self.failed.contains_key(it));
        // An action such as `rotate-root` depends on the configuration of its mount.
        let sibling = || {
            self.failed
                .keys()
                .find(|it| item.kind == Kind::Once && mount(it) == mount(&item.address))
                .cloned()
        };
        match parent.or_else(sibling) {
            Some(cause) => Some(format!("not attempted, because {cause} failed")),
            // The plan had only a built-in schema, or none, if the mount is new.
            None => schemas.validate(item, &live.mounts).first().map(ToString::to_string),
        }
    }
}
