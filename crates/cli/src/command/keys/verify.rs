//! `vaultyard keys verify`

use std::process::ExitCode;

use vaultyard_api::keys::{LastUnsealed, VerifiedKeys};
use vaultyard_daemon::keys::KeyStorage;
use vaultyard_daemon::snapshots;
use vaultyard_daemon::state::LocalState;
use vaultyard_keys::verify::{Verified, verify};
use vaultyard_runtime::failure::{Failure, Kind, failed};

use crate::arguments::{Common, Output};
use crate::command::snapshot;
use crate::output;

pub(super) async fn run(
    common: &Common,
    known: &LocalState,
    key_storage: &KeyStorage,
    restore: bool,
    arguments: &Output,
) -> Result<ExitCode, Failure> {
    let name = &known.document.cluster.name;
    let verified =
        verify(name, &*key_storage.store, &*key_storage.encryption, Some(&key_storage.log));
    let mut found = with_live_check(common, verified.await.map_err(failed)?).await;
    if restore && found.faults.is_empty() {
        found.proven_by = Some(verify_with_snapshot(common, known, key_storage).await?);
    }
    print(&found, arguments)
}

/// Prints the result of the verification.
pub(super) async fn show(
    common: &Common,
    verified: Verified,
    arguments: &Output,
) -> Result<ExitCode, Failure> {
    print(&with_live_check(common, verified).await, arguments)
}

/// Adds the running cluster's own check, which compares the keys with its data.
async fn with_live_check(common: &Common, verified: Verified) -> VerifiedKeys {
    let mut keys = for_programs(verified);
    keys.faults.extend(common.server_admin().key_problem().await.map(|it| it.reason));
    keys
}

fn print(found: &VerifiedKeys, arguments: &Output) -> Result<ExitCode, Failure> {
    output::print(arguments.output, found, text)?;
    Ok(if found.faults.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Unseals the newest snapshot with the current keys only, and returns its name.
async fn verify_with_snapshot(
    common: &Common,
    known: &LocalState,
    key_storage: &KeyStorage,
) -> Result<String, Failure> {
    let ring = key_storage.load_all(&known.document.cluster.name).await?;
    let repository = snapshots::repository(known)?;
    let newest = snapshot::newest(&repository, &ring.current().header.generation).await?;
    let rekey = newest.header.map_err(failed)?.rekey;
    if rekey != ring.current().header.rekey {
        let what =
            format!("the newest snapshot, {}, was taken with different key shares", newest.name);
        return Err(
            Failure::text(Kind::BadInput, what).hint("take another with `vaultyard snapshot take`")
        );
    }
    let keys = |_| vec![ring.current()];
    let found = snapshot::verify::verify_by_restore(
        common,
        (known, key_storage, &repository),
        &ring,
        &newest.name,
        keys,
    );
    Ok(found.await?.name)
}

fn for_programs(verified: Verified) -> VerifiedKeys {
    let Verified { header, store, key_storage, last_unsealed, faults } = verified;
    VerifiedKeys {
        attempt: header.generation.attempt,
        intent: header.generation.intent.to_string(),
        created: header.created.to_string(),
        shares: header.shares,
        threshold: header.threshold,
        recovery: header.recovery,
        rekey: header.rekey,
        store,
        encryption: key_storage.location,
        key_beside_data: key_storage.key_beside_data,
        last_unsealed: last_unsealed
            .map(|(server, at)| LastUnsealed { server, at: at.to_string() }),
        faults: faults.iter().map(ToString::to_string).collect(),
        proven_by: None,
    }
}

fn text(found: &VerifiedKeys) -> String {
    let good_for = output::keys::good_for(found.recovery);
    let mut lines = vec![
        format!("Shares       {} of which {} {good_for}", found.shares, found.threshold),
        match found.rekey {
            None => format!("Created      {} (attempt {})", found.created, found.attempt),
            Some(rekey) => {
                format!("Created      {} (attempt {}, rekey {rekey})", found.created, found.attempt)
            }
        },
        format!("Store        {}", found.store),
        format!("Encryption   {}", found.encryption),
    ];
    if found.key_beside_data {
        lines.push(
            "             encryption key stored with the data: for evaluation only".to_owned(),
        );
    }
    lines.push(match &found.last_unsealed {
        None if found.recovery => {
            "             recovery keys: the servers use auto-unseal".to_owned()
        }
        Some(last) => format!("Last used    unsealed {} at {}", last.server, last.at),
        None => "Last used    not recorded here".to_owned(),
    });
    if found.faults.is_empty() {
        lines.push("Verified     every share was decrypted and matches the record".to_owned());
    }
    if let Some(snapshot) = &found.proven_by {
        let do_so = if found.recovery { "generated a root token on" } else { "unsealed" };
        lines.push(format!(
            "Tested       {} of them {do_so} a server restored from the snapshot {snapshot}",
            found.threshold
        ));
    }
    lines.extend(found.faults.iter().map(|fault| format!("FAULT        {fault}")));
    lines.join("\n")
}
