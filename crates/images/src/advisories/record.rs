//! The stored form of an advisory. Its affected versions are read for every package. Its details are stored
//! separately, and read only for matches.

use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::Severity;

use super::osv::{self, Import};
use super::range;
use super::severity;
use super::source::Source;
use crate::inventory::Ecosystem;
use vaultyard_registry::digest::Digest;

/// The maximum length of a summary, in characters.
const LONGEST_SUMMARY: usize = 200;
/// The id prefix of Go's advisories, which list module versions and other versions separately.
const OF_GO: &str = "GO-";

/// The versions of one package that an advisory affects.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Record {
    #[serde(rename = "i")]
    pub(super) id: String,
    /// The affected version ranges, as encoded by [`range`].
    #[serde(rename = "r")]
    pub(super) ranges: String,
    /// Individual versions outside the ranges.
    #[serde(rename = "v", default, skip_serializing_if = "Vec::is_empty")]
    versions: Vec<String>,
    /// The ranges for versions that are not valid Go module versions. For example, OpenBao 2.5.4 has the path
    /// `github.com/openbao/openbao`, although Go requires the suffix `/v2`.
    #[serde(rename = "o", default, skip_serializing_if = "String::is_empty")]
    pub(super) others: String,
    #[serde(rename = "m", default, skip_serializing_if = "Vec::is_empty")]
    pub(super) imports: Vec<Import>,
    /// The distribution's severity for this package, as an index into [`Severity::ALL`].
    #[serde(rename = "s", default, skip_serializing_if = "Option::is_none")]
    severity: Option<usize>,
    /// The reason why some affected versions are unknown.
    #[serde(rename = "u", default, skip_serializing_if = "Option::is_none")]
    pub(super) incomplete: Option<String>,
}

impl Record {
    /// Returns the record, and any problem with its ranges.
    pub(super) fn from_advisory(
        advisory: &osv::Advisory,
        affected: &osv::Affected,
        package: &str,
        rule: Ecosystem,
    ) -> (Self, Option<String>) {
        let range::Encoded { text: ranges, omitted, corrected } =
            range::write(&affected.ranges, rule);
        // An invalid version cannot match any package.
        let is_single = |it: &&String| rule.check(it).is_ok() && !range::holds(&ranges, rule, it);
        let versions: Vec<_> = affected.versions.iter().filter(is_single).cloned().collect();
        let specific = &affected.ecosystem_specific;
        let others = match advisory.id.starts_with(OF_GO) {
            true => others(advisory, specific, package, rule),
            false => String::new(),
        };
        let word = severity::from_labels(&affected.severity, specific.urgency.as_deref(), "");
        let is_empty = ranges.is_empty() && versions.is_empty() && others.is_empty();
        let incomplete =
            omitted.or_else(|| is_empty.then(|| "it lists no usable versions".to_owned()));
        let problem = incomplete.clone().or(corrected);
        let record = Self {
            id: advisory.id.clone(),
            ranges,
            versions,
            others,
            imports: specific.imports.clone(),
            severity: word.and_then(place),
            incomplete,
        };
        (record, problem)
    }

    /// Returns whether the record is from Go's database.
    pub(super) fn is_of_go(&self) -> bool {
        self.id.starts_with(OF_GO)
    }

    /// Returns whether the version is listed individually.
    pub(super) fn lists(&self, version: &str, rule: Ecosystem) -> bool {
        self.versions.iter().any(|it| rule.order(it, version).is_eq())
    }

    /// Returns the RPM epoch of the record's versions.
    pub(super) fn epoch(&self) -> &str {
        let bounds = range::intervals(&self.ranges)
            .map(|it| it.end.map_or(it.introduced, |end| end.version));
        let mut versions = bounds.chain(self.versions.iter().map(String::as_str));
        versions.find_map(|it| it.split_once(':')).map_or("0", |(epoch, _)| epoch)
    }

    /// Returns the ranges that apply to this version.
    fn ranges(&self, package: &str, version: &str) -> &str {
        match self.is_of_go() && !is_of_module(package, version) {
            true => &self.others,
            false => &self.ranges,
        }
    }

    pub(super) fn affects(&self, package: &str, version: &str, rule: Ecosystem) -> bool {
        range::holds(self.ranges(package, version), rule, version) || self.lists(version, rule)
    }

    /// Returns the lowest fixed version above this one.
    pub(super) fn fixed(&self, package: &str, version: &str, rule: Ecosystem) -> Option<&str> {
        range::fixed(self.ranges(package, version), rule, version)
    }

    pub(super) fn severity(&self) -> Option<Severity> {
        self.severity.and_then(|place| Severity::ALL.get(place).copied())
    }
}

fn place(severity: Severity) -> Option<usize> {
    Severity::ALL.iter().position(|it| *it == severity)
}

/// Returns the ranges for non-module versions. Uses Go's custom ranges if present. Otherwise the advisory has only a
/// commit, and each release linked in its references is taken as the fix for its minor version.
fn others(
    advisory: &osv::Advisory,
    specific: &osv::EcosystemSpecific,
    package: &str,
    rule: Ecosystem,
) -> String {
    if !specific.custom_ranges.is_empty() {
        // Invalid versions here are build names, which no package uses as its version.
        return range::write(&specific.custom_ranges, rule).text;
    }
    let releases = format!("https://{package}/releases/tag/v");
    let named = advisory.references.iter().filter_map(|it| it.url.strip_prefix(&releases));
    let mut named: Vec<_> = named.filter(|it| rule.check(it).is_ok()).collect();
    named.sort_by(|one, two| rule.order(one, two));
    let minor = |release: &str| release.split('.').take(2).collect::<Vec<_>>().join(".");
    named.dedup_by_key(|release| minor(release));
    let ranges = named.iter().enumerate().map(|(index, release)| match index {
        0 => format!("i0 f{release}"),
        _ => format!("i{}.0-0 f{release}", minor(release)),
    });
    ranges.collect::<Vec<_>>().join(";")
}

/// Returns whether this is a valid version for the module path (<https://go.dev/ref/mod#major-version-suffixes>).
fn is_of_module(path: &str, version: &str) -> bool {
    let major = version.trim_start_matches('v').split('.').next().unwrap_or_default();
    matches!(major, "0" | "1")
        || version.ends_with("+incompatible")
        || path.strip_suffix(major).is_some_and(|it| it.ends_with("/v") || it.ends_with(".v"))
}

/// The details of an advisory.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Notice {
    /// The vulnerabilities, each with all its ids. A distribution's notice may cover several.
    #[serde(rename = "n")]
    pub(super) vulnerabilities: Vec<Vec<String>>,
    #[serde(rename = "t")]
    pub(super) summary: String,
    /// The publication time, in Unix seconds.
    #[serde(rename = "p", default, skip_serializing_if = "Option::is_none")]
    pub(super) published: Option<i64>,
    /// The withdrawal time, in Unix seconds.
    #[serde(rename = "w", default, skip_serializing_if = "Option::is_none")]
    pub(super) withdrawn: Option<i64>,
    /// The time of this revision, in seconds since 1970.
    #[serde(rename = "m", default, skip_serializing_if = "Option::is_none")]
    pub(super) modified: Option<i64>,
    #[serde(rename = "s", default, skip_serializing_if = "Option::is_none")]
    severity: Option<usize>,
    #[serde(rename = "c", default, skip_serializing_if = "Option::is_none")]
    pub(super) score: Option<f32>,
}

impl Notice {
    /// Returns the details of an advisory for which only the id and the publication time are known.
    pub(super) fn unrated(id: &str, published: jiff::Timestamp) -> Self {
        Self {
            vulnerabilities: vec![vec![id.to_owned()]],
            summary: "Listed as a security fix in the server's release notes".to_owned(),
            published: Some(published.as_second()),
            withdrawn: None,
            modified: None,
            severity: None,
            score: None,
        }
    }

    pub(super) fn from_advisory(advisory: &osv::Advisory) -> Self {
        let affected = advisory.affected.iter().flat_map(|it| &it.severity);
        let scored = severity::from_vectors(&advisory.severity)
            .or_else(|| affected.map(std::slice::from_ref).find_map(severity::from_vectors));
        let word = advisory.database_specific.severity.as_deref();
        let worded = || severity::from_labels(&advisory.severity, word, &advisory.summary);
        Self {
            vulnerabilities: vulnerabilities(advisory),
            summary: summary(advisory),
            published: advisory.published.as_deref().and_then(seconds),
            withdrawn: advisory.withdrawn.as_deref().and_then(seconds),
            modified: advisory.modified.as_deref().and_then(seconds),
            severity: scored.map(|it| it.0).or_else(worded).and_then(place),
            score: scored.map(|it| it.1),
        }
    }

    pub(super) fn severity(&self) -> Option<Severity> {
        self.severity.and_then(|place| Severity::ALL.get(place).copied())
    }
}

/// Parses a time. Returns `None` for the year 1, which Go uses for an unknown date.
pub(super) fn seconds(time: &str) -> Option<i64> {
    let time = time.parse::<jiff::Timestamp>().ok()?.as_second();
    (time > 0).then_some(time)
}

fn is_cve(name: &&String) -> bool {
    name.starts_with("CVE-")
}

fn vulnerabilities(advisory: &osv::Advisory) -> Vec<Vec<String>> {
    let aliases = advisory.aliases.iter().filter(|it| is_name(it));
    let names = [&advisory.id].into_iter().chain(aliases);
    if names.clone().any(|it| is_cve(&it)) {
        return vec![names.cloned().collect()];
    }
    let is_notice =
        |it: &str| ["RHSA-", "ALSA-", "RLSA-"].iter().any(|prefix| it.starts_with(prefix));
    let repaired = match advisory.upstream.iter().any(|it| is_cve(&it)) {
        false if is_notice(&advisory.id) => &advisory.related,
        _ => &advisory.upstream,
    };
    let repaired = repaired.iter().filter(|it| is_cve(it) && is_name(it));
    let repaired: Vec<_> = repaired.map(|it| vec![it.clone()]).collect();
    match repaired.is_empty() {
        true => vec![names.cloned().collect()],
        false => repaired,
    }
}

/// Returns a one-line summary without control characters.
fn summary(advisory: &osv::Advisory) -> String {
    let given = match advisory.summary.trim() {
        "" => advisory.details.trim(),
        summary => summary,
    };
    let line = given.lines().next().unwrap_or_default();
    line.chars().filter(|it| !it.is_control()).take(LONGEST_SUMMARY).collect()
}

/// Returns the name of the entry with a package's advisories.
pub(super) fn name_of_package(release: &str, package: &str) -> String {
    format!("{release}/{package}")
}

/// Returns the name of the entry with an advisory's details. Advisories share entries to limit their number.
pub(super) fn name_of_notice(id: &str) -> String {
    let digest = Digest::compute(id.as_bytes()).hex();
    format!("notices/{}", digest.chars().take(3).collect::<String>())
}

/// Returns whether this is a valid package name or advisory id. These are used in entry names and within lines.
pub(super) fn is_name(text: &str) -> bool {
    (1..=500).contains(&text.len())
        && text.bytes().all(|it| it.is_ascii_graphic())
        && !text.ends_with('/')
}

/// Returns [`Source::rule`], which exists for every source of advisories.
pub(super) fn rule(source: Source) -> Ecosystem {
    source.rule().unwrap_or(Ecosystem::Go)
}
