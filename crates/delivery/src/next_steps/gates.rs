//! The gates that a release must pass before it is applied or rehearsed in an environment.

use std::collections::BTreeSet;

use jiff::Timestamp;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::{Environment, Promotion};

use super::{Health, StepPlanner, Why};
use crate::log::Cause;
use crate::window::may_change;

impl StepPlanner<'_> {
    /// Checks all gates. Returns the predecessor whose checks must run again first, if there is one.
    pub(super) fn may_begin(&self, environment: &Environment) -> Result<Option<&ClusterName>, Why> {
        let (name, situation) = (&environment.name, self.situation(&environment.name));
        self.is_not_refused(name)?;
        let original = environment.rehearsal.as_ref().map_or(name, |rehearsal| &rehearsal.of);
        // A release that was rolled back is rehearsed again only if an operator wants it.
        self.is_not_refused(original).map_err(|_| Why::Decision(original.clone()))?;
        let exists =
            |name: &ClusterName| self.pipeline.environments.iter().any(|it| it.name == *name);
        if let Some(unknown) = environment.after.iter().find(|name| !exists(name)) {
            return Err(Why::Environment(unknown.clone()));
        }
        let before = self.all_before(environment);
        if let Some(missing) = before.iter().find(|it| !self.has(it)) {
            return Err(self.missing(&missing.name));
        }
        situation.is_approved()?;
        if environment.promotion == Promotion::Manual && !self.is_promoted(name) {
            return Err(Why::Promotion);
        }
        // Rehearsals do not soak.
        let soaks = |it: &&Environment| it.rehearsal.is_none() && !environment.soak.is_zero();
        let soaking: Vec<_> = before.into_iter().filter(soaks).map(|it| &it.name).collect();
        self.has_soaked(environment, &soaking)?;
        soaking.iter().find_map(|it| self.maintenance(it)).map_or(Ok(()), Err)?;
        if ![name, original].iter().any(|it| self.situation(it).has_exception(self.wanted)) {
            may_change(environment, self.now).map_err(Why::Closed)?;
        }
        let is_rechecked =
            |name| matches!(self.situation(name).health, Health::Healthy { rechecked: true, .. });
        Ok(soaking.into_iter().find(|name| !is_rechecked(*name)))
    }

    /// Returns the environment's transitive predecessors, in pipeline order.
    fn all_before(&self, environment: &Environment) -> Vec<&Environment> {
        let environments = &self.pipeline.environments;
        let mut found = BTreeSet::new();
        let mut open = vec![environment];
        while let Some(later) = open.pop() {
            let is_before = |it: &&Environment| {
                let rehearses = it.rehearsal.as_ref().is_some_and(|it| it.of == later.name);
                rehearses || later.after.contains(&it.name)
            };
            let before = environments.iter().filter(is_before);
            open.extend(before.filter(|it| found.insert(&it.name)));
        }
        environments.iter().filter(|it| found.contains(&it.name)).collect()
    }

    fn is_promoted(&self, name: &ClusterName) -> bool {
        self.situation(name).env_state.change.promoted.contains_key(self.wanted)
    }

    /// Checks that the release has not failed here, or was promoted again since.
    fn is_not_refused(&self, name: &ClusterName) -> Result<(), Why> {
        let refusal = self.situation(name).env_state.refused.get(self.wanted);
        let Some(refusal) = refusal.filter(|_| !self.is_promoted(name)) else { return Ok(()) };
        let reason = refusal.reason.clone();
        Err(match refusal.cause {
            Cause::Verification => Why::VerificationFailed { reason },
            Cause::Rollback => Why::RolledBack { reason },
            Cause::Rehearsal => Why::RehearsalFailed { rehearsal: name.clone(), reason },
        })
    }

    /// Returns the reason that an environment without the release blocks its successors.
    fn missing(&self, name: &ClusterName) -> Why {
        match self.is_not_refused(name) {
            Err(failed @ Why::RehearsalFailed { .. }) => failed,
            _ => Why::Environment(name.clone()),
        }
    }

    /// Checks the soak time in these predecessors, which all have the release. It starts again with each change.
    fn has_soaked(&self, environment: &Environment, before: &[&ClusterName]) -> Result<(), Why> {
        let change = self.situation(&environment.name).env_state.change.since;
        let ends = before.iter().filter_map(|name| {
            let since = self.situation(name).healthy_since().max(change)?;
            Some((since.checked_add(environment.soak).unwrap_or(Timestamp::MAX), *name))
        });
        match ends.max() {
            Some((until, name)) if until > self.now => {
                Err(Why::Soak { environment: name.clone(), until })
            }
            _ => Ok(()),
        }
    }
}
