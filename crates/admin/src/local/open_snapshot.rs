//! Opens a snapshot on this machine.

use vaultyard_daemon::login::{self, LoggedIn};
use vaultyard_daemon::snapshots::repository;
use vaultyard_daemon::{keys, restore_test};
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::snapshots::named;

use super::Local;
use crate::endpoint::refuse_login_to_copy;
use crate::kubernetes::operations::unknown_snapshot;
use crate::{Result, SnapshotSession};

impl Local {
    pub(crate) async fn open_snapshot(
        &self,
        name: &str,
        progress: &Progress,
    ) -> Result<SnapshotSession> {
        let name = named(name)?;
        let (known, key_storage) = keys::open_from_state(self.state.as_deref()).await?;
        refuse_login_to_copy(&known.document.cluster)?;
        if repository(&known)?.list().await.map_err(failed)?.iter().all(|it| it.name != name) {
            return Err(unknown_snapshot(&name));
        }
        progress.waiting(format!("verifying the snapshot {name}"));
        let cluster = known.document.cluster.name.to_string();
        let run = |user| restore_test::open((known, key_storage), name, user, progress.clone());
        SnapshotSession::start(cluster, run).await
    }

    /// Logs in to the leader as the administrator.
    pub(crate) async fn log_in_to_leader(&self) -> Result<LoggedIn> {
        login::log_in(&self.known()?).await
    }
}
