//! Updates the servers to match the document, one at a time.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tracing::{info, warn};
use vaultyard_model::ServerName;
use vaultyard_model::duration::Short;
use vaultyard_model::observed::{Observed, ServerSeen, State};
use vaultyard_model::port::host::HostError;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::port::rollout::{Rollout, RolloutPosition};
use vaultyard_plan::holds::Holds;
use vaultyard_plan::rollout::{self, Next, Wanted};

/// How long a rollout may be held after it has replaced a server. After that the change is presumed faulty, and the
/// rollout freezes until an operator resumes it.
const TIMEOUT: Duration = Duration::from_secs(300);
/// The poll interval while idle.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// The poll interval while the rollout is held.
const BUSY: Duration = Duration::from_millis(25);
/// The retry delay.
const AGAIN: Duration = Duration::from_secs(5);
/// The number of observations after a change that guarantees that one started after it.
const LOOKS: u32 = 2;

/// The rollout reconciler.
pub struct Roller {
    port: Arc<dyn Rollout>,
    observed: watch::Receiver<Option<Observed>>,
    holds: watch::Receiver<Holds>,
    /// The time of the last observation seen here.
    looked: Duration,
    /// The number of observations still to skip.
    blind: u32,
    /// When there was last a capable leader, or a server was changed after that.
    led: Option<Duration>,
    /// The initial state, until the first round.
    begins: Begins,
    /// The rollout in progress.
    way: Option<ActiveRollout>,
    /// The last error.
    failed: Option<String>,
}

/// The initial state of a [`Roller`].
enum Begins {
    /// No rollout is in progress.
    Fresh,
    /// A previous instance started a rollout.
    Within,
    /// A previous instance froze a rollout, for this reason.
    Frozen(String),
}

/// A rollout in progress.
struct ActiveRollout {
    towards: RolloutPosition,
    /// When the current hold started.
    held: Option<Duration>,
    /// Why it is frozen.
    frozen: Option<String>,
}

impl Roller {
    /// Creates the reconciler for the servers behind `port`.
    pub fn new(port: Arc<dyn Rollout>, observed: watch::Receiver<Option<Observed>>) -> Self {
        let (looked, blind) = (Duration::ZERO, 0);
        let (led, begins) = (None, Begins::Fresh);
        let holds = watch::channel(Holds::default()).1;
        Self { port, observed, holds, looked, blind, led, begins, way: None, failed: None }
    }

    /// Suspends the rollout while the cluster is sealed or paused.
    #[must_use]
    pub fn with_holds(self, holds: watch::Receiver<Holds>) -> Self {
        Self { holds, ..self }
    }

    /// Resumes a rollout in progress. The servers that it already changed must still become healthy.
    #[must_use]
    pub fn resuming(self) -> Self {
        Self { begins: Begins::Within, ..self }
    }

    /// Takes over a frozen rollout, which stays frozen until an operator resumes it.
    #[must_use]
    pub fn frozen(self, why: String) -> Self {
        Self { begins: Begins::Frozen(why), ..self }
    }

    async fn advance(&mut self, now: Timestamp) -> Result<ReconcileOutcome, HostError> {
        let position = self.port.position().await?;
        let seen = self.look();
        for server in seen.iter().flat_map(|seen| well(seen, &position)) {
            self.port.note_well(server).await?;
        }
        match std::mem::replace(&mut self.begins, Begins::Fresh) {
            Begins::Fresh => {}
            Begins::Within => self.way = Some(ActiveRollout::towards(position.clone())),
            Begins::Frozen(why) => {
                self.way = Some(ActiveRollout {
                    frozen: Some(why),
                    ..ActiveRollout::towards(position.clone())
                });
            }
        }
        let left = Left::from_position(&position, seen.as_ref());
        if left.is_nothing() && self.way.is_none() {
            return Ok(ReconcileOutcome { did: None, waiting: None, next: IDLE_INTERVAL });
        }
        // A new `apply` or a newly stale server starts a new rollout.
        self.way.take_if(|way| way.is_other(&position));
        let frozen = self.why_frozen();
        let suspended = self.holds.borrow().why_suspended(now);
        if let Some(why) = suspended {
            // The time of a hold counts towards no timeout.
            self.led = None;
            self.way.iter_mut().for_each(|way| way.held = None);
            let waits = ReconcileOutcome { next: IDLE_INTERVAL, ..left.waits(&why) };
            return Ok(frozen.map_or(waits, stays_frozen));
        }
        let Some(seen) = seen else {
            return Ok(frozen.map_or_else(|| left.waits("checking the servers"), stays_frozen));
        };
        let wanted = Wanted {
            version: &position.version,
            servers: &position.servers,
            stale: &position.stale,
            snapshot: position.snapshot,
            unfit: &position.unfit,
            leaderless: self.leaderless(&seen, &position),
            blocking_error: position.blocking_error.as_deref(),
        };
        if let Some(frozen) = frozen {
            if left.is_nothing() && rollout::settled(&seen, &position.version).is_ok() {
                info!("the cause of the frozen rollout is resolved");
                self.way = None;
                return Ok(ReconcileOutcome { did: None, waiting: None, next: IDLE_INTERVAL });
            }
            if let Some(server) = rollout::heir(&seen, wanted) {
                info!(%server, "replacing the server despite the frozen rollout: no other can become leader");
                let replaced = self.port.replace(server, false, &position.version).await;
                self.observe_again();
                replaced?;
            }
            return Ok(stays_frozen(frozen));
        }
        let next = rollout::next(&seen, wanted);
        if !matches!(next, Next::Held(_) | Next::Done) {
            // A later hold gets its own timeout.
            self.way.iter_mut().for_each(|way| way.held = None);
        }
        match next {
            Next::Done => match rollout::settled(&seen, &position.version) {
                Ok(()) => {
                    info!(version = %position.version, "every server matches the document");
                    self.way = None;
                    Ok(ReconcileOutcome { did: None, waiting: None, next: IDLE_INTERVAL })
                }
                Err(held) => Ok(self.held(&position, left, &held.to_string(), &seen)),
            },
            Next::Snapshot => {
                info!(version = %position.version, "taking a snapshot before changing servers");
                self.port.take_snapshot().await?;
                Ok(left.did("take-snapshot", "the snapshot was taken"))
            }
            Next::Replace { server, leads } => {
                info!(%server, leads, version = %position.version, "replacing the server");
                let replaced = self.port.replace(server, leads, &position.version).await;
                self.changed(position, replaced)?;
                Ok(left.did("replace", &format!("{server} is restarting")))
            }
            Next::Add { server } => {
                info!(%server, "adding the server");
                let added = self.port.add(&server).await;
                self.changed(position, added)?;
                Ok(left.did("add", &format!("{server} is starting")))
            }
            Next::Remove { server } => {
                info!(%server, "removing the server permanently");
                let removed = self.port.remove(server).await;
                self.changed(position, removed)?;
                Ok(left.did("remove", &format!("{server} was removed")))
            }
            Next::Held(held) => Ok(self.held(&position, left, &held.to_string(), &seen)),
        }
    }

    /// Records an attempt to change a server. Observations that finished during it are stale.
    fn changed(
        &mut self,
        towards: RolloutPosition,
        how: Result<(), HostError>,
    ) -> Result<(), HostError> {
        self.observe_again();
        how?;
        self.way = Some(ActiveRollout::towards(towards));
        Ok(())
    }

    /// Skips observations that started before now.
    fn observe_again(&mut self) {
        self.look();
        (self.blind, self.led) = (LOOKS, None);
    }

    /// Returns how long there has been no capable leader.
    fn leaderless(&mut self, seen: &Observed, position: &RolloutPosition) -> Duration {
        let is_led = seen.leader().is_some_and(|leader| !position.unfit.contains(leader));
        let since = self.led.filter(|_| !is_led).unwrap_or(seen.uptime);
        self.led = Some(since);
        seen.uptime.saturating_sub(since)
    }

    /// Returns why the rollout is frozen, if it is.
    fn why_frozen(&self) -> Option<String> {
        match &self.begins {
            Begins::Frozen(why) => Some(why.clone()),
            _ => self.way.as_ref()?.frozen.clone(),
        }
    }

    /// Waits for a hold to clear. The wait times out once any instance has replaced a server.
    fn held(
        &mut self,
        position: &RolloutPosition,
        left: Left,
        why: &str,
        seen: &Observed,
    ) -> ReconcileOutcome {
        let begun = !position.stale.is_empty() && position.stale.len() < seen.servers.len();
        if self.way.is_none() && begun {
            self.way = Some(ActiveRollout::towards(position.clone()));
        }
        match self.way.as_mut().and_then(|way| way.hold(why, seen.uptime)) {
            Some(frozen) => stays_frozen(frozen),
            None => left.waits(why),
        }
    }

    /// Returns the latest observation, if it started after the last change.
    fn look(&mut self) -> Option<Observed> {
        let seen = self.observed.borrow_and_update().clone()?;
        if seen.uptime > self.looked {
            self.looked = seen.uptime;
            self.blind = self.blind.saturating_sub(1);
        }
        (self.blind == 0).then_some(seen)
    }
}

impl ActiveRollout {
    fn towards(towards: RolloutPosition) -> Self {
        Self { towards, held: None, frozen: None }
    }

    /// Returns whether `position` describes a different rollout.
    fn is_other(&self, position: &RolloutPosition) -> bool {
        let known = |server| self.towards.stale.contains_key(server);
        self.towards.generation != position.generation || !position.stale.keys().all(known)
    }

    /// Records a hold. Freezes the rollout and returns the reason if the hold has timed out.
    fn hold(&mut self, reason: &str, now: Duration) -> Option<String> {
        let since = *self.held.get_or_insert(now);
        if now.saturating_sub(since) >= TIMEOUT {
            let lasted = Short(TIMEOUT);
            let frozen = format!(
                "the rollout is frozen and changes no more servers: after {lasted}, {reason}; \
                 run `vaultyard apply` to resume it"
            );
            warn!("{frozen}");
            self.frozen = Some(frozen);
        }
        self.frozen.clone()
    }
}

#[async_trait]
impl Reconciler for Roller {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let failed = match self.advance(now).await {
            Ok(round) => {
                self.failed = None;
                return round;
            }
            Err(error) => format!("cannot continue the rollout: {error}"),
        };
        if self.failed.as_ref() != Some(&failed) {
            warn!("{failed}");
        }
        self.failed = Some(failed.clone());
        // A frozen rollout stays frozen despite other errors.
        let waiting = match self.why_frozen() {
            Some(why) => Waiting { reason: why, stuck: true },
            None => Waiting { reason: failed, stuck: false },
        };
        ReconcileOutcome { did: None, waiting: Some(waiting), next: AGAIN }
    }
}

/// Returns the unsealed servers that match the document.
fn well<'a>(
    seen: &'a Observed,
    position: &'a RolloutPosition,
) -> impl Iterator<Item = &'a ServerName> + 'a {
    let unsealed = |seen: &ServerSeen| seen.state().is_some_and(State::is_unsealed);
    let well =
        seen.servers.iter().filter(move |(_, seen)| unsealed(seen)).map(|(server, _)| server);
    well.filter(|server| !position.stale.contains_key(*server))
}

fn stays_frozen(why: String) -> ReconcileOutcome {
    ReconcileOutcome {
        did: None,
        waiting: Some(Waiting { reason: why, stuck: true }),
        next: IDLE_INTERVAL,
    }
}

/// The numbers of servers that remain to be changed.
#[derive(Clone, Copy)]
struct Left {
    /// Servers to replace.
    stale: usize,
    /// Servers to add.
    missing: usize,
    /// Servers to remove.
    unwanted: usize,
}

impl Left {
    fn from_position(position: &RolloutPosition, seen: Option<&Observed>) -> Self {
        let stale = position.stale.len();
        // The current servers are unknown until they are observed.
        let Some(seen) = seen else { return Self { stale, missing: 0, unwanted: 0 } };
        let not_wanted = |server: &&ServerName| !position.servers.contains(*server);
        let members = seen.peers.iter().flatten().map(|peer| &peer.server);
        let all: BTreeSet<_> = seen.servers.keys().chain(members).filter(not_wanted).collect();
        let missing = position.servers.iter().filter(|it| !seen.servers.contains_key(*it)).count();
        Self { stale, missing, unwanted: all.len() }
    }

    fn is_nothing(self) -> bool {
        self.stale + self.missing + self.unwanted == 0
    }

    fn on_the_way(self, what: &str) -> Waiting {
        let count = |count: usize, what: &str| match count {
            0 => None,
            1 => Some(format!("1 server is still to be {what}")),
            some => Some(format!("{some} servers are still to be {what}")),
        };
        let parts = [
            count(self.unwanted, "removed"),
            count(self.stale, "replaced"),
            count(self.missing, "added"),
        ];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        let left = match parts.is_empty() {
            true => "every server was changed".to_owned(),
            false => parts.join(", "),
        };
        Waiting { reason: format!("{left}; {what}"), stuck: false }
    }

    fn waits(self, what: &str) -> ReconcileOutcome {
        ReconcileOutcome { did: None, waiting: Some(self.on_the_way(what)), next: BUSY }
    }

    fn did(self, step: &'static str, what: &str) -> ReconcileOutcome {
        ReconcileOutcome {
            did: Some(step),
            waiting: Some(self.on_the_way(what)),
            next: Duration::ZERO,
        }
    }
}

#[cfg(test)]
mod tests;
