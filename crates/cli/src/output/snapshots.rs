//! Messages about snapshots, shared by all targets.

use std::process::ExitCode;

use indicatif::BinaryBytes;
use vaultyard_api::{Listed, Restored, VerifiedSnapshot};
use vaultyard_runtime::failure::Failure;

use super::{or_dash, print, table};
use crate::arguments::Output;

/// Prints a list of snapshots.
pub(crate) fn show_all(all: &Vec<Listed>, arguments: &Output) -> Result<ExitCode, Failure> {
    print(arguments.output, all, |all| {
        let row = |it: &Listed| {
            let size = BinaryBytes(it.bytes).to_string();
            let from = it.server.clone();
            let fault = it.fault.clone().unwrap_or_default();
            vec![
                it.name.clone(),
                or_dash(from),
                or_dash(it.version.clone()),
                size,
                or_dash(it.proven.clone()),
                or_dash(it.bucket.clone()),
                fault,
            ]
        };
        table(
            &["NAME", "SERVER", "VERSION", "SIZE", "TESTED", "BUCKET", ""],
            all.iter().map(row).collect(),
        )
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Formats a verified snapshot.
pub(crate) fn verified(found: &VerifiedSnapshot) -> String {
    [
        format!("Snapshot     {} of the cluster {}", found.name, found.cluster),
        format!("Taken        {} from {} ({})", found.taken, found.server, found.version),
        format!("Up to        index {} (term {})", found.index, found.term),
        format!("Keys         attempt {} ({})", found.attempt, found.intent),
        "Verified     every byte was decrypted, and the checksums match".to_owned(),
        match &found.restored {
            None => "Restored     not tested; use --restore".to_owned(),
            Some(Restored { seconds, mounts, version }) => format!(
                "Restored     in {seconds:.1} s into a temporary server of {version}: unsealed with the cluster's keys, \
                 logged in as administrator, found {mounts} secrets engines"
            ),
        },
    ]
    .join("\n")
}
