//! Reconciles the plugin catalog and mounts with `spec.servers.plugins`. Only the leader runs plugins for mounts, but
//! any server may be the next leader, so nothing changes until every server has the binaries.

mod pause;
mod steps;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tokio::time::Instant;
use vaultyard_model::ServerName;
use vaultyard_model::access::Identity;
use vaultyard_model::cluster::Plugin;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_plan::holds::Holds;
use vaultyard_plan::plugins::Step;
use vaultyard_vault::{Authorised, Client};

use self::pause::Pauses;
pub use self::steps::{PluginError, observe};
use super::Ports;

/// The poll interval for the [`Situation`], which needs no request.
const QUICK_POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The interval between checks for added or removed mounts.
const POLL_INTERVAL: Duration = Duration::from_secs(60);
const AGAIN: Duration = Duration::from_secs(1);
/// The number of consecutive failures that is too high to be caused by a leader election.
const TRIES: u32 = 30;
const LOGIN: Duration = Duration::from_secs(5);
/// The longest time that requests are held for reloads.
const LONGEST_PAUSE: Duration = Duration::from_secs(10);
/// How long requests in flight can delay a reload.
pub const IN_FLIGHT: Duration = Duration::from_secs(2);

/// Holds clients' requests in the proxies until it is dropped.
pub type Held = Box<dyn Send + Sync>;

/// The reconciler's inputs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Situation {
    /// The plugins in the document.
    pub declared: Vec<Plugin>,
    /// The leader; `None` if there is none, or another instance is responsible for it.
    pub leader: Option<ServerName>,
    /// Whether every server matches the document.
    pub rolled_out: bool,
}

/// The target that runs the servers.
#[async_trait]
pub trait Site: Send + Sync {
    /// Returns the current inputs, or `None` if the cluster has never had a plugin.
    fn situation(&self) -> Option<Situation>;

    /// Returns a client for this server that presents the administrator's certificate.
    fn administrator(&self, server: &ServerName) -> Option<Arc<Client>>;

    /// Makes the proxies hold new requests, and waits for those in flight.
    async fn hold_requests(&self) -> Held;
}

/// The reconciler for plugins.
pub(super) struct PluginReconciler {
    site: Arc<dyn Site>,
    longest_pause: Duration,
    holds: watch::Receiver<Holds>,
    /// Why the catalog and the mounts are left unchanged.
    paused: Option<String>,
    /// The inputs of the last check, and when the next is due.
    looked: Option<(Situation, Instant)>,
    waiting: Option<Waiting>,
    found: Option<String>,
    failures: u32,
    /// Errors of plugins that failed at a mount under this leader, by file. Each retry would disrupt clients.
    given_up: BTreeMap<String, String>,
}

pub(super) fn build(ports: &Ports) -> (PluginReconciler, watch::Receiver<u64>) {
    let (site, given_up) = (ports.plugins.clone(), BTreeMap::new());
    let reconciler = PluginReconciler {
        site,
        // The proxies fail a request that has waited for `hold`.
        longest_pause: LONGEST_PAUSE.min(ports.cluster.ingress.proxy.hold / 2),
        holds: ports.holds.clone(),
        paused: None,
        looked: None,
        waiting: None,
        found: None,
        failures: 0,
        given_up,
    };
    (reconciler, ports.generation.clone())
}

impl PluginReconciler {
    /// Reconciles against the leader, and returns the delay until the next check.
    async fn look(&mut self, now: &Situation) -> Duration {
        let same_leader = self.looked.as_ref().is_some_and(|(then, _)| then.leader == now.leader);
        self.given_up
            .retain(|file, _| same_leader && now.declared.iter().any(|it| it.file() == *file));
        let Some(client) = now.leader.as_ref().and_then(|it| self.site.administrator(it)) else {
            self.waiting =
                now.declared.first().and(waits("the leader's plugins have not been checked yet"));
            return POLL_INTERVAL;
        };
        let kept = async {
            let login = client.log_in(Identity::Administrator.as_str(), LOGIN).await?;
            let leader = client.with_token(&login.token);
            leader.revoke_after(self.keep(leader, now)).await
        };
        match kept.await {
            Ok(waiting) => (self.waiting, self.failures) = (waiting, 0),
            Err(error) => {
                self.failures += 1;
                self.waiting =
                    Some(Waiting { reason: error.to_string(), stuck: self.failures >= TRIES });
            }
        }
        if (1..TRIES).contains(&self.failures) { AGAIN } else { POLL_INTERVAL }
    }

    async fn keep(
        &mut self,
        leader: Authorised<'_>,
        now: &Situation,
    ) -> Result<Option<Waiting>, PluginError> {
        let mut failed = self.given_up.clone();
        // The last pass confirms that nothing is left to do.
        for _ in 0..3 {
            let seen = match observe(leader).await {
                // Only catalog cleanup remains, which can wait while a namespace is sealed.
                Err(PluginError::Mounts(_)) if now.declared.is_empty() => return Ok(None),
                seen => seen?,
            };
            let mut due = seen.steps(&now.declared);
            due.retain(
                |step| !matches!(step, Step::Deliver(it) if failed.contains_key(&it.plugin.file())),
            );
            if due.is_empty() {
                self.found = seen.summary(&now.declared);
                return Ok(failed
                    .into_values()
                    .next()
                    .map(|reason| Waiting { reason, stuck: true }));
            }
            if let Some(why) = &self.paused {
                return Ok(waits(why));
            }
            if !now.rolled_out {
                return Ok(waits(
                    "waiting until every server has the plugins before registering them",
                ));
            }
            for step in due {
                let pauses = Pauses::new(&*self.site, self.longest_pause);
                let Some(refusal) = steps::execute(leader, &step, pauses).await? else { continue };
                if refusal.at_mount {
                    self.given_up.insert(refusal.file.clone(), refusal.why.clone());
                }
                failed.insert(refusal.file, refusal.why);
            }
        }
        Err(PluginError::Undone)
    }
}

fn waits(reason: &str) -> Option<Waiting> {
    Some(Waiting { reason: reason.to_owned(), stuck: false })
}

#[async_trait]
impl Reconciler for PluginReconciler {
    async fn reconcile(&mut self, time: Timestamp) -> ReconcileOutcome {
        // Adding the first plugin changes the document, which wakes this reconciler, or replaces the pod.
        let Some(now) = self.site.situation() else {
            return ReconcileOutcome { did: None, waiting: None, next: POLL_INTERVAL };
        };
        let paused = self.holds.borrow().why_paused(time);
        let is_due = |(then, due): &(Situation, Instant)| *then != now || *due <= Instant::now();
        if paused != self.paused || self.looked.as_ref().is_none_or(is_due) {
            self.paused = paused;
            let pause = self.look(&now).await;
            self.looked = Some((now, Instant::now() + pause));
        }
        ReconcileOutcome { did: None, waiting: self.waiting.clone(), next: QUICK_POLL_INTERVAL }
    }

    fn found(&self) -> Option<String> {
        self.found.clone()
    }
}
