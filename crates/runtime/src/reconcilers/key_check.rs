//! Periodically checks that the keys are still stored and can be decrypted. Unsealed servers do not need them, so a
//! loss would otherwise go unnoticed until a server restarts.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use tokio::sync::watch;
use tokio::time::timeout;
use tracing::warn;
use vaultyard_keys::envelope::Header;
use vaultyard_keys::{probe, stored};
use vaultyard_model::observed::Observed;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::{ClusterName, ServerName};

use super::{Ports, never};
use crate::system::SystemRandom;

/// The check intervals while healthy and while failing. A check costs four API server requests, or three store
/// requests and two possibly billed KMS requests.
const CHECK_INTERVAL: SignedDuration = SignedDuration::from_secs(600);
const RETRY_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
/// The interval between polls for a due check.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout of one check.
const DEADLINE: Duration = Duration::from_secs(30);

/// The [`Ports`] that [`KeyCheck`] uses.
struct Parts {
    cluster: ClusterName,
    store: Arc<dyn KeyStore>,
    encryption: Arc<dyn KeyEncryption>,
    server: Option<ServerName>,
    observed: watch::Receiver<Option<Observed>>,
}

/// The reconciler that checks the stored keys.
pub(super) struct KeyCheck {
    parts: Parts,
    checked_at: Option<Timestamp>,
    /// The header of the keys; `None` until they are loaded.
    keys: Option<Header>,
    /// Why a restarted server would stay sealed.
    problem: Option<String>,
}

pub(super) fn build(ports: &Ports) -> (KeyCheck, watch::Receiver<()>) {
    let Ports { cluster, store, encryption, server, observed, .. } = ports.clone();
    (KeyCheck::new(Parts { cluster: cluster.name, store, encryption, server, observed }), never())
}

impl KeyCheck {
    fn new(parts: Parts) -> Self {
        Self { parts, checked_at: None, keys: None, problem: None }
    }

    fn is_due(&self, now: Timestamp) -> bool {
        let pause = if self.problem.is_some() { RETRY_INTERVAL } else { CHECK_INTERVAL };
        self.checked_at.is_none_or(|checked_at| now.duration_since(checked_at).abs() >= pause)
    }

    /// Returns a permanent problem with the keys. A temporary store or KMS outage does not count.
    async fn check(&mut self) -> Option<String> {
        let Self { parts: Parts { cluster, store, encryption, .. }, keys, .. } = self;
        let check = async {
            let loaded = match keys.as_ref() {
                Some(known) => stored::load_again(cluster, known, &**store, &**encryption).await,
                None => stored::load(cluster, &**store, &**encryption).await,
            };
            match loaded {
                Ok(loaded) => *keys = Some(loaded.header),
                Err(error) => return (!error.is_retryable()).then(|| error.to_string()),
            }
            // Also check that the key-encryption key is still stored, not just cached.
            let probed = probe::encryption(&**encryption, &SystemRandom).await.err()?;
            (!probed.is_retryable()).then(|| probed.to_string())
        };
        timeout(DEADLINE, check).await.unwrap_or_default()
    }
}

#[async_trait]
impl Reconciler for KeyCheck {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let leader = self.parts.observed.borrow().as_ref().and_then(Observed::leader).cloned();
        let mine = |leader| self.parts.server.as_ref().is_none_or(|server| *server == leader);
        if !leader.is_some_and(mine) {
            (self.checked_at, self.keys, self.problem) = (None, None, None);
        } else if self.is_due(now) {
            let problem = self.check().await;
            if let Some(problem) = problem.as_ref().filter(|_| problem != self.problem) {
                warn!("cannot use the stored keys: {problem}");
            }
            (self.checked_at, self.problem) = (Some(now), problem);
        }
        let waiting = self
            .problem
            .as_ref()
            .map(|problem| Waiting { reason: describe(problem), stuck: false });
        ReconcileOutcome { did: None, waiting, next: POLL_INTERVAL }
    }
}

fn describe(problem: &str) -> String {
    format!(
        "cannot use the stored keys: {problem}. Running servers continue, but a restarted server stays sealed, so restart nothing until the keys are restored"
    )
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use vaultyard_keys::encryption::local::LocalEncryption;
    use vaultyard_model::observed::{Health, Probe, ProcessSeen, ServerSeen, State};
    use vaultyard_testkit::fake_store::FakeStore;
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn led_by(ordinal: u8) -> Observed {
        let leader = ServerSeen {
            process: ProcessSeen::NotStarted,
            health: Ok(Health { state: State::Active, version: None }),
            raft: None,
            reached: true,
            last_end: None,
            free_bytes: None,
            usage: None,
        };
        let name = ClusterName::new("vault").unwrap().server(ordinal);
        Observed {
            at: at(0),
            uptime: Duration::ZERO,
            servers: BTreeMap::from([(name, leader)]),
            peers: None,
            probe: Probe::NotTried,
            elections_won: BTreeMap::new(),
        }
    }

    #[tokio::test]
    async fn lost_keys_are_reported_only_by_the_leaders_reconciler() {
        let folder = tempfile::tempdir().unwrap();
        let store = Arc::new(FakeStore::default());
        let random = Arc::new(SeededRandom::new(1));
        let key = folder.path().join("key");
        let encryption = LocalEncryption::open_or_create(key, &*store, random).await;
        let (see, observed) = watch::channel(None);
        let cluster = ClusterName::new("vault").unwrap();
        let mut reconciler = KeyCheck::new(Parts {
            server: Some(cluster.server(1)),
            cluster,
            store,
            encryption: Arc::new(encryption.unwrap()),
            observed,
        });
        assert_eq!(reconciler.reconcile(at(1)).await.waiting, None, "there is no leader");
        see.send_replace(Some(led_by(0)));
        assert_eq!(reconciler.reconcile(at(2)).await.waiting, None, "another server checks");
        see.send_replace(Some(led_by(1)));
        let reported = reconciler.reconcile(at(3)).await.waiting.unwrap();
        assert!(reported.reason.contains("holds no keys"), "{}", reported.reason);
        assert!(reported.reason.contains("restart nothing"), "{}", reported.reason);
        assert!(!reconciler.is_due(at(7)) && reconciler.is_due(at(8)), "it is retried soon");
    }
}
