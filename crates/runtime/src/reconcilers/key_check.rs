//! Periodically checks that the keys are still stored and can be decrypted. Unsealed servers do not need them, so a
//! loss would otherwise go unnoticed until a server restarts.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_model::ServerName;
use vaultyard_model::observed::Observed;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};

use super::{Ports, never};
use crate::key_store::verifier::KeyVerifier;

/// A check costs four API server requests, or three store requests and two possibly billed KMS requests.
const CHECK_INTERVAL: Duration = Duration::from_secs(600);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The reconciler that checks the stored keys.
pub(super) struct KeyCheck {
    verifier: Arc<KeyVerifier>,
    server: Option<ServerName>,
    observed: watch::Receiver<Option<Observed>>,
    was_responsible: bool,
}

pub(super) fn build(ports: &Ports) -> (KeyCheck, watch::Receiver<()>) {
    let Ports { key_verifier: verifier, server, observed, .. } = ports.clone();
    (KeyCheck { verifier, server, observed, was_responsible: false }, never())
}

#[async_trait]
impl Reconciler for KeyCheck {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        let leader = self.observed.borrow().as_ref().and_then(Observed::leader).cloned();
        let is_responsible = leader.is_some() && (self.server.is_none() || self.server == leader);
        let problem = match (is_responsible, self.was_responsible) {
            (true, true) => self.verifier.problem(CHECK_INTERVAL).await,
            (true, false) => self.verifier.problem(Duration::ZERO).await,
            (false, _) => None,
        };
        self.was_responsible = is_responsible;
        let waiting = problem.filter(|it| !it.is_transient).map(|problem| Waiting {
            reason: format!(
                "{problem}. Running servers continue, but a restarted server stays sealed, so restart nothing until the keys are restored"
            ),
            stuck: false,
        });
        ReconcileOutcome { did: None, waiting, next: POLL_INTERVAL }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use vaultyard_keys::encryption::local::LocalEncryption;
    use vaultyard_model::ClusterName;
    use vaultyard_model::access::Identity;
    use vaultyard_model::observed::{Health, Probe, ProcessSeen, ServerSeen, State};
    use vaultyard_testkit::fake_store::FakeStore;
    use vaultyard_testkit::fixed::SeededRandom;
    use vaultyard_vault::Session;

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
        let (server, session) =
            (Some(cluster.server(1)), Session::new(BTreeMap::new(), Identity::Vaultyard));
        let verifier =
            KeyVerifier::new(cluster, (store, Arc::new(encryption.unwrap())), Arc::new(session));
        let mut reconciler = KeyCheck { verifier, server, observed, was_responsible: false };
        assert_eq!(reconciler.reconcile(at(1)).await.waiting, None, "there is no leader");
        see.send_replace(Some(led_by(0)));
        assert_eq!(reconciler.reconcile(at(2)).await.waiting, None, "another server checks");
        see.send_replace(Some(led_by(1)));
        let reported = reconciler.reconcile(at(3)).await.waiting.unwrap();
        assert!(reported.reason.contains("holds no keys"), "{}", reported.reason);
        assert!(reported.reason.contains("restart nothing"), "{}", reported.reason);
    }
}
