//! CA rotation for a local cluster.

use std::path::PathBuf;

use vaultyard_certificates::Folder;
use vaultyard_certificates::authority::rotation::{self, Asked, Rotation};
use vaultyard_daemon as daemon;
use vaultyard_daemon::control::client::{AskError, Control};
use vaultyard_daemon::state::LocalState;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::lock::Lock;

use super::Local;
use super::certificates::rows;
use crate::Result;
use crate::certificates::rotation::{Goal, Replacing, not_shown, run};

/// A local cluster whose CA is being rotated.
struct LocalRotation<'a> {
    known: LocalState,
    control: Control,
    /// The lock on the state directory, if the cluster is not running.
    lock: Option<Lock>,
    progress: &'a Progress,
}

pub(super) async fn rotate(
    local: &Local,
    goal: Goal,
    progress: &Progress,
) -> Result<Option<String>> {
    let (known, control) = (local.known()?, local.control()?);
    // A broken CA can prevent the cluster from starting, so aborting must work without a running cluster.
    let is_down = matches!(control.status().await, Err(AskError::NotRunning(_)));
    let state = &known.state;
    let lock = match is_down && goal == Goal::Abort {
        true => Some(
            daemon::state::take(state.paths().root(), state.cluster()).await.map_err(failed)?.1,
        ),
        false => None,
    };
    run(&LocalRotation { known, control, lock, progress }, goal, progress).await
}

impl LocalRotation<'_> {
    fn folder(&self) -> PathBuf {
        self.known.state.paths().pki().join("ca")
    }
}

impl Replacing for LocalRotation<'_> {
    async fn state(&self) -> Result<(Rotation, String)> {
        let (now, old) = rotation::state(&Folder::new(self.folder())).map_err(failed)?;
        Ok((now, old.unwrap_or_default()))
    }

    /// Requests a step. Vaultyard then restarts itself, so that all its components trust the same CAs.
    async fn ask(&self, step: &Asked) -> Result<()> {
        if self.lock.is_some() {
            return daemon::rotation::advance(&self.known, step);
        }
        let before = self.control.program().await.map_err(failed)?;
        self.control.replace_authority(step).await?;
        super::start::until_restarted(&self.control, &before, self.progress).await.map(drop)
    }

    async fn lacks(&self, _: Rotation) -> Result<Option<String>> {
        if self.lock.is_some() {
            return Ok(None);
        }
        Ok(not_shown(&rows(&self.known).await?))
    }

    fn roots(&self) -> String {
        self.folder().join("root.crt").display().to_string()
    }
}
