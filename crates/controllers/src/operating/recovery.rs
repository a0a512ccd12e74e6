//! Restores a cluster of which only keys and snapshots are left. A temporary server with the identity of this pod's
//! server restores a snapshot. This server then takes over that data and is unsealed, and the others join it.
//!
//! The data is moved in one last step, so an interrupted restore leaves the cluster empty and can be repeated.

use std::time::{Duration, Instant};

use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::time::sleep;
use vaultyard_durable as durable;
use vaultyard_keys::access::Leader;
use vaultyard_keys::rekey::reinstate;
use vaultyard_keys::{loss, stored};
use vaultyard_model::ServerName;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::{self, AdminLogin, logins};
use vaultyard_runtime::snapshots::pieces;
use vaultyard_runtime::system;
use vaultyard_snapshots::verify::Verified;

use super::{OperationReconciler, POLL_INTERVAL};
use crate::declared;
use crate::error::ControllerError;
use crate::leader_access::{IntactSnapshot, LeaderAccess};
use crate::throw_away::Asked;

/// How long the pods of a new cluster may take to start.
const ALL_COME: Duration = Duration::from_secs(180);
/// How long sealed servers may take to accept or reject the keys.
const UNSEALED: Duration = Duration::from_secs(60);

impl OperationReconciler {
    /// Returns whether the cluster's data is lost, as determined by [`loss::is_lost`].
    pub(super) fn is_lost(&self) -> bool {
        let reported = declared::status(&self.declared.borrow());
        let said = |server: &ServerName| {
            let reported = reported.iter().flat_map(|reported| &reported.servers);
            reported
                .filter(|reported| reported.name == server.as_str())
                .map(|reported| &reported.why[..])
                .next()
        };
        let seen = self.leader_access.observed.borrow();
        seen.as_ref().is_some_and(|seen| {
            let servers = seen.servers.iter();
            loss::is_lost(
                servers.map(|(server, it)| (it.state(), said(server).unwrap_or_default())),
            )
        })
    }

    /// Waits until every server has been offered the keys, and returns whether the data is lost.
    pub(super) async fn turns_out_lost(&self) -> bool {
        let began = Instant::now();
        while !self.is_lost() {
            if self.leader_access.leader().is_some() || began.elapsed() > UNSEALED {
                return false;
            }
            sleep(POLL_INTERVAL).await;
        }
        true
    }

    /// Restores a snapshot onto this server. The others then join it.
    pub(super) async fn recover_from_snapshot(
        &self,
        name: &str,
        now: Timestamp,
    ) -> Result<Value, Failure> {
        let intact = self.leader_access.intact_snapshot(name).await?;
        self.restore_tests.program_for(&intact.verified.header.version)?;
        let (bytes, unlocked) = (intact.bytes().await?, intact.unlock().await?);
        let IntactSnapshot { ring, verified: Verified { header, .. }, .. } = intact;
        let candidates = restore_test::candidates(&ring, header.rekey);
        let work = async |asked: &Asked| {
            let (client, stage) = (&asked.administrator, &self.restore_tests.stage);
            let temporary = stage.temporary(asked, stage.paths.root_tokens());
            let opened =
                temporary.restore(&candidates, pieces(unlocked), &Progress::quiet()).await?;
            let token = temporary.admin_login.log_in(client, opened).await?;
            let ports = self.ports(client, &token);
            if header.rekey != ring.current().header.rekey {
                let kept = reinstate(&ports, &ring, header.rekey, now).await;
                kept.map_err(|error| RuntimeError::SharesNotKept(error).failed())?;
            }
            ports.leader.revoke_self().await.map_err(failed)
        };
        self.give(bytes, work).await?;
        Ok(json!({"taken": header.taken.to_string()}))
    }

    /// Restores another cluster's snapshot, whose keys are already in the store, and sets up Vaultyard's auth methods.
    pub(super) async fn import(&self, name: &str) -> Result<Value, Failure> {
        self.all_are_empty().await?;
        let intact = self.leader_access.intact_snapshot(name).await?;
        let (bytes, unlocked) = (intact.bytes().await?, intact.unlock().await?);
        let LeaderAccess { cluster, store, encryption, .. } = &*self.leader_access;
        let keys = stored::load(cluster, &**store, &**encryption).await.map_err(failed)?;
        let work = async |asked: &Asked| {
            let (client, stage) = (&asked.administrator, &self.restore_tests.stage);
            let temporary =
                stage.temporary(asked, stage.paths.throw_away_folder().join("root-tokens.json"));
            temporary.restore(&[&keys], pieces(unlocked), &Progress::quiet()).await?;
            let AdminLogin { socket, record, .. } = temporary.admin_login;
            let leader =
                Leader { vaultyard: &asked.vaultyard, administrator: client, socket: &socket };
            logins::make(leader, stage.access.clone(), keys, record).await
        };
        self.give(bytes, work).await?;
        Ok(Value::Null)
    }

    /// Waits until every server of a new cluster has started and reports that it has no data.
    async fn all_are_empty(&self) -> Result<(), Failure> {
        let began = Instant::now();
        while !self.is_lost() {
            let serves = self.leader_access.leader().is_some();
            if serves || began.elapsed() > ALL_COME {
                let error = match serves {
                    true => ControllerError::HasData,
                    false => ControllerError::NotAllEmpty(ALL_COME),
                };
                return Err(error.failed());
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Runs `work` on a temporary server sized for a snapshot of `bytes`, then moves its data to this server.
    async fn give(
        &self,
        bytes: u64,
        work: impl AsyncFnOnce(&Asked) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let paths = &self.restore_tests.stage.paths;
        system::remove_folder(&paths.recovered())?;
        let work = async |asked: &Asked| {
            work(asked).await?;
            // The temporary server is killed next. Its files survive that, as they survive any crash.
            durable::rename(&paths.throw_away_folder().join("data"), &paths.recovered())
                .map_err(cannot("keep", paths.recovered()))
        };
        self.restore_tests.stage.with_server(Some(&self.leader_access.server), bytes, work).await?;
        self.host.take_recovered().await.map_err(failed)
    }
}
