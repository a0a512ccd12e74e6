//! Runs the operations that users request from the unsealers, and lists the snapshots available to this pod.

mod recovery;
mod repair;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};
use vaultyard_api::Listed;
use vaultyard_api::operation::{
    NewShares, Operation, Phase, Progress, Rewrapped, TakenSnapshot, Work, written,
};
use vaultyard_engine::watcher::Looks;
use vaultyard_keys::envelope::Header as Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::rekey::{Ports, Wanted, reinstate, rekey, rewrap};
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::Secret;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler};
use vaultyard_plan::operation::Approval;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::faults;
use vaultyard_runtime::restore_test::{self, AdminLogin};
use vaultyard_runtime::snapshots::{Leader, Moment, found, listed, named, put_in_place};
use vaultyard_runtime::system::SystemRandom;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::verify::Verified;
use vaultyard_target_kubernetes::pod::PodHost;
use vaultyard_vault::Client;

use super::leader_access::{AtLeader, IntactSnapshot, LeaderAccess};
use super::operation::{self, Next};
use super::protection::{self, Allowed};
use super::restore_tests::RestoreTests;
use crate::error::ControllerError;

/// The poll interval while the `VaultCluster` is unchanged.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The idle poll interval for remote snapshot stores.
const REMOTE_POLL_INTERVAL: Duration = Duration::from_secs(60);
/// How long after a restore the cluster may take to elect a leader and accept the administrator's login.
const LED_AGAIN: Duration = Duration::from_secs(60);

/// The reconciler that runs requested operations.
pub(crate) struct OperationReconciler {
    pub(crate) leader_access: Arc<LeaderAccess>,
    /// The `VaultCluster`, which holds the request.
    pub(crate) declared: watch::Receiver<Value>,
    /// The progress of the last operation.
    pub(crate) progress_tx: watch::Sender<Option<Progress>>,
    /// Runs restore tests.
    pub(crate) restore_tests: Arc<RestoreTests>,
    /// The host of this pod's server.
    pub(crate) host: PodHost,
    /// Requests a fresh observation of all servers.
    pub(crate) looks: Looks,
    /// The snapshots on this pod's volume and in the remote store.
    pub(crate) kept: watch::Sender<Option<Vec<Listed>>>,
    /// The last listing of the snapshots.
    pub(crate) looked: Option<Looked>,
}

/// The state at the last listing, used to avoid needless requests to a remote store.
pub(crate) struct Looked {
    at: Timestamp,
    /// The cluster's last operation and this unsealer's change count at that time.
    operation: Option<Progress>,
    changes: u64,
    repository: Arc<SnapshotRepository>,
}

#[async_trait]
impl Reconciler for OperationReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        self.look(now).await;
        let next = {
            let declared = self.declared.borrow();
            let (server, reported) =
                (self.leader_access.server.as_str(), self.progress_tx.borrow());
            operation::next(&declared, now, server, |work| self.is_mine(work), reported.as_ref())
        };
        match next {
            Next::Nothing => {}
            Next::Publish(progress) => {
                self.progress_tx.send_replace(Some(progress));
            }
            Next::Do(operation) => {
                let progress = self.perform(operation, now).await;
                self.look(now).await;
                self.progress_tx.send_replace(Some(progress));
            }
        }
        ReconcileOutcome { did: None, waiting: None, next: POLL_INTERVAL }
    }
}

impl OperationReconciler {
    /// Returns whether this pod runs the operation. A snapshot on a volume is read in that pod. Everything else runs in
    /// the leader's pod. Without a leader, any pod verifies a snapshot, and the first pod restores it.
    fn is_mine(&self, work: &Work) -> bool {
        if let Work::Repair(repair) = work {
            return repair.server == self.leader_access.server.as_str();
        }
        let leaderless =
            matches!(work, Work::VerifySnapshot { .. }) && self.leader_access.leader().is_none();
        let leads = self.leader_access.leads()
            || leaderless
            || self.leader_access.server.initialises() && self.is_lost();
        let Some(name) = work.snapshot() else { return leads };
        let kept = self.kept.borrow();
        let kept = kept.iter().flatten().find(|kept| kept.name == name);
        kept.is_some_and(|kept| kept.bucket.is_none() || leads)
    }

    /// Returns whether the snapshots may have changed since the last listing.
    fn may_differ(
        &self,
        repository: &Arc<SnapshotRepository>,
        operation: Option<&Progress>,
        now: Timestamp,
    ) -> bool {
        let Some(looked) = self.looked.as_ref().filter(|_| repository.is_elsewhere()) else {
            return true;
        };
        let age = now.duration_since(looked.at).unsigned_abs();
        age >= REMOTE_POLL_INTERVAL
            || !Arc::ptr_eq(&looked.repository, repository)
            || looked.changes != repository.changes()
            || looked.operation.as_ref() != operation
    }

    async fn look(&mut self, now: Timestamp) {
        let repository = self.leader_access.repository();
        let operation = written(&self.declared.borrow());
        if !self.may_differ(&repository, operation.as_ref(), now) {
            return;
        }
        let changes = repository.changes();
        self.looked = Some(Looked { at: now, operation, changes, repository: repository.clone() });
        match repository.list().await {
            Ok(all) => {
                let all = Some(all.into_iter().map(listed).collect());
                self.kept.send_if_modified(|kept| {
                    let news = *kept != all;
                    *kept = all;
                    news
                });
            }
            Err(error) => {
                warn!("cannot list the snapshots: {error}");
                self.keep_what_is_known(&repository);
            }
        }
    }

    /// Retains the last listing of an unreachable bucket, and refreshes the snapshots on the volume, which remain
    /// usable.
    fn keep_what_is_known(&self, repository: &SnapshotRepository) {
        let Ok(here) = repository.in_folder() else { return };
        let mut all: Vec<_> = here.into_iter().map(listed).collect();
        all.extend(self.kept.borrow().iter().flatten().filter(|it| it.bucket.is_some()).cloned());
        all.sort_by(|one, other| one.name.cmp(&other.name));
        self.kept.send_replace(Some(all));
    }

    /// Checks that the operation is approved. The controller cannot check this, because the request could change before
    /// it runs.
    fn may_do(&self, work: &Work, now: Timestamp) -> Result<(), Failure> {
        if work.operation().preconditions().approval != Approval::Required {
            return Ok(());
        }
        Allowed::new(protection::mounted()?, &self.declared.borrow(), now).by_hand()
    }

    async fn perform(&self, operation: Operation, now: Timestamp) -> Progress {
        info!(?operation, "operation started");
        let Operation { asked, work } = operation;
        let done = match &work {
            _ if let Err(refused) = self.may_do(&work, now) => Err(refused),
            Work::TakeSnapshot => self.take(now).await,
            Work::VerifySnapshot { name } => self.verify(name).await,
            Work::ProveSnapshot { name } => {
                let found = self.restore_tests.run_restore_test(name, now).await;
                found.and_then(|found| serde_json::to_value(found).map_err(failed))
            }
            Work::RestoreSnapshot { name } if self.turns_out_lost().await => {
                self.recover_from_snapshot(name, now).await
            }
            Work::RestoreSnapshot { name } => self.restore(name, now).await,
            Work::ImportSnapshot { name } => self.import(name).await,
            Work::DeleteSnapshot { name } => self.delete(name).await,
            Work::Rekey { shares, threshold } => {
                self.rekey(Wanted { shares: *shares, threshold: *threshold }, now).await
            }
            Work::Rewrap => self.rewrap(now).await,
            Work::Repair(repair) => self.repair(repair.step).await,
        };
        let (phase, message, result) = match done {
            Ok(result) => (Phase::Succeeded, None, Some(result)),
            Err(failure) => {
                warn!("{}", failure.message());
                (Phase::Failed, Some(failure.in_full()), None)
            }
        };
        info!(?phase, "operation finished");
        let server = self.leader_access.server.to_string();
        Progress { asked, phase, server, message, result }
    }

    async fn take(&self, now: Timestamp) -> Result<Value, Failure> {
        let taken = self.leader_access.take_snapshot(Moment::asked(now)).await?;
        let location = match self.leader_access.repository() {
            repository if repository.is_elsewhere() => repository.describe(),
            _ => format!("the volume of {}", self.leader_access.server),
        };
        Ok(json!(TakenSnapshot { name: taken.name.to_string(), index: taken.meta.index, location }))
    }

    async fn verify(&self, name: &str) -> Result<Value, Failure> {
        let IntactSnapshot { name, verified, .. } =
            self.leader_access.intact_snapshot(name).await?;
        serde_json::to_value(found(&name, verified, None)).map_err(failed)
    }

    async fn restore(&self, name: &str, now: Timestamp) -> Result<Value, Failure> {
        let intact = self.leader_access.intact_snapshot(name).await?;
        let AtLeader { server, client, login } = self.leader_access.log_in().await?;
        let unlocked = intact.unlock().await?;
        let IntactSnapshot { ring, verified: Verified { header, .. }, .. } = intact;
        let cluster = &self.leader_access.cluster;
        let leader = Leader { cluster, server: &server, client, token: &login.token };
        put_in_place(leader, &ring, unlocked).await?;
        // The snapshot may predate a CA rotation.
        let admin_login = AdminLogin {
            socket: Client::unix(self.restore_tests.stage.paths.admin_socket()),
            record: RootRecord::new(self.restore_tests.stage.paths.root_tokens()),
            client_authorities: self.restore_tests.stage.access.client_authorities.clone(),
        };
        let keys = restore_test::candidates(&ring, header.rekey);
        let token = admin_login.log_in_soon(client, &keys).await?;
        client.with_token(&token).revoke_self().await.ok();
        if header.rekey != ring.current().header.rekey {
            self.reinstate(&ring, header.rekey, now).await?;
        }
        Ok(json!({"taken": header.taken.to_string()}))
    }

    /// Makes the key shares of a restored snapshot the current ones in the store.
    async fn reinstate(
        &self,
        ring: &KeyRing,
        rekey: Option<u32>,
        now: Timestamp,
    ) -> Result<(), Failure> {
        let until = Instant::now() + LED_AGAIN;
        let AtLeader { client, login, .. } = loop {
            match self.leader_access.log_in().await {
                Ok(leader) => break leader,
                Err(failure) if Instant::now() > until => {
                    let kind = failure.kind();
                    return Err(ControllerError::SharesNotKept(failure).into_failure(kind));
                }
                Err(_) => sleep(POLL_INTERVAL).await,
            }
        };
        let ports = self.ports(client, &login.token);
        let kept = ports.leader.revoke_after(reinstate(&ports, ring, rekey, now)).await;
        kept.map(drop).map_err(|error| RuntimeError::SharesNotKept(error).failed())
    }

    async fn delete(&self, name: &str) -> Result<Value, Failure> {
        self.leader_access.repository().remove(&named(name)?).await.map_err(failed)?;
        Ok(Value::Null)
    }

    async fn rekey(&self, wanted: Wanted, now: Timestamp) -> Result<Value, Failure> {
        // If a server dies during the rekey, this snapshot is the rollback.
        self.leader_access.take_snapshot(Moment::asked(now)).await?;
        let AtLeader { client, login, .. } = self.leader_access.log_in().await?;
        let ports = self.ports(client, &login.token);
        let made = ports.leader.revoke_after(rekey(&ports, wanted, now)).await;
        let Keys { shares, threshold, recovery, .. } = made.map_err(failed)?;
        Ok(json!(NewShares { shares, threshold, recovery }))
    }

    async fn rewrap(&self, now: Timestamp) -> Result<Value, Failure> {
        let AtLeader { client, login, .. } = self.leader_access.log_in().await?;
        let ports = self.ports(client, &login.token);
        let kept = ports.leader.revoke_after(rewrap(&ports, now)).await;
        kept.map_err(failed)?;
        let encryption = self.restore_tests.stage.cluster.keys.encryption.to_string();
        Ok(json!(Rewrapped { encryption }))
    }

    fn ports<'a>(&'a self, leader: &'a Client, token: &'a Secret) -> Ports<'a> {
        Ports {
            cluster: &self.leader_access.cluster,
            kind: self.restore_tests.stage.cluster.key_kind(),
            leader: leader.with_token(token),
            store: &*self.leader_access.store,
            encryption: &*self.leader_access.encryption,
            random: &SystemRandom,
            faults: faults::hook(),
        }
    }
}
