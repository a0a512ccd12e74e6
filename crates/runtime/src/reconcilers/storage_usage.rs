//! Measures a server's storage, leases and tokens. The sources are file sizes and gauges that the server maintains
//! anyway (`vault/core_metrics.go`), so the cost does not grow with the data. Its Unix socket serves them without a token.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use vaultyard_model::ServerName;
use vaultyard_model::observed::{Observed, State};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler};
use vaultyard_model::storage::StorageUsage;
use vaultyard_plan::capacity::can_list_tokens;
use vaultyard_vault::metrics::sum;
use vaultyard_vault::{Client, Session};

use super::{Ports, ServerPorts, never};

/// The interval between measurements. Servers that an earlier version configured retain a gauge for only 30 s, and
/// the token count is set only every ten minutes.
const EVERY: Duration = Duration::from_secs(20);
/// The interval between checks for a state change, and the delay after one. Servers update their gauges every second.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long a token count is current.
const TOKENS_CURRENT: Duration = Duration::from_secs(11 * 60);
/// The timeout for each request. Shutdown waits for the current round.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The reconciler that measures one server.
pub(super) struct StorageMeter {
    server: ServerName,
    data: PathBuf,
    socket: PathBuf,
    client: Arc<Client>,
    session: Arc<Session>,
    observed: watch::Receiver<Option<Observed>>,
    /// The server's state in the previous round, and whether the cluster was serving.
    state: (Option<State>, bool),
    due: Instant,
    /// The last attempt to count the tokens, and its result.
    tokens: Option<(Instant, Option<u64>)>,
    usage: Option<StorageUsage>,
}

pub(super) fn build(
    ports: &Ports,
    server: &ServerPorts<'_>,
) -> (StorageMeter, watch::Receiver<()>) {
    let meter = StorageMeter {
        server: server.name.clone(),
        data: server.data.clone(),
        socket: server.admin_socket.clone(),
        client: server.client.clone(),
        session: ports.session.clone(),
        observed: ports.observed.clone(),
        state: (None, false),
        due: Instant::now(),
        tokens: None,
        usage: None,
    };
    (meter, never())
}

impl StorageMeter {
    fn observe(&self) -> Option<(Option<State>, bool)> {
        let observed = self.observed.borrow();
        let seen = observed.as_ref()?;
        Some((seen.servers.get(&self.server)?.state(), seen.serves()))
    }

    async fn measure(&mut self) -> StorageUsage {
        let (state, serves) = self.state;
        let mut metrics = String::new();
        if state.is_some_and(State::is_unsealed) {
            let answer = timeout(TIMEOUT, Client::unix(self.socket.clone()).metrics()).await;
            metrics = answer.ok().and_then(Result::ok).unwrap_or_default();
        }
        let usage = from_metrics(size_on_disk(&self.data), &metrics);
        if state != Some(State::Active) {
            self.tokens = None;
            return StorageUsage { leases: None, tokens: None, ..usage };
        }
        let is_current = self.tokens.is_some_and(|(at, _)| at.elapsed() < TOKENS_CURRENT);
        if usage.tokens.is_some() {
            self.tokens = Some((Instant::now(), usage.tokens));
        } else if !is_current && serves && can_list_tokens(usage) {
            // A new leader first sets the gauge after 10 to 20 minutes.
            self.tokens = Some((Instant::now(), self.list_tokens().await));
        }
        StorageUsage { tokens: self.tokens.and_then(|(_, count)| count), ..usage }
    }

    async fn list_tokens(&self) -> Option<u64> {
        let client = &self.client;
        let list = |token: Arc<_>| async move { client.with_token(&token).accessors().await };
        let accessors = timeout(TIMEOUT, self.session.run(client, list)).await.ok()?.ok()?;
        accessors.len().try_into().ok()
    }
}

/// Returns the disk space of both databases. The files are sparse: bbolt extends them by 16 MiB at a time.
fn size_on_disk(data: &Path) -> Option<u64> {
    let size = |name: &str| {
        let file = std::fs::metadata(data.join(name)).ok()?;
        Some(file.len().min(file.blocks() * 512))
    };
    Some(size("vault.db")? + size("raft/raft.db")?)
}

fn from_metrics(size_bytes: Option<u64>, metrics: &str) -> StorageUsage {
    let gauge = |name| sum(metrics, name).map(|value| value as u64);
    // The free pages of both databases. On a file system with compression they can exceed the disk space.
    let free_pages = gauge("vault_raft_storage_bolt_freelist_allocated_bytes");
    StorageUsage {
        size_bytes,
        reclaimable_bytes: free_pages.zip(size_bytes).map(|(free, size)| free.min(size)),
        leases: gauge("vault_expire_num_leases"),
        tokens: gauge("vault_token_count"),
    }
}

#[async_trait]
impl Reconciler for StorageMeter {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        let state = self.observe().unwrap_or_default();
        if state != self.state {
            (self.state, self.due) = (state, Instant::now());
        } else if Instant::now() >= self.due {
            self.usage = Some(self.measure().await).filter(|it| *it != StorageUsage::default());
            self.due = Instant::now() + EVERY - POLL_INTERVAL;
        }
        ReconcileOutcome { did: None, waiting: None, next: POLL_INTERVAL }
    }

    fn storage(&self) -> Option<StorageUsage> {
        self.usage
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The names and labels are those of `vault/core_metrics.go` and `physical/raft/raft.go`.
    const METRICS: &str = r#"# TYPE vault_expire_num_leases gauge
vault_expire_num_leases 1e+06
vault_raft_storage_bolt_freelist_allocated_bytes{cluster="vault",database="fsm"} 8192
vault_raft_storage_bolt_freelist_allocated_bytes{cluster="vault",database="logstore"} 4096
vault_token_count{cluster="vault",namespace="root"} 7
vault_token_count{cluster="vault",namespace="team"} 2
vault_token_count_by_policy{cluster="vault",namespace="root",policy="default"} 7
"#;

    #[test]
    fn gauges_are_summed_over_databases_and_namespaces() {
        let StorageUsage { reclaimable_bytes, leases, tokens, .. } =
            from_metrics(Some(1 << 20), METRICS);
        assert_eq!([reclaimable_bytes, leases, tokens], [12_288, 1_000_000, 9].map(Some));
        assert_eq!(from_metrics(Some(100), METRICS).reclaimable_bytes, Some(100));
        assert_eq!(from_metrics(None, ""), StorageUsage::default());
    }

    #[test]
    fn holes_in_the_databases_do_not_count() {
        let data = tempfile::tempdir().unwrap();
        assert_eq!(size_on_disk(data.path()), None);
        std::fs::create_dir(data.path().join("raft")).unwrap();
        for name in ["vault.db", "raft/raft.db"] {
            let file = std::fs::File::create(data.path().join(name)).unwrap();
            file.set_len(16 << 20).unwrap();
        }
        assert!(size_on_disk(data.path()).unwrap() < 1 << 20);
    }
}
