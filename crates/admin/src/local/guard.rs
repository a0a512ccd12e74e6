//! Restricts changes to a protected environment to its pipeline. On one machine this is advisory: any user with write
//! access to the state directory can bypass it.

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_api::keys::KeyProblem;
use vaultyard_daemon::holds;
use vaultyard_durable as durable;
use vaultyard_model::cluster::Encryption;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::operation::{Hazard, Operation};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::state::paths::PROTECTED;

use super::{Local, has_cluster};
use crate::guard::{OperationLock, reported_key_problem};
use crate::{Caller, ClusterAdmin, Guarded, Protection, Result};

impl Local {
    /// Refuses a manual change to a protected environment.
    fn require_maintenance(&self) -> Result<()> {
        let directory = self.directory()?;
        // The file contains the end of the last maintenance, if there was one.
        let Ok(until) = std::fs::read_to_string(directory.join(PROTECTED)) else { return Ok(()) };
        let in_maintenance =
            until.parse::<Timestamp>().is_ok_and(|until| until > SystemClock.now());
        if in_maintenance || self.caller == Caller::Delivery {
            return Ok(());
        }
        let what = format!("{} is a protected environment of a pipeline", directory.display());
        Err(Failure::text(Kind::Refused, what).hint(
            "run `vaultyard deliver` to deploy a release, or `vaultyard maintenance ENVIRONMENT` to allow manual changes",
        ))
    }

    /// Refuses to start a protected environment with another document than its last one.
    pub fn guard_start(&self, document: &Document) -> Result<()> {
        match self.require_maintenance() {
            Err(refusal) if self.known()?.document.cluster != document.cluster => Err(refusal),
            _ => Ok(()),
        }
    }
}

#[async_trait(?Send)]
impl Guarded for Local {
    async fn hazards(&self) -> Vec<(Hazard, String)> {
        self.status().await.map(|it| it.hazards()).unwrap_or_default()
    }

    async fn try_lock(
        &self,
        operation: Operation,
    ) -> Result<Result<Box<dyn OperationLock>, String>> {
        super::lock::try_lock(&self.directory()?, operation)
    }

    async fn check_approval(&self, _: Operation) -> Result<()> {
        self.require_maintenance()
    }

    async fn holds(&self) -> Result<Holds> {
        if !has_cluster(&self.directory()?) {
            return Ok(Holds::default());
        }
        holds::read(self.state_directory()?.paths())
    }

    async fn key_problem(&self) -> Option<KeyProblem> {
        let control = self.control().ok()?;
        let status = control.status().await.ok()?;
        status.servers.iter().find(|it| it.sealed == Some(false))?;
        if let Ok(problem) = control.key_problem().await {
            return problem;
        }
        // An older `up` cannot be asked. This user may lack its credentials, so only keys in files are read here.
        let cluster = self.known().ok()?.document.cluster;
        if !cluster.keys.store.is_a_bucket()
            && cluster.keys.encryption == Encryption::Local
            && let Err(failure) =
                async { self.open_keys().await?.1.load_all(&cluster.name).await }.await
        {
            return Some(KeyProblem { reason: failure.to_string(), is_transient: false });
        }
        reported_key_problem(&status)
    }
}

pub(super) fn protect(local: &Local, protection: &Protection) -> Result<()> {
    local.require_maintenance()?;
    let directory = local.directory()?;
    if !has_cluster(&directory) {
        return Ok(());
    }
    let file = directory.join(PROTECTED);
    let until = protection.maintenance_until.map(|until| until.to_string()).unwrap_or_default();
    let recorded = match protection.needs_approval {
        true => durable::replace(&file, until.as_bytes(), durable::PRIVATE),
        false => durable::remove(&file),
    };
    recorded.map_err(cannot("change", &file))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use vaultyard_runtime::progress::Progress;

    use super::*;
    use crate::{ApplyRequest, ClusterAdmin, DestroyOptions, SnapshotAdmin};

    #[tokio::test]
    async fn a_user_changes_a_protected_environment_only_during_a_maintenance() {
        let directory = tempfile::tempdir().unwrap();
        let [user, delivery] = [Caller::User, Caller::Delivery]
            .map(|it| Local::new(Some(directory.path().into()), it));
        let protect = |until| std::fs::write(directory.path().join(PROTECTED), until).unwrap();
        let document = vaultyard_daemon::document::built_in().unwrap();
        let request = ApplyRequest::new(document, Default::default(), Duration::ZERO);
        let progress = &Progress::quiet();
        for until in ["", "2020-01-01T00:00:00Z"] {
            protect(until);
            for result in [
                user.apply(&request, progress).await.map(drop),
                user.destroy(DestroyOptions::default(), progress).await,
                user.finish_rollback(Duration::ZERO, progress).await,
                user.plan_restore("20200101T000000Z", progress).await.map(drop),
                user.open_snapshot("20200101T000000Z", progress).await.map(drop),
                user.plan_secret_restore("20200101T000000Z", "a", progress).await.map(drop),
            ] {
                assert_eq!(result.unwrap_err().kind(), Kind::Refused);
            }
            delivery.require_maintenance().unwrap();
        }
        protect("2120-01-01T00:00:00Z");
        user.require_maintenance().unwrap();
    }
}
