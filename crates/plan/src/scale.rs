//! Scaling. Servers are added or removed one at a time, so that quorum always holds.
//!
//! Surplus servers are removed before any other change, highest ordinal first, whatever their state. New servers are
//! added only once all existing ones match the document: one that joins with a newer version could become leader, and
//! on Kubernetes old pods may still claim a zone exclusively.

use std::collections::BTreeSet;

use vaultyard_model::ServerName;
use vaultyard_model::observed::{Observed, ServerSeen, State};

use crate::rollout::{Next, RolloutHold, Wanted, check_healthy, lame, settled};
use crate::shutdown::{HandOver, hand_over};

/// Returns the next step for removing surplus servers, or `None` if there are none.
pub(crate) fn fewer<'a>(seen: &'a Observed, wanted: Wanted<'_>) -> Option<Next<'a>> {
    let unwanted = |server: &&ServerName| !wanted.servers.contains(*server);
    let last = seen.servers.keys().rfind(unwanted);
    // A deleted server may still be a raft member: autopilot re-adds one that was removed just before its promotion.
    let left_over = || {
        let members = seen.peers.iter().flatten().map(|peer| &peer.server);
        members.filter(unwanted).find(|server| !seen.servers.contains_key(*server))
    };
    let last = last.or_else(left_over)?;
    let lame = lame(seen, wanted);
    let well = seen.servers.len() - lame.len();
    let (goes_lame, stays_lame): (Vec<_>, Vec<_>) =
        lame.into_iter().partition(|(server, _)| unwanted(server));
    if let Err(held) = check_healthy(seen, stays_lame) {
        return Some(Next::Held(held));
    }
    let leads = |server: &&ServerName| {
        seen.servers.get(*server).and_then(ServerSeen::state) == Some(State::Active)
    };
    if seen.servers.keys().filter(leads).count() > 1 {
        return Some(Next::Held(RolloutHold::TwoLeaders));
    }
    // Restart it as a standby so that it can be removed.
    if let Some(server) = seen.servers.keys().filter(unwanted).find(leads) {
        return Some(match hand_over(seen, server, wanted.version) {
            HandOver::NotYet(why) => Next::Held(RolloutHold::NoSuccessor(why)),
            HandOver::Alone => Next::Held(RolloutHold::NoSuccessor("there is no other server")),
            HandOver::Nothing | HandOver::To(_) => Next::Replace { server, leads: true },
        });
    }
    let is_well = |server| goes_lame.iter().all(|(lame, _)| *lame != server);
    let left = well - usize::from(seen.servers.contains_key(last) && is_well(last));
    let all = members(seen);
    let enough = seen.can_serve(well, all) && seen.can_serve(left, all - 1);
    Some(if enough { Next::Remove { server: last } } else { Next::Held(RolloutHold::NoMajority) })
}

/// Returns `next`, or the step that adds a missing server once the rollout is otherwise done.
pub(crate) fn more<'a>(seen: &'a Observed, wanted: Wanted<'_>, next: Next<'a>) -> Next<'a> {
    let Some(server) = missing(seen, wanted.servers) else { return next };
    match (settled(seen, wanted.version), next) {
        (Ok(()), Next::Done) => Next::Add { server },
        (Err(held), Next::Done) => Next::Held(held),
        (_, next) => next,
    }
}

/// Counts current and future voters: existing servers and those that remain only in raft.
fn members(seen: &Observed) -> usize {
    let members = seen.peers.iter().flatten().map(|peer| &peer.server);
    seen.servers.len() + members.filter(|it| !seen.servers.contains_key(*it)).count()
}

fn missing(seen: &Observed, wanted: &BTreeSet<ServerName>) -> Option<ServerName> {
    wanted.iter().find(|server| !seen.servers.contains_key(*server)).cloned()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use proptest::prelude::*;
    use vaultyard_model::Version;
    use vaultyard_model::observed::ProcessSeen;
    use vaultyard_model::port::rollout::Stale;

    use super::*;
    use crate::health_issue::tests::{cluster, name, version};
    use crate::rollout::next;

    type Of = BTreeMap<ServerName, Stale>;

    fn names(servers: u8) -> BTreeSet<ServerName> {
        (0..servers).map(name).collect()
    }

    fn wanted<'a>(
        version: &'a Version,
        servers: &'a BTreeSet<ServerName>,
        stale: &'a Of,
    ) -> Wanted<'a> {
        const NONE: &BTreeSet<ServerName> = &BTreeSet::new();
        let (snapshot, unfit, leaderless, blocking_error) = (true, NONE, Duration::ZERO, None);
        Wanted { version, servers, stale, snapshot, unfit, leaderless, blocking_error }
    }

    /// Returns the next step towards this number of servers.
    fn step(seen: &Observed, servers: u8, stale: &Of) -> String {
        let (version, servers) = (version(), names(servers));
        match next(seen, wanted(&version, &servers, stale)) {
            Next::Done => "done".to_owned(),
            Next::Snapshot => "snapshot".to_owned(),
            Next::Replace { server, leads } => {
                format!("replace {server}{}", if leads { "*" } else { "" })
            }
            Next::Add { server } => format!("add {server}"),
            Next::Remove { server } => format!("remove {server}"),
            Next::Held(held) => held.to_string(),
        }
    }

    fn leads(seen: &mut Observed, leader: u8) {
        for (ordinal, server) in (0..).zip(seen.servers.values_mut()) {
            let leads = ordinal == leader;
            let state = if leads { State::Active } else { State::Standby };
            server.health.as_mut().unwrap().state = state;
            server.raft.as_mut().unwrap().is_self = leads;
        }
    }

    fn gone(seen: &mut Observed, ordinal: u8) {
        let server = seen.servers.get_mut(&name(ordinal)).unwrap();
        server.process = ProcessSeen::NotStarted;
        server.health = Err("did not answer".to_owned());
    }

    #[test]
    fn each_server_is_added_once_the_previous_one_is_a_voter() {
        let none = Of::new();
        assert_eq!(step(&cluster(3), 5, &none), "add vault-3");
        let mut seen = cluster(4);
        seen.peers.as_mut().unwrap()[3].voter = false;
        assert_eq!(step(&seen, 5, &none), "vault-3: it is not a voter in raft yet");
        assert_eq!(step(&cluster(4), 5, &none), "add vault-4");
        assert_eq!(step(&cluster(5), 5, &none), "done");
        assert_eq!(step(&cluster(1), 3, &none), "add vault-1");
    }

    #[test]
    fn existing_servers_are_updated_before_more_are_added() {
        for stale in [Stale::Version, Stale::Configuration] {
            assert_eq!(step(&cluster(3), 5, &[(name(2), stale)].into()), "replace vault-2");
        }
        // No server is added while one is down.
        let mut seen = cluster(3);
        gone(&mut seen, 1);
        assert_eq!(step(&seen, 5, &Of::new()), "vault-1: its process has not been started yet");
    }

    #[test]
    fn the_highest_ordinal_is_removed_first_and_a_departing_leader_steps_down_before_that() {
        let none = Of::new();
        let mut seen = cluster(5);
        assert_eq!(step(&seen, 3, &none), "remove vault-4");
        leads(&mut seen, 3);
        assert_eq!(step(&seen, 3, &none), "replace vault-3*");
        assert_eq!(step(&cluster(4), 3, &none), "remove vault-3");
        assert_eq!(step(&cluster(2), 1, &none), "remove vault-1");
    }

    #[test]
    fn stale_raft_peers_are_removed_too() {
        let mut seen = cluster(4);
        seen.servers.remove(&name(3));
        assert_eq!(step(&seen, 3, &Of::new()), "remove vault-3");
        assert_eq!(step(&seen, 5, &Of::new()), "add vault-3");
        gone(&mut seen, 2);
        assert_eq!(step(&seen, 3, &Of::new()), "vault-2: its process has not been started yet");
    }

    #[test]
    fn departing_servers_may_be_down_but_remaining_ones_may_not() {
        let none = Of::new();
        let mut seen = cluster(5);
        gone(&mut seen, 3);
        gone(&mut seen, 4);
        assert_eq!(step(&seen, 3, &none), "remove vault-4");
        let mut seen = cluster(5);
        gone(&mut seen, 1);
        assert_eq!(step(&seen, 3, &none), "vault-1: its process has not been started yet");
        let mut seen = cluster(2);
        gone(&mut seen, 1);
        let held = "too few servers are healthy to remove one from raft";
        assert_eq!(step(&seen, 1, &none), held);
    }

    proptest! {
        #[test]
        fn a_raft_quorum_is_healthy_before_and_after_each_removal(
            servers in 2u8..=9,
            left in 1u8..9,
            dead in proptest::collection::btree_set(0u8..9, 0..6),
            leader in 0u8..9,
        ) {
            let mut seen = cluster(servers);
            leads(&mut seen, leader % servers);
            let dead: BTreeSet<u8> = dead.into_iter().filter(|it| *it < servers).collect();
            dead.iter().for_each(|ordinal| gone(&mut seen, *ordinal));
            let (version, left, none) = (version(), names(left), Of::new());
            let next = next(&seen, wanted(&version, &left, &none));
            let Next::Remove { server } = next else { return Ok(()) };
            prop_assert!(!left.contains(server));
            prop_assert!(seen.leader() != Some(server));
            let alive = usize::from(servers) - dead.len();
            prop_assert!(alive > usize::from(servers) / 2);
            let rest = alive - usize::from(!dead.contains(&server.ordinal()));
            prop_assert!(rest > usize::from(servers - 1) / 2);
        }

        #[test]
        fn scaling_works_between_any_two_replica_counts(
            from in 1u8..=9,
            to in 1u8..=9,
            leaders in proptest::collection::vec(0u8..9, 40),
        ) {
            let (mut server_count, none) = (from, Of::new());
            for leader in leaders.into_iter().chain(std::iter::repeat_n(0, 20)) {
                let mut seen = cluster(server_count);
                leads(&mut seen, leader % server_count);
                match step(&seen, to, &none).split(' ').next() {
                    Some("add") => server_count += 1,
                    Some("remove") => server_count -= 1,
                    Some("replace") => {}
                    Some("done") => break,
                    other => return Err(TestCaseError::fail(format!("{other:?}"))),
                }
            }
            prop_assert_eq!(server_count, to);
        }
    }
}
