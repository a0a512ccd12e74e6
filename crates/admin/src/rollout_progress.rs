//! Reports the progress of a rollout from successive statuses.

mod crashes;

use std::time::{Duration, Instant};

use vaultyard_api::{Server, Status};
use vaultyard_keys::initialise::reason::DATA_LOST;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

pub(crate) use self::crashes::Crashes;
use crate::changes::{Change, between};
use crate::timeline::Timeline;

/// The time within which a requested rollout must start. Until then, a status may predate the request.
const BEGIN: Duration = Duration::from_secs(10);

/// The observed progress of a rollout.
pub(crate) struct RolloutProgress<'a> {
    progress: &'a Progress,
    asked: Instant,
    before: Option<Status>,
    begun: bool,
    timeline: Timeline,
    crashes: Crashes,
}

impl<'a> RolloutProgress<'a> {
    /// Starts following a rollout that has just been requested. `before` is the previous status.
    pub(crate) fn new(progress: &'a Progress, before: Option<Status>) -> Self {
        let (asked, timeline) = (Instant::now(), Timeline::default());
        Self { progress, asked, before, begun: false, timeline, crashes: Crashes::default() }
    }

    /// Records the next status and reports changes to the servers. Returns whether the rollout appears to be complete.
    ///
    /// # Errors
    /// Fails if the rollout is frozen, or a server is in a crash loop.
    pub(crate) fn note(&mut self, now: Status) -> Result<bool, Failure> {
        self.crashes.check(&now, self.asked.elapsed())?;
        if let Some(reason) = lost_data(&now) {
            return Err(Failure::text(Kind::Failed, reason));
        }
        let late = self.asked.elapsed() > BEGIN;
        let (under_way, frozen) = (now.under_way(), now.is_frozen());
        if let Some(condition) = under_way.filter(|_| frozen && (self.begun || late)) {
            return Err(Failure::text(Kind::Failed, &condition.message)
                .caused_by_change(has_faulty_server(&now))
                .hint("run `vaultyard why` and `vaultyard logs` for details"));
        }
        self.begun |= under_way.is_some() && !frozen;
        let over = under_way.is_none() && (self.begun || late);
        if let Some(why) = now.failed_plugin().filter(|_| over) {
            return Err(Failure::text(Kind::Failed, why).caused_by_change(true).hint(
                "run `vaultyard plugins` to see what is running; declare a working version, or run `vaultyard rollback`",
            ));
        }
        if self.begun {
            // The first server may have stopped between the last status before the rollout and this one.
            let at = self.asked.elapsed();
            self.before.iter().chain([&now]).for_each(|status| self.timeline.note(status, at));
            let changes = self.before.as_ref().map(|before| between(before, &now));
            let of_servers = changes.into_iter().flatten().filter(is_of_a_server);
            of_servers.for_each(|change| self.progress.done(change));
        }
        self.before = Some(now);
        Ok(over)
    }

    /// Returns when and for how long each server was down.
    pub(crate) fn timeline(self) -> Timeline {
        self.timeline
    }
}

/// Returns whether a server has started and does not work, although it has what it needs. One that still waits for a
/// node, a volume, its keys or quorum says nothing about the change.
fn has_faulty_server(status: &Status) -> bool {
    let has_started = |it: &&Server| {
        it.sealed.is_some()
            || it.last_end.as_ref().is_some_and(|it| !it.reason.starts_with("exit code 0"))
    };
    let has_quorum = status.servers.len() == 1 || status.leader().is_some();
    has_quorum
        && crate::guard::reported_key_problem(status).is_none()
        && status.servers.iter().filter(has_started).any(|it| !it.why.is_empty())
}

/// Returns the report that no server has data, which only a restore can end.
pub(crate) fn lost_data(status: &Status) -> Option<&str> {
    let mut reasons = status.servers.iter().flat_map(|it| &it.why).chain([&status.reason]);
    reasons.find(|it| it.contains(DATA_LOST)).map(String::as_str)
}

/// Returns whether the change concerns a server. Other changes during a rollout are only consequences.
fn is_of_a_server(change: &Change) -> bool {
    matches!(
        change,
        Change::Added { .. }
            | Change::Removed { .. }
            | Change::State { .. }
            | Change::Version { .. }
            | Change::Leader { now: Some(_), .. }
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeline::tests::status;
    use vaultyard_api::Condition;
    use vaultyard_model::status::ConditionType;

    #[test]
    fn a_server_that_went_at_once_is_in_the_timeline() {
        let under_way = Condition {
            kind: ConditionType::RolledOut.name().to_owned(),
            status: "False".to_owned(),
            reason: "Progressing".to_owned(),
            message: String::new(),
            remedy: None,
        };
        let (serves, silent) = (Some(false), None);
        let progress = Progress::quiet();
        let mut rollout = RolloutProgress::new(&progress, Some(status([serves, serves])));
        let gone = Status { conditions: vec![under_way], ..status([serves, silent]) };
        assert!(matches!(rollout.note(gone), Ok(false)));
        assert!(matches!(rollout.note(status([serves, serves])), Ok(true)));
        let timeline = rollout.timeline().to_string();
        assert!(timeline.contains("vault-1") && !timeline.contains("vault-0"), "{timeline}");
    }
}
