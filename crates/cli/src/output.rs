//! Standard output: human-readable tables, and JSON and YAML.

pub(crate) mod applied;
pub(crate) mod document;
pub(crate) mod keys;
pub(crate) mod root_token;
pub(crate) mod snapshots;
pub(crate) mod watch;

use std::process::ExitCode;

use serde::Serialize;
use vaultyard_runtime::failure::{Failure, failed};
pub(crate) use vaultyard_runtime::system::print as data;
pub(crate) use vaultyard_terminal::{ask, or_dash, progress, status, table};

use crate::arguments::{Common, Format};
use crate::shell::SameCluster;

/// Prints `value` in the requested format. `table` produces the human-readable form.
pub(crate) fn print<T: Serialize>(
    format: Format,
    value: &T,
    table: impl FnOnce(&T) -> String,
) -> Result<(), Failure> {
    match format {
        Format::Table => data(table(value).trim_end()),
        Format::Json => data(serde_json::to_string_pretty(value).map_err(failed)?),
        Format::Yaml => data(serde_saphyr::to_string(value).map_err(failed)?.trim_end()),
    }
}

/// Ends a command with a message on standard error, unless `--quiet` is given.
pub(crate) fn note(common: &Common, message: impl std::fmt::Display) -> Result<ExitCode, Failure> {
    if !common.quiet {
        eprintln!("{}", for_this_cluster(common, message));
    }
    Ok(ExitCode::SUCCESS)
}

/// Makes the commands that `text` suggests refer to the cluster that this command line selects.
pub(crate) fn for_this_cluster(common: &Common, text: impl std::fmt::Display) -> String {
    SameCluster::new(common, vaultyard_runtime::system::variable).in_text(&text.to_string())
}

/// Confirms a plan as [`ask::confirm`] does. Without a prompt, the plan is still shown, so that a script's log has it.
pub(crate) fn confirm_plan(
    common: &Common,
    plan: &str,
    cluster: &str,
    yes: Option<&str>,
    times: u32,
) -> Result<(), Failure> {
    if yes.is_some() || !std::io::IsTerminal::is_terminal(&std::io::stdin()) {
        progress(common.quiet).say(plan);
    }
    ask::confirm(plan, cluster, yes, times)
}
