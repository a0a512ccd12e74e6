//! The order and signals with which servers are stopped.

use vaultyard_model::observed::{Observed, ServerSeen, State};
use vaultyard_model::port::host::Signal;
use vaultyard_model::{ServerName, Version};

use crate::health_issue;

/// One server to stop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stop {
    /// The server to stop.
    pub server: ServerName,
    /// The signal to send.
    pub signal: Signal,
}

/// Returns the stop order: standbys from the highest ordinal down, then the leader, so that leadership does not move.
pub fn order(seen: &Observed) -> Vec<Stop> {
    let leader = seen.leader();
    let mut servers: Vec<(&ServerName, &ServerSeen)> = seen.servers.iter().rev().collect();
    servers.sort_by_key(|(server, _)| Some(*server) == leader);
    let stop = |(server, seen): (&ServerName, &ServerSeen)| Stop {
        server: server.clone(),
        signal: signal(seen),
    };
    servers.into_iter().map(stop).collect()
}

/// Whether a server must hand over leadership before it stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HandOver<'a> {
    /// It is not the leader and can stop immediately.
    Nothing,
    /// This server can take over immediately.
    To(&'a ServerName),
    /// It is the only server: clients wait until it is back.
    Alone,
    /// It must not stop before the next observation, for this reason.
    NotYet(&'static str),
}

/// Decides whether `server` must hand over, and finds an unsealed, caught-up voter to take over. Without one, the
/// cluster has no leader for ten seconds, or indefinitely.
pub fn hand_over<'a>(seen: &'a Observed, server: &ServerName, wanted: &Version) -> HandOver<'a> {
    let own = seen.servers.get(server);
    match own.map(|own| (own.state(), own.pid())) {
        Some((Some(State::Active), _)) => {}
        // On a busy machine, the leader may respond late once.
        Some((None, Some(_))) => {
            return HandOver::NotYet("it does not report whether it is the leader");
        }
        _ => return HandOver::Nothing,
    }
    if seen.leader() != Some(server) {
        return HandOver::NotYet("another server also claims to be the leader");
    }
    if seen.servers.len() == 1 {
        return HandOver::Alone;
    }
    let mut others = seen.servers.keys().filter(|other| *other != server);
    let successor = others.find(|other| {
        let lacks = health_issue::for_server(other, seen, wanted);
        seen.voter(other) == Some(true)
            && !lacks.iter().any(health_issue::HealthIssue::bars_service)
    });
    successor.map_or(HandOver::NotYet("no other server is ready to take over"), HandOver::To)
}

/// Returns SIGKILL for an uninitialised, sealed or removed server, which has nothing to hand over and may hang on
/// SIGTERM while joining. Any other server gets SIGTERM.
fn signal(seen: &ServerSeen) -> Signal {
    match seen.state() {
        Some(State::Uninitialised | State::Sealed | State::Removed) => Signal::Kill,
        _ => Signal::Terminate,
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::observed::ProcessSeen;

    use super::*;
    use crate::health_issue::tests::{healthy, name, version};

    fn names(order: &[Stop]) -> Vec<ServerName> {
        order.iter().map(|stop| stop.server.clone()).collect()
    }

    #[test]
    fn only_an_unsealed_caught_up_voter_can_take_over() {
        let mut seen = healthy();
        assert_eq!(hand_over(&seen, &name(0), &version()), HandOver::To(&name(1)));
        seen.servers.get_mut(&name(1)).unwrap().health = Err("silent".to_owned());
        assert_eq!(hand_over(&seen, &name(0), &version()), HandOver::To(&name(2)));
        let nobody = HandOver::NotYet("no other server is ready to take over");
        seen.peers.as_mut().unwrap().iter_mut().for_each(|peer| peer.voter = false);
        assert_eq!(hand_over(&seen, &name(0), &version()), nobody);
        seen.peers = None;
        assert_eq!(hand_over(&seen, &name(0), &version()), nobody);
    }

    #[test]
    fn a_single_server_waits_for_no_other() {
        let mut seen = healthy();
        seen.servers.retain(|server, _| *server == name(0));
        assert_eq!(hand_over(&seen, &name(0), &version()), HandOver::Alone);
    }

    #[test]
    fn a_standby_transfers_nothing_and_an_unresponsive_server_is_polled_again() {
        let mut seen = healthy();
        assert_eq!(hand_over(&seen, &name(1), &version()), HandOver::Nothing);
        seen.servers.get_mut(&name(0)).unwrap().health = Err("did not answer".to_owned());
        let late = HandOver::NotYet("it does not report whether it is the leader");
        assert_eq!(hand_over(&seen, &name(0), &version()), late);
        seen.servers.get_mut(&name(0)).unwrap().process = ProcessSeen::NotStarted;
        assert_eq!(hand_over(&seen, &name(0), &version()), HandOver::Nothing);
    }

    #[test]
    fn the_leader_is_stopped_last() {
        let order = order(&healthy());
        assert_eq!(names(&order), [name(2), name(1), name(0)]);
        assert!(order.iter().all(|stop| stop.signal == Signal::Terminate));
    }

    #[test]
    fn a_server_that_may_be_joining_is_killed() {
        let mut seen = healthy();
        for (ordinal, state) in [(1, State::Uninitialised), (2, State::Sealed)] {
            seen.servers.get_mut(&name(ordinal)).unwrap().health.as_mut().unwrap().state = state;
        }
        let signals = order(&seen).into_iter().map(|stop| stop.signal);
        let expected = [Signal::Kill, Signal::Kill, Signal::Terminate];
        assert_eq!(signals.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn of_two_claimed_leaders_the_one_that_most_servers_report_wins() {
        let mut seen = healthy();
        for ordinal in [1, 2] {
            let raft = seen.servers.get_mut(&name(ordinal)).unwrap().raft.as_mut().unwrap();
            raft.leader_address = "https://127.0.0.12:8200".to_owned();
            raft.is_self = ordinal == 1;
        }
        let elected = seen.servers.get_mut(&name(1)).unwrap();
        elected.health.as_mut().unwrap().state = State::Active;
        assert_eq!(names(&order(&seen)), [name(2), name(0), name(1)]);
        let both = HandOver::NotYet("another server also claims to be the leader");
        assert_eq!(hand_over(&seen, &name(0), &version()), both);
    }
}
