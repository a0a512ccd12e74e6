//! Terminal output: tables, progress, confirmations, and `status --watch`.

pub mod ask;
mod picture;
mod progress;
mod screen;
mod seen;
pub mod status;
#[cfg(test)]
mod tests;

use std::time::Duration;

use vaultyard_admin::changes;
pub use vaultyard_admin::table;

pub use progress::progress;
pub use screen::show;

/// The poll interval for a watched cluster.
pub const PAUSE: Duration = Duration::from_millis(250);

/// Formats a value for a table, or `-` if it is missing.
pub fn or_dash<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}
