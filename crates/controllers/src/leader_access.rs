//! An unsealer's access to the leader, the keys and the snapshots, for operations on the cluster's data.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::BufReader;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tokio::time::timeout;
use vaultyard_keys::record::Generation;
use vaultyard_keys::stored::{self, KeyRing};
use vaultyard_model::access::Identity;
use vaultyard_model::observed::Observed;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_model::{ClusterName, ServerName};
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::reconcilers::snapshot_schedule::Taking;
use vaultyard_runtime::snapshots::{self, Leader, Moment, named};
use vaultyard_snapshots::file::Unlocked;
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::take::Taken;
use vaultyard_snapshots::verify::{Verified, unlock};
use vaultyard_vault::{Client, Login};

use crate::error::ControllerError;

/// The login timeout.
const LOGIN: Duration = Duration::from_secs(5);
/// The timeout for a leader election.
const ELECTION: Duration = Duration::from_secs(10);

/// The clients and stores that an unsealer uses for data operations.
pub(crate) struct LeaderAccess {
    pub(crate) cluster: ClusterName,
    /// The server of this pod.
    pub(crate) server: ServerName,
    pub(crate) store: Arc<dyn KeyStore>,
    pub(crate) encryption: Arc<dyn KeyEncryption>,
    /// A client for each server, with the administrator certificate.
    pub(crate) administrators: BTreeMap<ServerName, Arc<Client>>,
    pub(crate) observed: watch::Receiver<Option<Observed>>,
    /// The snapshot repository of the current document.
    pub(crate) repository: watch::Receiver<Arc<SnapshotRepository>>,
}

/// The leader, and an administrator login on it.
pub(crate) struct AtLeader<'a> {
    pub(crate) server: ServerName,
    pub(crate) client: &'a Client,
    pub(crate) login: Login,
}

impl LeaderAccess {
    /// Returns the leader as observed by this unsealer.
    pub(crate) fn leader(&self) -> Option<ServerName> {
        self.observed.borrow().as_ref().and_then(Observed::leader).cloned()
    }

    /// Returns whether this pod's server is the leader.
    pub(crate) fn leads(&self) -> bool {
        self.leader().as_ref() == Some(&self.server)
    }

    /// Loads the cluster's current and former keys.
    pub(crate) async fn keys(&self) -> Result<KeyRing, Failure> {
        let Self { cluster, store, encryption, .. } = self;
        stored::load_all(cluster, &**store, &**encryption).await.map_err(failed)
    }

    /// Logs in to the leader as the administrator, waiting for an election if necessary.
    pub(crate) async fn log_in(&self) -> Result<AtLeader<'_>, Failure> {
        let mut observed = self.observed.clone();
        let led = observed.wait_for(|seen| seen.as_ref().is_some_and(|it| it.leader().is_some()));
        timeout(ELECTION, led).await.ok();
        let leader = self.leader().and_then(|leader| self.administrators.get_key_value(&leader));
        let (server, client) = leader.ok_or_else(|| ControllerError::NobodyLeads.failed())?;
        let login = client.log_in(Identity::Administrator.as_str(), LOGIN).await;
        Ok(AtLeader { server: server.clone(), client, login: login.map_err(failed)? })
    }

    /// Returns the snapshot repository.
    pub(crate) fn repository(&self) -> Arc<SnapshotRepository> {
        self.repository.borrow().clone()
    }

    /// Takes a snapshot, staged on this pod's volume.
    pub(crate) async fn take_snapshot(&self, moment: Moment) -> Result<Taken, Failure> {
        let Self { cluster, store, encryption, .. } = self;
        // A snapshot is useless without the keys, so check them first.
        let keys = stored::load(cluster, &**store, &**encryption).await.map_err(failed)?;
        let AtLeader { server, client, login } = self.log_in().await?;
        let leader = Leader { cluster, server: &server, client, token: &login.token };
        snapshots::take(leader, keys.header, &**encryption, &self.repository(), moment).await
    }

    /// Returns the named snapshot after verifying that the cluster could be restored from it.
    pub(crate) async fn intact_snapshot(&self, name: &str) -> Result<IntactSnapshot<'_>, Failure> {
        let (name, ring, repository) = (named(name)?, self.keys().await?, self.repository());
        let Self { cluster, encryption, .. } = self;
        let verified =
            snapshots::verify_restorable(&name, &repository, cluster, &ring, &**encryption).await?;
        Ok(IntactSnapshot { leader_access: self, repository, name, ring, verified })
    }
}

/// A verified snapshot and the cluster's keys.
pub(crate) struct IntactSnapshot<'a> {
    leader_access: &'a LeaderAccess,
    pub(crate) repository: Arc<SnapshotRepository>,
    pub(crate) name: Name,
    pub(crate) ring: KeyRing,
    pub(crate) verified: Verified,
}

impl IntactSnapshot<'_> {
    /// Opens the snapshot for decryption.
    pub(crate) async fn unlock(&self) -> Result<Unlocked<BufReader<File>>, Failure> {
        let LeaderAccess { cluster, encryption, .. } = self.leader_access;
        let keys = &self.ring.current().header.generation;
        let opened = unlock(&self.repository, &self.name, cluster, keys, &**encryption).await;
        opened.map(|(_, unlocked)| unlocked).map_err(failed)
    }

    /// Returns its stored size in bytes.
    pub(crate) async fn bytes(&self) -> Result<u64, Failure> {
        let all = self.repository.list().await.map_err(failed)?;
        Ok(all.iter().find(|kept| kept.name == self.name).map_or(0, |kept| kept.bytes))
    }
}

#[async_trait]
impl Taking for LeaderAccess {
    fn is_mine(&self) -> bool {
        self.leads()
    }

    fn repository(&self) -> Arc<SnapshotRepository> {
        self.repository()
    }

    async fn generation(&self) -> Result<Generation, Failure> {
        Ok(self.keys().await?.current().header.generation.clone())
    }

    async fn take_scheduled(&self, now: Timestamp) -> Result<Taken, Failure> {
        self.take_snapshot(Moment { now, scheduled: true }).await
    }
}
