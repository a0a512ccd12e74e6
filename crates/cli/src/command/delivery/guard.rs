//! Restricts changes to a protected environment to `vaultyard deliver`. On one machine this is advisory: any user with
//! write access to the state directory can bypass it.

use vaultyard_daemon as local;
use vaultyard_model::port::clock::Clock;
use vaultyard_pipeline::{BY_DELIVERY, is_protected};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::system::{self, SystemClock};

use crate::arguments::{Command, Common, Keys, Snapshot, Target};

/// Refuses a command that would change a protected environment manually.
pub(crate) fn refuse_by_hand(common: &Common, command: &Command) -> Result<(), Failure> {
    if common.target != Target::Local || system::variable(BY_DELIVERY).is_some() {
        return Ok(());
    }
    // The command itself reports problems with the directory.
    let Ok(folder) = local::state::folder(common.state.as_deref()) else { return Ok(()) };
    if !is_protected(&folder, SystemClock.now()) || !changes(common, command)? {
        return Ok(());
    }
    let what = format!("{} is a protected environment of a pipeline", folder.display());
    Err(Failure::text(Kind::Refused, what).hint(format!(
        "use `deliver` to deploy a release, or `maintenance` to allow manual changes. On one machine this is advisory: \
         {BY_DELIVERY}=1 overrides it"
    )))
}

fn changes(common: &Common, command: &Command) -> Result<bool, Failure> {
    Ok(match command {
        // Starting the cluster with an unchanged document is allowed.
        Command::Up(up) => {
            let known = local::state::known(common.state.as_deref())?;
            let folder = known.state.paths().root();
            let meant = local::document::find(up.document.file.as_deref(), folder)?;
            meant.cluster != known.document.cluster
        }
        Command::Apply(_) | Command::Upgrade(_) | Command::Destroy(_) => true,
        Command::Rollback(back) => back.environment.is_none() && !back.dry_run,
        Command::Snapshot(command) => {
            matches!(command, Snapshot::Restore { .. } | Snapshot::Delete { .. })
        }
        Command::Keys(command) => matches!(command, Keys::Rekey { .. }),
        _ => false,
    })
}
