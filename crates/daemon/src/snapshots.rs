//! Takes and tests snapshots of a local cluster.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use vaultyard_keys::record::Generation;
use vaultyard_model::observed::Observed;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::reconcilers::restore_schedule::Restoring;
use vaultyard_runtime::reconcilers::snapshot_schedule::Taking;
use vaultyard_runtime::restore_test::candidates;
use vaultyard_runtime::snapshots::{self, Leader, Moment, named};
use vaultyard_runtime::stops::Stops;
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::take::Taken;

use super::keys::KeyStorage;
use super::login::{self, LoggedIn};
use super::members::Members;
use super::ownership;
use super::restore_test::test_restore;
use super::state::LocalState;

/// Returns the cluster's snapshot repository.
pub fn repository(known: &LocalState) -> Result<SnapshotRepository, Failure> {
    let cluster = &known.document.cluster;
    let stores = ownership::stores(cluster, &known.state)?;
    Ok(stores.snapshots(known.state.paths().snapshots(), &cluster.snapshots.store))
}

/// Takes a snapshot from the leader with an administrator's token, which is then revoked.
pub async fn take(
    known: &LocalState,
    key_storage: &KeyStorage,
    repository: &SnapshotRepository,
    moment: Moment,
) -> Result<Taken, Failure> {
    snapshots::refuse_a_bucket(&known.document.cluster)?;
    let cluster = &known.document.cluster.name;
    // Load the keys first: a snapshot is useless without them.
    let ring = key_storage.load_all(cluster).await?;
    let LoggedIn { login, server, client } = login::log_in(known).await?;
    let leader = Leader { cluster, server: &server, client: &client, token: &login.token };
    let keys = ring.current().header.clone();
    snapshots::take(leader, keys, &*key_storage.encryption, repository, moment).await
}

/// Checks that the cluster could be restored from this snapshot.
pub async fn check(
    known: &LocalState,
    key_storage: &KeyStorage,
    name: &str,
) -> Result<(), Failure> {
    let (name, cluster) = (named(name)?, &known.document.cluster.name);
    let ring = key_storage.load_all(cluster).await?;
    let intact = snapshots::verify_restorable(
        &name,
        &repository(known)?,
        cluster,
        &ring,
        &*key_storage.encryption,
    )
    .await;
    intact.map(drop)
}

/// Takes and tests scheduled snapshots while `up` runs.
#[derive(Clone)]
pub(crate) struct Scheduled {
    pub(crate) repository: Arc<SnapshotRepository>,
    pub(crate) key_storage: KeyStorage,
    pub(crate) members: watch::Receiver<Members>,
    pub(crate) observed: watch::Receiver<Option<Observed>>,
}

#[async_trait]
impl Taking for Scheduled {
    fn is_mine(&self) -> bool {
        self.observed.borrow().as_ref().is_some_and(Observed::serves)
    }

    fn repository(&self) -> Arc<SnapshotRepository> {
        self.repository.clone()
    }

    async fn generation(&self) -> Result<Generation, Failure> {
        let known = self.known();
        let ring = self.key_storage.load_all(&known.document.cluster.name).await?;
        Ok(ring.current().header.generation.clone())
    }

    async fn take_scheduled(&self, now: Timestamp) -> Result<Taken, Failure> {
        take(&self.known(), &self.key_storage, &self.repository, Moment { now, scheduled: true })
            .await
    }
}

#[async_trait]
impl Restoring for Scheduled {
    fn is_one_of_several(&self) -> bool {
        false
    }

    async fn restore(&self, name: &Name, stopped: Stops) -> Result<(), Failure> {
        // Preparing a temporary server must stay on one thread.
        let (this, name, runtime) = (self.clone(), name.clone(), Handle::current());
        let restore = move || runtime.block_on(this.restore_here(&name, stopped));
        spawn_blocking(restore).await.map_err(failed)?
    }
}

impl Scheduled {
    fn known(&self) -> Arc<LocalState> {
        self.members.borrow().known.clone()
    }

    async fn restore_here(&self, name: &Name, mut stopped: Stops) -> Result<(), Failure> {
        let known = self.known();
        let ring = self.key_storage.load_all(&known.document.cluster.name).await?;
        let keys = |rekey| candidates(&ring, rekey);
        let (stores, quiet) = ((&*known, &self.key_storage, &*self.repository), Progress::quiet());
        test_restore(stores, &ring, name, keys, (&mut stopped, &quiet)).await.map(drop)
    }
}
