//! Determines how current the advisories are.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::record::name_of_package;
use super::source::Source;
use super::{About, Database, TableError};
use crate::inventory::{Ecosystem, Inventory};

impl About {
    /// Returns the advisories' date: the fetch time or, for an imported file, the time of its newest advisory. The
    /// KEV catalogue states its own date, which reveals a mirror that is no longer updated.
    pub fn as_of(&self) -> Timestamp {
        let written =
            self.newest.filter(|_| self.tag.is_none() || self.source == Source::Exploited);
        Timestamp::from_second(written.unwrap_or(self.brought)).unwrap_or_default()
    }
}

impl Database {
    /// Returns the date of the advisories for each of an image's ecosystems that has any.
    ///
    /// # Errors
    /// Returns [`TableError`] if a file cannot be used.
    pub fn updated(
        &self,
        inventory: &Inventory,
    ) -> Result<BTreeMap<Ecosystem, Timestamp>, TableError> {
        let mut updated = BTreeMap::new();
        let mut ecosystems: Vec<_> = inventory.packages.iter().map(|it| it.ecosystem).collect();
        ecosystems.dedup();
        for ecosystem in ecosystems {
            let source = Source::for_packages(ecosystem, inventory.distribution.as_ref());
            if let Some((source, release)) = source
                && let Some(table) = self.table(source)?
                // Ignore a distribution's advisories if none covers this release.
                && table.has_any(&name_of_package(&release, ""))
            {
                updated.insert(ecosystem, table.about.as_of());
            }
        }
        Ok(updated)
    }
}
