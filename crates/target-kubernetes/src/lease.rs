//! Leader election through a Lease.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{Stream, StreamExt};
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::sync::watch::{self, Receiver, Sender};
use tokio::time::{Instant, sleep, timeout_at};
use tracing::{info, warn};
use vaultyard_model::port::clock::Clock;

use crate::backoff::Backoff;
use crate::client::Api;
use crate::error::{ApiError, Reason};
use crate::object::Apply;
use crate::reference::Reference;

mod decide;
mod note;
mod pulse;

pub use note::{blocking_error, reconcilers};
pub use pulse::{DOUBTFUL, Pulse, is_doubtful, last_sign, pulse};

use decide::{Decision, ObservedLease, Record, decide};

/// The lease duration. Including watch latency, another candidate takes over within 15 s of the leader's death.
const LASTS: Duration = Duration::from_secs(13);
/// How often the leader renews the Lease.
const RENEW_EVERY: Duration = Duration::from_secs(4);
/// How long after its last renewal the leader steps down, well before others may take over.
const GIVE_UP: Duration = Duration::from_secs(9);
/// The timeout for releasing the Lease at shutdown.
const RELEASE: Duration = Duration::from_secs(2);

/// A candidate in an election.
pub struct Candidate {
    /// The unique identity, which is the pod's name.
    pub identity: String,
    /// The labels for creating the Lease.
    pub labels: BTreeMap<String, String>,
    /// The leader's blocking error, published with each renewal.
    pub blocking_error: Receiver<Option<String>>,
    /// The state of its reconcilers as JSON, published with each renewal.
    pub reconcilers: Receiver<Option<String>>,
}

/// One candidate's part in an election.
pub struct Election {
    api: Api,
    lease: Reference,
    candidate: Candidate,
    clock: Arc<dyn Clock>,
    leads: Sender<bool>,
}

impl Election {
    /// Creates the election, and a receiver that reports whether this candidate is the leader.
    pub fn new(
        api: Api,
        lease: Reference,
        candidate: Candidate,
        clock: Arc<dyn Clock>,
    ) -> (Self, Receiver<bool>) {
        let (leads, led) = watch::channel(false);
        (Self { api, lease, candidate, clock, leads }, led)
    }

    fn identity(&self) -> &str {
        &self.candidate.identity
    }

    /// Acquires and renews the Lease until `stop`, then releases it so that another candidate takes over immediately.
    /// The caller must stop the leader's work first.
    ///
    /// Requires the `list`, `watch`, `get`, `create` and `patch` permissions on the named Lease.
    pub async fn run(self, stop: impl Future<Output = ()> + Send) {
        let mut stop = pin!(stop);
        loop {
            let held = tokio::select! {
                () = &mut stop => return,
                held = self.wait_for_turn() => held,
            };
            info!(lease = %self.lease, identity = self.identity(), "became the leader");
            self.leads.send_replace(true);
            let mut held = held;
            tokio::select! {
                () = &mut stop => {
                    self.leads.send_replace(false);
                    self.release(&held).await;
                    return;
                }
                () = self.keep(&mut held) => {}
            }
            self.leads.send_replace(false);
            warn!(lease = %self.lease, identity = self.identity(), "lost leadership");
        }
    }

    /// Waits until this candidate has acquired the Lease.
    async fn wait_for_turn(&self) -> HeldLease {
        let mut changes = pin!(crate::watch::watch(self.api.clone(), self.lease.clone()));
        let mut backoff = Backoff::default();
        let mut seen = self.next(&mut changes).await;
        loop {
            let decision = decide(seen.as_ref(), self.identity(), Instant::now().into_std());
            if let Decision::Wait(time) = decision {
                tokio::select! {
                    next = self.next(&mut changes) => seen = next,
                    () = sleep(time) => {}
                }
                continue;
            }
            match self.claim(seen.as_ref().map(|seen| &seen.record)).await {
                Ok(held) => return held,
                // Another candidate won. Wait for the watch to report it.
                Err(error) if error.is_conflict() => seen = self.next(&mut changes).await,
                Err(error) => {
                    warn!("{error}");
                    tokio::select! {
                        next = self.next(&mut changes) => seen = next,
                        () = sleep(backoff.after(Some(&error))) => {}
                    }
                }
            }
        }
    }

    async fn next<S>(&self, changes: &mut std::pin::Pin<&mut S>) -> Option<ObservedLease>
    where
        S: Stream<Item = Result<Option<Value>, ApiError>>,
    {
        loop {
            match changes.next().await {
                Some(Ok(lease)) => {
                    let since = Instant::now().into_std();
                    return lease
                        .map(|lease| ObservedLease { record: Record::read(&lease), since });
                }
                Some(Err(error)) => warn!("{error}"),
                // The stream never ends.
                None => std::future::pending().await,
            }
        }
    }

    async fn claim(&self, before: Option<&Record>) -> Result<HeldLease, ApiError> {
        let last_sign = Instant::now();
        let now = self.clock.now();
        let lease = match before {
            Some(before) => {
                let blocking_error = self.candidate.blocking_error.borrow().clone();
                let mut patch = decide::claim(before, self.identity(), LASTS, now);
                let reconcilers = self.candidate.reconcilers.borrow().clone();
                patch["metadata"]["annotations"] =
                    json!({note::BLOCKING_ERROR: blocking_error, note::RECONCILERS: reconcilers});
                self.patch(&patch).await?
            }
            None => self.create(now).await?,
        };
        Ok(HeldLease { record: Record::read(&lease), last_sign })
    }

    async fn create(&self, now: Timestamp) -> Result<Value, ApiError> {
        let kind = self.lease.kind();
        let spec = decide::claim(&Record::default(), self.identity(), LASTS, now)["spec"].take();
        let body = json!({
            "apiVersion": kind.api_version,
            "kind": kind.kind,
            "metadata": {"name": self.lease.name(), "labels": self.candidate.labels},
            "spec": spec,
        });
        let apply = Apply { manager: self.identity(), force: false, dry_run: false };
        let answer = self.api.apply_patch(&self.lease, &apply, &body).await?;
        if answer.created {
            return Ok(answer.body);
        }
        let message = "another candidate created it first".to_owned();
        let reason = Reason::Conflict { message, fields: Vec::new() };
        Err(ApiError { act: format!("create {}", self.lease), reason })
    }

    async fn patch(&self, patch: &Value) -> Result<Value, ApiError> {
        self.api.merge(&self.lease, "", self.identity(), patch).await
    }

    /// Renews the Lease until it is lost or cannot be confirmed in time.
    async fn keep(&self, held: &mut HeldLease) {
        let mut wait = RENEW_EVERY;
        let mut backoff = Backoff::default();
        loop {
            let end = held.last_sign + GIVE_UP;
            if timeout_at(end, sleep(wait)).await.is_err() {
                return;
            }
            let Ok(renewed) = timeout_at(end, self.renew(&held.record)).await else { return };
            match renewed {
                Ok(Some(renewed)) => {
                    *held = renewed;
                    wait = RENEW_EVERY;
                    backoff.reset();
                }
                Ok(None) => return,
                Err(error) => {
                    warn!("{error}");
                    wait = backoff.after(Some(&error)).min(RENEW_EVERY);
                }
            }
        }
    }

    /// Renews the Lease once. Returns `None` if it has been lost.
    async fn renew(&self, record: &Record) -> Result<Option<HeldLease>, ApiError> {
        match self.claim(Some(record)).await {
            Err(error) if error.is_conflict() || error.is_not_found() => {}
            other => return other.map(Some),
        }
        match self.still_held().await? {
            Some(now) => self.claim(Some(&now)).await.map(Some),
            None => Ok(None),
        }
    }

    /// Reads the Lease, or returns `None` if it has another holder or was deleted. Other changes do not affect
    /// leadership.
    async fn still_held(&self) -> Result<Option<Record>, ApiError> {
        let now = self.api.get(&self.lease).await?.map(|lease| Record::read(&lease));
        Ok(now.filter(|now| now.holder == self.identity()))
    }

    async fn release(&self, held: &HeldLease) {
        match tokio::time::timeout(RELEASE, self.give_back(&held.record)).await {
            Ok(Ok(())) => {
                info!(lease = %self.lease, identity = self.identity(), "released the Lease")
            }
            Ok(Err(error)) => warn!("{error}"),
            Err(_) => warn!("timed out releasing the Lease; it will expire"),
        }
    }

    async fn give_back(&self, record: &Record) -> Result<(), ApiError> {
        match self.patch(&decide::release(record)).await {
            Err(error) if error.is_conflict() => {}
            other => return other.map(drop),
        }
        match self.still_held().await? {
            Some(now) => self.patch(&decide::release(&now)).await.map(drop),
            None => Ok(()),
        }
    }
}

struct HeldLease {
    record: Record,
    /// When the last successful renewal was sent.
    last_sign: Instant,
}
