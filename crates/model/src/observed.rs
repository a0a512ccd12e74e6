//! The observed state of a cluster: plain values that the engine gathers and the planner reads.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;

use crate::usage::Usage;
use crate::{ServerName, Version};

/// One observation of the whole cluster.
#[derive(Debug, Clone, PartialEq)]
pub struct Observed {
    /// The wall-clock time at the end of the observation. For display only, because clocks can jump.
    pub at: Timestamp,
    /// The monotonic time at the end of the observation, measured from the start of the observer.
    pub uptime: Duration,
    /// One entry for each server of the cluster.
    pub servers: BTreeMap<ServerName, ServerSeen>,
    /// The raft configuration reported by the leader; `None` if it could not be queried.
    pub peers: Option<Vec<Peer>>,
    /// The result of the authenticated read through the leader, which tests liveness, not health.
    pub probe: Probe,
    /// When each server last logged an election win. Filled only while there is no leader, because reading logs is
    /// expensive.
    pub elections_won: BTreeMap<ServerName, Timestamp>,
}

impl Observed {
    /// Returns the active server. Two may briefly report as active, if one stalled while the others elected a new
    /// leader; the one that most servers name as their leader then wins.
    pub fn leader(&self) -> Option<&ServerName> {
        let active = self.servers.iter().filter(|(_, seen)| seen.state() == Some(State::Active));
        // `max_by_key` returns the last of equals, so reversing picks the first by name.
        active.rev().max_by_key(|(_, seen)| self.followers(seen)).map(|(name, _)| name)
    }

    /// Counts the servers that report this self-declared leader's address as their leader's.
    fn followers(&self, leader: &ServerSeen) -> usize {
        let own = leader.raft.as_ref().filter(|raft| raft.is_self).map(|raft| &raft.leader_address);
        let named = self.servers.values().filter_map(|seen| seen.raft.as_ref());
        named.filter(|raft| Some(&raft.leader_address) == own).count()
    }

    /// Returns whether there is a leader and reads through it succeed.
    pub fn serves(&self) -> bool {
        self.leader().is_some() && matches!(self.probe, Probe::Read(_))
    }

    /// Returns whether the servers use raft, judging by the leader: a raft leader has committed at least its own
    /// election, while servers with shared storage have no log.
    pub fn agrees_by_raft(&self) -> bool {
        let leader = self.leader().and_then(|leader| self.servers.get(leader)?.raft.as_ref());
        leader.is_none_or(|leader| leader.committed > 0)
    }

    /// Returns whether `servers` out of `all` are enough to elect a leader.
    pub fn can_serve(&self, servers: usize, all: usize) -> bool {
        if self.agrees_by_raft() { servers > all / 2 } else { servers > 0 }
    }

    /// Returns whether `server` is a voter, or `None` if that is unknown.
    pub fn voter(&self, server: &ServerName) -> Option<bool> {
        let peers = self.peers.as_ref()?;
        Some(peers.iter().any(|peer| peer.server == *server && peer.voter))
    }

    /// Returns the number of unsealed servers.
    pub fn unsealed(&self) -> usize {
        let unsealed = |seen: &&ServerSeen| seen.state().is_some_and(State::is_unsealed);
        self.servers.values().filter(unsealed).count()
    }
}

/// The observed state of one server.
#[derive(Debug, Clone, PartialEq)]
pub struct ServerSeen {
    /// The state of its process.
    pub process: ProcessSeen,
    /// Its health response, or the error message if it did not respond.
    pub health: Result<Health, String>,
    /// Its view of the leader and of its own log; `None` while it is sealed or unresponsive.
    pub raft: Option<LeaderSeen>,
    /// Whether the leader has reached it since it was unsealed. Always true for a remote process.
    pub reached: bool,
    /// The last unplanned termination of its process since Vaultyard started.
    pub last_end: Option<LastEnd>,
    /// The free space on its data disk, in bytes; `None` if unknown.
    pub free_bytes: Option<u64>,
    /// The cumulative resource usage of its process; `None` if the process is on another machine.
    pub usage: Option<Usage>,
}

impl ServerSeen {
    /// Returns the state that it reported.
    pub fn state(&self) -> Option<State> {
        self.health.as_ref().ok().map(|health| health.state)
    }

    /// Returns the version that it reported.
    pub fn version(&self) -> Option<&Version> {
        self.health.as_ref().ok()?.version.as_ref()
    }

    /// Returns its process ID, if it is running.
    pub fn pid(&self) -> Option<u32> {
        self.process.pid()
    }

    /// Returns whether it answers `sys/health`, which takes no lock, but not `sys/leader`. The
    /// server holds its state lock during a restore, a seal migration and the setup of a new leader.
    pub fn holds_state_lock(&self) -> bool {
        self.state().is_some_and(State::is_unsealed) && self.raft.is_none()
    }
}

/// The state of a server's process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProcessSeen {
    /// Not started yet, or stopped on request and about to restart.
    NotStarted,
    /// Running.
    Running {
        /// Its process id.
        pid: u32,
        /// The start time.
        since: Timestamp,
    },
    /// Exited, and restarts at `again`.
    Ended {
        /// The exit status and reason.
        exit: Exit,
        /// The exit time.
        at: Timestamp,
        /// The restart time.
        again: Timestamp,
        /// The number of consecutive exits without a minute of uptime in between.
        times: u32,
    },
    /// Stopped on request.
    Stopped,
    /// On another machine, so only its API can be observed.
    Elsewhere,
    /// Not started, with the target's reason, such as no node with capacity or a failed image pull.
    Waits(String),
}

impl ProcessSeen {
    /// Returns the process ID, if it is running.
    pub fn pid(&self) -> Option<u32> {
        match self {
            Self::Running { pid, .. } => Some(*pid),
            _ => None,
        }
    }
}

/// An unplanned termination: the process exited on its own or was stopped because it was unhealthy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LastEnd {
    /// The exit status and reason.
    pub exit: Exit,
    /// The exit time.
    pub at: Timestamp,
}

/// The words in an [`Exit::reason`] or a [`ProcessSeen::Waits`] that show that a server cannot use its data.
pub const DAMAGED_STORAGE: &str = "damaged storage";

/// How a process exited.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exit {
    /// The exit code; `None` if a signal killed it.
    pub code: Option<i32>,
    /// The signal that killed it.
    pub signal: Option<i32>,
    /// The last log line that explains the exit, if any.
    pub reason: Option<String>,
    /// Whether the log reports that the disk was full.
    pub no_space: bool,
}

/// The response of `sys/health`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Health {
    /// The server state, derived from the status code.
    pub state: State,
    /// The version it runs.
    pub version: Option<Version>,
}

/// The state of a server, from the status code of `sys/health`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum State {
    /// Not initialised (status 501).
    Uninitialised,
    /// Sealed (status 503).
    Sealed,
    /// An unsealed standby (status 429).
    Standby,
    /// The active server (status 200).
    Active,
    /// 530, HashiCorp Vault only: the server found its own removal from raft in its log. It neither unseals nor serves,
    /// even after it is added again (hashicorp/vault#31732, #32099).
    Removed,
}

impl State {
    /// Returns whether the server is a standby or active.
    pub fn is_unsealed(self) -> bool {
        matches!(self, Self::Standby | Self::Active)
    }
}

/// The response of `sys/seal-status`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealStatus {
    /// Whether it is initialised, directly or by joining.
    pub initialized: bool,
    /// Whether it is sealed.
    pub sealed: bool,
    /// The number of shares required; 0 until a joining server has fetched the seal configuration.
    pub threshold: u8,
    /// The total number of shares.
    pub shares: u8,
    /// How many shares were submitted in the current attempt.
    pub progress: u8,
    /// Whether a seal migration is pending, which requires shares submitted with `migrate`.
    pub migration: bool,
}

/// The response of `sys/leader`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeaderSeen {
    /// Whether this server is the leader.
    pub is_self: bool,
    /// The leader's API address; empty while none is known.
    pub leader_address: String,
    /// The highest index known to be committed.
    pub committed: u64,
    /// The highest index applied here.
    pub applied: u64,
}

/// A member of the raft configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    /// The server's name, which is also its raft node ID.
    pub server: ServerName,
    /// Whether it votes.
    pub voter: bool,
    /// Whether it is the leader.
    pub leader: bool,
}

/// The result of the authenticated read through the leader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Probe {
    /// Not tried: no leader, or no login yet.
    NotTried,
    /// Succeeded, with this latency.
    Read(Duration),
    /// Responded without the value, which shows that the server is alive. Holds the response.
    Answered(String),
    /// Responded with a server error, which clients then get too.
    Failing {
        /// The probed leader.
        leader: ServerName,
        /// The time from the first of these errors to the last.
        lasted: Duration,
        /// The number of consecutive errors.
        times: u32,
        /// The last error.
        error: String,
    },
    /// No answer within the deadline.
    Silent {
        /// The probed leader.
        leader: ServerName,
        /// The time from the first unanswered probe to the last timeout.
        lasted: Duration,
        /// The number of consecutive timeouts.
        times: u32,
    },
}
