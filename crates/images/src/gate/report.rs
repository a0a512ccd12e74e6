//! The JSON form of a verdict. Released names and values are stable; new ones may be added.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::AllowedVulnerability;

use super::{Excess, Exemption, Note, Refusal, Verdict};
use crate::finding::Finding;
use vaultyard_registry::digest::Digest;

/// The policy verdict for an image.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    /// The digest of its manifest.
    pub image: Option<Digest>,
    /// Whether it may run.
    pub allowed: bool,
    /// The reasons for refusal, worst first.
    pub refusals: Vec<Reason>,
    /// The non-blocking vulnerabilities, worst first.
    pub passed: Vec<Reason>,
    /// Non-blocking warnings.
    pub notes: Vec<Reason>,
    /// The next time at which a deadline may change the verdict.
    pub again: Option<Timestamp>,
}

/// One reason: its kind, a message, and the fields that apply to that kind.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Reason {
    /// `exploited`, `fixable`, `unfixable`, `notSigned`, `packagesUnread`, `noAdvisories`, `oldAdvisories`, `oldImage`,
    /// `ageUnknown`, `scanIncomplete`; `notInProgram`, `stated`, `withinLimit`, `allowed`, `grace`, `onlyBuiltIn`,
    /// `staleVersion`; `allowanceEnds`, `unread`, `notLookedUp`, `scanIncomplete`, `noExploitData`, `oldExploitData`,
    /// `skippedRecords`, `onlyBuiltIn`.
    pub kind: String,
    /// A human-readable description.
    pub message: String,
    /// The vulnerability that this reason refers to, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vulnerability: Option<Vulnerability>,
    /// The highest allowed severity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
    /// The maximum age.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit_seconds: Option<u64>,
    /// The date of the image or the advisories.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
    /// The end of the exception or grace period.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<Timestamp>,
    /// The owner of the exception.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// The id of the VEX document.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub statement: Option<String>,
    /// The ecosystem of the affected packages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ecosystem: Option<String>,
    /// The file in the image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
}

/// A vulnerability of one package.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Vulnerability {
    /// The primary id, usually a CVE id.
    pub id: String,
    /// Other ids of the same vulnerability.
    pub aliases: Vec<String>,
    /// A one-line summary.
    pub summary: String,
    /// The severity: `critical`, `high`, `medium`, `low`, `negligible` or `unknown`.
    pub severity: String,
    /// The CVSS score.
    pub score: Option<f32>,
    /// Whether it is known to be exploited.
    pub exploited: bool,
    /// The probability of exploitation within 30 days.
    pub likelihood: Option<f32>,
    /// The publication time.
    pub published: Option<Timestamp>,
    /// The package's ecosystem.
    pub ecosystem: String,
    /// The name of the affected package.
    pub package: String,
    /// The package version installed in the image.
    pub installed: String,
    /// The first fixed version.
    pub fixed: Option<String>,
    /// The file that lists or contains the package.
    pub path: String,
    /// The sources that report the vulnerability.
    pub sources: Vec<String>,
}

impl From<&Verdict> for Report {
    fn from(verdict: &Verdict) -> Self {
        let passed = verdict.passed.iter().map(|it| Reason {
            vulnerability: Some(Vulnerability::from(&it.finding)),
            ..Reason::from(&it.why)
        });
        Self {
            image: verdict.image,
            allowed: verdict.is_allowed(),
            refusals: verdict.refusals.iter().map(Reason::from).collect(),
            passed: passed.collect(),
            notes: verdict.notes.iter().map(Reason::from).collect(),
            again: verdict.again,
        }
    }
}

impl Reason {
    fn new(kind: &str, message: &impl ToString) -> Self {
        Self { kind: kind.to_owned(), message: message.to_string(), ..Self::default() }
    }

    fn older(self, limit: Duration, since: Option<Timestamp>) -> Self {
        Self { limit_seconds: Some(limit.as_secs()), since, ..self }
    }

    fn allowed(self, by: &AllowedVulnerability) -> Self {
        Self { until: Some(by.expires), owner: Some(by.owner.clone()), ..self }
    }
}

impl From<&Refusal> for Reason {
    fn from(refusal: &Refusal) -> Self {
        let new = |kind| Self::new(kind, refusal);
        match refusal {
            Refusal::Vulnerable { finding, why, expired } => {
                let (kind, limit) = match why {
                    Excess::Exploited => ("exploited", None),
                    Excess::Fixable { limit } => ("fixable", Some(limit.to_string())),
                    Excess::Unfixable { limit } => ("unfixable", Some(limit.to_string())),
                };
                let reason = Self { vulnerability: Some((&**finding).into()), limit, ..new(kind) };
                match expired {
                    None => reason,
                    Some(expired) => reason.allowed(expired),
                }
            }
            Refusal::NotSigned { .. } => new("notSigned"),
            Refusal::PackagesUnread { path, .. } => {
                Self { path: Some(path.clone()), ..new("packagesUnread") }
            }
            Refusal::NoAdvisories { ecosystem, .. } => {
                Self { ecosystem: Some(ecosystem.as_str().to_owned()), ..new("noAdvisories") }
            }
            Refusal::OldAdvisories { ecosystem, updated, limit, .. } => {
                let ecosystem = Some(ecosystem.as_str().to_owned());
                Self { ecosystem, ..new("oldAdvisories").older(*limit, Some(*updated)) }
            }
            Refusal::OldImage { created, limit } => new("oldImage").older(*limit, Some(*created)),
            Refusal::AgeUnknown { limit } => new("ageUnknown").older(*limit, None),
            Refusal::ScanIncomplete { .. } => new("scanIncomplete"),
        }
    }
}

impl From<&Exemption> for Reason {
    fn from(exemption: &Exemption) -> Self {
        let new = |kind| Self::new(kind, exemption);
        match exemption {
            Exemption::NotInProgram => new("notInProgram"),
            Exemption::Stated { document, .. } => {
                Self { statement: Some(document.clone()), ..new("stated") }
            }
            Exemption::WithinLimit { limit } => {
                Self { limit: Some(limit.to_string()), ..new("withinLimit") }
            }
            Exemption::Allowed(by) => new("allowed").allowed(by),
            Exemption::Grace { until } => Self { until: Some(*until), ..new("grace") },
            Exemption::OnlyBuiltIn => new("onlyBuiltIn"),
            Exemption::StaleVersion => new("staleVersion"),
        }
    }
}

impl From<&Note> for Reason {
    fn from(note: &Note) -> Self {
        match note {
            Note::AllowanceEnds(by) => Self::new("allowanceEnds", note).allowed(by),
            Note::Unread { path, .. } => {
                Self { path: Some(path.clone()), ..Self::new("unread", note) }
            }
            Note::NotLookedUp { .. } => Self::new("notLookedUp", note),
            Note::ScanIncomplete { .. } => Self::new("scanIncomplete", note),
            Note::NoExploitData => Self::new("noExploitData", note),
            Note::OldExploitData { updated } => {
                Self { since: Some(*updated), ..Self::new("oldExploitData", note) }
            }
            Note::SkippedRecords { .. } => Self::new("skippedRecords", note),
            Note::OnlyBuiltIn { .. } => Self::new("onlyBuiltIn", note),
        }
    }
}

impl From<&Finding> for Vulnerability {
    fn from(finding: &Finding) -> Self {
        let finding = finding.clone();
        Self {
            id: finding.id,
            aliases: finding.aliases,
            summary: finding.summary,
            severity: finding.severity.to_string(),
            score: finding.score,
            exploited: finding.exploited,
            likelihood: finding.likelihood,
            published: finding.published,
            ecosystem: finding.package.ecosystem.as_str().to_owned(),
            package: finding.package.name,
            installed: finding.package.version,
            fixed: finding.fixed,
            path: finding.package.path,
            sources: finding.sources,
        }
    }
}
