//! The health issues of each server, as printed by `why` and `status`.

use std::fmt;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use vaultyard_model::duration::Short;
use vaultyard_model::observed::{
    DAMAGED_STORAGE, Exit, LastEnd, Observed, Probe, ProcessSeen, ServerSeen, State,
};
use vaultyard_model::{ServerName, Version};

/// One reason why a server is unhealthy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HealthIssue {
    /// Its process has not been started.
    NotStarted,
    /// Its process was stopped on request.
    Stopped,
    /// Its process has not been started, for this reason.
    Held(String),
    /// Its process exited and will be restarted after a delay.
    Ended {
        /// The exit status.
        exit: Exit,
        /// The number of consecutive exits.
        times: u32,
        /// The time until the restart.
        again: Duration,
    },
    /// It appears to be running but does not respond. Holds the error.
    Silent(String),
    /// It does not respond, and its previous process failed recently.
    Restarting(Exit),
    /// It has no cluster data yet.
    Uninitialised,
    /// It is sealed.
    Sealed,
    /// It reports that it was removed from the cluster.
    Removed,
    /// It does not know of a leader.
    KnowsNoLeader,
    /// Its log is behind, so restarting the leader could lose quorum.
    Behind {
        /// Its applied index.
        applied: u64,
        /// The leader's commit index.
        committed: u64,
    },
    /// The leader is not yet known to reach it, so stopping another server could lose quorum.
    Unreached,
    /// The leader's commit index is unknown, so this server may be behind.
    Ungated,
    /// It is not in the raft configuration: it responds but receives no updates.
    NotMember,
    /// The leader has had no contact with it, so requests cannot be forwarded between them.
    Unheard,
    /// It is in the raft configuration and has no vote yet.
    NotVoter,
    /// The leader has not returned the raft configuration.
    VoteUnknown,
    /// Its disk is nearly full, so the next write may fail.
    DiskFull {
        /// The free space in bytes.
        free: u64,
    },
    /// Its version differs from the document.
    WrongVersion {
        /// The running version.
        is: Version,
        /// The desired version.
        wanted: Version,
    },
    /// It does not report its version.
    VersionUnknown,
}

impl HealthIssue {
    /// Returns whether the server cannot start because its storage is damaged.
    pub fn is_damage(&self) -> bool {
        let reason = match self {
            Self::Ended { exit, .. } | Self::Restarting(exit) => exit.reason.as_ref(),
            Self::Held(why) => Some(why),
            _ => None,
        };
        reason.is_some_and(|reason| reason.contains(DAMAGED_STORAGE))
    }

    /// Returns whether this issue prevents the server from taking over as leader.
    pub fn bars_service(&self) -> bool {
        match self {
            Self::WrongVersion { .. } | Self::VersionUnknown | Self::DiskFull { .. } => false,
            Self::NotStarted
            | Self::Stopped
            | Self::Held(_)
            | Self::Ended { .. }
            | Self::Silent(_)
            | Self::Restarting(_)
            | Self::Uninitialised
            | Self::Sealed
            | Self::Removed
            | Self::KnowsNoLeader
            | Self::Behind { .. }
            | Self::Unreached
            | Self::Ungated
            | Self::NotMember
            | Self::Unheard
            | Self::NotVoter
            | Self::VoteUnknown => true,
        }
    }
}

impl fmt::Display for HealthIssue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotStarted => f.write_str("its process has not been started yet"),
            Self::Stopped => f.write_str("its process was stopped"),
            Self::Held(why) => f.write_str(why),
            Self::Ended { exit, times, again } => {
                write!(f, "its process exited ({})", ExitText(exit))?;
                if *times > 1 {
                    write!(f, ", {times} times in a row")?;
                }
                write!(f, "; restarting in {}", Short(*again))
            }
            Self::Silent(how) => write!(f, "it {how}"),
            Self::Restarting(exit) => {
                write!(f, "its process exited ({}); the new process is not responding yet", ExitText(exit))
            }
            Self::Uninitialised => f.write_str("it is not initialised: it has not joined yet"),
            Self::Sealed => f.write_str("it is sealed"),
            Self::Removed => f.write_str(
                "it was removed from the cluster, and cannot rejoin until it restarts without its data",
            ),
            Self::KnowsNoLeader => f.write_str("it has not found the leader yet"),
            Self::Behind { applied, committed } => write!(
                f,
                "it has not caught up: it has applied {applied}, the leader has committed {committed}"
            ),
            Self::Unreached => {
                f.write_str("it has applied no new entries: the leader may not reach it")
            }
            Self::Ungated => {
                f.write_str("it may be behind: the leader has not reported its commit index")
            }
            Self::NotMember => f.write_str("it is not in the raft configuration"),
            Self::Unheard => f.write_str("the leader has no contact with it yet"),
            Self::NotVoter => f.write_str("it is not a voter in raft yet"),
            Self::VoteUnknown => {
                f.write_str("it may not be a voter: the leader has not returned the raft configuration")
            }
            Self::DiskFull { free } => {
                write!(f, "its disk is nearly full: {} MiB left; free up space", free >> 20)
            }
            Self::WrongVersion { is, wanted } => {
                write!(f, "it runs version {is}, but the document specifies {wanted}")
            }
            Self::VersionUnknown => f.write_str("it does not report its version"),
        }
    }
}

/// Displays how a process exited.
pub struct ExitText<'a>(pub &'a Exit);

impl fmt::Display for ExitText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.0.signal, self.0.code) {
            (Some(signal), _) => write!(f, "signal {signal}")?,
            (None, Some(code)) => write!(f, "exit code {code}")?,
            (None, None) => f.write_str("unknown exit status")?,
        }
        if self.0.no_space {
            f.write_str(": no space left on its disk; free up space, no data is lost")
        } else if let Some(reason) = &self.0.reason {
            write!(f, ": {reason}")
        } else {
            Ok(())
        }
    }
}

/// Returns the observed health issues of `server`; empty if it is healthy.
pub fn for_server(server: &ServerName, seen: &Observed, wanted: &Version) -> Vec<HealthIssue> {
    let Some(of_it) = seen.servers.get(server) else { return vec![HealthIssue::NotStarted] };
    let mut all = Vec::new();
    all.extend(disk_full(of_it).map(|free| HealthIssue::DiskFull { free }));
    if let Some(health_issue) = for_process(of_it, seen.at) {
        all.push(health_issue);
        return all;
    }
    let health = match &of_it.health {
        Err(_) if let Some(exit) = recent_failure(of_it, seen.at) => {
            all.push(HealthIssue::Restarting(exit.clone()));
            return all;
        }
        Err(error) => {
            all.push(HealthIssue::Silent(match of_it.process {
                ProcessSeen::Running { .. } => format!("is running but {error}"),
                _ => error.clone(),
            }));
            return all;
        }
        Ok(health) => health,
    };
    match &health.version {
        Some(is) if is == wanted => {}
        Some(is) => all.push(HealthIssue::WrongVersion { is: is.clone(), wanted: wanted.clone() }),
        None => all.push(HealthIssue::VersionUnknown),
    }
    match health.state {
        State::Uninitialised => all.push(HealthIssue::Uninitialised),
        State::Sealed => all.push(HealthIssue::Sealed),
        State::Removed => all.push(HealthIssue::Removed),
        State::Standby => all.extend(behind(of_it, seen)),
        State::Active => {}
    }
    if health.state.is_unsealed() {
        all.extend(membership(server, seen));
    }
    all
}

/// The free space below which a disk counts as full. Storage grows by 16 MiB or more at a time.
pub const LEAST_FREE_BYTES: u64 = 64 << 20;

/// Returns the free space if it is too low.
pub(crate) fn disk_full(of_it: &ServerSeen) -> Option<u64> {
    of_it.free_bytes.filter(|free| *free < LEAST_FREE_BYTES)
}

fn for_process(of_it: &ServerSeen, now: Timestamp) -> Option<HealthIssue> {
    match &of_it.process {
        ProcessSeen::NotStarted => Some(HealthIssue::NotStarted),
        ProcessSeen::Stopped => Some(HealthIssue::Stopped),
        ProcessSeen::Waits(why) => Some(HealthIssue::Held(why.clone())),
        ProcessSeen::Running { .. } | ProcessSeen::Elsewhere => None,
        ProcessSeen::Ended { exit, again, times, .. } => Some(HealthIssue::Ended {
            exit: exit.clone(),
            times: *times,
            again: until(*again, now),
        }),
    }
}

/// How long an exit counts as recent. The kubelet waits up to five minutes before it restarts a container.
const RECENT: SignedDuration = SignedDuration::from_mins(6);

/// Returns the last exit if it has an error message, which is more useful than a refused connection.
fn recent_failure(of_it: &ServerSeen, now: Timestamp) -> Option<&Exit> {
    let LastEnd { exit, at } = of_it.last_end.as_ref()?;
    let failed =
        exit.code.is_some_and(|code| code != 0) && exit.signal.is_none() && exit.reason.is_some();
    (failed && now.duration_since(*at) < RECENT).then_some(exit)
}

/// Returns the time until `moment`, or zero if it has passed.
fn until(moment: Timestamp, now: Timestamp) -> Duration {
    let left: SignedDuration = moment.duration_since(now);
    Duration::try_from(left).unwrap_or(Duration::ZERO)
}

/// Checks that a standby has caught up, which status 429 does not imply. A server that was just unsealed follows only
/// when it knows the leader and has applied what the leader has committed.
pub(crate) fn behind(of_it: &ServerSeen, seen: &Observed) -> Option<HealthIssue> {
    let raft = match &of_it.raft {
        Some(raft) if !raft.leader_address.is_empty() => raft,
        _ => return Some(HealthIssue::KnowsNoLeader),
    };
    let leader = seen.leader().and_then(|leader| seen.servers.get(leader))?;
    let Some(committed) = leader.raft.as_ref().map(|raft| raft.committed) else {
        return Some(HealthIssue::Ungated);
    };
    // The two indexes are read at slightly different times, so allow for what a busy cluster commits in one round.
    let follows = raft.applied.saturating_add(FOLLOWING) >= committed;
    match follows {
        false => Some(HealthIssue::Behind { applied: raft.applied, committed }),
        true => (!of_it.reached).then_some(HealthIssue::Unreached),
    }
}

/// The number of log entries by which a healthy follower may lag.
const FOLLOWING: u64 = 200;

/// Checks that the server is a voter. An unknown raft configuration counts only once login works; until then the
/// failing probe is more informative.
fn membership(server: &ServerName, seen: &Observed) -> Option<HealthIssue> {
    let Some(peers) = &seen.peers else {
        return matches!(seen.probe, Probe::Read(_)).then_some(HealthIssue::VoteUnknown);
    };
    match peers.iter().find(|peer| peer.server == *server) {
        None if !seen.agrees_by_raft() => Some(HealthIssue::Unheard),
        None => Some(HealthIssue::NotMember),
        Some(peer) if !peer.voter => Some(HealthIssue::NotVoter),
        Some(_) => None,
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use vaultyard_model::ClusterName;
    use vaultyard_testkit::sample;

    pub(crate) fn name(ordinal: u8) -> ServerName {
        ClusterName::new("vault").unwrap().server(ordinal)
    }

    pub(crate) fn version() -> Version {
        Version::new("2.7.2").unwrap()
    }

    /// Returns three healthy servers. The first is the leader.
    pub(crate) fn healthy() -> Observed {
        cluster(3)
    }

    /// Returns a healthy cluster of this size.
    pub(crate) fn cluster(replicas: u8) -> Observed {
        sample::observed(replicas)
    }

    /// Checks the last server's issues after one change to a healthy cluster.
    fn check(change: impl FnOnce(&mut Observed), expected: &[&str]) {
        let mut seen = healthy();
        change(&mut seen);
        let found: Vec<String> =
            for_server(&name(2), &seen, &version()).iter().map(ToString::to_string).collect();
        assert_eq!(found, expected);
    }

    fn last(seen: &mut Observed) -> &mut ServerSeen {
        seen.servers.get_mut(&name(2)).unwrap()
    }

    #[test]
    fn a_healthy_server_has_no_issues() {
        check(|_| {}, &[]);
    }

    #[test]
    fn an_exited_process_reports_its_exit_and_restart_time() {
        let ended = |exit| ProcessSeen::Ended {
            exit,
            at: healthy().at,
            again: healthy().at + Duration::from_secs(4),
            times: 3,
        };
        let killed = Exit { code: None, signal: Some(9), reason: None, no_space: false };
        check(
            |seen| last(seen).process = ended(killed.clone()),
            &["its process exited (signal 9), 3 times in a row; restarting in 4.0s"],
        );
        let full = Exit { code: Some(2), signal: None, no_space: true, ..killed };
        check(
            |seen| last(seen).process = ended(full),
            &[
                "its process exited (exit code 2: no space left on its disk; free up space, no data is \
               lost), 3 times in a row; restarting in 4.0s",
            ],
        );
    }

    #[test]
    fn a_server_that_fails_at_start_is_described_by_its_error() {
        let failed = |seen: &mut Observed, ago| {
            let reason = Some("cannot parse the configuration".to_owned());
            let exit = Exit { code: Some(1), signal: None, reason, no_space: false };
            last(seen).last_end = Some(LastEnd { exit, at: healthy().at - ago });
            last(seen).process = ProcessSeen::Elsewhere;
            last(seen).health = Err("refuses connections".to_owned());
        };
        check(
            |seen| failed(seen, SignedDuration::from_secs(1)),
            &[
                "its process exited (exit code 1: cannot parse the configuration); the new process is not responding yet",
            ],
        );
        check(|seen| failed(seen, RECENT), &["it refuses connections"]);
    }

    #[test]
    fn a_standby_without_a_leader_does_not_pass_the_gate() {
        check(
            |seen| last(seen).raft.as_mut().unwrap().leader_address.clear(),
            &["it has not found the leader yet"],
        );
        check(|seen| last(seen).raft = None, &["it has not found the leader yet"]);
    }

    #[test]
    fn a_standby_that_is_behind_does_not_pass_the_gate() {
        check(
            |seen| last(seen).raft.as_mut().unwrap().applied = 700,
            &["it has not caught up: it has applied 700, the leader has committed 1000"],
        );
    }

    #[test]
    fn a_server_outside_the_raft_configuration_is_not_healthy_though_it_answers() {
        check(
            |seen| seen.peers.as_mut().unwrap().truncate(2),
            &["it is not in the raft configuration"],
        );
        check(
            |seen| seen.peers.as_mut().unwrap()[2].voter = false,
            &["it is not a voter in raft yet"],
        );
    }

    #[test]
    fn an_unknown_state_is_not_treated_as_healthy() {
        check(
            |seen| seen.peers = None,
            &["it may not be a voter: the leader has not returned the raft configuration"],
        );
        check(
            |seen| seen.servers.get_mut(&name(0)).unwrap().raft = None,
            &["it may be behind: the leader has not reported its commit index"],
        );
        check(
            |seen| last(seen).health.as_mut().unwrap().version = None,
            &["it does not report its version"],
        );
    }

    #[test]
    fn an_unknown_voter_status_is_not_an_issue_before_the_first_login() {
        check(
            |seen| {
                seen.peers = None;
                seen.probe = Probe::NotTried;
            },
            &[],
        );
    }

    #[test]
    fn a_removed_server_is_distinguished_from_an_unreachable_one() {
        let expected =
            "it was removed from the cluster, and cannot rejoin until it restarts without its data";
        check(|seen| last(seen).health.as_mut().unwrap().state = State::Removed, &[expected]);
    }

    #[test]
    fn a_full_disk_is_reported_first() {
        check(
            |seen| {
                last(seen).free_bytes = Some(3 << 20);
                last(seen).health.as_mut().unwrap().state = State::Sealed;
            },
            &["its disk is nearly full: 3 MiB left; free up space", "it is sealed"],
        );
    }

    #[test]
    fn a_version_mismatch_reports_both_versions() {
        let old = Version::new("2.6.2").unwrap();
        check(
            |seen| last(seen).health.as_mut().unwrap().version = Some(old),
            &["it runs version 2.6.2, but the document specifies 2.7.2"],
        );
    }
}
