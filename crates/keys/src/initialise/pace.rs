//! The delay before the unsealer's next round.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use vaultyard_model::observed::ProcessSeen;

use super::Unsealer;
use super::reason::{Reason, Waiting};

/// The idle interval. A change of the server's process triggers the next round early.
pub(super) const REST: Duration = Duration::from_secs(1);
/// The poll interval for a server that has just started, which responds within 100 ms.
const SOON: Duration = Duration::from_millis(10);
/// The poll interval while waiting for another server or for the join.
const OTHERS: Duration = Duration::from_millis(50);
/// The poll interval for a server that has not responded for a long time.
const LATE: Duration = Duration::from_millis(250);
const STUCK: Duration = Duration::from_secs(1);
/// How long a process counts as just started.
const YOUNG: SignedDuration = SignedDuration::from_secs(10);

/// Returns the delay after consecutive failures: 20 ms, 40 ms, ... up to 2 s, or 5 s for a permanent failure.
pub(super) fn after_failures(times: u32, passes: bool) -> Duration {
    if !passes {
        return Duration::from_secs(5);
    }
    Duration::from_millis(20 << times.saturating_sub(1).min(6)).min(Duration::from_secs(2))
}

impl Unsealer {
    pub(super) fn pace(&self, reason: &Reason, now: Timestamp) -> Duration {
        match reason {
            Reason::Waiting(Waiting::Server(_) | Waiting::Odd(_)) if !self.is_young(now) => LATE,
            Reason::Waiting(Waiting::Server(_) | Waiting::Odd(_) | Waiting::Unsealing) => SOON,
            Reason::Waiting(
                Waiting::Peers(_)
                | Waiting::ToJoin
                | Waiting::Challenge
                | Waiting::Keys
                | Waiting::Seal,
            ) => OTHERS,
            Reason::Waiting(
                Waiting::Trouble(_)
                | Waiting::ToBeReplaced(_)
                | Waiting::NeedsReplacement(_)
                | Waiting::TakenOut
                | Waiting::Removed,
            ) => LATE,
            Reason::Waiting(
                Waiting::Room { .. } | Waiting::LostAnswers { .. } | Waiting::Paused,
            )
            | Reason::Stuck(_) => STUCK,
        }
    }

    fn is_young(&self, now: Timestamp) -> bool {
        match self.ports.host.process() {
            ProcessSeen::Running { since, .. } => now.duration_since(since) < YOUNG,
            _ => false,
        }
    }
}
