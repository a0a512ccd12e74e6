//! Leader detection, from `sys/health` responses and rejected requests.
//!
//! [`LeaderTracker`] decides and does no I/O. [`Leadership`] owns the tracker and notifies the gate and subscribers.
//! [`poll`] polls the servers.

pub(crate) mod poll;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::{Notify, watch};

use vaultyard_model::ServerName;

use crate::gate::Gate;
use crate::metrics::Metrics;

/// How long a server's health is ignored after it rejected a request as not the leader. This prevents a tight retry
/// loop while the server steps down.
const DISTRUST: Duration = Duration::from_millis(20);

/// The leader, identified by its index in the configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Leader {
    /// The server's index.
    pub(crate) server: usize,
    /// Increases with each leader, so that a late rejection from an earlier leader can be ignored.
    pub(crate) term: u64,
}

/// The result of a health check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HealthAnswer {
    /// The leader (200).
    Active,
    /// The server is a standby, sealed or not initialised.
    NotActive,
    /// A quota rejected the health check.
    Unclear,
    /// The server is unreachable, or the health check timed out.
    Nothing,
}

/// The known state of all servers. It does no I/O and takes the time as an argument.
pub(crate) struct LeaderTracker {
    servers: Vec<ServerHealth>,
    leader: Option<Leader>,
    term: u64,
    /// When the leader was lost, or a server last stopped or started responding.
    last_event: Instant,
    changes: u32,
}

#[derive(Clone, Default)]
struct ServerHealth {
    active: bool,
    silent: bool,
    excluded: u32,
    distrusted_until: Option<Instant>,
}

impl LeaderTracker {
    /// Creates a tracker with all servers in an unknown state.
    pub(crate) fn new(servers: usize, now: Instant) -> Self {
        let servers = vec![ServerHealth::default(); servers];
        Self { servers, leader: None, term: 0, last_event: now, changes: 0 }
    }

    /// Sets the number of servers. Existing servers keep their indices.
    pub(crate) fn set_servers(&mut self, servers: usize, now: Instant) {
        self.servers.resize(servers, ServerHealth::default());
        if self.leader.is_some_and(|leader| leader.server >= servers) {
            self.depose(now);
        }
    }

    /// Returns the current leader.
    pub(crate) fn leader(&self) -> Option<Leader> {
        self.leader
    }

    /// Records the result of a health check sent at `asked`.
    ///
    /// Two servers can briefly both report active; the one that became active last wins.
    pub(crate) fn record_health(
        &mut self,
        server: usize,
        answer: HealthAnswer,
        asked: Instant,
        now: Instant,
    ) {
        let Some(seen) = self.servers.get_mut(server) else { return };
        let active = answer == HealthAnswer::Active;
        let silent = answer == HealthAnswer::Nothing;
        // A restart may end a long outage, so it is watched as closely as an election.
        if std::mem::replace(&mut seen.silent, silent) != silent {
            self.last_event = now;
        }
        if answer == HealthAnswer::Unclear {
            return;
        }
        if seen.distrusted_until.is_some_and(|until| asked < until) || seen.excluded > 0 {
            return;
        }
        let begins = active && !seen.active;
        seen.active = active;
        let leads = self.leader.is_some_and(|leader| leader.server == server);
        if leads && !active {
            self.depose(now);
        } else if active && !leads && (begins || self.leader.is_none()) {
            self.term += 1;
            self.leader = Some(Leader { server, term: self.term });
        }
    }

    /// Records that `leader` rejected a request because it is not the leader.
    pub(crate) fn refused(&mut self, leader: Leader, now: Instant) {
        if self.leader != Some(leader) {
            return;
        }
        self.depose(now);
        if let Some(seen) = self.servers.get_mut(leader.server) {
            seen.active = false;
            seen.distrusted_until = Some(now + DISTRUST);
        }
    }

    /// Excludes the server from being the leader. Each call needs a matching [`Self::include`].
    pub(crate) fn exclude(&mut self, server: usize, now: Instant) {
        let Some(seen) = self.servers.get_mut(server) else { return };
        seen.excluded += 1;
        seen.active = false;
        if self.leader.is_some_and(|leader| leader.server == server) {
            self.depose(now);
        }
    }

    /// Undoes one [`Self::exclude`].
    pub(crate) fn include(&mut self, server: usize) {
        if let Some(seen) = self.servers.get_mut(server) {
            seen.excluded = seen.excluded.saturating_sub(1);
        }
    }

    /// Starts a planned change. No requests are sent during it, so only polling can detect that the leader stepped
    /// down.
    pub(crate) fn begin_change(&mut self) {
        self.changes += 1;
    }

    /// Finishes a planned change. The previous leader may have stepped down, so there is none until a server confirms.
    pub(crate) fn end_change(&mut self, now: Instant) {
        self.changes = self.changes.saturating_sub(1);
        self.depose(now);
        self.servers.iter_mut().for_each(|seen| seen.distrusted_until = Some(now));
    }

    fn depose(&mut self, now: Instant) {
        self.leader = None;
        self.last_event = now;
    }

    /// Returns the delay before `server` is polled again.
    ///
    /// A healthy election takes a second or less, and a late poll extends the outage for all clients. After ten seconds
    /// something else is wrong, and fast polling does not help. An unreachable server must start and be unsealed before
    /// it can lead, so it is polled less often: each attempt on a name that does not resolve costs several DNS queries.
    pub(crate) fn pause(&self, server: usize, now: Instant) -> Duration {
        let silent = self.servers.get(server).is_some_and(|seen| seen.silent);
        let recent = now.duration_since(self.last_event) < Duration::from_secs(10);
        let hasty = self.changes > 0 || (self.leader.is_none() && recent);
        let milliseconds = match self.leader {
            _ if hasty && silent => 100,
            _ if hasty => 20,
            None if silent => 250,
            None => 100,
            Some(leader) if leader.server == server => 500,
            Some(_) => 1000,
        };
        Duration::from_millis(milliseconds)
    }
}

/// The tracker behind a lock, and its subscribers.
pub(crate) struct Leadership {
    known: Mutex<TrackedServers>,
    gate: Arc<Gate>,
    leader_tx: watch::Sender<Option<Leader>>,
    leader_name_tx: watch::Sender<Option<ServerName>>,
    wake: Notify,
    metrics: Arc<Metrics>,
}

/// The leader tracker and the names of its servers.
struct TrackedServers {
    tracker: LeaderTracker,
    names: Vec<ServerName>,
}

impl Leadership {
    /// Starts with no leader.
    pub(crate) fn new(names: Vec<ServerName>, gate: Arc<Gate>, metrics: Arc<Metrics>) -> Self {
        Self {
            known: Mutex::new(TrackedServers {
                tracker: LeaderTracker::new(names.len(), Instant::now()),
                names,
            }),
            gate,
            leader_tx: watch::Sender::new(None),
            leader_name_tx: watch::Sender::new(None),
            wake: Notify::new(),
            metrics,
        }
    }

    /// Subscribes to leader changes.
    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<Leader>> {
        self.leader_tx.subscribe()
    }

    /// Subscribes to the leader's name.
    pub(crate) fn subscribe_name(&self) -> watch::Receiver<Option<ServerName>> {
        self.leader_name_tx.subscribe()
    }

    /// Returns a server's index in the configuration.
    pub(crate) fn place(&self, name: &ServerName) -> Option<usize> {
        self.lock().names.iter().position(|known| known == name)
    }

    /// Replaces the list of servers. Existing servers keep their indices.
    pub(crate) fn set_servers(&self, names: Vec<ServerName>) {
        self.change(|tracker, now| tracker.set_servers(names.len(), now));
        self.lock().names = names;
        self.ask_now();
    }

    /// Calls [`LeaderTracker::record_health`] under the lock.
    pub(crate) fn record_health(&self, server: usize, answer: HealthAnswer, asked: Instant) {
        self.change(|tracker, now| tracker.record_health(server, answer, asked, now));
    }

    /// Calls [`LeaderTracker::refused`] and polls all servers immediately.
    pub(crate) fn refused(&self, leader: Leader) {
        self.change(|tracker, now| tracker.refused(leader, now));
        self.ask_now();
    }

    /// Calls [`LeaderTracker::exclude`] under the lock.
    pub(crate) fn exclude(&self, server: usize) {
        self.change(|tracker, now| tracker.exclude(server, now));
        self.ask_now();
    }

    /// Calls [`LeaderTracker::include`] under the lock.
    pub(crate) fn include(&self, server: usize) {
        self.change(|tracker, _| tracker.include(server));
        self.ask_now();
    }

    /// Calls [`LeaderTracker::begin_change`] under the lock.
    pub(crate) fn begin_change(&self) {
        self.change(|tracker, _| tracker.begin_change());
        self.ask_now();
    }

    /// Calls [`LeaderTracker::end_change`] under the lock.
    pub(crate) fn end_change(&self) {
        self.change(|tracker, now| tracker.end_change(now));
        self.ask_now();
    }

    /// Polls all servers immediately, because the leader may have changed.
    pub(crate) fn ask_now(&self) {
        self.wake.notify_waiters();
    }

    /// Waits until `server` should be polled again.
    pub(crate) async fn pause(&self, server: usize) {
        let woken = self.wake.notified();
        let pause = self.lock().tracker.pause(server, Instant::now());
        // Either way it is time to poll.
        let _ = tokio::time::timeout(pause, woken).await;
    }

    fn change(&self, what: impl FnOnce(&mut LeaderTracker, Instant)) {
        let mut known = self.lock();
        let TrackedServers { tracker, names } = &mut *known;
        let before = tracker.leader();
        what(tracker, Instant::now());
        let after = tracker.leader();
        if before == after {
            return;
        }
        // Notify under the lock, so that the gate sees leaders in order.
        self.gate.set_leader(after);
        self.leader_tx.send_replace(after);
        let name = after.and_then(|leader| names.get(leader.server));
        self.leader_name_tx.send_replace(name.cloned());
        if after.is_some() {
            self.metrics.leader_changes.inc();
        }
        match name {
            Some(name) => tracing::info!(server = name.as_str(), "found the leader"),
            None => tracing::info!("no leader is known"),
        }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, TrackedServers> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Play {
        tracker: LeaderTracker,
        now: Instant,
    }

    impl Play {
        fn new() -> Self {
            let now = Instant::now();
            Self { tracker: LeaderTracker::new(3, now), now }
        }

        fn record_health(&mut self, server: usize, active: bool) -> Option<usize> {
            let answer = if active { HealthAnswer::Active } else { HealthAnswer::NotActive };
            self.tracker.record_health(server, answer, self.now, self.now);
            self.leader()
        }

        fn leader(&self) -> Option<usize> {
            self.tracker.leader().map(|leader| leader.server)
        }
    }

    #[test]
    fn only_an_active_server_is_the_leader() {
        let mut play = Play::new();
        assert_eq!(play.record_health(0, false), None);
        assert_eq!(play.record_health(1, true), Some(1));
        assert_eq!(play.record_health(0, false), Some(1));
        assert_eq!(play.record_health(1, false), None);
    }

    #[test]
    fn a_server_that_does_not_report_health_keeps_its_state() {
        let mut play = Play::new();
        play.record_health(0, true);
        play.tracker.record_health(0, HealthAnswer::Unclear, play.now, play.now);
        play.tracker.record_health(1, HealthAnswer::Unclear, play.now, play.now);
        assert_eq!(play.leader(), Some(0));
    }

    #[test]
    fn of_two_active_servers_the_more_recent_one_is_the_leader() {
        let mut play = Play::new();
        play.record_health(0, true);
        assert_eq!(play.record_health(1, true), Some(1));
        assert_eq!(play.record_health(0, true), Some(1));
        assert_eq!(play.record_health(1, false), None);
        assert_eq!(play.record_health(0, true), Some(0));
    }

    #[test]
    fn a_refusal_deposes_the_leader_until_a_later_poll_confirms_it() {
        let mut play = Play::new();
        play.record_health(0, true);
        let leader = play.tracker.leader().unwrap();
        play.tracker.refused(leader, play.now);
        assert_eq!(play.leader(), None);
        assert_eq!(play.record_health(0, true), None, "asked before the distrust ended");
        play.now += DISTRUST;
        assert_eq!(play.record_health(0, true), Some(0));
    }

    #[test]
    fn a_late_refusal_by_an_earlier_leader_is_ignored() {
        let mut play = Play::new();
        play.record_health(0, true);
        let earlier = play.tracker.leader().unwrap();
        play.record_health(1, true);
        play.tracker.refused(earlier, play.now);
        assert_eq!(play.leader(), Some(1));
    }

    #[test]
    fn servers_are_added_and_removed_and_a_removed_one_is_not_the_leader() {
        let mut play = Play::new();
        play.tracker.set_servers(4, play.now);
        assert_eq!(play.record_health(3, true), Some(3));
        play.tracker.set_servers(3, play.now);
        assert_eq!(play.record_health(3, true), None);
        assert_eq!(play.record_health(2, true), Some(2));
        play.tracker.set_servers(4, play.now);
        assert_eq!(play.leader(), Some(2));
    }

    #[test]
    fn an_excluded_server_is_not_the_leader() {
        let mut play = Play::new();
        play.record_health(0, true);
        play.tracker.exclude(0, play.now);
        assert_eq!(play.leader(), None);
        assert_eq!(play.record_health(0, true), None);
        play.tracker.include(0);
        assert_eq!(play.record_health(0, true), Some(0));
    }

    #[test]
    fn polling_is_fast_again_when_a_server_restarts_during_a_long_outage() {
        let mut play = Play::new();
        let fast = play.tracker.pause(0, play.now);
        play.tracker.record_health(0, HealthAnswer::Nothing, play.now, play.now);
        play.now += Duration::from_secs(60);
        assert!(play.tracker.pause(1, play.now) > fast);
        play.record_health(0, false);
        assert_eq!(play.tracker.pause(0, play.now), fast);
    }

    #[test]
    fn polling_is_fast_while_there_is_no_leader_or_a_change_is_in_progress() {
        let mut play = Play::new();
        let soon = Duration::from_millis(100);
        assert!(play.tracker.pause(0, play.now) < soon);
        assert_eq!(play.tracker.pause(0, play.now + Duration::from_secs(60)), soon);
        play.record_health(0, true);
        assert!(play.tracker.pause(0, play.now) > soon);
        assert!(play.tracker.pause(1, play.now) > play.tracker.pause(0, play.now));
        play.tracker.begin_change();
        assert!(play.tracker.pause(0, play.now) < soon && play.tracker.pause(1, play.now) < soon);
        play.tracker.end_change(play.now);
        assert_eq!(play.leader(), None);
        play.record_health(0, true);
        assert!(play.tracker.pause(0, play.now) > soon);
    }

    #[test]
    fn an_unresponsive_server_is_polled_fast_only_once_it_responds() {
        let mut play = Play::new();
        let later = play.now + Duration::from_secs(60);
        play.tracker.record_health(0, HealthAnswer::Nothing, play.now, play.now);
        for now in [play.now, later] {
            assert!(play.tracker.pause(0, now) > play.tracker.pause(1, now));
        }
        play.record_health(0, false);
        for now in [play.now, later] {
            assert_eq!(play.tracker.pause(0, now), play.tracker.pause(1, now));
        }
    }

    #[test]
    fn a_response_from_an_excluded_server_still_shows_that_it_is_reachable() {
        let mut play = Play::new();
        play.tracker.record_health(0, HealthAnswer::Nothing, play.now, play.now);
        play.tracker.exclude(0, play.now);
        play.record_health(0, true);
        assert_eq!(play.tracker.pause(0, play.now), play.tracker.pause(1, play.now));
    }
}
