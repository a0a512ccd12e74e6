//! Finds the mistakes that a server would accept silently, and the declarations that would bypass a protection.

mod inventory;
pub(crate) mod paths;
mod policies;
mod quotas;
mod references;
pub(crate) mod secrets;

use std::collections::BTreeSet;

use crate::document::report::Report;
use crate::{Address, Kind, Settings};

pub(crate) use inventory::{EXTERNAL, Inventory, external_address};
pub(crate) use paths::{is_reserved, refusal};
pub(crate) use policies::mistakes;
pub(crate) use references::dangling;
pub(crate) use secrets::is_literal_secret;

/// The lint exemptions that a document declares.
#[derive(Default)]
pub(crate) struct Exemptions {
    /// The objects that are managed elsewhere.
    pub(crate) external: BTreeSet<Address>,
    /// The policies whose mistakes are only warnings.
    pub(crate) unchecked: BTreeSet<Address>,
}

impl Settings {
    /// Returns the objects that are managed elsewhere. In a valid document, so is whatever it refers to but does not
    /// declare.
    pub(crate) fn external(&self) -> BTreeSet<Address> {
        let inventory = Inventory::new(&self.items, &self.unmanaged);
        let referenced = self.items.iter().flat_map(|item| dangling(item, &inventory));
        referenced.map(|it| it.address).chain(self.unmanaged.iter().cloned()).collect()
    }
}

pub(crate) fn check(settings: &Settings, exemptions: &Exemptions, report: &mut Report) {
    let inventory = Inventory::new(&settings.items, &exemptions.external);
    for item in &settings.items {
        if paths::check(item, &inventory, report) {
            references::check(item, &inventory, report);
        }
        quotas::check(item, report);
        secrets::check(item, report);
    }
    for policy in settings.items.iter().filter(|item| item.kind == Kind::Policy) {
        let is_unchecked = exemptions.unchecked.contains(&policy.address);
        let add = if is_unchecked { Report::warn } else { Report::add };
        mistakes(policy, &inventory).into_iter().for_each(|mistake| add(report, mistake));
    }
    paths::check_spellings(&settings.items, &inventory, report);
}
