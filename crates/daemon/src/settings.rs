//! Validates a document's server settings with the server binary before the first server starts. Only the server can
//! judge them, and one that rejects them would crash-loop.

use std::path::Path;

use vaultyard_model::cluster::Servers;
use vaultyard_model::{Cluster, Value};
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::temporary::TemporaryFolder;
use vaultyard_target_local::settings::{Refused, Trial};
use vaultyard_target_local::{ServerFolder, StateDirectory};

use crate::error::DaemonError;

/// The field that holds the settings.
const FIELD: &str = "spec.servers.configuration";

/// Rejects all settings that `program` cannot parse, in one message. `state` is the state directory, which need not
/// exist yet. Returns whether the check could run.
pub async fn refuse_unreadable(
    cluster: &Cluster,
    program: &Path,
    state: &Path,
) -> Result<bool, Failure> {
    let Servers { software, version, environment, configuration, .. } = &cluster.servers;
    let Value::Map(settings) = configuration else { return Ok(true) };
    if settings.is_empty() {
        return Ok(true);
    }
    // Without a temporary directory, errors surface when the servers start.
    let Ok(scratch) = TemporaryFolder::make() else {
        return Ok(false);
    };
    let own =
        StateDirectory::open(state).map(|state| state.paths().server(&cluster.name.server(0)));
    let own = own.ok().filter(|own| own.path().is_dir());
    let works_in = own.as_ref().map_or(scratch.path(), ServerFolder::path);
    let software = *software;
    let trial = Trial { software, program, environment, works_in, scratch: scratch.path() };
    let Ok(refused) = trial.refused(settings).await else { return Ok(false) };
    if refused.is_empty() {
        return Ok(true);
    }
    let lines: Vec<String> = refused.iter().map(line).collect();
    let (version, settings) = (version.clone(), lines.join("\n       and "));
    Err(DaemonError::SettingsRefused { software, version, settings }.bad_input())
}

fn line(Refused { setting, why }: &Refused) -> String {
    match setting {
        Some(setting) => format!("{FIELD}.{setting}: {why}"),
        None => format!("{FIELD}: {why}"),
    }
}
