//! Tests snapshots, on request and on a schedule, by restoring them into a temporary server in the leader's pod.

use std::sync::Arc;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::time::Instant;
use vaultyard_api::{Restored, VerifiedSnapshot};
use vaultyard_model::Version;
use vaultyard_model::observed::ServerSeen;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::reconcilers::restore_schedule::Restoring;
use vaultyard_runtime::restore_test;
use vaultyard_runtime::snapshots::found;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_snapshots::folder::Name;

use super::leader_access::{IntactSnapshot, LeaderAccess};
use super::throw_away::{Asked, ThrowAwayServer};
use crate::error::ControllerError;

/// The runner of restore tests.
pub(crate) struct RestoreTests {
    pub(crate) leader_access: Arc<LeaderAccess>,
    pub(crate) stage: ThrowAwayServer,
}

impl RestoreTests {
    /// Restores this snapshot and records that it passed.
    pub(crate) async fn run_restore_test(
        &self,
        name: &str,
        now: Timestamp,
    ) -> Result<VerifiedSnapshot, Failure> {
        let intact = self.leader_access.intact_snapshot(name).await?;
        let version = self.program_for(&intact.verified.header.version)?;
        let (bytes, unlocked) = (intact.bytes().await?, intact.unlock().await?);
        let IntactSnapshot { repository, name, ring, verified, .. } = intact;
        let (began, keys) =
            (Instant::now(), restore_test::candidates(&ring, verified.header.rekey));
        let work = async |asked: &Asked| self.stage.restore_isolated(asked, &keys, unlocked).await;
        let mounts = self.stage.with_server(None, bytes, work).await?.mounts;
        repository.record_verified(&name, now).await.map_err(failed)?;
        let restored = Restored { seconds: began.elapsed().as_secs_f64(), mounts, version };
        Ok(found(&name, verified, Some(restored)))
    }

    /// Returns the version of this pod's server. Fails if it is older than the snapshot's.
    pub(crate) fn program_for(&self, snapshot: &str) -> Result<String, Failure> {
        let seen = self.leader_access.observed.borrow();
        let own = seen.as_ref().and_then(|seen| seen.servers.get(&self.leader_access.server));
        let here = own
            .and_then(ServerSeen::version)
            .ok_or_else(|| ControllerError::NoServerHere.failed())?;
        refuse_older(here, snapshot)?;
        Ok(here.to_string())
    }
}

/// Refuses a server version that is older than the snapshot's.
pub(crate) fn refuse_older(here: &Version, snapshot: &str) -> Result<(), Failure> {
    if Version::new(snapshot).is_ok_and(|snapshot| *here < snapshot) {
        let (snapshot, here) = (snapshot.to_string(), here.clone());
        return Err(ControllerError::OlderProgram { snapshot, here }.refused());
    }
    Ok(())
}

#[async_trait]
impl Restoring for RestoreTests {
    async fn restore(&self, name: &Name, mut stopped: Stops) -> Result<(), Failure> {
        let name = name.to_string();
        tokio::select! {
            done = self.run_restore_test(&name, SystemClock.now()) => done.map(drop),
            // Dropping the test releases its lock, so the prover removes the server.
            _ = stopped.next() => Ok(()),
        }
    }
}
