//! Known vulnerabilities and the releases that fix them. They cause only a warning, because the planner cannot know
//! whether a fixed binary is available to the user.

use std::fmt::{self, Display};

use jiff::ToSpan;
use jiff::civil::Date;
use vaultyard_model::{Software, Version};

use super::table::{AS_OF, Release, SECURITY_FIXES, SecurityFix};
use super::upgrade_path;

/// The number of days for which the table counts as current.
const FRESH_DAYS: i64 = 180;

/// A version with known vulnerabilities.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Vulnerable {
    software: Software,
    version: Version,
    fixed_in: Release,
    newest: &'static SecurityFix,
    /// Whether earlier releases fixed further vulnerabilities of this version.
    others: bool,
}

/// Returns the known vulnerabilities of a version, if any.
pub fn vulnerable(software: Software, version: &Version) -> Option<Vulnerable> {
    let of_software = SECURITY_FIXES.iter().filter(|row| row.software == software);
    let mut rows = of_software.filter_map(|row| Some((row, fixed_release(row, version)?)));
    let (newest, fixed_in) = rows.next()?;
    let others = rows.next().is_some();
    Some(Vulnerable { software, version: version.clone(), fixed_in, newest, others })
}

/// Returns the release that fixes `row` for this version: in the same minor version, or else the next.
fn fixed_release(row: &SecurityFix, version: &Version) -> Option<Release> {
    let has = Release { minor: version.minor(), patch: version.patch() };
    row.since.iter().copied().find(|since| since.minor >= has.minor).filter(|since| has < *since)
}

/// Returns the lowest version that `from` can be upgraded to, among `least` and the later releases in the table. If a fix
/// is known only by the date of its commit, the version must also have been released after that date.
pub fn nearest_upgrade(
    software: Software,
    from: &Version,
    least: &Version,
    committed: Option<Date>,
) -> Option<Version> {
    let rows = SECURITY_FIXES.iter().filter(|row| row.software == software);
    let rows = rows.filter(|row| committed.is_none_or(|day| row.released > day));
    let listed = rows.flat_map(|row| row.since).filter_map(|release| release.version());
    let candidates = listed.chain(committed.is_none().then(|| least.clone()));
    candidates
        .filter(|to| to >= least && to > from && upgrade_path(software, from, to).is_ok())
        .min()
}

impl Display for Vulnerable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { software, version, fixed_in: Release { minor, patch }, newest, others } = self;
        let what = newest.what;
        write!(
            f,
            "{software} {minor}.{patch} is available and fixes vulnerabilities of {version}: {what}"
        )?;
        if *others { f.write_str("; it also has older vulnerabilities") } else { Ok(()) }
    }
}

/// Returns a warning if the table is outdated on this date.
pub fn outdated(today: Date) -> Option<String> {
    let is_old = AS_OF.saturating_add(FRESH_DAYS.days()) < today;
    is_old.then(|| {
        format!(
            "the built-in list of versions and vulnerabilities dates from {AS_OF}; upgrade Vaultyard for a newer one"
        )
    })
}

#[cfg(test)]
mod tests {
    use jiff::civil::date;

    use super::*;

    fn warning_for(software: Software, version: &str) -> Option<String> {
        let found = vulnerable(software, &Version::new(version).unwrap())?;
        Some(found.to_string())
    }

    #[test]
    fn a_vulnerable_version_reports_the_release_that_fixes_it() {
        let expected = "openbao 2.7.3 is available and fixes vulnerabilities of 2.7.2: GHSA-h8fh-pmch-cjww \
                        (standbys forward generate-root and rekey without a token), GHSA-fgmw-h9wp-wc7g";
        assert_eq!(warning_for(Software::OpenBao, "2.7.2").unwrap(), expected);
        for (version, fixed_in) in [("2.7.1", "2.7.3"), ("2.6.5", "2.6.6"), ("2.5.5", "2.6.6")] {
            let said = warning_for(Software::OpenBao, version).unwrap();
            assert!(said.starts_with(&format!("openbao {fixed_in} is available")), "{said}");
            assert_eq!(
                said.ends_with("; it also has older vulnerabilities"),
                version != "2.6.5",
                "{said}"
            );
        }
    }

    #[test]
    fn fixed_and_unknown_versions_are_not_reported() {
        for version in ["2.7.3", "2.6.6", "2.8.0"] {
            assert_eq!(warning_for(Software::OpenBao, version), None, "{version}");
        }
        assert_eq!(warning_for(Software::Vault, "1.21.1"), None);
    }

    #[test]
    fn the_nearest_upgrade_is_one_that_is_supported() {
        let version = |text| Version::new(text).unwrap();
        for (from, least, committed, expected) in [
            ("2.7.2", "2.7.9", None, Some("2.7.9")),
            ("2.5.5", "2.6.0", None, Some("2.6.3")),
            ("2.6.1", "2.6.1", Some(date(2026, 9, 25)), Some("2.6.4")),
            ("2.7.2", "2.7.2", Some(AS_OF), None),
            ("2.7.2", "2.99.1", None, None),
        ] {
            let found =
                nearest_upgrade(Software::OpenBao, &version(from), &version(least), committed);
            assert_eq!(found, expected.map(version), "{from} {least}");
        }
    }

    #[test]
    fn the_table_is_old_after_half_a_year() {
        assert_eq!(outdated(AS_OF), None);
        let last = AS_OF.saturating_add(180.days());
        assert_eq!(outdated(last), None);
        assert!(outdated(last.tomorrow().unwrap()).is_some());
        assert!(outdated(date(2031, 1, 1)).unwrap().contains(&AS_OF.to_string()));
    }
}
