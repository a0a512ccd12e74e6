//! The logins and requests of the drift check.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::{Mutex, watch};
use tokio::time::Instant;
use tracing::warn;
use vaultyard_model::access::Identity;
use vaultyard_model::cluster::SecretSource;
use vaultyard_model::observed::{Observed, Probe};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::server::{CallError, Operator};
use vaultyard_model::{Cluster, Secret, ServerName};
use vaultyard_plan::reconcilers::DRIFT;
use vaultyard_settings::drift::{self, MARKER_PATH, Marker};
use vaultyard_settings::{Address, Secrets, SettingsError};
use vaultyard_vault::Client;

use super::check::Inspector;
use crate::failure::{Failure, Kind, failed};
use crate::reconcilers::Ports;
use crate::settings::{ServerApi, file_secret};
use crate::system::SystemClock;

/// The login timeout.
const LOGIN: Duration = Duration::from_secs(5);

/// The target's access to `spec.settingsSecrets`.
#[async_trait]
pub trait SecretReader: Send + Sync {
    /// Returns the secrets that can be read, and logs the others. Only the items that need those fail.
    async fn secrets(&self) -> Secrets;
}

/// On one machine, the secrets are the files that the current document names.
#[async_trait]
impl SecretReader for watch::Receiver<Cluster> {
    async fn secrets(&self) -> Secrets {
        let sources = self.borrow().settings.secrets.clone();
        let read = |(name, source): (String, SecretSource)| {
            let SecretSource::File(path) = source else { return None };
            let secret = file_secret(&name, &path).inspect_err(|it| warn!("{}", it.message()));
            Some((name, secret.ok()?))
        };
        Secrets(sources.into_iter().filter_map(read).collect())
    }
}

/// Runs `work` with a new administrator token, which is revoked afterwards. `client` presents that certificate.
///
/// # Errors
/// Fails if the login or `work` fails.
pub async fn as_administrator<T, F>(
    client: Arc<Client>,
    work: impl FnOnce(ServerApi) -> F,
) -> Result<T, Failure>
where
    F: Future<Output = Result<T, Failure>>,
{
    let login = client.log_in(Identity::Administrator.as_str(), LOGIN).await.map_err(failed)?;
    let api = ServerApi::new(client.clone(), login.token.duplicate());
    client.with_token(&login.token).revoke_after(work(api)).await
}

/// A read-only token. It is reused, because creating one is a write.
struct Reader {
    token: Secret,
    /// The time at which the token must be replaced.
    until: Instant,
    has_worked: bool,
}

impl Reader {
    async fn find(&mut self, client: Arc<Client>) -> Result<Vec<Address>, SettingsError> {
        let found = drift::find(&ServerApi::new(client, self.token.duplicate())).await;
        self.has_worked |= found.is_ok();
        found
    }
}

/// The cluster's leader, if this process manages it.
pub(super) struct Leader {
    ports: Ports,
    reader: Mutex<Option<Reader>>,
}

impl Leader {
    pub(super) fn new(ports: Ports) -> Self {
        Self { ports, reader: Mutex::default() }
    }

    fn name(&self) -> Option<ServerName> {
        self.ports.observed.borrow().as_ref().and_then(Observed::leader).cloned()
    }

    /// Returns whether this process must skip drift checks. A pod starts the reconciler even when it is disabled.
    pub(super) fn is_elsewhere(&self) -> bool {
        let Ports { cluster, server, .. } = &self.ports;
        !(DRIFT.wanted)(cluster) || server.is_some() && *server != self.name()
    }

    /// Returns whether this process should check, and the leader accepts Vaultyard's own login.
    pub(super) fn is_serving(&self) -> bool {
        let reads = |seen: &Observed| matches!(seen.probe, Probe::Read(_));
        !self.is_elsewhere() && self.ports.observed.borrow().as_ref().is_some_and(reads)
    }

    fn administrator(&self) -> Result<Arc<Client>, Failure> {
        let leader = self.name();
        let all = self.ports.server_clients.borrow();
        let client = leader.and_then(|leader| Some(all.get(&leader)?.administrator.clone()));
        client.ok_or_else(|| Failure::text(Kind::Failed, "no leader is available"))
    }

    async fn new_reader(&self) -> Result<Reader, Failure> {
        let create = |admin| async move { drift::reader_token(&admin).await.map_err(failed) };
        let (token, lease) = as_administrator(self.administrator()?, create).await?;
        Ok(Reader { token, until: Instant::now() + lease * 9 / 10, has_worked: false })
    }
}

#[async_trait]
impl Inspector for Leader {
    async fn marker(&self) -> Result<Option<Marker>, Failure> {
        let fields = self.ports.session.read_own(MARKER_PATH).await.map_err(failed)?;
        Ok(fields.as_ref().map(Marker::parse))
    }

    async fn find(&self) -> Result<Vec<Address>, Failure> {
        let client = self.ports.session.leader().await.map_err(failed)?;
        let mut held = self.reader.lock().await;
        if let Some(reader) = held.as_mut().filter(|reader| Instant::now() < reader.until) {
            match reader.find(client.clone()).await {
                // The token was revoked, or lost in a restore. If it never worked, neither would another.
                Err(SettingsError::Request {
                    error: CallError::Refused { status: 403, .. },
                    ..
                }) if reader.has_worked => {}
                found => return found.map_err(failed),
            }
        }
        held.insert(self.new_reader().await?).find(client).await.map_err(failed)
    }

    fn is_paused(&self) -> bool {
        self.ports.holds.borrow().pause_at(SystemClock.now()).is_some()
    }

    async fn revert(&self) -> Result<(), Failure> {
        let secrets = self.ports.secret_reader.secrets().await;
        let revert = |admin| async move {
            drift::revert(&admin, &secrets, SystemClock.now()).await.map(drop).map_err(failed)
        };
        as_administrator(self.administrator()?, revert).await
    }
}
