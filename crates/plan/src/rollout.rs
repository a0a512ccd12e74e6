//! Decides the next step of a rollout: which server to replace, add or remove, or what to wait for first.
//!
//! Servers are replaced one at a time, the leader last. The caller keeps no state: progress is read from the servers,
//! so a rollout resumes after any interruption, and an unplanned leader change only affects which server goes last.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display};
use std::time::Duration;

use vaultyard_model::observed::{Observed, ServerSeen, State};
use vaultyard_model::port::rollout::Stale;
use vaultyard_model::{ServerName, Version};

use crate::health_issue::{self, HealthIssue};
use crate::scale;
use crate::shutdown::{self, HandOver};

/// The next rollout step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Next<'a> {
    /// Every server matches the document.
    Done,
    /// Take a snapshot: an upgrade can be rolled back only by restoring data.
    Snapshot,
    /// Replace this server with one that matches the document.
    Replace {
        /// The server to replace.
        server: &'a ServerName,
        /// Whether it is the leader. Requests are held until there is a new one.
        leads: bool,
    },
    /// Add this server.
    Add {
        /// The server to add.
        server: ServerName,
    },
    /// Remove this standby from raft and stop it permanently.
    Remove {
        /// The server to remove.
        server: &'a ServerName,
    },
    /// Wait until this hold clears.
    Held(RolloutHold),
}

/// The reason a rollout must wait.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RolloutHold {
    /// A server is unhealthy, so stopping another could lose quorum.
    Lacks {
        /// The unhealthy server.
        server: ServerName,
        /// Its health issue.
        health_issue: HealthIssue,
    },
    /// Reads through the leader fail.
    NotServed,
    /// Two servers claim to be the leader. This resolves quickly.
    TwoLeaders,
    /// Only the leader remains, and it cannot hand over for this reason.
    NoSuccessor(&'static str),
    /// There is no quorum to remove a server from raft, or the removal could lose it.
    NoMajority,
    /// No server may be stopped, for this reason.
    Hindered(String),
}

impl Display for RolloutHold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Lacks { server, health_issue } => write!(f, "{server}: {health_issue}"),
            Self::NotServed => f.write_str("cannot read through the leader"),
            Self::TwoLeaders => f.write_str("two servers claim to be the leader"),
            Self::NoSuccessor(why) => write!(f, "cannot stop the leader: {why}"),
            Self::NoMajority => f.write_str("too few servers are healthy to remove one from raft"),
            Self::Hindered(why) => f.write_str(why),
        }
    }
}

/// The desired state and constraints of a rollout.
#[derive(Debug, Clone, Copy)]
pub struct Wanted<'a> {
    /// The version in the document.
    pub version: &'a Version,
    /// The desired servers.
    pub servers: &'a BTreeSet<ServerName>,
    /// The existing servers that differ from the document, and how.
    pub stale: &'a BTreeMap<ServerName, Stale>,
    /// Whether the snapshot for this version change exists, or none is required.
    pub snapshot: bool,
    /// The servers that cannot become leader on data written by a later version.
    pub unfit: &'a BTreeSet<ServerName>,
    /// How long there has been no capable leader since a server was last changed.
    pub leaderless: Duration,
    /// An overriding reason why no server may be stopped.
    pub blocking_error: Option<&'a str>,
}

/// The leaderless timeout when only unfit servers are unsealed. Long enough for a fit one to restart and be elected.
const NONE_LEFT: Duration = Duration::from_secs(10);
/// The leaderless timeout when a fit server is unsealed. It may still be elected, unless it lags or is not a voter.
const NOT_ELECTED: Duration = Duration::from_secs(60);

/// Returns the next rollout step.
pub fn next<'a>(seen: &'a Observed, wanted: Wanted<'_>) -> Next<'a> {
    let changes_version = wanted.stale.values().any(|stale| *stale == Stale::Version);
    let next = scale::fewer(seen, wanted)
        .unwrap_or_else(|| scale::more(seen, wanted, decide(seen, wanted)));
    match (next, wanted.blocking_error) {
        (Next::Replace { .. } | Next::Add { .. } | Next::Remove { .. }, Some(why)) => {
            Next::Held(RolloutHold::Hindered(why.to_owned()))
        }
        // Taken as late as possible, right before the change.
        (Next::Replace { .. }, None) if changes_version && !wanted.snapshot && seen.serves() => {
            Next::Snapshot
        }
        (next, _) => next,
    }
}

fn decide<'a>(seen: &'a Observed, wanted: Wanted<'_>) -> Next<'a> {
    let Wanted { version, stale, .. } = wanted;
    if !seen.servers.keys().any(|server| stale.contains_key(server)) {
        return Next::Done;
    }
    let lame = lame(seen, wanted);
    let majority = seen.can_serve(seen.servers.len() - lame.len(), seen.servers.len());
    // Replacing a dead server costs nothing, and the new settings may fix it. If an updated server is also down, do
    // not update a second one, unless quorum is already lost.
    let spoilt = majority && lame.iter().any(|(server, _)| !stale.contains_key(*server));
    let dead = lame.iter().filter(|(server, lack)| stale.contains_key(*server) && cannot_run(lack));
    let mut dead = dead.map(|(server, _)| *server).filter(|_| !spoilt);
    let same_version = |server: &&ServerName| stale.get(*server) == Some(&Stale::Configuration);
    if let Some(server) = dead.clone().find(same_version) {
        return Next::Replace { server, leads: false };
    }
    let leads = |server: &ServerName| {
        seen.servers.get(server).and_then(ServerSeen::state) == Some(State::Active)
    };
    if seen.servers.keys().filter(|server| leads(server)).count() > 1 {
        return Next::Held(RolloutHold::TwoLeaders);
    }
    // The others do not need an unusable server, and the new settings may fix it.
    let useless = match &lame[..] {
        [(server, lack)] if stale.contains_key(*server) && !leads(server) && is_of_no_use(lack) => {
            Some(*server)
        }
        _ => None,
    };
    // A server with another version may join only a serving cluster. Otherwise it could become leader and make the
    // others unfit.
    if let Some(server) = dead.next().or(useless).filter(|_| majority && seen.serves()) {
        return Next::Replace { server, leads: false };
    }
    if let Some(server) = heir(seen, wanted) {
        return Next::Replace { server, leads: false };
    }
    if let Err(held) = check_healthy(seen, lame) {
        return Next::Held(held);
    }
    let standby =
        seen.servers.keys().rev().find(|server| stale.contains_key(*server) && !leads(server));
    match (standby, seen.leader()) {
        (Some(server), _) => Next::Replace { server, leads: false },
        (None, Some(server)) => match shutdown::hand_over(seen, server, version) {
            HandOver::NotYet(why) => Next::Held(RolloutHold::NoSuccessor(why)),
            HandOver::Nothing | HandOver::To(_) | HandOver::Alone => {
                Next::Replace { server, leads: true }
            }
        },
        (None, None) => Next::Held(RolloutHold::NotServed),
    }
}

/// Returns the server to upgrade immediately when only unfit servers remain, since there would otherwise never be a
/// leader. Picks the most up-to-date one, because the others do not vote for a shorter log.
pub fn heir<'a>(seen: &'a Observed, wanted: Wanted<'_>) -> Option<&'a ServerName> {
    let is_unfit = |server: &ServerName| wanted.unfit.contains(server);
    let unsealed =
        seen.servers.iter().filter(|(_, seen)| seen.state().is_some_and(State::is_unsealed));
    let (unfit, others): (Vec<_>, Vec<_>) = unsealed.partition(|(server, _)| is_unfit(server));
    let time_limit = if others.is_empty() { NONE_LEFT } else { NOT_ELECTED };
    let none_leads = wanted.blocking_error.is_none()
        && wanted.leaderless >= time_limit
        && seen.can_serve(unfit.len() + others.len(), seen.servers.len());
    let applied = |seen: &ServerSeen| seen.raft.as_ref().map_or(0, |raft| raft.applied);
    let renewed = unfit.into_iter().filter(|(server, _)| wanted.stale.contains_key(*server));
    let heir = renewed.max_by_key(|(_, seen)| applied(seen));
    heir.map(|(server, _)| server).filter(|_| none_leads)
}

/// Returns the servers with health issues, ignoring those that the rollout is about to fix.
pub(crate) fn lame<'a>(
    seen: &'a Observed,
    wanted: Wanted<'_>,
) -> Vec<(&'a ServerName, HealthIssue)> {
    let lacks = |server| {
        let lacks = health_issue::for_server(server, seen, wanted.version);
        let is_stale = wanted.stale.contains_key(server);
        Some((server, lacks.into_iter().find(|lack| bars(lack, is_stale))?))
    };
    seen.servers.keys().filter_map(lacks).collect()
}

/// Checks that the rollout is complete: every server is healthy and runs `version`, and the cluster is serving.
///
/// # Errors
/// Returns the [`RolloutHold`] that still applies.
pub fn settled(seen: &Observed, version: &Version) -> Result<(), RolloutHold> {
    let lame = seen.servers.keys().filter_map(|server| {
        Some((server, health_issue::for_server(server, seen, version).into_iter().next()?))
    });
    check_healthy(seen, lame.collect())
}

/// Checks that no server has a health issue and reads through the leader succeed.
pub(crate) fn check_healthy(
    seen: &Observed,
    lame: Vec<(&ServerName, HealthIssue)>,
) -> Result<(), RolloutHold> {
    match lame.into_iter().next() {
        Some((server, health_issue)) => {
            Err(RolloutHold::Lacks { server: server.clone(), health_issue })
        }
        None if !seen.serves() => Err(RolloutHold::NotServed),
        None => Ok(()),
    }
}

/// Returns whether this issue blocks replacing other servers. A wrong version blocks only on a replaced server.
fn bars(lack: &HealthIssue, is_stale: bool) -> bool {
    !is_stale || !matches!(lack, HealthIssue::WrongVersion { .. } | HealthIssue::VersionUnknown)
}

/// Returns whether the server fails to start. After a single exit it is restarted unchanged.
fn cannot_run(lack: &HealthIssue) -> bool {
    match lack {
        HealthIssue::Held(_) => true,
        HealthIssue::Ended { times, .. } => *times > 1,
        _ => false,
    }
}

/// Returns whether the server responds but could not take over as leader.
fn is_of_no_use(lack: &HealthIssue) -> bool {
    matches!(
        lack,
        HealthIssue::Sealed
            | HealthIssue::KnowsNoLeader
            | HealthIssue::Behind { .. }
            | HealthIssue::Unreached
            | HealthIssue::Unheard
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use vaultyard_model::observed::{Exit, Probe, ProcessSeen};

    use super::*;
    use crate::health_issue::tests::{cluster, healthy, name, version};

    type Of = BTreeMap<ServerName, Stale>;

    fn stale(ordinals: &[u8]) -> Of {
        ordinals.iter().map(|ordinal| (name(*ordinal), Stale::Version)).collect()
    }

    fn ask<'a>(seen: &'a Observed, stale: &Of, version: &Version) -> Next<'a> {
        asked(seen, stale, version, true, None)
    }

    fn asked<'a>(
        seen: &'a Observed,
        stale: &Of,
        version: &Version,
        snapshot: bool,
        blocking_error: Option<&str>,
    ) -> Next<'a> {
        let servers = seen.servers.keys().cloned().collect();
        let (unfit, leaderless) = (&BTreeSet::new(), Duration::ZERO);
        let servers = &servers;
        let wanted =
            Wanted { version, servers, stale, snapshot, unfit, leaderless, blocking_error };
        next(seen, wanted)
    }

    /// Returns the next server to replace (starred if it is the leader), or why there is none.
    fn step(seen: &Observed, stale: &Of) -> String {
        match ask(seen, stale, &version()) {
            Next::Done => "done".to_owned(),
            Next::Snapshot => "snapshot".to_owned(),
            Next::Replace { server, leads } => format!("{server}{}", if leads { "*" } else { "" }),
            Next::Held(held) => held.to_string(),
            Next::Add { .. } | Next::Remove { .. } => panic!("all that stand are wanted"),
        }
    }

    #[test]
    fn standbys_are_replaced_from_the_highest_ordinal_and_the_leader_last() {
        let seen = healthy();
        let left: [&[u8]; 4] = [&[0, 1, 2], &[0, 1], &[0], &[]];
        let steps = left.map(|left| step(&seen, &stale(left)));
        assert_eq!(steps, ["vault-2", "vault-1", "vault-0*", "done"]);
    }

    #[test]
    fn another_version_is_preceded_by_a_snapshot_as_soon_as_one_can_be_taken() {
        let without = |seen: &Observed, stale: &Of| {
            asked(seen, stale, &version(), false, None) == Next::Snapshot
        };
        let mut seen = healthy();
        assert!(without(&seen, &stale(&[2])));
        let configuration = [(name(2), Stale::Configuration)].into();
        assert!(!without(&seen, &configuration));
        seen.probe = Probe::NotTried;
        assert!(!without(&seen, &stale(&[2])), "there is no leader to take it from");
        assert_eq!(step(&seen, &stale(&[2])), "cannot read through the leader");
    }

    #[test]
    fn nothing_is_touched_while_the_keys_are_unreadable() {
        let (seen, stale, version) = (healthy(), stale(&[2]), version());
        let blocking_error = Some("the keys are gone: restart nothing");
        for snapshot in [true, false] {
            let next = asked(&seen, &stale, &version, snapshot, blocking_error);
            let Next::Held(held) = next else { panic!("{snapshot}") };
            assert_eq!(Some(held.to_string().as_str()), blocking_error);
        }
    }

    #[test]
    fn a_replaced_server_with_the_wrong_version_blocks_the_rest() {
        let mut seen = healthy();
        let other = Version::new("2.7.1").unwrap();
        seen.servers.get_mut(&name(2)).unwrap().health.as_mut().unwrap().version = Some(other);
        assert_eq!(step(&seen, &stale(&[1, 2])), "vault-2");
        let held = "vault-2: it runs version 2.7.1, but the document specifies 2.7.2";
        assert_eq!(step(&seen, &stale(&[0, 1])), held);
        assert_eq!(settled(&seen, &version()).unwrap_err().to_string(), held);
        assert_eq!(settled(&healthy(), &version()), Ok(()));
    }

    #[test]
    fn a_change_that_breaks_one_server_is_not_applied_to_a_second() {
        let mut seen = cluster(5);
        stuck(&mut seen, 4);
        stuck(&mut seen, 3);
        let stale: Of = (0..4).map(|ordinal| (name(ordinal), Stale::Configuration)).collect();
        assert_eq!(step(&seen, &stale), "vault-3: its image cannot be pulled");
        // A server that exited once is restarted unchanged.
        let mut seen = healthy();
        let exit = Exit { code: None, signal: Some(9), reason: None, no_space: false };
        let at = seen.at;
        seen.servers.get_mut(&name(1)).unwrap().process =
            ProcessSeen::Ended { exit, at, again: at, times: 1 };
        let held = step(&seen, &[(name(1), Stale::Configuration)].into());
        assert!(held.starts_with("vault-1: its process exited"), "{held}");
    }

    #[test]
    fn nothing_is_touched_while_a_server_is_unhealthy() {
        let mut seen = healthy();
        seen.servers.get_mut(&name(2)).unwrap().health.as_mut().unwrap().state = State::Sealed;
        assert_eq!(step(&seen, &stale(&[0, 1])), "vault-2: it is sealed");
        seen.servers.get_mut(&name(2)).unwrap().free_bytes = Some(0);
        seen.servers.get_mut(&name(2)).unwrap().health.as_mut().unwrap().state = State::Standby;
        assert!(
            step(&seen, &stale(&[0, 1, 2])).starts_with("vault-2: "),
            "it might not start again"
        );
    }

    /// Otherwise a version that lags or cannot be unsealed could not be rolled back.
    #[test]
    fn an_unusable_server_is_replaced_first() {
        let mut seen = healthy();
        seen.servers.get_mut(&name(1)).unwrap().health.as_mut().unwrap().state = State::Sealed;
        assert_eq!(step(&seen, &stale(&[0, 1, 2])), "vault-1");
        let mut seen = healthy();
        seen.servers.get_mut(&name(1)).unwrap().raft.as_mut().unwrap().applied = 0;
        assert_eq!(step(&seen, &stale(&[0, 1, 2])), "vault-1");
        seen.servers.get_mut(&name(2)).unwrap().health.as_mut().unwrap().state = State::Sealed;
        assert!(step(&seen, &stale(&[0, 1, 2])).starts_with("vault-1: "), "two of three are away");
    }

    fn stuck(seen: &mut Observed, ordinal: u8) {
        seen.servers.get_mut(&name(ordinal)).unwrap().process =
            ProcessSeen::Waits("its image cannot be pulled".to_owned());
    }

    #[test]
    fn a_server_that_cannot_start_is_replaced_first_unless_quorum_is_lost() {
        let mut seen = healthy();
        stuck(&mut seen, 1);
        assert_eq!(step(&seen, &stale(&[0, 1, 2])), "vault-1");
        let held = "vault-1: its image cannot be pulled";
        assert_eq!(step(&seen, &stale(&[0, 2])), held, "it is as declared already");
        stuck(&mut seen, 2);
        assert_eq!(step(&seen, &stale(&[0, 1, 2])), held);
    }

    #[test]
    fn misconfigured_servers_are_updated_even_when_all_are_down() {
        let mut seen = healthy();
        (0..3).for_each(|ordinal| stuck(&mut seen, ordinal));
        let mut stale: Of = (0..3).map(|ordinal| (name(ordinal), Stale::Configuration)).collect();
        for ordinal in 0..3 {
            assert_eq!(step(&seen, &stale), format!("vault-{ordinal}"));
            stale.remove(&name(ordinal));
        }
    }

    #[test]
    fn nothing_is_touched_unless_it_is_known_to_be_serving() {
        let mut seen = healthy();
        seen.probe = Probe::Answered("permission denied".to_owned());
        assert_eq!(step(&seen, &stale(&[2])), "cannot read through the leader");
    }

    /// 2.6 cannot become leader on data written by 2.7.
    #[test]
    fn one_server_is_upgraded_when_no_remaining_server_can_become_leader() {
        let (version, stale) = (version(), stale(&[0, 1]));
        let (servers, old) = ((0..3).map(name).collect(), stale.keys().cloned().collect());
        let heir = |seen: &Observed, unfit: &BTreeSet<ServerName>, leaderless| {
            let (servers, stale, version) = (&servers, &stale, &version);
            let (snapshot, blocking_error) = (true, None);
            let wanted =
                Wanted { version, servers, stale, snapshot, unfit, leaderless, blocking_error };
            match next(seen, wanted) {
                Next::Replace { server, leads: false } => Some(server.to_string()),
                _ => None,
            }
        };
        let mut seen = healthy();
        seen.probe = Probe::NotTried;
        for server in seen.servers.values_mut() {
            server.health.as_mut().unwrap().state = State::Standby;
        }
        assert_eq!(heir(&seen, &old, NONE_LEFT), None, "the new one can lead");
        assert_eq!(heir(&seen, &old, NOT_ELECTED).as_deref(), Some("vault-1"), "and does not");
        seen.servers.get_mut(&name(2)).unwrap().health = Err("did not answer".to_owned());
        seen.servers.get_mut(&name(1)).unwrap().raft.as_mut().unwrap().applied -= 1;
        assert_eq!(heir(&seen, &old, NONE_LEFT).as_deref(), Some("vault-0"));
        assert_eq!(heir(&seen, &old, NONE_LEFT / 2), None, "the new one may only have ended once");
        assert_eq!(heir(&seen, &BTreeSet::new(), NONE_LEFT), None, "one of the others can lead");
        seen.servers.get_mut(&name(0)).unwrap().health = Err("did not answer".to_owned());
        assert_eq!(heir(&seen, &old, NONE_LEFT), None, "there is no majority to elect it");
    }

    #[test]
    fn a_single_server_is_replaced_without_a_leadership_transfer() {
        assert_eq!(step(&cluster(1), &stale(&[0])), "vault-0*");
    }

    /// Injects a fault into a server.
    fn trouble(seen: &mut Observed, ordinal: u8, kind: u8) {
        let server = seen.servers.get_mut(&name(ordinal)).unwrap();
        match kind {
            0 => server.process = ProcessSeen::NotStarted,
            1 => server.health = Err("did not answer".to_owned()),
            2 => server.health.as_mut().unwrap().state = State::Sealed,
            3 => server.raft.as_mut().unwrap().applied = 0,
            4 => server.free_bytes = Some(0),
            5 => seen.peers.as_mut().unwrap()[usize::from(ordinal)].voter = false,
            6 => server.health.as_mut().unwrap().state = State::Active,
            7 => server.reached = false,
            _ => {}
        }
    }

    fn observed() -> impl Strategy<Value = (Observed, Of)> {
        (prop_oneof![Just(1u8), Just(3), Just(5)]).prop_flat_map(|replicas| {
            let troubles = proptest::collection::vec(0u8..20, usize::from(replicas));
            let kind = prop_oneof![Just(Stale::Version), Just(Stale::Configuration)];
            let stale =
                proptest::collection::btree_map(0..replicas, kind, 0..=usize::from(replicas));
            (troubles, stale).prop_map(move |(troubles, stale)| {
                let mut seen = cluster(replicas);
                for (ordinal, kind) in (0..).zip(troubles) {
                    trouble(&mut seen, ordinal, kind);
                }
                (seen, stale.into_iter().map(|(ordinal, it)| (name(ordinal), it)).collect())
            })
        })
    }

    proptest! {
        #[test]
        fn quorum_is_preserved_and_the_leader_is_replaced_last((seen, stale) in observed()) {
            let version = version();
            let Next::Replace { server, leads } = ask(&seen, &stale, &version) else { return Ok(()) };
            prop_assert!(stale.contains_key(server));
            if seen.servers[server].pid().is_none() && stale[server] == Stale::Configuration {
                // Nothing is taken away.
                return Ok(());
            }
            let others = seen.servers.keys().filter(|other| *other != server);
            let healthy = others.filter(|other| {
                let lacks = health_issue::for_server(other, &seen, &version);
                seen.voter(other) == Some(true) && lacks.is_empty()
            });
            let healthy = healthy.count();
            if seen.servers.len() > 1 {
                prop_assert!(healthy > seen.servers.len() / 2, "{healthy} sound ones stay");
            }
            let of_it = &seen.servers[server];
            prop_assert_eq!(leads, of_it.pid().is_some() && of_it.state() == Some(State::Active));
            if leads && seen.servers.len() > 1 {
                prop_assert_eq!(stale.len(), 1);
                let hand_over = shutdown::hand_over(&seen, server, &version);
                prop_assert!(matches!(hand_over, HandOver::To(_)), "{hand_over:?}");
            }
        }

        #[test]
        fn no_version_is_changed_without_a_snapshot((seen, stale) in observed()) {
            let version = version();
            let without = asked(&seen, &stale, &version, false, None);
            if let Next::Replace { server, .. } = without {
                prop_assert_eq!(stale[server], Stale::Configuration);
            }
        }

        #[test]
        fn a_rollout_completes_however_leadership_moves(
            replicas in prop_oneof![Just(1u8), Just(3), Just(5)],
            moves in proptest::collection::vec(0u8..5, 5),
        ) {
            let (mut seen, version) = (cluster(replicas), version());
            let mut stale: Of = (0..replicas).map(|it| (name(it), Stale::Version)).collect();
            for (left, leader) in (1..=replicas).rev().zip(moves) {
                for (ordinal, server) in (0..).zip(seen.servers.values_mut()) {
                    let leads = ordinal == leader % replicas;
                    let state = if leads { State::Active } else { State::Standby };
                    server.health.as_mut().unwrap().state = state;
                    server.raft.as_mut().unwrap().is_self = leads;
                }
                let Next::Replace { server, .. } = ask(&seen, &stale, &version) else {
                    return Err(TestCaseError::fail(format!("{left} are left")));
                };
                prop_assert!(stale.remove(server).is_some());
            }
            prop_assert_eq!(ask(&seen, &stale, &version), Next::Done);
        }
    }
}
