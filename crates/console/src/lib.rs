//! Terminal output: tables, progress, confirmations, rollout progress, and `status --watch`.

pub mod ask;
pub mod changes;
pub mod following;
mod picture;
mod progress;
mod screen;
mod seen;
pub mod status;
#[cfg(test)]
mod tests;
pub mod timeline;

use std::time::Duration;

use comfy_table::{Table, presets};

pub use progress::progress;
pub use screen::show;

/// The poll interval for a watched cluster.
pub const PAUSE: Duration = Duration::from_millis(250);

/// Formats a table like `kubectl get`: uppercase headings and no borders.
pub fn table(headings: &[&str], rows: Vec<Vec<String>>) -> String {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_header(headings);
    table.add_rows(rows);
    let last = headings.len().saturating_sub(1);
    for (index, column) in table.column_iter_mut().enumerate() {
        column.set_padding((0, if index == last { 0 } else { 2 }));
    }
    table.lines().map(|line| line.trim_end().to_owned() + "\n").collect()
}

/// Formats a value for a table, or `-` if it is missing.
pub fn or_dash<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}
