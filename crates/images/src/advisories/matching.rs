//! Matches an image's packages against the advisories.

mod names;
mod search;
mod server;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use self::search::Search;
use super::record;
use super::source::Source;
use super::table::{About, TableError};
use super::{BuiltInAdvisory, Database, exploits, missing_severity};
use crate::finding::Finding;
use crate::inventory::Inventory;

/// The result of matching an image.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Findings {
    /// Its vulnerabilities, sorted by package and id.
    pub found: Vec<Finding>,
    /// The items that could not be checked, each with the reason. They may be vulnerable.
    pub unmatched: Vec<(String, String)>,
    /// The sources that were consulted, whose age limits how reliable the findings are. Without
    /// [`Source::Exploited`], it is unknown whether any finding is exploited.
    pub asked: Vec<About>,
}

impl Database {
    /// Returns an image's known vulnerabilities, except those withdrawn by `now`. `architecture` is the image's, as Go
    /// names it, because some vulnerabilities affect only one. Blocks on file reads for up to a tenth of a second.
    ///
    /// # Errors
    /// Returns [`TableError`] if a database file cannot be used.
    pub fn findings(
        &self,
        inventory: &Inventory,
        architecture: Option<&str>,
        built_in: &[BuiltInAdvisory],
        now: Timestamp,
    ) -> Result<Findings, TableError> {
        let distribution = inventory.distribution.as_ref();
        let mut findings = Findings::default();
        let mut sources: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut strangers = BTreeSet::new();
        for package in &inventory.packages {
            match Source::for_packages(package.ecosystem, distribution) {
                Some(place) => sources.entry(place).or_default().push(package),
                None => _ = strangers.insert(package.ecosystem),
            }
        }
        for ecosystem in strangers {
            let distribution_name = distribution.map_or_else(
                || "an unknown distribution".to_owned(),
                |(name, version)| format!("{name} {version}"),
            );
            let why = format!("no advisory source supports packages of {distribution_name}");
            findings.unmatched.push((format!("{ecosystem:?}"), why));
        }
        for ((source, release), packages) in sources {
            let table = self.table(source)?;
            findings.asked.extend(table.as_ref().map(|it| it.about.clone()));
            match &table {
                None => {
                    let why =
                        format!("the advisories for {source} are missing; update or import them");
                    findings.unmatched.push((source.to_string(), why));
                }
                // The release may be newer than the advisories, or past its end of life.
                Some(table) if !table.has_any(&record::name_of_package(&release, "")) => {
                    let why = format!(
                        "{source} has no advisories for this release; check that it is supported"
                    );
                    findings.unmatched.push((release, why));
                    continue;
                }
                Some(_) => {}
            }
            let mut search = Search { table, release, architecture, built_in, now };
            search.run(&packages, &mut findings)?;
        }
        findings.unmatched.dedup();
        findings.found.sort_by(|one, two| (&one.package, &one.id).cmp(&(&two.package, &two.id)));
        missing_severity::join(self, &mut findings.found)?;
        let asked = exploits::join(self, &mut findings.found)?;
        findings.asked.extend(asked);
        Ok(findings)
    }
}
