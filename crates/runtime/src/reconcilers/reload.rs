//! Applies configuration changes to a running server if they need no restart. [`vaultyard_model::cluster::reloaded`]
//! lists these settings.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tracing::{info, warn};
use vaultyard_model::ServerName;
use vaultyard_model::port::host::{Host, HostError};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};

use super::{Ports, ServerPorts};

/// The poll and retry interval.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The configuration of one server.
#[async_trait]
pub trait Configuration: Send + Sync {
    /// Writes and returns the declared configuration if it has changed and can be reloaded. Keeps returning it until
    /// the reload is recorded.
    ///
    /// # Errors
    /// Fails if the configuration cannot be written. It is safe to retry.
    async fn write(&self) -> Result<Option<String>, HostError>;

    /// Records that the server was signalled to load this configuration.
    ///
    /// # Errors
    /// Fails if the reload cannot be recorded. The server is then signalled again.
    async fn record_reload(&self, configuration: String) -> Result<(), HostError>;
}

/// The reconciler for a server's reloadable configuration.
pub(super) struct ConfigurationReconciler {
    server: ServerName,
    configuration: Arc<dyn Configuration>,
    host: Arc<dyn Host>,
    /// The error of the last reload, if it failed.
    failed: Option<String>,
}

pub(super) fn build(
    ports: &Ports,
    server: &ServerPorts<'_>,
) -> (ConfigurationReconciler, watch::Receiver<u64>) {
    let (configuration, host) = (server.configuration.clone(), server.host.clone());
    let reconciler =
        ConfigurationReconciler { server: server.name.clone(), configuration, host, failed: None };
    (reconciler, ports.generation.clone())
}

impl ConfigurationReconciler {
    async fn advance(&self) -> Result<Option<&'static str>, HostError> {
        let Some(text) = self.configuration.write().await? else { return Ok(None) };
        self.host.reload().await?;
        self.configuration.record_reload(text).await?;
        info!(server = %self.server, "reloading the server's configuration");
        Ok(Some("reload"))
    }
}

#[async_trait]
impl Reconciler for ConfigurationReconciler {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        let (did, failed) = match self.advance().await {
            Ok(did) => (did, None),
            Err(error) => {
                (None, Some(format!("cannot reload the configuration of {}: {error}", self.server)))
            }
        };
        if let Some(failed) = failed.as_ref().filter(|it| self.failed.as_ref() != Some(it)) {
            warn!("{failed}");
        }
        self.failed.clone_from(&failed);
        let waiting = failed.map(|reason| Waiting { reason, stuck: false });
        ReconcileOutcome { did, waiting, next: POLL_INTERVAL }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use vaultyard_testkit::fake_cluster::FakeCluster;
    use vaultyard_testkit::sample;

    use super::*;

    /// The declared and the last loaded configuration.
    struct Texts(Mutex<(String, String)>);

    #[async_trait]
    impl Configuration for Texts {
        async fn write(&self) -> Result<Option<String>, HostError> {
            let texts = self.0.lock().unwrap();
            Ok((texts.0 != texts.1).then(|| texts.0.clone()))
        }

        async fn record_reload(&self, configuration: String) -> Result<(), HostError> {
            self.0.lock().unwrap().1 = configuration;
            Ok(())
        }
    }

    #[tokio::test]
    async fn a_reload_is_retried_until_it_succeeds() {
        let name = sample::cluster(1).name;
        let fake = FakeCluster::new(&name, 1);
        let texts = Arc::new(Texts(Mutex::new(("new".to_owned(), "old".to_owned()))));
        let host = Arc::new(fake.host(0));
        let (server, configuration) = (name.server(0), texts.clone());
        let mut reconciler = ConfigurationReconciler { server, configuration, host, failed: None };
        fake.set_dead(0, true);
        let round = reconciler.reconcile(Timestamp::UNIX_EPOCH).await;
        let why =
            "cannot reload the configuration of vault-0: reload vault-0: its process has ended";
        assert_eq!(round.waiting.map(|waiting| waiting.reason).as_deref(), Some(why));
        fake.set_dead(0, false);
        let round = reconciler.reconcile(Timestamp::UNIX_EPOCH).await;
        assert_eq!((round.did, round.waiting), (Some("reload"), None));
        assert_eq!(texts.0.lock().unwrap().1, "new");
        assert_eq!(reconciler.reconcile(Timestamp::UNIX_EPOCH).await.did, None);
    }
}
