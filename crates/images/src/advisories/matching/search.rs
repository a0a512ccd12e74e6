//! Looks up packages in the advisories of one source.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::de::DeserializeOwned;

use super::Findings;
use super::names::{listed_as, with_source_epoch};
use super::server::server_of;
use crate::advisories::BuiltInAdvisory;
use crate::advisories::group::{self, Match};
use crate::advisories::reach::{is_here, reachable};
use crate::advisories::record::{self, Notice, Record};
use crate::advisories::table::{Table, TableError};
use crate::inventory::{Ecosystem, Package};

/// The advisories for one release of a distribution, or for one language.
pub(super) struct Search<'a> {
    /// `None` if the source is missing, which leaves the built-in advisories.
    pub(super) table: Option<Table>,
    pub(super) release: String,
    pub(super) architecture: Option<&'a str>,
    pub(super) built_in: &'a [BuiltInAdvisory],
    pub(super) now: Timestamp,
}

/// The records that may apply to one package.
#[derive(Default)]
pub(super) struct Candidates {
    pub(super) matches: Vec<Match>,
    /// The records that cannot be evaluated: their ids, and the reasons.
    pub(super) undecided: BTreeMap<String, String>,
}

impl Search<'_> {
    /// Adds the findings for these packages.
    pub(super) fn run(
        &mut self,
        packages: &[&Package],
        findings: &mut Findings,
    ) -> Result<(), TableError> {
        let mut all = Vec::new();
        for package in packages {
            if let Some(server) = server_of(package, packages) {
                self.run_for_openbao(package, server, findings)?;
                continue;
            }
            let mut candidates = Candidates::default();
            // An advisory that lists a binary RPM is more precise there than for its source package.
            let mut decided = BTreeSet::new();
            for (name, version) in listed_as(package) {
                if let Err(error) = package.ecosystem.check(&version) {
                    findings.unmatched.push((package.name.clone(), error.to_string()));
                    break;
                }
                self.look_up(package, (name, &version), &mut decided, &mut candidates)?;
            }
            all.push((*package, candidates));
        }
        let notices = self.notices(all.iter().flat_map(|(_, candidates)| candidates.ids()))?;
        for (package, candidates) in all {
            candidates.report(package, &notices, findings);
        }
        Ok(())
    }

    fn look_up(
        &mut self,
        package: &Package,
        (name, version): (&str, &str),
        decided: &mut BTreeSet<String>,
        candidates: &mut Candidates,
    ) -> Result<(), TableError> {
        let rule = package.ecosystem;
        let is_source_rpm = rule == Ecosystem::Rpm && name != package.name;
        for record in self.records(name)? {
            let version = match is_source_rpm {
                true if decided.contains(&record.id) => continue,
                true => Cow::from(with_source_epoch(package, version, &record)),
                false => version.into(),
            };
            if record.affects(name, &version, rule) {
                let found = Match::new(&record.id, record.fixed(name, &version, rule));
                candidates.add(self.locate(found, &record, package), rule);
            } else if let Some(why) = record.incomplete {
                candidates.undecided.insert(record.id, why);
                continue;
            }
            if rule == Ecosystem::Rpm && !is_source_rpm {
                decided.insert(record.id);
            }
        }
        Ok(())
    }

    /// Adds the record's details for this package and platform to a match.
    pub(super) fn locate(&self, found: Match, record: &Record, package: &Package) -> Match {
        let here: Vec<_> =
            record.imports.iter().filter(|it| is_here(it, self.architecture)).collect();
        Match {
            severity: record.severity(),
            reachable: reachable(&here, package.functions.as_ref()),
            is_elsewhere: here.is_empty() && !record.imports.is_empty(),
            ..found
        }
    }

    pub(super) fn records(&mut self, package: &str) -> Result<Vec<Record>, TableError> {
        self.lines(&record::name_of_package(&self.release, package))
    }

    /// Loads the details of these advisories, omitting withdrawn ones.
    pub(super) fn notices<'a>(
        &mut self,
        ids: impl Iterator<Item = &'a str>,
    ) -> Result<BTreeMap<String, Notice>, TableError> {
        let ids: BTreeSet<_> = ids.collect();
        let entries: BTreeSet<_> = ids.iter().map(|id| record::name_of_notice(id)).collect();
        let mut notices = BTreeMap::new();
        for entry in entries {
            let lines = self.lines::<(String, Notice)>(&entry)?;
            notices.extend(lines.into_iter().filter(|(id, _)| ids.contains(id.as_str())));
        }
        let now = self.now.as_second();
        notices.retain(|_, notice| notice.withdrawn.is_none_or(|since| since > now));
        Ok(notices)
    }

    fn lines<T: DeserializeOwned>(&mut self, entry: &str) -> Result<Vec<T>, TableError> {
        self.table.as_mut().map_or(Ok(Vec::new()), |table| table.lines(entry))
    }
}

impl Candidates {
    /// Adds a match. An advisory may list a package several times, and applies if any entry applies to this platform.
    pub(super) fn add(&mut self, new: Match, rule: Ecosystem) {
        match self.matches.iter_mut().find(|it| it.id == new.id) {
            None => self.matches.push(new),
            Some(known) if known.is_elsewhere => *known = new,
            Some(_) if new.is_elsewhere => {}
            Some(known) => {
                known.reachable = known.reachable.max(new.reachable);
                known.fixed = rule.first_fix([known.fixed.take(), new.fixed]);
            }
        }
    }

    fn ids(&self) -> impl Iterator<Item = &str> {
        self.matches.iter().map(|it| &it.id).chain(self.undecided.keys()).map(String::as_str)
    }

    /// Adds the matches and the undecided records to `findings`, except those without a notice.
    pub(super) fn report(
        self,
        package: &Package,
        notices: &BTreeMap<String, Notice>,
        findings: &mut Findings,
    ) {
        let matches = self.matches.iter().filter_map(|it| Some((it, notices.get(&it.id)?)));
        let found = group::findings(package, &matches.collect::<Vec<_>>());
        let is_found =
            |name: &String| found.iter().any(|it| it.id == *name || it.aliases.contains(name));
        let is_open = |notice: &Notice| {
            notice.vulnerabilities.iter().any(|names| !names.iter().any(is_found))
        };
        for (id, why) in
            self.undecided.iter().filter(|(id, _)| notices.get(*id).is_some_and(is_open))
        {
            findings.unmatched.push((package.name.clone(), format!("cannot evaluate {id}: {why}")));
        }
        findings.found.extend(found);
    }
}
