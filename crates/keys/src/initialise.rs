//! The unsealer of one server. It initialises the cluster's first server once, and unseals its server whenever it is
//! sealed.
//!
//! Each round observes (I/O), decides (pure, [`decide`](decide::decide)) and executes at most one step (I/O). The table
//! lists the initialisation steps in order, with the records that exist after each. The "answer" is the response of
//! `sys/init`.
//!
//! | step | store | server's volume |
//! |---|---|---|
//! | probe-encryption, probe-store | | |
//! | record-intent-in-store | intent | |
//! | record-intent-on-volume | intent | intent |
//! | request | intent | intent |
//! | keep-answer-on-volume | intent | intent, answer |
//! | store-keys | intent, keys | intent, answer |
//! | prove-keys | intent, keys | intent, answer |
//! | release | intent, keys | intent, answer, released |
//! | unseal | intent, keys | intent, answer, released |
//! | forget-answer | intent, keys | intent, released |
//!
//! After a crash, the records match one row of this table, and each row has exactly one next step. Only a crash at
//! `request` loses anything: the server may have sent a response that was never saved. Such a server holds no data yet,
//! so it is wiped under the conditions of invariant 1, and the next attempt gets the next number. After four lost
//! responses in one process, further attempts back off exponentially.
//!
//! With auto-unseal, the server unseals itself as soon as it is initialised, and `request` returns recovery keys. They
//! go through the same steps except `unseal`. If the response is lost, the unsealed server cannot have been used,
//! because its only token was in that response. The other servers have no list of peers to join (`vaultyard-render`)
//! and are joined only once the keys are in the store, so the check that no other server is initialised still applies.
//!
//! Servers that share a storage bucket are all initialised together with the first, and none joins. The bucket is never
//! wiped: if the response is lost, an operator must empty it.

mod caught_up;
pub mod decide;
pub mod reason;
pub mod seen;
pub mod step;

mod execute;
mod observe;
mod pace;
mod replace;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use tracing::{info, warn};
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::host::Host;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_model::port::server::{Operator, Server};
use vaultyard_model::port::volume::Volume;
use vaultyard_model::usage::Meter;
use vaultyard_model::{ClusterName, ServerName, Software};

pub(crate) use self::execute::is_key_mismatch;

use self::decide::{Decision, Look, decide};
use self::reason::Reason;
use self::seen::{Memory, Trouble, UnsealFacts};
use self::step::Step;
use crate::envelope::{Keys, Split};
use crate::fault::{FaultHook, points};
use crate::last_unsealed::UnsealLog;
use crate::stored::KeyRing;

/// The free disk space required to initialise a server. Initialisation needs only 4 MB, but the first write that does
/// not fit breaks the server.
pub const LEAST_FREE_BYTES: u64 = 100 << 20;

/// How long to wait for the server to unseal before submitting the shares again. A joining server takes about a second,
/// but the leader's back-off for a server that was absent is up to 10.24 s. Shares that arrive just as the join completes
/// deadlock the server in "waiting for raft retry join process to complete".
const GIVEN_LASTS: SignedDuration = SignedDuration::from_secs(20);
/// How long a server may stay uninitialised while the cluster is up. A server that can join does so within seconds.
const JOIN_LASTS: SignedDuration = SignedDuration::from_secs(30);
/// The interval between join requests. After a successful one, the server is about to be unsealed.
const JOIN_AGAIN: SignedDuration = SignedDuration::from_secs(5);
/// How often to check that an unsealed server is still a raft member, and how long the leader must report that it is
/// not before it is replaced.
const MEMBER_POLL_INTERVAL: SignedDuration = SignedDuration::from_secs(10);
const OUTSIDE_LASTS: SignedDuration = SignedDuration::from_secs(10);
/// How long a server must report itself as removed before it is replaced.
const REMOVED_LASTS: SignedDuration = SignedDuration::from_secs(30);
/// The delay before retrying rejected keys. It leaves time to restart or replace the server.
const REFUSED_RETRY: SignedDuration = SignedDuration::from_secs(30);
/// The maximum number of observations per decision. There are six kinds, and each is requested at most once.
const MOST_LOOKS: usize = 6;

/// The server that an unsealer manages, and its cluster's settings.
#[derive(Debug, Clone)]
pub struct Subject {
    /// The cluster's name.
    pub cluster: ClusterName,
    /// The name of the managed server.
    pub server: ServerName,
    /// How the unseal key is split when the cluster is initialised.
    pub split: Split,
    /// The server software.
    pub software: Software,
    /// The CA of the server certificates, as PEM.
    pub authority: String,
    /// The storage bucket that all servers share, if they do not use raft.
    pub bucket: Option<String>,
}

/// The external dependencies of an unsealer.
pub struct Ports {
    /// The API of the managed server.
    pub own: Arc<dyn Server>,
    /// The other servers of the cluster; asked only before initialising and wiping.
    pub peers: BTreeMap<ServerName, Arc<dyn Server>>,
    /// The host that runs the server.
    pub host: Arc<dyn Host>,
    /// The records on the server's volume.
    pub volume: Arc<dyn Volume>,
    /// The key store.
    pub store: Arc<dyn KeyStore>,
    /// The key encryption backend.
    pub encryption: Arc<dyn KeyEncryption>,
    /// Randomness for ids and data keys.
    pub random: Arc<dyn Random>,
    /// Cluster access as Vaultyard's own identity, for replacing a server with foreign data.
    pub operator: Option<Arc<dyn Operator>>,
    /// The log of each server's last unseal.
    pub log: Option<UnsealLog>,
    /// The fault injection hook.
    pub faults: Arc<dyn FaultHook>,
}

/// The outcome of one round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsealOutcome {
    /// The step that was performed, if any.
    pub did: Option<Step>,
    /// Why the unsealer is blocked or the step failed; `None` otherwise.
    pub held: Option<Reason>,
    /// How long to wait before the next round. If the server's process changes, call the unsealer at once so that it
    /// unseals without delay.
    pub next: Duration,
}

/// The secrets that this process holds. Their metadata is in [`Memory`].
#[derive(Default)]
struct Secrets {
    answer: Option<HeldAnswer>,
    keys: Option<Arc<KeyRing>>,
}

struct HeldAnswer {
    keys: Keys,
    /// The encrypted init response, which is written unchanged to both the volume and the store.
    envelope: Option<Vec<u8>>,
}

/// The unsealer of one server. One task owns it and calls [`reconcile`](Self::reconcile) in a loop.
pub struct Unsealer {
    subject: Subject,
    ports: Ports,
    memory: Memory,
    secrets: Secrets,
    /// The process ID and progress meter of the server while it is unresponsive.
    meter: Option<(u32, Meter)>,
    failures: u32,
    last: Option<Reason>,
    paused: bool,
}

impl Unsealer {
    /// Creates an unsealer with no prior state.
    pub fn new(subject: Subject, ports: Ports) -> Self {
        let (memory, secrets) = (Memory::default(), Secrets::default());
        Self {
            subject,
            ports,
            memory,
            secrets,
            meter: None,
            failures: 0,
            last: None,
            paused: false,
        }
    }

    /// Drops the cached shares, so that they are read from the store again. A pending init response is kept.
    pub fn forget_shares(&mut self) {
        if self.secrets.answer.is_none() {
            (self.memory, self.secrets) = Default::default();
        }
    }

    /// Sets whether automation is paused. The server is then unsealed as usual, but never restarted or wiped.
    pub fn set_paused(&mut self, paused: bool) {
        self.paused = paused;
    }

    /// Observes, decides and executes at most one step.
    ///
    /// Not cancel-safe: if the future is dropped during initialisation, the response is lost and the server must be
    /// wiped.
    pub async fn reconcile(&mut self, now: Timestamp) -> UnsealOutcome {
        let own = self.observe_own(now).await;
        let decision = self.decide(own, now).await;
        let decision = if self.paused { decision.during_pause() } else { decision };
        let round = match decision {
            Decision::Do(step) => self.perform(step, now).await,
            Decision::Hold(reason) => {
                UnsealOutcome { did: None, next: self.pace(&reason, now), held: Some(reason) }
            }
            Decision::Rest | Decision::Look(_) => {
                UnsealOutcome { did: None, held: None, next: pace::REST }
            }
        };
        self.log_if_blocked(&round);
        round
    }

    async fn decide(&mut self, own: seen::Own, now: Timestamp) -> Decision {
        let mut seen = UnsealFacts {
            server: self.subject.server.clone(),
            now,
            kind: self.kind(),
            bucket: self.subject.bucket.clone(),
            own,
            memory: self.memory.clone(),
            volume: None,
            store: None,
            peers: None,
            leader: None,
            free: None,
            membership: None,
        };
        let decided = self.look_and_decide(&mut seen, now).await;
        let done = decided == Decision::Rest && seen.membership.is_some();
        if let Some(looked) = self.memory.member_looked.as_mut().filter(|_| done) {
            *looked = now;
        }
        decided
    }

    async fn look_and_decide(&mut self, seen: &mut UnsealFacts, now: Timestamp) -> Decision {
        for _ in 0..MOST_LOOKS {
            match decide(seen) {
                Decision::Look(Look::Volume) => seen.volume = Some(self.observe_volume().await),
                Decision::Look(Look::Store) => seen.store = Some(self.observe_store().await),
                Decision::Look(Look::Peers) => seen.peers = Some(self.observe_peers().await),
                Decision::Look(Look::Leader) => seen.leader = Some(self.observe_leader().await),
                Decision::Look(Look::Free) => seen.free = Some(self.observe_free()),
                Decision::Look(Look::Membership) => {
                    let membership = self.observe_membership().await;
                    self.note_membership(&membership, now);
                    seen.membership = Some(membership);
                }
                decided => return decided,
            }
            // An observation may have loaded keys into memory or discarded them.
            seen.memory = self.memory.clone();
        }
        decide(seen)
    }

    async fn perform(&mut self, step: Step, now: Timestamp) -> UnsealOutcome {
        let [before, after] = points("keys", step.name());
        self.ports.faults.reached(&before);
        let done = self.execute(&step, now).await;
        self.ports.faults.reached(&after);
        match done {
            Ok(()) => {
                self.failures = 0;
                info!(server = %self.subject.server, step = step.name(), "done");
                UnsealOutcome { did: Some(step), held: None, next: Duration::ZERO }
            }
            Err(trouble) => {
                self.failures += 1;
                let what =
                    Trouble { text: format!("{}: {}", step.name(), trouble.text), ..trouble };
                let next = pace::after_failures(self.failures, what.passes);
                UnsealOutcome { did: None, held: Some(Reason::from(&what)), next }
            }
        }
    }

    /// Logs the reason for being blocked when it changes.
    fn log_if_blocked(&mut self, round: &UnsealOutcome) {
        if round.held != self.last {
            match &round.held {
                Some(reason @ Reason::Stuck(_)) => warn!(server = %self.subject.server, "{reason}"),
                Some(reason) => info!(server = %self.subject.server, "{reason}"),
                None => {}
            }
            self.last.clone_from(&round.held);
        }
    }
}
