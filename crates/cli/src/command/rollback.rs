//! `vaultyard rollback --restore`: returns to the old version and the snapshot from before the upgrade.

pub(super) mod kubernetes;
pub(super) mod local;

use vaultyard_model::Cluster;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;

use crate::arguments::Rollback;
use crate::output;

/// Shows what is lost and asks for confirmation. Returns false for a dry run.
fn confirmed(restore: &Restore, cluster: &Cluster, arguments: &Rollback) -> Result<bool, Failure> {
    output::data(restore.plan(cluster))?;
    if !arguments.dry_run && !arguments.change.yes {
        output::ask::approve("Roll back and lose this data?")?;
    }
    Ok(!arguments.dry_run)
}

/// Explains why the data stays although `--restore` was given.
fn note_data_kept(snapshot: Option<&str>) {
    eprintln!("Note: the old version can read the current data, so no snapshot is restored.");
    if let Some(name) = snapshot.and_then(|snapshot| snapshot.rsplit('/').next()) {
        eprintln!(
            "To restore the old data too, run `vaultyard snapshot restore {name}` afterwards."
        );
    }
}

fn note_done(cluster: &Cluster) {
    let (name, version) = (&cluster.name, &cluster.servers.version);
    eprintln!("{name} is already rolled back to {version}; no snapshot is restored.");
}

/// Reports the snapshot of the current data. Failing to take it must not prevent the rollback.
fn note_backup(taken: Result<String, Failure>, progress: &Progress) -> Option<String> {
    match &taken {
        Ok(name) => progress.done(format!("the current data is saved in the snapshot {name}")),
        Err(why) => {
            progress.say(format!("Warning: cannot save the current data: {}", why.message()))
        }
    }
    taken.ok()
}
