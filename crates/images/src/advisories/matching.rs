//! Matches an image's packages against the advisories.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::Database;
use super::exploits;
use super::group::{self, Match};
use super::missing_severity;
use super::reach::{is_here, reachable};
use super::record::{self, Notice, Record};
use super::source::Source;
use super::table::{About, Table, TableError};
use crate::finding::Finding;
use crate::inventory::{Ecosystem, Inventory, Package};
use crate::versions::go_release;

/// Applications whose advisories omit the module's later `/v2` suffix. Libraries have advisories per major version.
const PROGRAMS: [&str; 2] = ["github.com/openbao/openbao", "github.com/hashicorp/vault"];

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
            let Some(table) = self.table(source)? else {
                let why = format!("the advisories for {source} are missing; update or import them");
                findings.unmatched.push((source.to_string(), why));
                continue;
            };
            findings.asked.push(table.about.clone());
            // The release may be newer than the advisories, or past its end of life.
            if !table.has_any(&record::name_of_package(&release, "")) {
                let why = format!(
                    "{source} has no advisories for this release; check that it is supported"
                );
                findings.unmatched.push((release, why));
                continue;
            }
            let mut search = Search { table, release, architecture, now };
            search.run(&packages, &mut findings)?;
        }
        findings.found.sort_by(|one, two| (&one.package, &one.id).cmp(&(&two.package, &two.id)));
        missing_severity::join(self, &mut findings.found)?;
        let asked = exploits::join(self, &mut findings.found)?;
        findings.asked.extend(asked);
        Ok(findings)
    }
}

struct Search<'a> {
    table: Table,
    release: String,
    architecture: Option<&'a str>,
    now: Timestamp,
}

impl Search<'_> {
    fn run(&mut self, packages: &[&Package], findings: &mut Findings) -> Result<(), TableError> {
        let mut matches = Vec::new();
        for package in packages {
            let mut found = Vec::new();
            for (name, version) in numbered(package) {
                if let Err(error) = package.ecosystem.check(&version) {
                    findings.unmatched.push((package.name.clone(), error.to_string()));
                    break;
                }
                self.look_up(package, name, &version, &mut found)?;
            }
            matches.push((*package, found));
        }
        let ids = matches.iter().flat_map(|(_, found)| found).map(|found| found.id.clone());
        let notices = self.notices(ids.collect())?;
        for (package, found) in &matches {
            let with_notices = found.iter().filter_map(|it| Some((it, notices.get(&it.id)?)));
            findings.found.extend(group::findings(package, &with_notices.collect::<Vec<_>>()));
        }
        Ok(())
    }

    fn look_up(
        &mut self,
        package: &Package,
        name: &str,
        version: &str,
        found: &mut Vec<Match>,
    ) -> Result<(), TableError> {
        let rule = package.ecosystem;
        let entry = record::name_of_package(&self.release, name);
        let records = self.table.lines::<Record>(&entry)?;
        for record in records.iter().filter(|it| it.affects(name, version, rule)) {
            let here: Vec<_> =
                record.imports.iter().filter(|it| is_here(it, self.architecture)).collect();
            let new = Match {
                id: record.id.clone(),
                fixed: record.fixed(name, version, rule).map(str::to_owned),
                severity: record.severity(),
                reachable: reachable(&here, package.functions.as_ref()),
                is_elsewhere: here.is_empty() && !record.imports.is_empty(),
            };
            // An advisory may list a package several times. It applies if any entry applies to this platform.
            match found.iter_mut().find(|it| it.id == new.id) {
                None => found.push(new),
                Some(known) if known.is_elsewhere => *known = new,
                Some(known) => {
                    if !new.is_elsewhere {
                        known.reachable = known.reachable.max(new.reachable);
                        let fixes = [known.fixed.take(), new.fixed].into_iter().flatten();
                        known.fixed = fixes.min_by(|one, two| rule.order(one, two));
                    }
                }
            }
        }
        Ok(())
    }

    /// Loads the details of these advisories, omitting withdrawn ones.
    fn notices(&mut self, ids: BTreeSet<String>) -> Result<BTreeMap<String, Notice>, TableError> {
        let mut entries: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for id in ids {
            entries.entry(record::name_of_notice(&id)).or_default().insert(id);
        }
        let mut notices = BTreeMap::new();
        for (entry, ids) in entries {
            let with_notices = self.table.lines::<(String, Notice)>(&entry)?;
            notices.extend(with_notices.into_iter().filter(|(id, _)| ids.contains(id)));
        }
        let now = self.now.as_second();
        notices.retain(|_, notice| notice.withdrawn.is_none_or(|since| since > now));
        Ok(notices)
    }
}

/// Returns whether this is a kernel headers package. It shares the kernel's source package, but has none of the code
/// that its thousands of advisories affect. grype skips these too.
fn is_of_kernel(package: &Package) -> bool {
    let name = package.name.as_str();
    match package.ecosystem {
        Ecosystem::Debian => name == "linux-libc-dev" || name.starts_with("linux-headers-"),
        Ecosystem::Rpm => name == "kernel-headers",
        _ => false,
    }
}

/// Returns the names and versions under which advisories list a package.
fn numbered(package: &Package) -> Vec<(&str, Cow<'_, str>)> {
    if is_of_kernel(package) {
        return Vec::new();
    }
    let own = (package.name.as_str(), Cow::from(&package.version));
    let source = package.source.as_ref().map(|(name, version)| (name.as_str(), version.into()));
    match package.ecosystem {
        Ecosystem::Alpine | Ecosystem::Debian => vec![source.unwrap_or(own)],
        // Red Hat lists binary packages, and Rocky Linux lists source packages.
        Ecosystem::Rpm => {
            [own].into_iter().chain(source.filter(|it| it.0 != package.name)).collect()
        }
        Ecosystem::Go if ["stdlib", "toolchain"].contains(&own.0) => {
            vec![(own.0, go_release(&package.version))]
        }
        Ecosystem::Go => {
            let older = PROGRAMS.into_iter().find(|program| {
                let rest = own.0.strip_prefix(program).and_then(|it| it.strip_prefix("/v"));
                rest.is_some_and(|it| it.bytes().all(|it| it.is_ascii_digit()))
            });
            let older = older.map(|name| (name, own.1.clone()));
            [own].into_iter().chain(older).collect()
        }
        Ecosystem::Rust => vec![own],
    }
}
