//! CA rotation for a local cluster.

use std::path::PathBuf;
use std::process::ExitCode;

use vaultyard_certificates::Folder;
use vaultyard_certificates::authority::rotation::{self, Asked, Rotation};
use vaultyard_daemon as local;
use vaultyard_daemon::control::client::{AskError, Control};
use vaultyard_daemon::state::LocalState;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_local::lock::Lock;

use super::{Goal, Replacing, not_shown};
use crate::arguments::Common;
use crate::command::certificates::rows;
use crate::output;

/// A local cluster whose CA is being rotated.
struct Here<'a> {
    known: LocalState,
    control: Control,
    /// The lock on the state directory, if the cluster is not running.
    lock: Option<Lock>,
    progress: &'a Progress,
}

pub(in crate::command) async fn run(common: &Common, goal: Goal) -> Result<ExitCode, Failure> {
    let known = local::state::known(common.state.as_deref())?;
    let control = local::state::control(common.state.as_deref())?;
    let progress = output::progress(common.quiet);
    // A broken CA can prevent the cluster from starting, so aborting must work without a running cluster.
    let is_down = matches!(control.status().await, Err(AskError::NotRunning(_)));
    let state = &known.state;
    let lock = match is_down && goal == Goal::Abort {
        true => {
            Some(local::state::take(state.paths().root(), state.cluster()).await.map_err(failed)?.1)
        }
        false => None,
    };
    let here = Here { known, control, lock, progress: &progress };
    super::run(&here, goal, &progress).await
}

impl Here<'_> {
    fn folder(&self) -> PathBuf {
        self.known.state.paths().pki().join("ca")
    }
}

impl Replacing for Here<'_> {
    async fn state(&self) -> Result<(Rotation, String), Failure> {
        let (now, old) = rotation::state(&Folder::new(self.folder())).map_err(failed)?;
        Ok((now, old.unwrap_or_default()))
    }

    /// Requests a step. Vaultyard then restarts itself, so that all its components trust the same CAs.
    async fn ask(&self, step: &Asked) -> Result<(), Failure> {
        if self.lock.is_some() {
            return local::rotation::advance(&self.known, step);
        }
        let before = self.control.program().await.map_err(failed)?;
        self.control.replace_authority(step).await?;
        vaultyard_admin::local::until_restarted(&self.control, &before, self.progress)
            .await
            .map(drop)
    }

    async fn lacks(&self, _: Rotation) -> Result<Option<String>, Failure> {
        if self.lock.is_some() {
            return Ok(None);
        }
        Ok(not_shown(&rows(&self.known).await?))
    }

    fn roots(&self) -> String {
        self.folder().join("root.crt").display().to_string()
    }
}
