//! Merges all advisories for the same vulnerability in a package into one finding.

use std::collections::{BTreeSet, HashMap};

use jiff::Timestamp;
use vaultyard_model::cluster::Severity;

use super::openbao::Evidence;
use super::record::Notice;
use crate::finding::Finding;
use crate::inventory::{Ecosystem, Package};

/// An advisory that matches a package.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Match {
    pub(super) id: String,
    pub(super) fixed: Option<String>,
    /// The distribution's severity for this package.
    pub(super) severity: Option<Severity>,
    pub(super) reachable: Option<bool>,
    /// Whether it applies only to other platforms.
    pub(super) is_elsewhere: bool,
    /// The values for [`Finding::sources`].
    pub(super) sources: &'static [&'static str],
    /// The weakest evidence from another record of the same vulnerability that overrules this match.
    pub(super) refuted_by: Option<Evidence>,
}

impl Match {
    /// Returns a match of an OSV record.
    pub(super) fn new(id: &str, fixed: Option<&str>) -> Self {
        Self {
            id: id.to_owned(),
            fixed: fixed.map(str::to_owned),
            severity: None,
            reachable: None,
            is_elsewhere: false,
            sources: &["osv"],
            refuted_by: None,
        }
    }
}

/// The data merged so far for one vulnerability.
#[derive(Default)]
struct Group {
    names: BTreeSet<String>,
    /// The distribution notices that cover it along with other vulnerabilities.
    notices: BTreeSet<String>,
    summary: String,
    fixed: Option<String>,
    severity: Option<Severity>,
    score: Option<f32>,
    published: Option<i64>,
    reachable: Option<bool>,
    is_elsewhere: bool,
    sources: BTreeSet<&'static str>,
}

impl Group {
    fn new(names: &[String], found: &Match, notice: &Notice) -> Self {
        let is_one = notice.vulnerabilities.len() == 1;
        let is_named = names.contains(&found.id);
        Self {
            names: names
                .iter()
                .chain((is_one && !is_named).then_some(&found.id))
                .cloned()
                .collect(),
            notices: (!is_one).then(|| found.id.clone()).into_iter().collect(),
            summary: notice.summary.clone(),
            fixed: found.fixed.clone(),
            severity: notice.score.and(notice.severity()).or(found.severity).or(notice.severity()),
            score: notice.score,
            published: notice.published,
            reachable: found.reachable,
            is_elsewhere: found.is_elsewhere,
            sources: found.sources.iter().copied().collect(),
        }
    }

    fn join(&mut self, other: Self, rule: Ecosystem) {
        self.names.extend(other.names);
        self.notices.extend(other.notices);
        if self.summary.is_empty() {
            self.summary = other.summary;
        }
        self.fixed = rule.first_fix([self.fixed.take(), other.fixed]);
        self.sources.extend(other.sources);
        self.severity = self.severity.max(other.severity);
        let scores = [self.score, other.score].into_iter().flatten();
        self.score = scores.max_by(f32::total_cmp);
        self.published = [self.published, other.published].into_iter().flatten().min();
        self.reachable = self.reachable.max(other.reachable);
        self.is_elsewhere |= other.is_elsewhere;
    }

    fn finding(self, package: &Package) -> Option<Finding> {
        let cve = self.names.iter().find(|it| it.starts_with("CVE-"));
        let id = cve.or_else(|| self.names.first())?.clone();
        let names = self.names.into_iter().chain(self.notices).filter(|name| *name != id);
        let aliases: BTreeSet<_> = names.collect();
        Some(Finding {
            id,
            aliases: aliases.into_iter().collect(),
            summary: self.summary,
            package: package.clone(),
            fixed: self.fixed,
            severity: self.severity.unwrap_or(Severity::Unknown),
            score: self.score,
            exploited: false,
            likelihood: None,
            published: self.published.and_then(|it| Timestamp::from_second(it).ok()),
            reachable: self.reachable,
            sources: self.sources.into_iter().map(str::to_owned).collect(),
        })
    }
}

/// Returns one finding for each vulnerability, sorted.
pub(super) fn findings(package: &Package, matches: &[(&Match, &Notice)]) -> Vec<Finding> {
    let mut groups: Vec<Option<Group>> = Vec::new();
    let mut places: HashMap<String, usize> = HashMap::new();
    for (found, notice) in matches {
        for names in &notice.vulnerabilities {
            let mut group = Group::new(names, found, notice);
            // Aliases are transitive: merge all groups that share a name with this one.
            let mut known: Vec<_> =
                group.names.iter().filter_map(|it| places.get(it)).copied().collect();
            known.sort_unstable();
            known.dedup();
            for place in known {
                if let Some(mut other) = groups.get_mut(place).and_then(Option::take) {
                    other.join(group, package.ecosystem);
                    group = other;
                }
            }
            places.extend(group.names.iter().map(|it| (it.clone(), groups.len())));
            groups.push(Some(group));
        }
    }
    let here = groups.into_iter().flatten().filter(|it| !it.is_elsewhere);
    let mut findings: Vec<_> = here.filter_map(|it| it.finding(package)).collect();
    findings.sort_by(|one, two| one.id.cmp(&two.id));
    findings
}
