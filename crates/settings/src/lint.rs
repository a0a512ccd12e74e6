//! Finds the mistakes that a server would accept silently, and the declarations that would bypass a protection.

mod inventory;
mod paths;
mod references;
mod secrets;

use std::collections::BTreeSet;

use crate::document::report::Report;
use crate::{Address, Settings};

pub(crate) use inventory::{EXTERNAL, Inventory, external_address};
pub(crate) use paths::is_reserved;

/// Checks the settings. `external` lists the objects that are managed elsewhere.
pub(crate) fn check(settings: &Settings, external: &BTreeSet<Address>, report: &mut Report) {
    let inventory = Inventory::new(&settings.items, external);
    for item in &settings.items {
        if paths::check(item, &inventory, report) {
            references::check(item, &inventory, report);
        }
        secrets::check(item, report);
    }
    paths::check_spellings(&settings.items, &inventory, report);
}
