//! A protected environment of a pipeline changes by `vaultyard deliver`. On one machine that is advice: whoever may write to the state
//! directory can do without.

use vaultyard_daemon as local;
use vaultyard_model::port::clock::Clock;
use vaultyard_pipeline::{BY_DELIVERY, is_protected};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::system::{self, SystemClock};

use crate::arguments::{Command, Common, Keys, Snapshot, Target};

/// Refuses a command that would change such an environment by hand.
pub(crate) fn refuse_by_hand(common: &Common, command: &Command) -> Result<(), Failure> {
    if common.target != Target::Local || system::variable(BY_DELIVERY).is_some() {
        return Ok(());
    }
    // What is wrong with the folder is told by whoever uses it.
    let Ok(folder) = local::state::folder(common.state.as_deref()) else { return Ok(()) };
    if !is_protected(&folder, SystemClock.now()) || !changes(common, command)? {
        return Ok(());
    }
    let what = format!("{} is a protected environment of a pipeline", folder.display());
    Err(Failure::text(Kind::Refused, what).hint(format!(
        "`deliver` brings releases to it, and `maintenance` lets people change it. On one machine this is advice: \
         {BY_DELIVERY}=1 lets the command through"
    )))
}

fn changes(common: &Common, command: &Command) -> Result<bool, Failure> {
    Ok(match command {
        // Its cluster may be brought up again as it was.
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
