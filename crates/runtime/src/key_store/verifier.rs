//! Checks that the stored keys can unseal the current data. The periodic check and the checks before an operation
//! share one result, so `status` reports what a command has found.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};
use tracing::warn;
use vaultyard_api::keys::KeyProblem;
use vaultyard_keys::envelope::Header;
use vaultyard_keys::rekey::RekeyMarker;
use vaultyard_keys::{probe, stored};
use vaultyard_model::ClusterName;
use vaultyard_model::access::REKEY_PATH;
use vaultyard_model::port::server::Operator;

use super::Opened;
use crate::system::SystemRandom;

const TIMEOUT: Duration = Duration::from_secs(30);
/// A hung leader must not delay the check of the store.
const MARKER_TIMEOUT: Duration = Duration::from_millis(1500);
/// The longest time for which a permanent problem is cached.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// The checker of one cluster's keys.
pub struct KeyVerifier {
    cluster: ClusterName,
    storage: Opened,
    operator: Arc<dyn Operator>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The keys that passed the last check, which makes the next one cheaper.
    header: Option<Header>,
    /// The last marker that could be read.
    marker: RekeyMarker,
    checked_at: Option<Instant>,
    problem: Option<KeyProblem>,
}

impl KeyVerifier {
    /// Creates a verifier that has not checked yet.
    pub fn new(cluster: ClusterName, storage: Opened, operator: Arc<dyn Operator>) -> Arc<Self> {
        Arc::new(Self { cluster, storage, operator, state: Mutex::default() })
    }

    /// Returns the result of a check that is younger than `max_age`.
    pub async fn problem(&self, max_age: Duration) -> Option<KeyProblem> {
        let mut state = self.state.lock().await;
        let is_failing = state.problem.as_ref().is_some_and(|it| !it.is_transient);
        let max_age = if is_failing { max_age.min(RETRY_INTERVAL) } else { max_age };
        if state.checked_at.is_none_or(|it| it.elapsed() >= max_age) {
            let result = timeout(TIMEOUT, self.check(&mut state)).await;
            let problem =
                result.unwrap_or_else(|_| Err(problem("the check timed out", true))).err();
            if let Some(problem) = problem.as_ref().filter(|_| problem != state.problem) {
                warn!("{problem}");
            }
            (state.checked_at, state.problem) = (Some(Instant::now()), problem);
        }
        state.problem.clone()
    }

    async fn check(&self, state: &mut State) -> Result<(), KeyProblem> {
        let (cluster, store, encryption) = (&self.cluster, &*self.storage.0, &*self.storage.1);
        // A rekey writes the marker last, so it is read first.
        if let Ok(Ok(fields)) = timeout(MARKER_TIMEOUT, self.operator.read_own(REKEY_PATH)).await {
            state.marker.update(fields.unwrap_or_default());
        }
        let cached = match state.header.take() {
            Some(header) => stored::load_again(cluster, &header, store, encryption).await.ok(),
            None => None,
        };
        cached.iter().for_each(|it| state.marker.complete(it));
        state.header = cached.filter(|it| !state.marker.excludes(it)).map(|it| it.header);
        if state.header.is_none() {
            let ring = stored::load_all(cluster, store, encryption).await;
            let ring = ring.map_err(|it| problem(&it, it.is_retryable()))?;
            if ring.newest_first().iter().all(|it| state.marker.excludes(it)) {
                return Err(problem(
                    format!("the keys in {} are from before the last rekey", store.describe()),
                    false,
                ));
            }
            state.marker.complete(ring.current());
            state.header = Some(ring.current().header.clone());
        }
        // The key-encryption key must still be stored, not only cached.
        probe::encryption(encryption, &SystemRandom)
            .await
            .map_err(|it| problem(&it, it.is_retryable()))
    }
}

fn problem(reason: impl ToString, is_transient: bool) -> KeyProblem {
    KeyProblem { reason: reason.to_string(), is_transient }
}
