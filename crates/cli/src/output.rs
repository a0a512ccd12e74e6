//! Standard output: human-readable tables, and JSON and YAML.

pub(crate) mod document;
pub(crate) mod keys;
pub(crate) mod root_token;
pub(crate) mod servers;
pub(crate) mod snapshots;
pub(crate) mod verdict;
pub(crate) mod watch;

use serde::Serialize;
pub(crate) use vaultyard_console::{ask, changes, or_dash, progress, status, table};
use vaultyard_runtime::failure::{Failure, failed};
pub(crate) use vaultyard_runtime::system::print as data;

use crate::arguments::Format;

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
