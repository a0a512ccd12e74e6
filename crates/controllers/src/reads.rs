//! `vaultyard controller reads`: run in the leader's pod by a rehearsal, so that the audit log never leaves the pod.

use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::{rehearsal, system};
use vaultyard_target_kubernetes::pod::Paths;

/// Prints the clients' most recent reads as JSON.
pub fn print() -> Result<(), Failure> {
    let reads = rehearsal::reads(&Paths::default().audit())?;
    system::print(serde_json::to_string(&reads).map_err(failed)?)
}
