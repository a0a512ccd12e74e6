//! `vaultyard keys copy`

use crate::arguments::Target;
use std::process::ExitCode;
use std::sync::Arc;

use vaultyard_keys::copy::{Copied, copy};
use vaultyard_model::port::key_storage::KeyStore;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::SystemRandom;

use crate::output;

/// Copies the whole key store, and prints the next step.
pub(super) async fn run(
    from: Arc<dyn KeyStore>,
    to: Arc<dyn KeyStore>,
    target: Target,
) -> Result<ExitCode, Failure> {
    let copied = copy(&*from, &*to, &SystemRandom).await;
    let Copied { objects, before } =
        copied.map_err(|error| failed(error).hint("it is safe to run the command again"))?;
    let next = match target {
        Target::Local => {
            "Run `vaultyard down` and then `vaultyard up -f FILE` to use the new store."
        }
        Target::Kubernetes => "Run `vaultyard apply -f FILE` to use the new store.",
    };
    let (from, to) = (from.describe(), to.describe());
    output::data(format!(
        "{to} holds all {objects} objects of {from} ({before} were already there). {next}"
    ))?;
    Ok(ExitCode::SUCCESS)
}
