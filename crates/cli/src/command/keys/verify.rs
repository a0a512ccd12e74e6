//! `vaultyard keys verify`

use std::process::ExitCode;

use vaultyard_api::keys::VerifiedKeys;
use vaultyard_runtime::failure::Failure;

use crate::arguments::Output;
use crate::output;

pub(super) fn print(found: &VerifiedKeys, arguments: &Output) -> Result<ExitCode, Failure> {
    output::print(arguments.output, found, text)?;
    Ok(if found.faults.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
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
    if found.faults.is_empty() && !found.compared_with_data {
        lines.push(
            "Not checked  whether they open the current data: that needs a leader".to_owned(),
        );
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
