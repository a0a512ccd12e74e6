//! Determines the next step for a release in each environment of its pipeline.
//!
//! For each environment, the first matching row applies:
//!
//! | The environment | Next step |
//! |---|---|
//! | is frozen | wait for an operator to resume it |
//! | runs the desired release verified, or has rehearsed it successfully | done |
//! | was interrupted with the desired release | resume that step, regardless of windows |
//! | was interrupted with another release | switch to the desired one, or resume the step if a row below would wait |
//! | had the release fail or rolled back | wait for an operator to promote it again |
//! | has a predecessor or rehearsal that lacks the release | wait for that environment |
//! | lacks approvals | wait for them |
//! | requires manual promotion, which has not happened | wait for an operator |
//! | has a predecessor that has not run the release long enough | wait for the soak time |
//! | is outside its windows, or in a freeze | wait until it opens |
//! | matches none of these | apply or rehearse the release |
//!
//! An environment's predecessors are its `after` list and its rehearsals, transitively. A release that was rolled back
//! in acceptance therefore cannot reach production through a rehearsal that it passed earlier.
//!
//! An interrupted rehearsal of another release is abandoned, because its result would be useless.
//!
//! Manual gates are reported before time gates, so that operators can act while they wait. Steps run one at a time
//! ([`first_step`]): interrupted steps first, then the environments in order.

mod why;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::{Environment, Pipeline, Promotion};

use crate::canonical::Digest;
use crate::log::{Cause, EnvironmentState, Interrupted, Step};
use crate::window::may_change;

pub use why::Why;

/// The known state of one environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Situation {
    /// The state derived from its log.
    pub env_state: EnvironmentState,
    /// Whether the desired release has the approvals that the active policy requires here, or else what is missing.
    pub approvals: Result<(), String>,
    /// When an operator last promoted the desired release here. A promotion before a failure does not count after it.
    pub promoted: Option<Timestamp>,
}

impl Default for Situation {
    /// Returns an environment with no history and no approvals.
    fn default() -> Self {
        let approvals = Err("they have not been checked".to_owned());
        Self { env_state: EnvironmentState::default(), approvals, promoted: None }
    }
}

/// The next step in one environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stage {
    /// The environment's name.
    pub environment: ClusterName,
    /// The release to apply, verify or rehearse: the desired one, unless a step with another one was interrupted.
    pub release: Digest,
    /// The action to take.
    pub next: Next,
    /// Whether a step was interrupted here, which gives this one priority over all others.
    pub goes_on: bool,
}

/// See [`Stage::next`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Next {
    /// Nothing to do: the environment has the release.
    Done,
    /// Apply the release, or resume applying it.
    Apply,
    /// Run the checks.
    Verify,
    /// Copy the rehearsed environment, test the release on the copy, and destroy it.
    Rehearse,
    /// Wait.
    Wait(Why),
}

/// Returns the next step for each environment, in pipeline order. An unknown one counts as [`Situation::default`].
#[must_use]
pub fn next_steps(
    pipeline: &Pipeline,
    wanted: &Digest,
    situations: &BTreeMap<ClusterName, Situation>,
    now: Timestamp,
) -> Vec<Stage> {
    let unknown = Situation::default();
    let course = StepPlanner { pipeline, wanted, situations, unknown: &unknown, now };
    pipeline.environments.iter().map(|environment| course.stage(environment)).collect()
}

/// Returns the step to run next, or `None` if every environment is done or waiting.
#[must_use]
pub fn first_step(stages: &[Stage]) -> Option<&Stage> {
    let is_step = |stage: &&Stage| !matches!(stage.next, Next::Done | Next::Wait(_));
    let interrupted = stages.iter().filter(is_step).find(|stage| stage.goes_on);
    interrupted.or_else(|| stages.iter().find(is_step))
}

/// Returns whether every permanent environment has the release. `stages` must come from [`course`] for this pipeline.
#[must_use]
pub fn has_arrived(pipeline: &Pipeline, stages: &[Stage]) -> bool {
    let mut lasting = pipeline.environments.iter().filter(|it| it.rehearsal.is_none());
    lasting.all(|environment| {
        let mut of_it = stages.iter().filter(|stage| stage.environment == environment.name);
        of_it.any(|stage| stage.next == Next::Done)
    })
}

struct StepPlanner<'a> {
    pipeline: &'a Pipeline,
    wanted: &'a Digest,
    situations: &'a BTreeMap<ClusterName, Situation>,
    unknown: &'a Situation,
    now: Timestamp,
}

impl StepPlanner<'_> {
    fn situation(&self, name: &ClusterName) -> &Situation {
        self.situations.get(name).unwrap_or(self.unknown)
    }

    fn stage(&self, environment: &Environment) -> Stage {
        let env_state = &self.situation(&environment.name).env_state;
        let stage = |release: &Digest, next, goes_on| Stage {
            environment: environment.name.clone(),
            release: release.clone(),
            next,
            goes_on,
        };
        if let Some(reason) = &env_state.frozen {
            return stage(self.wanted, Next::Wait(Why::Frozen { reason: reason.clone() }), false);
        }
        if self.has(environment) {
            return stage(self.wanted, Next::Done, false);
        }
        let begin = if environment.rehearsal.is_some() { Next::Rehearse } else { Next::Apply };
        match &env_state.interrupted {
            Some(it) if it.release == *self.wanted => stage(self.wanted, go_on(it, begin), true),
            Some(it) if environment.rehearsal.is_none() => match self.may_begin(environment) {
                Ok(()) => stage(self.wanted, begin, true),
                Err(_) => stage(&it.release, go_on(it, begin), true),
            },
            _ => match self.may_begin(environment) {
                Ok(()) => stage(self.wanted, begin, false),
                Err(why) => stage(self.wanted, Next::Wait(why), false),
            },
        }
    }

    /// Returns whether the environment has the desired release and does not block its promotion.
    fn has(&self, environment: &Environment) -> bool {
        let env_state = &self.situation(&environment.name).env_state;
        let has = match environment.rehearsal {
            Some(_) => env_state.rehearsed.contains(self.wanted),
            None => {
                env_state.running.as_ref() == Some(self.wanted)
                    && env_state.verified_since.is_some()
                    && env_state.interrupted.is_none()
            }
        };
        has && env_state.frozen.is_none()
    }

    /// Checks whether the desired release may be applied or rehearsed here.
    fn may_begin(&self, environment: &Environment) -> Result<(), Why> {
        let situation = self.situation(&environment.name);
        self.is_not_refused(&environment.name)?;
        let exists =
            |name: &ClusterName| self.pipeline.environments.iter().any(|it| it.name == *name);
        if let Some(unknown) = environment.after.iter().find(|name| !exists(name)) {
            return Err(Why::Environment(unknown.clone()));
        }
        let before = self.all_before(environment);
        if let Some(missing) = before.iter().find(|it| !self.has(it)) {
            return Err(self.missing(&missing.name));
        }
        situation.approvals.clone().map_err(Why::Approvals)?;
        if environment.promotion == Promotion::Manual && situation.promoted.is_none() {
            return Err(Why::Promotion);
        }
        self.has_soaked(environment, &before)?;
        may_change(environment, self.now).map_err(Why::Closed)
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

    /// Checks that the release has not failed here, or was promoted again since.
    fn is_not_refused(&self, name: &ClusterName) -> Result<(), Why> {
        let situation = self.situation(name);
        let Some(refusal) = situation.env_state.refused.get(self.wanted) else { return Ok(()) };
        if situation.promoted.is_some_and(|promoted| promoted > refusal.at) {
            return Ok(());
        }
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

    /// Checks the soak time in the predecessors, which all have the release. Rehearsals have no soak time.
    fn has_soaked(&self, environment: &Environment, before: &[&Environment]) -> Result<(), Why> {
        let lasting = before.iter().filter(|it| it.rehearsal.is_none());
        let ends = lasting.filter_map(|before| {
            let since = self.situation(&before.name).env_state.verified_since?;
            let until = since.checked_add(environment.soak).unwrap_or(Timestamp::MAX);
            Some((until, &before.name))
        });
        match ends.max() {
            Some((until, name)) if until > self.now => {
                Err(Why::Soak { environment: name.clone(), until })
            }
            _ => Ok(()),
        }
    }
}

/// Returns how to resume an interrupted step. A rehearsal restarts, because its partial copy is useless.
fn go_on(interrupted: &Interrupted, begin: Next) -> Next {
    match interrupted.step {
        Step::Verify if begin == Next::Apply => Next::Verify,
        _ => begin,
    }
}

#[cfg(test)]
mod tests;
