//! Executes one batch of independent steps.

use std::collections::BTreeMap;

use super::Outcome;
use super::write::{Failure, Writer};
use crate::api::{Api, concurrently};
use crate::plan::{Step, StepKind, Work, parents};
use crate::receipt::Receipt;
use crate::{Address, Kind, Secrets, SettingsError};

/// An apply in progress.
pub(super) struct Run<'a> {
    pub(super) api: &'a dyn Api,
    pub(super) secrets: &'a Secrets,
    pub(super) plan: Work,
    pub(super) outcome: Outcome,
    /// The reason for each item that has failed.
    pub(super) failed: BTreeMap<Address, String>,
}

impl Run<'_> {
    /// Executes independent steps, and returns those that may succeed later.
    pub(super) async fn batch(&mut self, steps: Vec<Step>) -> Result<Vec<Step>, SettingsError> {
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
                    self.outcome.changed += usize::from(step.writes());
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
        let (Step { item, operation, .. }, Work { live, schemas, .. }) = (step, &self.plan);
        if !matches!(operation, StepKind::Create | StepKind::Update) {
            let copy = self
                .plan
                .moves
                .iter()
                .find(|it| it.from == item.address && self.failed.contains_key(&it.to));
            return copy.map(|it| format!("not attempted, because {} failed", it.to));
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
