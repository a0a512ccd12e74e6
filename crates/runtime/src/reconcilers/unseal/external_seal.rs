//! Recognises that the unsealer has undone a seal that it did not cause: the same process was unsealed before.

use jiff::{SignedDuration, Timestamp};
use tracing::warn;
use vaultyard_keys::initialise::UnsealOutcome;
use vaultyard_keys::initialise::step::Step;
use vaultyard_model::ServerName;

/// How long `status` reports it.
const REPORTED_FOR: SignedDuration = SignedDuration::from_hours(24);

/// The history of one server's seals.
pub(super) struct ExternalSeal {
    server: ServerName,
    /// The process that was last seen unsealed.
    unsealed: Option<u32>,
    /// When an external seal was last undone.
    undone: Option<Timestamp>,
}

impl ExternalSeal {
    pub(super) fn new(server: ServerName) -> Self {
        Self { server, unsealed: None, undone: None }
    }

    /// Records a round of the unsealer. `pid` is the server's process, if that was the same during the whole round.
    pub(super) fn note(&mut self, pid: Option<u32>, outcome: &UnsealOutcome, now: Timestamp) {
        self.undone.take_if(|undone| now.duration_since(*undone) > REPORTED_FOR);
        self.unsealed.take_if(|unsealed| Some(*unsealed) != pid);
        match (&outcome.did, &outcome.held) {
            (None, None) => self.unsealed = pid,
            (Some(Step::Unseal), _) if self.unsealed.take().is_some() => {
                warn!(server = %self.server, "unsealed a server that was sealed externally");
                self.undone = Some(now);
            }
            _ => {}
        }
    }

    /// Describes the last external seal, if it is recent.
    pub(super) fn describe(&self) -> Option<String> {
        let (server, at) = (&self.server, self.undone?);
        Some(format!(
            "Vaultyard unsealed {server} at {at:.0}, after `sys/seal` or a restore had sealed it"
        ))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use vaultyard_testkit::sample;

    use super::*;

    #[test]
    fn only_unsealing_the_same_process_again_is_reported_and_only_for_a_day() {
        let mut seal = ExternalSeal::new(sample::cluster(1).name.server(0));
        let mut round = |pid, did, hours| {
            let outcome = UnsealOutcome { did, held: None, next: Duration::ZERO };
            seal.note(
                Some(pid),
                &outcome,
                Timestamp::UNIX_EPOCH + SignedDuration::from_hours(hours),
            );
            seal.describe().is_some()
        };
        assert!(!round(1, Some(Step::Unseal), 0) && !round(1, None, 0));
        assert!(!round(2, Some(Step::Unseal), 0) && !round(2, None, 0), "it was restarted");
        assert!(round(2, Some(Step::Unseal), 0) && round(2, None, 24));
        assert!(!round(2, None, 25));
    }
}
