//! Converts Google Container Analysis results into findings, and merges them with ours. No I/O: the caller queries
//! `projects.occurrences.list` with `kind="VULNERABILITY"`.

mod discovery;

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use vaultyard_model::cluster::Severity;

use crate::finding::Finding;
use crate::inventory::{Ecosystem, Origin, Package};
use crate::json::{self, NoJson};
use vaultyard_registry::digest::Digest;

pub use discovery::{ScanGap, ScanState};

/// The maximum page size, in bytes. A page has up to 1000 occurrences of a few kilobytes each.
const LARGEST: usize = 32 << 20;

/// The source name of these findings.
const SOURCE: &str = "google";

/// One page of a response.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Page {
    /// The vulnerabilities of the image.
    pub findings: Vec<Finding>,
    /// The `pageToken` of the next page, if any.
    pub next: Option<String>,
    /// Vulnerabilities in unsupported package types, such as Java: the package and the reason.
    pub unread: Vec<(String, String)>,
}

/// An error parsing a response.
#[derive(Debug, thiserror::Error)]
#[error("cannot parse the Container Analysis response as occurrences")]
pub struct NoOccurrences(#[from] NoJson);

// The JSON form of Grafeas v1, which omits fields with default values.

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", default)]
#[derive(Default)]
struct List {
    occurrences: Vec<Occurrence>,
    next_page_token: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Occurrence {
    resource_uri: String,
    note_name: String,
    vulnerability: Option<Vulnerability>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Vulnerability {
    severity: Option<String>,
    effective_severity: Option<String>,
    cvss_score: Option<f32>,
    package_issue: Vec<Issue>,
    short_description: String,
    risk: Risk,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Risk {
    /// Present if the vulnerability is exploited. Its content is not needed.
    cisa_kev: Option<serde::de::IgnoredAny>,
    epss: Option<Epss>,
}

#[derive(Deserialize)]
struct Epss {
    score: Option<f32>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Issue {
    affected_cpe_uri: String,
    affected_package: String,
    affected_version: Version,
    fixed_version: Version,
    package_type: String,
    effective_severity: Option<String>,
    file_location: Vec<Location>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Version {
    epoch: i64,
    name: String,
    revision: String,
    kind: String,
    full_name: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Location {
    file_path: String,
}

/// Parses one page of a response, keeping only the occurrences for this image.
///
/// # Errors
/// Returns [`NoOccurrences`] if the response is invalid.
pub fn read(answer: &[u8], image: Digest) -> Result<Page, NoOccurrences> {
    let list: List = json::read(answer, LARGEST)?;
    let next = Some(list.next_page_token).filter(|it| !it.is_empty());
    let mut page = Page { next, ..Page::default() };
    let image = format!("@{image}");
    for occurrence in list.occurrences {
        if !occurrence.resource_uri.ends_with(&image) {
            continue;
        }
        let Some(vulnerability) = occurrence.vulnerability else { continue };
        // projects/goog-vulnz/notes/CVE-2026-1234
        let id = occurrence.note_name.rsplit('/').next().unwrap_or_default();
        for issue in &vulnerability.package_issue {
            match ecosystem(issue) {
                Some(ecosystem) => {
                    page.findings.push(finding(id, &vulnerability, issue, ecosystem));
                }
                None => {
                    let kind = &issue.package_type;
                    let why = format!("{id}: packages of type {kind:?} are not supported");
                    page.unread.push((issue.affected_package.clone(), why));
                }
            }
        }
    }
    Ok(page)
}

fn ecosystem(issue: &Issue) -> Option<Ecosystem> {
    // cpe:/o:debian:debian_linux:12
    let vendor = issue.affected_cpe_uri.split(':').nth(2).unwrap_or_default();
    match (issue.package_type.as_str(), vendor) {
        ("GO" | "GO_STDLIB", _) => Some(Ecosystem::Go),
        ("RUST", _) => Some(Ecosystem::Rust),
        ("OS" | "", "alpine" | "alpinelinux") => Some(Ecosystem::Alpine),
        ("OS" | "", "debian" | "canonical") => Some(Ecosystem::Debian),
        ("OS" | "", "redhat" | "rocky" | "rocky_linux" | "almalinux" | "suse" | "opensuse") => {
            Some(Ecosystem::Rpm)
        }
        _ => None,
    }
}

fn finding(id: &str, it: &Vulnerability, issue: &Issue, ecosystem: Ecosystem) -> Finding {
    let is_library = issue.package_type == "GO_STDLIB";
    let name = if is_library { "stdlib" } else { &issue.affected_package };
    let version = issue.affected_version.text();
    let severities = [&issue.effective_severity, &it.effective_severity, &it.severity];
    let severity = severities.into_iter().flatten().map(|it| severity(it));
    Finding {
        id: id.to_owned(),
        aliases: Vec::new(),
        summary: it.short_description.clone(),
        package: Package {
            ecosystem,
            name: name.to_owned(),
            version: version.strip_prefix("go").unwrap_or(&version).to_owned(),
            source: None,
            path: issue.file_location.first().map(|it| it.file_path.clone()).unwrap_or_default(),
            functions: None,
            origin: Origin::Release,
        },
        fixed: Some(issue.fixed_version.text()).filter(|it| !it.is_empty()),
        // Prefer the package's severity, unless it is unknown.
        severity: severity
            .into_iter()
            .find(|it| *it != Severity::Unknown)
            .unwrap_or(Severity::Unknown),
        score: it.cvss_score,
        exploited: it.risk.cisa_kev.is_some(),
        likelihood: it.risk.epss.as_ref().and_then(|it| it.score),
        // An occurrence has the time of detection in the image, not of publication.
        published: None,
        reachable: None,
        sources: vec![SOURCE.to_owned()],
    }
}

impl Version {
    /// Formats the version. It is empty for `MAXIMUM`, which means that there is none.
    fn text(&self) -> String {
        if self.kind == "MAXIMUM" || self.kind == "MINIMUM" {
            return String::new();
        }
        if !self.full_name.is_empty() {
            return self.full_name.clone();
        }
        let epoch = if self.epoch == 0 { String::new() } else { format!("{}:", self.epoch) };
        let dash = if self.revision.is_empty() { "" } else { "-" };
        format!("{epoch}{}{dash}{}", self.name, self.revision)
    }
}

fn severity(text: &str) -> Severity {
    match text {
        "MINIMAL" => Severity::Negligible,
        "LOW" => Severity::Low,
        "MEDIUM" => Severity::Medium,
        "HIGH" => Severity::High,
        "CRITICAL" => Severity::Critical,
        _ => Severity::Unknown,
    }
}

/// Merges two lists of findings. A vulnerability of the same package in both appears once, with both sources and the
/// worse ratings.
pub fn merge(ours: Vec<Finding>, theirs: Vec<Finding>) -> Vec<Finding> {
    let mut all = ours;
    let mut places: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
    for (at, finding) in all.iter().enumerate() {
        for name in std::iter::once(&finding.id).chain(&finding.aliases) {
            places.entry(name.clone()).or_default().insert(at);
        }
    }
    for finding in theirs {
        let names = std::iter::once(&finding.id).chain(&finding.aliases);
        let same: BTreeSet<_> = names.filter_map(|it| places.get(it)).flatten().copied().collect();
        let mut is_new = true;
        for at in same {
            if let Some(known) = all.get_mut(at)
                && is_same(&known.package, &finding.package)
            {
                join(known, &finding);
                is_new = false;
            }
        }
        if is_new {
            for name in std::iter::once(&finding.id).chain(&finding.aliases) {
                places.entry(name.clone()).or_default().insert(all.len());
            }
            all.push(finding);
        }
    }
    all
}

/// Compares packages. Google reports the source package of distribution packages, and omits the `v` of Go versions.
fn is_same(ours: &Package, theirs: &Package) -> bool {
    fn plain(version: &str) -> &str {
        version.strip_prefix('v').unwrap_or(version)
    }
    let is =
        |name: &str, version: &str| theirs.name == name && plain(&theirs.version) == plain(version);
    ours.ecosystem == theirs.ecosystem
        && (is(&ours.name, &ours.version)
            || ours.source.as_ref().is_some_and(|(name, version)| is(name, version)))
}

fn join(known: &mut Finding, other: &Finding) {
    known.severity = known.severity.max(other.severity);
    known.score = larger(known.score, other.score);
    known.likelihood = larger(known.likelihood, other.likelihood);
    known.exploited |= other.exploited;
    known.published = known.published.into_iter().chain(other.published).min();
    known.fixed = known.fixed.take().or_else(|| other.fixed.clone());
    if known.summary.is_empty() {
        known.summary.clone_from(&other.summary);
    }
    let names = std::iter::once(&other.id).chain(&other.aliases);
    known.aliases.extend(names.filter(|it| **it != known.id).cloned());
    known.sources.extend(other.sources.iter().cloned());
    for list in [&mut known.aliases, &mut known.sources] {
        list.sort_unstable();
        list.dedup();
    }
}

fn larger(one: Option<f32>, other: Option<f32>) -> Option<f32> {
    one.into_iter().chain(other).reduce(f32::max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gate::sample::{finding, image, package};

    /// A synthetic response in the documented format of `grafeas.v1.Occurrence`.
    const ANSWER: &[u8] = include_bytes!("container_analysis/occurrences.json");

    #[test]
    fn an_answer_is_read_as_findings_of_the_image() {
        let page = read(ANSWER, image()).unwrap();
        assert_eq!(page.next.as_deref(), Some("more"));
        let [openssl, stdlib] = page.findings.as_slice() else { panic!("{page:?}") };
        assert_eq!((openssl.id.as_str(), openssl.severity), ("CVE-2026-1", Severity::Critical));
        assert_eq!(openssl.fixed.as_deref(), Some("3.0.17-1~deb12u3"));
        assert_eq!((openssl.exploited, openssl.likelihood), (true, Some(0.25)));
        // The package has no severity, so the vulnerability's applies.
        assert_eq!((&stdlib.fixed, stdlib.severity), (&None, Severity::Medium));
        assert_eq!(stdlib.package, package(Ecosystem::Go, "stdlib", "1.26.4"));
        assert_eq!(page.unread[0].0, "org.example:library");
        assert_eq!(read(b"{}", image()).unwrap(), Page::default());
        assert!(read(br#"{"occurrences": {}}"#, image()).is_err());
    }

    #[test]
    fn a_vulnerability_is_listed_once_per_package() {
        let version = "3.0.17-1~deb12u2";
        let built_of_openssl = |name| Package {
            source: Some(("openssl".to_owned(), version.to_owned())),
            ..package(Ecosystem::Debian, name, version)
        };
        let ours = ["libssl3", "openssl"].map(|name| Finding {
            package: built_of_openssl(name),
            ..finding("CVE-2026-1", Severity::Medium)
        });
        let theirs = read(ANSWER, image()).unwrap().findings;
        let all = merge(ours.to_vec(), theirs.clone());
        assert_eq!(all.len(), 3);
        for joined in &all[..2] {
            assert_eq!(joined.sources, ["google", "osv"]);
            assert_eq!((joined.severity, joined.exploited), (Severity::Critical, true));
            assert_eq!(joined.published, ours[0].published);
        }
        assert_eq!(all[2], theirs[1]);
        // Merging is idempotent.
        assert_eq!(merge(all.clone(), theirs), all);
    }
}
