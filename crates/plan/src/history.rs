//! State from earlier observation rounds that decisions depend on.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vaultyard_model::ServerName;
use vaultyard_model::observed::{Observed, Probe, ServerSeen};
use vaultyard_model::status::Phase;
use vaultyard_model::usage::{Meter, Usage};

use crate::watchdog::{Ailment, Remedy};

/// State accumulated over earlier rounds. Times are on the clock of [`Observed::uptime`].
#[derive(Debug, Clone, Default, PartialEq)]
pub struct History {
    /// Whether the cluster has been `Ready`, or the wait for that timed out. From then on, any health issue makes it
    /// `Degraded`.
    pub in_service: bool,
    /// When the cluster became leaderless despite an unsealed quorum.
    pub leaderless_since: Option<Duration>,
    /// When the cluster became leaderless without an unsealed quorum, or a server was last unsealed since.
    pub without_quorum_since: Option<Duration>,
    /// The number of unsealed servers in the last round.
    pub unsealed: usize,
    /// The server processes that run on this machine.
    pub processes: BTreeMap<ServerName, Process>,
    /// Consecutive times each server was killed before its first response.
    pub failed_starts: BTreeMap<ServerName, u32>,
    /// The restarts during the current incident, newest last.
    pub ended: Vec<(ServerName, Duration)>,
    /// The leaders that were restarted for failing requests since the last successful read.
    pub handed_over: BTreeSet<ServerName>,
}

/// The history of one process. Its successor starts with none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Process {
    /// Its process id.
    pub pid: u32,
    /// Whether it has ever answered `sys/health`.
    pub has_answered: bool,
    /// When it stopped responding to `sys/health`.
    pub silent_since: Option<Duration>,
    /// When it stopped responding to `sys/leader` only.
    pub locked_since: Option<Duration>,
    /// Its progress since it showed a symptom; `None` while it shows none.
    pub meter: Option<Meter>,
}

impl History {
    /// Returns the history after one more round.
    #[must_use]
    pub fn after(mut self, seen: &Observed) -> Self {
        // Servers that the document no longer declares still vote until they are removed.
        let leaderless = seen.leader().is_none() && seen.unsealed() > seen.servers.len() / 2;
        self.leaderless_since = leaderless.then(|| self.leaderless_since.unwrap_or(seen.uptime));
        // A server that was just unsealed may be the only voter of a new or restored cluster, and about to elect itself.
        let since = self.without_quorum_since.filter(|_| seen.unsealed() <= self.unsealed);
        self.without_quorum_since =
            (seen.leader().is_none() && !leaderless).then(|| since.unwrap_or(seen.uptime));
        self.unsealed = seen.unsealed();
        let before = std::mem::take(&mut self.processes);
        for (server, of_it) in &seen.servers {
            let Some(pid) = of_it.pid() else { continue };
            let known = before.get(server).filter(|process| process.pid == pid).copied();
            let blocks = matches!(&seen.probe, Probe::Silent { leader, .. } if leader == server);
            let process = known.unwrap_or(Process { pid, ..Process::default() });
            // What a leader writes to its log is its own work, as in a seal migration.
            let follows = seen.leader().is_some_and(|leader| leader != server);
            let usage = of_it
                .usage
                .map(|it| Usage { log_written: it.log_written.filter(|_| follows), ..it });
            let process = process.after(of_it, usage, leaderless || blocks, seen.uptime);
            if process.has_answered {
                self.failed_starts.remove(server);
            }
            self.processes.insert(server.clone(), process);
        }
        let all_answer = self.processes.values().all(|process| process.silent_since.is_none());
        if seen.leader().is_some() && all_answer {
            self.ended.clear();
        }
        if seen.serves() {
            self.handed_over.clear();
        }
        self
    }

    /// Returns the history updated with this phase. `overdue` is whether the wait for `Ready` has timed out.
    #[must_use]
    pub fn after_phase(mut self, phase: Phase, overdue: bool) -> Self {
        self.in_service |= overdue || phase == Phase::Ready;
        self
    }

    /// Returns the history after the watchdog has applied this remedy.
    #[must_use]
    pub fn after_remedy(mut self, remedy: &Remedy, uptime: Duration) -> Self {
        let server = &remedy.server;
        if let Some(process) = self.processes.get_mut(server) {
            (process.silent_since, process.locked_since, process.meter) = (None, None, None);
            if !process.has_answered {
                *self.failed_starts.entry(server.clone()).or_default() += 1;
            }
        }
        if matches!(remedy.why, Ailment::Failing(_)) {
            self.handed_over.insert(server.clone());
        }
        self.leaderless_since = None;
        self.ended.push((server.clone(), uptime));
        self
    }
}

impl Process {
    fn after(
        mut self,
        seen: &ServerSeen,
        usage: Option<Usage>,
        suspect: bool,
        now: Duration,
    ) -> Self {
        let silent = seen.health.is_err();
        self.has_answered |= !silent;
        self.silent_since = silent.then(|| self.silent_since.unwrap_or(now));
        self.locked_since = seen.holds_state_lock().then(|| self.locked_since.unwrap_or(now));
        self.meter = match (self.meter, usage) {
            _ if !silent && !suspect && self.locked_since.is_none() => None,
            (Some(meter), Some(usage)) => Some(meter.after(now, usage)),
            (None, Some(usage)) => Some(Meter::start(now, usage)),
            (meter, None) => meter,
        };
        self
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::observed::State;
    use vaultyard_testkit::sample;

    use super::*;

    #[test]
    fn the_time_without_quorum_restarts_when_a_server_is_unsealed() {
        let round = |history: History, first, seconds| {
            let mut seen = Observed { uptime: Duration::from_secs(seconds), ..sample::observed(3) };
            let states = [first, State::Uninitialised, State::Uninitialised];
            for (server, state) in seen.servers.values_mut().zip(states) {
                (server.health.as_mut().unwrap().state, server.raft) = (state, None);
            }
            history.after(&seen)
        };
        let starting = round(History::default(), State::Uninitialised, 0);
        let electing = round(round(starting, State::Standby, 40), State::Standby, 41);
        assert_eq!(electing.without_quorum_since, Some(Duration::from_secs(40)));
    }
}
