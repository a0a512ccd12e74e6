//! Stores a seal or a pause in the state directory, where a running `up` finds it.

use std::io::ErrorKind;
use std::time::Duration;

use async_trait::async_trait;
use vaultyard_api::Status;
use vaultyard_api::holds::encode;
use vaultyard_daemon::control::client::AskError;
use vaultyard_daemon::handover::HandoverState;
use vaultyard_daemon::prepare;
use vaultyard_durable as durable;
use vaultyard_plan::holds::Hold;
use vaultyard_runtime::failure::{bad_input, cannot, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::StateDirectory;

use super::{Local, POLL_INTERVAL};
use crate::Result;
use crate::holds::{HoldAdmin, HoldKind};

/// How long `up` may take to kill the servers before the command does.
const KILL_TIMEOUT: Duration = Duration::from_secs(2);

impl Local {
    pub(super) fn state_directory(&self) -> Result<StateDirectory> {
        StateDirectory::open(&self.directory()?).map_err(bad_input)
    }
}

#[async_trait(?Send)]
impl HoldAdmin for Local {
    async fn cluster_name(&self) -> Result<String> {
        Ok(self.state_directory()?.cluster().to_string())
    }

    async fn store(&self, kind: HoldKind, hold: Option<&Hold>) -> Result<()> {
        let state = self.state_directory()?;
        let file = match kind {
            HoldKind::Seal => state.paths().sealed(),
            HoldKind::Pause => state.paths().paused(),
        };
        let stored = match hold {
            Some(hold) => {
                match durable::replace(&file, encode(hold).as_bytes(), durable::PRIVATE) {
                    // An empty file is a hold too, and needs no space.
                    Err(error)
                        if matches!(
                            error.kind(),
                            ErrorKind::StorageFull | ErrorKind::QuotaExceeded
                        ) =>
                    {
                        durable::replace(&file, &[], durable::PRIVATE)
                    }
                    stored => stored,
                }
            }
            None => durable::remove(&file),
        };
        stored.map_err(cannot("change", &file))
    }

    /// Kills the servers of an `up` that hangs or was killed. A working one goes first, or it would restart them.
    async fn enforce_seal(&self) -> Result<()> {
        let confirmed = async {
            while !self
                .live_status()
                .await
                .is_ok_and(|it| it.as_ref().is_none_or(Status::is_fully_sealed))
            {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(KILL_TIMEOUT, confirmed).await.ok();
        let state = self.state_directory()?;
        prepare::end_leftovers(state.paths(), &HandoverState::default(), &Progress::quiet()).await
    }

    async fn live_status(&self) -> Result<Option<Status>> {
        match self.control()?.status().await {
            Err(AskError::NotRunning(_)) => Ok(None),
            status => status.map(Some).map_err(failed),
        }
    }
}
