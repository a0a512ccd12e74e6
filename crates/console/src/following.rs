//! A rollout as it is told to whoever waits for it, from one status to the next.

mod crashes;

use std::time::{Duration, Instant};

use vaultyard_api::Status;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

pub use self::crashes::Crashes;
use crate::changes::{Change, between};
use crate::timeline::Timeline;

/// So long after it was asked for a rollout must have begun. Until then what is told may be of before.
const BEGIN: Duration = Duration::from_secs(10);

/// What was seen of it so far.
pub struct Following<'a> {
    progress: &'a Progress,
    asked: Instant,
    before: Option<Status>,
    begun: bool,
    timeline: Timeline,
    crashes: Crashes,
}

impl<'a> Following<'a> {
    /// Of a rollout that is asked for now; `before` is how the cluster was.
    pub fn new(progress: &'a Progress, before: Option<Status>) -> Self {
        let (asked, timeline) = (Instant::now(), Timeline::default());
        Self { progress, asked, before, begun: false, timeline, crashes: Crashes::default() }
    }

    /// Takes the next status and tells what happened to servers. Whether it is over, as far as can be
    /// told by now.
    ///
    /// # Errors
    /// A [`Failure`] when the rollout is frozen, or a server fails at every start.
    pub fn note(&mut self, now: Status) -> Result<bool, Failure> {
        self.crashes.check(&now, self.asked.elapsed())?;
        let late = self.asked.elapsed() > BEGIN;
        let (under_way, frozen) = (now.under_way(), now.is_frozen());
        if let Some(condition) = under_way.filter(|_| frozen && (self.begun || late)) {
            return Err(Failure::text(Kind::Failed, &condition.message)
                .hint("`vaultyard why` and `vaultyard logs` show more"));
        }
        self.begun |= under_way.is_some() && !frozen;
        let over = under_way.is_none() && (self.begun || late);
        if let Some(why) = now.failed_plugin().filter(|_| over) {
            return Err(Failure::text(Kind::Failed, why).hint(
                "`vaultyard plugins` shows what runs; declare a version that works, or run `vaultyard rollback`",
            ));
        }
        if self.begun {
            // The first server may have gone between the last look before it began and this one.
            let at = self.asked.elapsed();
            self.before.iter().chain([&now]).for_each(|status| self.timeline.note(status, at));
            let changes = self.before.as_ref().map(|before| between(before, &now));
            let of_servers = changes.into_iter().flatten().filter(is_of_a_server);
            of_servers.for_each(|change| self.progress.done(change));
        }
        self.before = Some(now);
        Ok(over)
    }

    /// Returns the reason in the last status.
    pub fn reason(&self) -> &str {
        self.before.as_ref().map_or("", |status| &status.reason)
    }

    /// When each server went, and for how long; empty when none did.
    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }
}

/// Whether it is news of the servers: what else changes meanwhile only follows from it.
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

    #[test]
    fn a_server_that_went_at_once_is_in_the_timeline() {
        let under_way = Condition {
            kind: "RolledOut".to_owned(),
            status: "False".to_owned(),
            reason: "Progressing".to_owned(),
            message: String::new(),
        };
        let (serves, silent) = (Some(false), None);
        let progress = Progress::quiet();
        let mut following = Following::new(&progress, Some(status([serves, serves])));
        let gone = Status { conditions: vec![under_way], ..status([serves, silent]) };
        assert!(matches!(following.note(gone), Ok(false)));
        assert!(matches!(following.note(status([serves, serves])), Ok(true)));
        let timeline = following.timeline().to_string();
        assert!(timeline.contains("vault-1") && !timeline.contains("vault-0"), "{timeline}");
    }
}
