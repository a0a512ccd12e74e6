//! Determines the next step for a release in each environment of its pipeline.
//!
//! For each environment, the first matching row applies:
//!
//! | The environment | Next step |
//! |---|---|
//! | is frozen | wait for an operator to resume it |
//! | runs the desired release verified | done, or wait until it is healthy |
//! | has rehearsed the release for this change, or its original runs it | done |
//! | cannot be reached, or rehearses a cluster without a leader | wait for that cluster |
//! | is in maintenance, or rehearses a cluster that is | wait until it ends |
//! | could not finish a step in this run | wait for the next run |
//! | was interrupted with the desired release | resume that step, regardless of windows; a new plan needs approvals |
//! | was interrupted with another release | switch to the desired one, or resume the step if a row below would wait |
//! | had the release fail or rolled back | wait for an operator to promote it again |
//! | has a predecessor or rehearsal that lacks the release or is unhealthy | wait for that environment |
//! | has a rejection, or lacks approvals | wait for the approvers |
//! | requires manual promotion, which has not happened | wait for an operator |
//! | has a predecessor that has not been healthy for long enough | wait for the soak time |
//! | is outside its windows or in a freeze, and has no exception | wait until it opens |
//! | has a soak time that has not ended with checks | run the predecessor's checks again |
//! | matches none of these | apply or rehearse the release |
//!
//! An environment's predecessors are its `after` list and its rehearsals, transitively. A release that was rolled back
//! in acceptance therefore cannot reach production through a rehearsal that it passed earlier.
//!
//! An interrupted rehearsal of another release is abandoned, because its result would be useless.
//!
//! Manual gates are reported before time gates, so that operators can act while they wait. Steps run one at a time
//! ([`first_step`]): interrupted steps first, then the environments in order.

mod gates;
mod situation;
mod why;

use std::collections::BTreeMap;

use jiff::Timestamp;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::{Environment, Pipeline};

use crate::canonical::Digest;
use crate::log::{Interrupted, Step};

pub use situation::{Health, Situation};
pub use why::Why;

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

/// The next action in an environment; see [`Stage::next`].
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
    /// Run the checks in this predecessor again, to end its soak time.
    Recheck(ClusterName),
    /// Stop managing the environment.
    Remove,
    /// Wait, for the given reason.
    Wait(Why),
}

/// Returns the next step for each environment, in pipeline order, followed by those that are to be removed. An unknown
/// one counts as [`Situation::default`].
#[must_use]
pub fn next_steps(
    pipeline: &Pipeline,
    wanted: &Digest,
    situations: &BTreeMap<ClusterName, Situation>,
    now: Timestamp,
) -> Vec<Stage> {
    let unknown = Situation::default();
    let course = StepPlanner { pipeline, wanted, situations, unknown: &unknown, now };
    let removed = pipeline.removed.iter().filter_map(|name| {
        let next = situations.get(name)?.is_approved().map_or_else(Next::Wait, |()| Next::Remove);
        Some(Stage { environment: name.clone(), release: wanted.clone(), next, goes_on: false })
    });
    pipeline.environments.iter().map(|it| course.stage(it)).chain(removed).collect()
}

/// Returns the step to run next, or `None` if every environment is done or waiting.
#[must_use]
pub fn first_step(stages: &[Stage]) -> Option<&Stage> {
    let is_step = |stage: &&Stage| !matches!(stage.next, Next::Done | Next::Wait(_));
    let interrupted = stages.iter().filter(is_step).find(|stage| stage.goes_on);
    interrupted.or_else(|| stages.iter().find(is_step))
}

/// Returns whether every permanent environment has the release, and no removal is pending.
#[must_use]
pub fn has_arrived(pipeline: &Pipeline, stages: &[Stage]) -> bool {
    let rehearsals = || pipeline.environments.iter().filter(|it| it.rehearsal.is_some());
    stages.iter().all(|stage| {
        stage.next == Next::Done || rehearsals().any(|it| it.name == stage.environment)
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
        let own @ Situation { env_state, postponed, .. } = self.situation(&environment.name);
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
        if let Some(why) = self.outage(environment).or_else(|| self.obstacle(environment)) {
            return stage(self.wanted, Next::Wait(why), false);
        }
        let begin = if environment.rehearsal.is_some() { Next::Rehearse } else { Next::Apply };
        let next = self.may_begin(environment).map(|recheck| match recheck {
            Some(predecessor) => Next::Recheck(predecessor.clone()),
            None => begin.clone(),
        });
        match &env_state.interrupted {
            Some(it) if it.release == *self.wanted => match own.is_approved() {
                Err(why) if env_state.change.is_replanned => {
                    stage(self.wanted, Next::Wait(why), false)
                }
                _ => stage(self.wanted, go_on(it, begin), true),
            },
            Some(it) if environment.rehearsal.is_none() => match next {
                Ok(next) => stage(self.wanted, next, true),
                Err(why) if postponed.contains_key(&it.release) => {
                    stage(self.wanted, Next::Wait(why), false)
                }
                Err(_) => stage(&it.release, go_on(it, begin), true),
            },
            _ => stage(self.wanted, next.unwrap_or_else(Next::Wait), false),
        }
    }

    /// Returns whether the environment has the desired release and does not block its promotion.
    fn has(&self, environment: &Environment) -> bool {
        let own = self.situation(&environment.name);
        let has = match &environment.rehearsal {
            Some(rehearsal) => {
                let original = self.situation(&rehearsal.of);
                let change = (self.wanted.clone(), original.env_state.change.rollbacks);
                own.env_state.change.rehearsed == Some(change) || original.runs(self.wanted)
            }
            None => own.runs(self.wanted) && own.problem().is_none(),
        };
        has && own.env_state.frozen.is_none()
    }

    fn obstacle(&self, environment: &Environment) -> Option<Why> {
        let original = environment.rehearsal.as_ref().map_or(&environment.name, |it| &it.of);
        let postponed = self.situation(&environment.name).postponed.get(self.wanted);
        self.maintenance(original).or(postponed.cloned().map(Why::Postponed))
    }

    fn maintenance(&self, name: &ClusterName) -> Option<Why> {
        Some(Why::Maintenance(name.clone(), self.situation(name).env_state.maintenance(self.now)?))
    }

    /// Returns the problem with a cluster that no step here can solve. A new release may fix a reachable cluster.
    fn outage(&self, environment: &Environment) -> Option<Why> {
        let Some(rehearsal) = &environment.rehearsal else {
            let own = self.situation(&environment.name);
            let blocks = own.runs(self.wanted) || matches!(own.health, Health::Unreachable(_));
            return own.problem().filter(|_| blocks).map(|it| Why::Unhealthy(it.to_owned()));
        };
        let (Health::Down(reason) | Health::Unreachable(reason)) =
            &self.situation(&rehearsal.of).health
        else {
            return None;
        };
        Some(Why::Original { environment: rehearsal.of.clone(), reason: reason.clone() })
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
