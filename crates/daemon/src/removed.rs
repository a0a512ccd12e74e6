//! Checks whether the cluster uses mount types that a new version removes.

use vaultyard_model::cluster::Servers;
use vaultyard_plan::versions;
use vaultyard_runtime::failure::{Advice, Failure, failed};

use super::login::log_in;
use super::state::LocalState;
use crate::error::DaemonError;

/// Rejects a version change that would skip mounts. Lists the mounts as the administrator if any could be affected.
pub async fn refuse(known: &LocalState, old: &Servers, new: &Servers) -> Result<(), Failure> {
    if !versions::removes_any(new.software, &old.version, &new.version) {
        return Ok(());
    }
    let administrator = log_in(known).await?;
    let authorised = administrator.client.with_token(&administrator.login.token);
    let mounts = authorised.revoke_after(authorised.every_mount()).await;
    refuse_lost(versions::lost(old, new, mounts.map_err(failed)?))
}

/// Rejects the change if mounts would be lost. Shared by both targets.
pub fn refuse_lost(lost: Option<versions::Lost>) -> Result<(), Failure> {
    let Some(lost) = lost else { return Ok(()) };
    Err(DaemonError::WouldLose(lost).refused().caused_by_change(true))
}
