//! What is kept of an advisory: which versions of which packages it speaks of, which is read for every package that is looked for,
//! and apart from that what it says, which is read for what was found.

use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::Severity;

use super::osv::{self, Import};
use super::range;
use super::severity;
use super::source::Source;
use crate::inventory::Ecosystem;
use crate::versions::NoVersion;
use vaultyard_registry::digest::Digest;

/// The longest summary that is kept, in letters.
const LONGEST_SUMMARY: usize = 200;
/// Whose identifiers begin so says which versions of Go's modules are affected, and of others apart.
const OF_GO: &str = "GO-";

/// Which versions of one package an advisory speaks of.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Record {
    #[serde(rename = "i")]
    pub(super) id: String,
    /// See [`range`].
    #[serde(rename = "r")]
    ranges: String,
    /// Single versions that lie in no range.
    #[serde(rename = "v", default, skip_serializing_if = "Vec::is_empty")]
    versions: Vec<String>,
    /// The ranges of versions that are none to Go's modules: OpenBao 2.5.4 is called `github.com/openbao/openbao`, which to Go
    /// would have to end with `/v2`.
    #[serde(rename = "o", default, skip_serializing_if = "String::is_empty")]
    others: String,
    #[serde(rename = "m", default, skip_serializing_if = "Vec::is_empty")]
    pub(super) imports: Vec<Import>,
    /// The place in [`Severity::ALL`] of the distribution's word about this package.
    #[serde(rename = "s", default, skip_serializing_if = "Option::is_none")]
    severity: Option<usize>,
}

impl Record {
    pub(super) fn of(
        advisory: &osv::Advisory,
        affected: &osv::Affected,
        package: &str,
        rule: Ecosystem,
    ) -> Result<Self, NoVersion> {
        let ranges = range::write(&affected.ranges, rule)?;
        // What is no version is that of no package either.
        let is_single = |it: &&String| rule.check(it).is_ok() && !range::holds(&ranges, rule, it);
        let versions = affected.versions.iter().filter(is_single).cloned().collect();
        let specific = &affected.ecosystem_specific;
        let others = match advisory.id.starts_with(OF_GO) {
            // Some are names of builds, which no package has for a version.
            true => others(advisory, specific, package, rule).unwrap_or_default(),
            false => String::new(),
        };
        let word = severity::of_words(&affected.severity, specific.urgency.as_deref(), "");
        Ok(Self {
            id: advisory.id.clone(),
            ranges,
            versions,
            others,
            imports: specific.imports.clone(),
            severity: word.and_then(place),
        })
    }

    /// The ranges that speak of this version.
    fn ranges(&self, package: &str, version: &str) -> &str {
        match self.id.starts_with(OF_GO) && !is_of_module(package, version) {
            true => &self.others,
            false => &self.ranges,
        }
    }

    pub(super) fn affects(&self, package: &str, version: &str, rule: Ecosystem) -> bool {
        range::holds(self.ranges(package, version), rule, version)
            || self.versions.iter().any(|it| rule.order(it, version).is_eq())
    }

    /// The lowest version above this one that repairs it.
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

/// Go's database writes them apart where it has them. Else a release that is named among the references is the one that repairs it:
/// of such advisories it has only the commit.
fn others(
    advisory: &osv::Advisory,
    specific: &osv::EcosystemSpecific,
    package: &str,
    rule: Ecosystem,
) -> Result<String, NoVersion> {
    if !specific.custom_ranges.is_empty() {
        return range::write(&specific.custom_ranges, rule);
    }
    let releases = format!("https://{package}/releases/tag/v");
    let named = advisory.references.iter().filter_map(|it| it.url.strip_prefix(&releases));
    let named = named.filter(|it| rule.check(it).is_ok()).min_by(|one, two| rule.order(one, two));
    Ok(named.map_or_else(String::new, |release| format!("i0 f{release}")))
}

/// Whether Go takes this for a version of that module (<https://go.dev/ref/mod#major-version-suffixes>).
fn is_of_module(path: &str, version: &str) -> bool {
    let major = version.trim_start_matches('v').split('.').next().unwrap_or_default();
    matches!(major, "0" | "1")
        || version.ends_with("+incompatible")
        || path.strip_suffix(major).is_some_and(|it| it.ends_with("/v") || it.ends_with(".v"))
}

/// What an advisory says.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Notice {
    /// The vulnerabilities, each with all its names. A notice of a distribution may speak of several.
    #[serde(rename = "n")]
    pub(super) vulnerabilities: Vec<Vec<String>>,
    #[serde(rename = "t")]
    pub(super) summary: String,
    /// In seconds since 1970.
    #[serde(rename = "p", default, skip_serializing_if = "Option::is_none")]
    pub(super) published: Option<i64>,
    /// The same.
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
    pub(super) fn of(advisory: &osv::Advisory) -> Self {
        let affected = advisory.affected.iter().flat_map(|it| &it.severity);
        let scored = severity::of_vectors(&advisory.severity)
            .or_else(|| affected.map(std::slice::from_ref).find_map(severity::of_vectors));
        let word = advisory.database_specific.severity.as_deref();
        let worded = || severity::of_words(&advisory.severity, word, &advisory.summary);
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

/// `None` for the year 1, which Go writes where it knows no date.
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

/// In one line, without signs that a terminal would obey.
fn summary(advisory: &osv::Advisory) -> String {
    let given = match advisory.summary.trim() {
        "" => advisory.details.trim(),
        summary => summary,
    };
    let line = given.lines().next().unwrap_or_default();
    line.chars().filter(|it| !it.is_control()).take(LONGEST_SUMMARY).collect()
}

/// Where the advisories about a package stand in a file.
pub(super) fn name_of_package(release: &str, package: &str) -> String {
    format!("{release}/{package}")
}

/// Where what an advisory says stands in a file: with a few others, so that there are no hundred thousand entries.
pub(super) fn name_of_notice(id: &str) -> String {
    let digest = Digest::of(id.as_bytes()).hex();
    format!("notices/{}", digest.chars().take(3).collect::<String>())
}

/// Whether this can be the name of a package or an advisory. They become names in an archive and parts of lines.
pub(super) fn is_name(text: &str) -> bool {
    (1..=500).contains(&text.len())
        && text.bytes().all(|it| it.is_ascii_graphic())
        && !text.ends_with('/')
}

/// See [`Source::rule`]: each of the sources that have advisories has one.
pub(super) fn rule(source: Source) -> Ecosystem {
    source.rule().unwrap_or(Ecosystem::Go)
}
