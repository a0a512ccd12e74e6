//! The watchdog: decides which server to restart because it only appears to be healthy.
//!
//! A deadlocked leader answers `sys/health` with 200 for minutes. After a failed handover, a quorum
//! of standbys can wait forever for a leader that does not know it has won. A restart fixes both.
//! A restore, a seal migration or a start with large data shows the same symptoms, and a restart
//! would undo it, so a server that makes [progress](vaultyard_model::usage) is left alone.

use std::fmt;
use std::time::Duration;

use vaultyard_model::ServerName;
use vaultyard_model::duration::Short;
use vaultyard_model::observed::{Observed, Probe, ServerSeen, State};
use vaultyard_model::port::host::Signal;

use crate::health_issue::{behind, disk_full};
use crate::history::History;

/// How long an idle leader may leave reads unanswered.
pub const WEDGED_AFTER: Duration = Duration::from_secs(8);
/// How long an idle server may leave `sys/health` unanswered. Initialising can take 9 s.
pub const SILENT_AFTER: Duration = Duration::from_secs(15);
/// The election timeout, per unit of the cluster's failover multiplier. With the strictest raft timing, an election
/// takes at most 5 s.
pub const LEADERLESS_AFTER: Duration = Duration::from_secs(12);
/// How long a leader may fail every request.
pub const FAILING_AFTER: Duration = Duration::from_secs(5);
/// How long a long operation may show no progress: it also waits for `fsync` and for other servers.
const STALLED_AFTER: Duration = Duration::from_secs(60);
/// The maximum delay between restarts of a leaderless cluster. The delay doubles after each one.
const LEADERLESS_AT_MOST: Duration = Duration::from_secs(300);
/// The number of consecutive reads that must show a symptom.
const READS: u32 = 3;

/// A process to stop. Its supervisor restarts it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remedy {
    /// The server to restart.
    pub server: ServerName,
    /// The process that was observed. A successor is not affected.
    pub pid: u32,
    /// SIGKILL for a process that hangs, because it would hang on SIGTERM too.
    pub signal: Signal,
    /// The symptom that requires the restart.
    pub why: Ailment,
}

/// A symptom that requires a server restart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ailment {
    /// The leader does not answer an authenticated read.
    Wedged(Duration),
    /// The leader answers every read with this server error.
    Failing(String),
    /// A running server does not answer at all.
    Silent(Duration),
    /// A standby holds its state lock without progress, as after shares that arrived at the end of its join.
    Locked(Duration),
    /// A quorum is unsealed, and there is no leader.
    Leaderless(Duration),
}

impl fmt::Display for Ailment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Wedged(time) => {
                write!(f, "it is the leader, but has not answered a read for {}", Short(*time))
            }
            Self::Failing(error) => write!(f, "it is the leader, but fails every request: {error}"),
            Self::Silent(time) => {
                write!(f, "it is running, but has not responded for {}", Short(*time))
            }
            Self::Locked(time) => {
                write!(f, "it is a standby, but has been blocked for {}", Short(*time))
            }
            Self::Leaderless(time) => {
                write!(f, "a quorum is unsealed, but there has been no leader for {}", Short(*time))
            }
        }
    }
}

/// Returns the one process to stop now, if any. `time_limit` is
/// [`Servers::time_limit`](vaultyard_model::cluster::Servers::time_limit).
pub fn remedy(seen: &Observed, history: &History, time_limit: u8) -> Option<Remedy> {
    wedged(seen, history)
        .or_else(|| failing(seen, history))
        .or_else(|| silent(seen, history))
        .or_else(|| locked(seen, history))
        .or_else(|| leaderless(seen, history, time_limit))
}

/// Returns whether a server whose symptom has `lasted` so long may still be in a long operation.
pub(crate) fn is_busy(
    server: &ServerName,
    seen: &Observed,
    history: &History,
    lasted: Duration,
) -> bool {
    let Some(of_it) = seen.servers.get(server) else { return false };
    let meter = history.processes.get(server).and_then(|process| process.meter);
    let locked = of_it.holds_state_lock();
    // A server that still accepts requests spends CPU time on them, even when it is deadlocked.
    let cpu_counts = locked || of_it.health.is_err();
    match meter.and_then(|meter| if cpu_counts { meter.last_work() } else { meter.last_io() }) {
        Some(progress) => seen.uptime.saturating_sub(progress) < STALLED_AFTER,
        None => locked && lasted < STALLED_AFTER,
    }
}

fn wedged(seen: &Observed, history: &History) -> Option<Remedy> {
    let Probe::Silent { leader, lasted, times } = &seen.probe else { return None };
    let due = *lasted >= WEDGED_AFTER && *times >= READS;
    let pid =
        leader_pid(seen, leader).filter(|_| due && !is_busy(leader, seen, history, *lasted))?;
    Some(Remedy {
        server: leader.clone(),
        pid,
        signal: Signal::Kill,
        why: Ailment::Wedged(*lasted),
    })
}

/// Returns the restart for a leader that fails every request. A step-down request would fail too, but SIGTERM also
/// hands over leadership. Each server is restarted only once, because restarts do not help if all fail.
fn failing(seen: &Observed, history: &History) -> Option<Remedy> {
    let Probe::Failing { leader, lasted, times, error } = &seen.probe else { return None };
    let can_lead =
        |it: &&ServerSeen| it.state() == Some(State::Standby) && behind(it, seen).is_none();
    let standbys = seen.servers.values().filter(can_lead).count();
    let due = *lasted >= FAILING_AFTER && *times >= READS && !history.handed_over.contains(leader);
    let safe = seen.can_serve(standbys, seen.servers.len());
    let pid = leader_pid(seen, leader).filter(|_| due && safe)?;
    let why = Ailment::Failing(error.clone());
    Some(Remedy { server: leader.clone(), pid, signal: Signal::Terminate, why })
}

/// Returns the probed server's process ID if it is still the leader. The probe may predate a leader change.
fn leader_pid(seen: &Observed, probed: &ServerName) -> Option<u32> {
    seen.servers.get(seen.leader().filter(|leader| *leader == probed)?)?.pid()
}

/// Returns the restart for an unresponsive server. A starting server may wait for a KMS or a network disk without
/// visible progress, so the timeout grows after each kill.
fn silent(seen: &Observed, history: &History) -> Option<Remedy> {
    history.processes.iter().find_map(|(server, process)| {
        let lasted = seen.uptime.saturating_sub(process.silent_since?);
        let kills = history.failed_starts.get(server).copied().unwrap_or_default();
        let limit = if process.has_answered { SILENT_AFTER } else { doubled(STALLED_AFTER, kills) };
        (lasted >= limit && !is_busy(server, seen, history, lasted)).then(|| Remedy {
            server: server.clone(),
            pid: process.pid,
            signal: Signal::Kill,
            why: Ailment::Silent(lasted),
        })
    })
}

/// Returns the restart for a deadlocked standby. It may still vote, so the others must have quorum without it.
fn locked(seen: &Observed, history: &History) -> Option<Remedy> {
    let leader = seen
        .leader()
        .filter(|_| seen.can_serve(seen.unsealed().saturating_sub(1), seen.servers.len()))?;
    history.processes.iter().filter(|(server, _)| *server != leader).find_map(
        |(server, process)| {
            let lasted = seen.uptime.saturating_sub(process.locked_since?);
            (lasted >= STALLED_AFTER && !is_busy(server, seen, history, lasted)).then(|| Remedy {
                server: server.clone(),
                pid: process.pid,
                signal: Signal::Kill,
                why: Ailment::Locked(lasted),
            })
        },
    )
}

/// Restarts the server that should lead: one that holds its state lock, or else the last winner of
/// an election. The others follow in turn. A server with a full disk would come back unchanged.
fn leaderless(seen: &Observed, history: &History, time_limit: u8) -> Option<Remedy> {
    let lasted = seen.uptime.saturating_sub(history.leaderless_since?);
    let restarts = u32::try_from(history.ended.len()).unwrap_or(u32::MAX);
    let limit = doubled(LEADERLESS_AFTER.saturating_mul(time_limit.into()), restarts);
    if lasted < limit.min(LEADERLESS_AT_MOST)
        || seen.servers.keys().any(|server| is_busy(server, seen, history, lasted))
    {
        return None;
    }
    let ended_at = |server: &ServerName| {
        history.ended.iter().rev().find(|(ended, _)| ended == server).map(|(_, when)| *when)
    };
    let standbys = seen.servers.iter();
    let standbys =
        standbys.filter(|(_, it)| it.state() == Some(State::Standby) && disk_full(it).is_none());
    let (server, of_it) = standbys.min_by_key(|(server, it)| {
        let won = seen.elections_won.get(*server).copied();
        (ended_at(server), !it.holds_state_lock(), std::cmp::Reverse(won))
    })?;
    let why = Ailment::Leaderless(lasted);
    Some(Remedy { server: server.clone(), pid: of_it.pid()?, signal: Signal::Terminate, why })
}

fn doubled(time: Duration, times: u32) -> Duration {
    time.saturating_mul(1 << times.min(8))
}

#[cfg(test)]
mod tests;
