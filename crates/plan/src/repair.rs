//! The steps of `recover`, `replace` and `compact` that act on one server, and their preconditions.
//!
//! A command chooses the steps from a status that may be out of date by the time it is confirmed. The process that
//! manages the server therefore checks each step again, against a fresh observation.

use vaultyard_model::observed::{Observed, ServerSeen, State};
use vaultyard_model::{ServerName, Version};

use crate::health_issue::{self, HealthIssue};
use crate::operation::Operation;
use crate::shutdown::{HandOver, hand_over};

/// A repeatable step on one server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepairStep {
    /// Copy the data of a survivor.
    Copy,
    /// Move the data aside and restart the server empty, so that it cannot form a second cluster.
    Fence,
    /// Restart a survivor as the only voter.
    Promote,
    /// Restart a standby without its raft log.
    TrimLog,
    /// Restart a server without its data, which it then receives from the leader.
    Wipe,
    /// Restart the leader while the proxies hold requests.
    HandOver,
    /// Delete the data that recoveries have copied or moved aside.
    DeleteCopies,
}

impl RepairStep {
    /// Returns the step's name, which is also its fault point.
    pub fn name(self) -> &'static str {
        match self {
            Self::Copy => "copy",
            Self::Fence => "fence",
            Self::Promote => "promote",
            Self::TrimLog => "trim-log",
            Self::Wipe => "wipe",
            Self::HandOver => "hand-over",
            Self::DeleteCopies => "delete-copies",
        }
    }

    /// Returns whether the step runs in a serving cluster.
    pub fn needs_leader(self) -> bool {
        matches!(self, Self::TrimLog | Self::Wipe | Self::HandOver)
    }

    /// Returns the operation whose preconditions apply.
    pub fn operation(self) -> Operation {
        match self {
            Self::DeleteCopies => Operation::DeleteCopies,
            Self::TrimLog | Self::Wipe | Self::HandOver => Operation::Compact,
            Self::Copy | Self::Fence | Self::Promote => Operation::Recover,
        }
    }

    /// Checks that the step is safe on `server` now.
    ///
    /// # Errors
    /// Returns the reason why it is not.
    pub fn check(
        self,
        server: &ServerName,
        seen: &Observed,
        version: &Version,
    ) -> Result<(), String> {
        let mut others = seen.servers.iter().filter(|(other, _)| *other != server);
        match (self, seen.leader()) {
            (Self::DeleteCopies, leader) => {
                leader.map(drop).ok_or_else(|| "there is no leader".to_owned())
            }
            (Self::HandOver, _) => match hand_over(seen, server, version) {
                HandOver::To(_) => Ok(()),
                HandOver::NotYet(why) => Err(why.to_owned()),
                HandOver::Nothing | HandOver::Alone => {
                    Err("it is not the leader of other servers".to_owned())
                }
            },
            (Self::TrimLog | Self::Wipe, leader) => {
                let serves = |other: &ServerName| {
                    let issues = health_issue::for_server(other, seen, version);
                    seen.voter(other) == Some(true) && !issues.iter().any(HealthIssue::bars_service)
                };
                let healthy = others.filter(|(other, _)| serves(other)).count();
                let suffice = leader.is_some_and(|leader| leader != server)
                    && seen.can_serve(healthy, seen.servers.len());
                suffice.then_some(()).ok_or_else(|| {
                    "the other servers must have quorum and include the leader".to_owned()
                })
            }
            (_, Some(leader)) => Err(format!("the cluster has quorum, and {leader} is the leader")),
            (Self::Promote, None) if let Some((other, _)) = others.find(|(_, it)| has_data(it)) => {
                Err(format!("{other} has returned with its data, and must be fenced first"))
            }
            (Self::Copy | Self::Fence | Self::Promote, None) => Ok(()),
        }
    }
}

fn has_data(server: &ServerSeen) -> bool {
    server.state().is_some_and(|state| state != State::Uninitialised)
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::sample;

    use super::RepairStep::{Copy, Fence, HandOver, Promote, TrimLog, Wipe};
    use super::*;

    /// Returns the steps that are allowed on vault-1 while the servers are in these states.
    fn allowed(states: [Option<State>; 3]) -> Vec<RepairStep> {
        let (cluster, mut seen) = (sample::cluster(3), sample::observed(3));
        for (server, state) in seen.servers.values_mut().zip(states) {
            match state {
                Some(state) => server.health.as_mut().unwrap().state = state,
                None => server.health = Err("cannot be reached".to_owned()),
            }
        }
        let (server, version) = (cluster.name.server(1), &cluster.servers.version);
        let all = [Copy, Fence, Promote, TrimLog, Wipe, HandOver].into_iter();
        all.filter(|step| step.check(&server, &seen, version).is_ok()).collect()
    }

    #[test]
    fn data_is_removed_from_a_serving_cluster_only_if_the_others_have_quorum() {
        let (leader, standby) = (Some(State::Active), Some(State::Standby));
        assert_eq!(allowed([leader, standby, standby]), [TrimLog, Wipe]);
        assert_eq!(allowed([leader, None, standby]), [TrimLog, Wipe]);
        assert_eq!(allowed([leader, standby, None]), []);
        assert_eq!(allowed([standby, leader, standby]), [HandOver]);
    }

    #[test]
    fn a_survivor_is_promoted_only_after_the_others_are_fenced() {
        let (standby, empty) = (Some(State::Standby), Some(State::Uninitialised));
        assert_eq!(allowed([standby, standby, empty]), [Copy, Fence]);
        assert_eq!(allowed([None, standby, empty]), [Copy, Fence, Promote]);
    }
}
