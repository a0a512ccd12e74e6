//! Tracks whether the leader has reached a server since it was unsealed.
//!
//! A restarted server reports its leader and applied index from disk, even if no leader can reach it. Its address may
//! have changed while the leader still dials the old one for ten seconds (hashicorp/raft's connect timeout). A server
//! counts as following once it has applied an entry committed after it was unsealed. Until then, no other server may
//! be stopped.

use std::collections::BTreeMap;

use vaultyard_model::ServerName;
use vaultyard_model::observed::{Observed, ServerSeen, State};

/// The state of each local server process across observation rounds.
#[derive(Debug, Clone, Default)]
pub struct Reached(BTreeMap<ServerName, Life>);

/// One process, since it was first seen unsealed.
#[derive(Debug, Clone, Copy, Default)]
struct Life {
    pid: u32,
    /// The leader's commit index when this process was first seen as a standby.
    floor: Option<u64>,
    reached: bool,
}

impl Reached {
    /// Marks the servers in `seen` that the leader has reached.
    pub fn note(&mut self, seen: &mut Observed) {
        let raft = |seen: &ServerSeen| seen.raft.as_ref().map(|raft| raft.committed);
        let committed = seen.leader().and_then(|leader| seen.servers.get(leader)).and_then(raft);
        let by_raft = seen.agrees_by_raft();
        for (server, of_it) in &mut seen.servers {
            let Some(pid) = of_it.pid() else {
                self.0.remove(server);
                continue;
            };
            let before = self.0.get(server).filter(|life| life.pid == pid).copied();
            let mut life = before.unwrap_or(Life { pid, ..Life::default() });
            match of_it.state() {
                Some(State::Active) => life.reached = true,
                Some(State::Standby) => {
                    life.floor = life.floor.or(committed);
                    let applied = of_it.raft.as_ref().map(|raft| raft.applied);
                    life.reached |= life.floor.is_some_and(|floor| applied > Some(floor));
                    life.reached |= !by_raft;
                }
                Some(State::Sealed | State::Uninitialised | State::Removed) => {
                    life = Life { pid, ..Life::default() }
                }
                None => {}
            }
            of_it.reached = life.reached;
            self.0.insert(server.clone(), life);
        }
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::observed::ProcessSeen;

    use super::*;
    use crate::health_issue::tests::{healthy, name};

    /// One observation of the third server: its state, its applied index and the leader's commit index.
    type Sample = (State, u64, u64);

    /// Returns whether it was reached after each round.
    fn rounds(found: &[Sample]) -> Vec<bool> {
        let mut reached = Reached::default();
        let round = |(state, applied, committed): &Sample| {
            let mut seen = healthy();
            seen.servers.get_mut(&name(0)).unwrap().raft.as_mut().unwrap().committed = *committed;
            let of_it = seen.servers.get_mut(&name(2)).unwrap();
            of_it.health.as_mut().unwrap().state = *state;
            of_it.raft.as_mut().unwrap().applied = *applied;
            reached.note(&mut seen);
            seen.servers[&name(2)].reached
        };
        found.iter().map(round).collect()
    }

    #[test]
    fn a_server_is_caught_up_once_it_applies_an_entry_committed_after_it_started() {
        let standby = |applied, committed| (State::Standby, applied, committed);
        assert_eq!(
            rounds(&[standby(70, 70), standby(70, 75), standby(75, 75)]),
            [false, false, true]
        );
        // It started behind and has only applied older entries.
        assert_eq!(
            rounds(&[standby(60, 70), standby(70, 70), standby(71, 71)]),
            [false, false, true]
        );
    }

    #[test]
    fn a_server_stays_caught_up_until_it_is_sealed() {
        let found = [(State::Standby, 7, 7), (State::Standby, 8, 8), (State::Standby, 8, 20)];
        assert_eq!(rounds(&found), [false, true, true]);
        let found = [(State::Active, 7, 7), (State::Standby, 7, 7), (State::Sealed, 7, 7)];
        assert_eq!(rounds(&found), [true, true, false]);
    }

    #[test]
    fn a_new_process_must_catch_up_again_and_a_remote_report_is_trusted() {
        let (mut reached, mut seen) = (Reached::default(), healthy());
        seen.servers.get_mut(&name(1)).unwrap().process = ProcessSeen::Elsewhere;
        for (pid, applied, expected) in [(7, 1_001, true), (8, 1_000, false), (8, 1_001, true)] {
            let of_it = seen.servers.get_mut(&name(2)).unwrap();
            of_it.process = ProcessSeen::Running { pid, since: seen.at };
            of_it.raft.as_mut().unwrap().applied = applied;
            reached.note(&mut seen);
            assert_eq!(seen.servers[&name(2)].reached, expected, "{pid}: {applied}");
            assert!(seen.servers[&name(1)].reached);
        }
    }
}
