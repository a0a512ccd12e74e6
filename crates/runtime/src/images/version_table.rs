//! Applies the table of server versions to image checks: its advisories, and its upgrade paths.

use jiff::tz::TimeZone;
use vaultyard_images::advisories::BuiltInAdvisory;
use vaultyard_images::gate::{Verdict, fix};
use vaultyard_images::{Inventory, servers};
use vaultyard_model::Version;
use vaultyard_plan::versions::table::SECURITY_FIXES;
use vaultyard_plan::versions::{nearest_upgrade, upgrade_path};

/// Returns the table's advisories.
pub(crate) fn advisories() -> Vec<BuiltInAdvisory> {
    let all = SECURITY_FIXES.iter().flat_map(|row| {
        row.ids().map(move |id| BuiltInAdvisory {
            id,
            software: row.software,
            fixed: row.since.iter().filter_map(|release| release.version()).collect(),
            released: TimeZone::UTC.to_timestamp(row.released.into()).unwrap_or_default(),
        })
    });
    all.collect()
}

/// Sets [`Verdict::upgrade`].
pub(crate) fn with_upgrade(verdict: Verdict) -> Verdict {
    let upgrade = fix::server_fix(&verdict).and_then(|fix| {
        let (software, installed) = servers::release(fix.package)?;
        let committed = fix.committed.map(|time| TimeZone::UTC.to_datetime(time).date());
        nearest_upgrade(software, &installed, fix.least.as_ref().unwrap_or(&installed), committed)
    });
    Verdict { upgrade, ..verdict }
}

/// Returns whether an image has a server that cannot be changed to the version in `tag`.
pub(super) fn is_unreachable(inventory: &Inventory, tag: &str) -> bool {
    let server = inventory.packages.iter().find_map(servers::release);
    let change = server.zip(Version::new(tag).ok());
    change.is_some_and(|((software, from), to)| upgrade_path(software, &from, &to).is_err())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_id_in_the_table_is_an_advisory_with_all_its_fixes() {
        let all = advisories();
        assert!(all.iter().all(|it| it.id.len() == "GHSA-xxxx-xxxx-xxxx".len()), "{all:?}");
        let one = all.iter().find(|it| it.id == "GHSA-h8fh-pmch-cjww").unwrap();
        assert_eq!(one.fixed, ["2.6.6", "2.7.3"].map(|it| Version::new(it).unwrap()));
        assert_eq!(one.released.to_string(), "2026-11-19T00:00:00Z");
    }
}
