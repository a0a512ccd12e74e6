//! Decides whether and why a policy allows an image. Pure: the same facts at the same time give the same verdict.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::Version;
use vaultyard_model::cluster::{AllowedVulnerability, ImagePolicy, IncompleteScan, Severity};

use crate::advisories::Source;
use crate::container_analysis::ScanGap;
use crate::finding::Finding;
use crate::inventory::{Ecosystem, Inventory};
use crate::vex::{Statement, Status};
use vaultyard_registry::digest::Digest;

pub mod fix;
mod gaps;
mod image;
mod messages;
mod report;
mod table;
mod vulnerability;

#[cfg(test)]
pub(crate) mod sample;
#[cfg(test)]
mod tests;

pub use report::{Reason, Report, Vulnerability};
pub use table::Row;

/// The facts about an image that a policy is evaluated on.
#[derive(Debug, Clone, Copy)]
pub struct Facts<'a> {
    /// Its inventory, including the unreadable files.
    pub inventory: &'a Inventory,
    /// Its vulnerabilities.
    pub findings: &'a [Finding],
    /// Its creation time, from its config.
    pub created: Option<Timestamp>,
    /// When the advisories of each ecosystem were last updated.
    pub advisories: &'a BTreeMap<Ecosystem, Timestamp>,
    /// The policy's `signers` that have signed it; see [`crate::signature::check`].
    pub signed_by: &'a [PathBuf],
    /// The VEX statements from the policy's `statements`.
    pub statements: &'a [Statement],
}

/// The result of evaluating a policy for an image at one point in time.
#[derive(Debug, Clone, PartialEq)]
pub struct Verdict {
    /// The image's digest.
    pub image: Option<Digest>,
    /// The reasons for refusal, worst first. Empty if the image is allowed.
    pub refusals: Vec<Refusal>,
    /// The non-blocking vulnerabilities with their reasons, worst first.
    pub passed: Vec<Passed>,
    /// Non-blocking warnings.
    pub notes: Vec<Note>,
    /// The next time at which a deadline passes and may change the verdict.
    pub again: Option<Timestamp>,
    /// The nearest supported upgrade that fixes the server's blocking vulnerabilities. Set by callers that know the
    /// upgrade paths; see [`fix::server_fix`].
    pub upgrade: Option<Version>,
}

/// One reason to refuse an image.
#[derive(Debug, Clone, PartialEq)]
pub enum Refusal {
    /// The image has a vulnerability that the policy forbids.
    Vulnerable {
        /// The blocking vulnerability.
        finding: Box<Finding>,
        /// The rule that it violates.
        why: Excess,
        /// An expired exception for it.
        expired: Option<Box<AllowedVulnerability>>,
    },
    /// No trusted signer has signed the image.
    NotSigned {
        /// The signers' public key files.
        signers: Vec<PathBuf>,
    },
    /// A package database or a whole layer is unreadable, so its vulnerabilities cannot be detected.
    PackagesUnread {
        /// The path of the database, or empty for a layer.
        path: String,
        /// The reason it cannot be read.
        why: String,
    },
    /// There are no advisories for some of the image's packages.
    NoAdvisories {
        /// The ecosystem of those packages.
        ecosystem: Ecosystem,
        /// The source of their advisories, or `None` if their distribution is not supported.
        source: Option<Source>,
    },
    /// The advisories for some of the image's packages are out of date.
    OldAdvisories {
        /// The ecosystem of those packages.
        ecosystem: Ecosystem,
        /// The source of their advisories.
        source: Option<Source>,
        /// The date of the advisories.
        updated: Timestamp,
        /// The maximum advisory age that the policy allows.
        limit: Duration,
    },
    /// The image is older than the policy allows.
    OldImage {
        /// The image's creation time.
        created: Timestamp,
        /// The maximum image age that the policy allows.
        limit: Duration,
    },
    /// The image has no creation time, and the policy limits its age.
    AgeUnknown {
        /// The maximum image age that the policy allows.
        limit: Duration,
    },
    /// Container Analysis has no result for the image, and the policy requires one.
    ScanIncomplete {
        /// The reason the result is missing.
        why: String,
    },
}

/// The reason why a vulnerability blocks an image.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Excess {
    /// It is known to be exploited, so severity limits and the grace period do not apply.
    Exploited,
    /// It has a fix, and exceeds the severity limit for fixable vulnerabilities.
    Fixable {
        /// The highest allowed severity.
        limit: Severity,
    },
    /// It has no fix, and exceeds the severity limit for unfixable vulnerabilities.
    Unfixable {
        /// The highest allowed severity.
        limit: Severity,
    },
}

/// A vulnerability that does not block the image.
#[derive(Debug, Clone, PartialEq)]
pub struct Passed {
    /// The non-blocking vulnerability.
    pub finding: Finding,
    /// The reason it does not block the image.
    pub why: Exemption,
}

/// The reason why a vulnerability does not block an image.
#[derive(Debug, Clone, PartialEq)]
pub enum Exemption {
    /// The binary contains none of the functions that the advisory lists.
    NotInProgram,
    /// A VEX statement declares that it does not affect the image.
    Stated {
        /// The statement's author.
        author: String,
        /// The id of the VEX document.
        document: String,
        /// The declared status.
        status: Status,
        /// The statement's justification.
        why: Option<String>,
    },
    /// It is within the severity limit.
    WithinLimit {
        /// The highest allowed severity.
        limit: Severity,
    },
    /// The policy has a temporary exception for it, with an owner.
    Allowed(AllowedVulnerability),
    /// The vulnerability is still within its grace period.
    Grace {
        /// The end of the grace period.
        until: Timestamp,
    },
    /// Only Vaultyard's version table lists it, and the policy does not enforce that.
    OnlyBuiltIn,
    /// The module was built from the binary's own source tree, so its code may be newer than its version.
    StaleVersion,
}

/// A non-blocking warning.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Note {
    /// An exception that the image depends on expires soon.
    AllowanceEnds(AllowedVulnerability),
    /// A file in the image could not be parsed.
    Unread {
        /// The file's path in the image.
        path: String,
        /// The reason it cannot be read.
        why: String,
    },
    /// Part of the image was not checked for vulnerabilities.
    NotLookedUp {
        /// A package or a whole distribution.
        what: String,
        /// The reason it was not checked.
        why: String,
    },
    /// The findings of Container Analysis are missing or incomplete.
    ScanIncomplete {
        /// The reason the findings are incomplete.
        why: String,
    },
    /// CISA's KEV catalogue is missing, so exploited vulnerabilities are judged by their severity alone.
    NoExploitData,
    /// CISA's KEV catalogue is older than the policy allows for advisories.
    OldExploitData {
        /// The date of the catalogue.
        updated: Timestamp,
    },
    /// Some records of a source were invalid.
    SkippedRecords {
        /// The source of the records.
        source: Source,
        /// Their number.
        count: usize,
    },
    /// Vulnerabilities would block the image if the policy enforced Vaultyard's version table.
    OnlyBuiltIn {
        /// The server's module and version.
        server: String,
        /// The ids of the vulnerabilities.
        ids: Vec<String>,
    },
}

impl Refusal {
    /// Returns whether the refusal is for a vulnerability.
    pub fn is_vulnerability(&self) -> bool {
        matches!(self, Self::Vulnerable { .. })
    }

    /// Returns whether the refusal is for missing or outdated advisories.
    pub fn is_about_advisories(&self) -> bool {
        matches!(self, Self::NoAdvisories { .. } | Self::OldAdvisories { .. })
    }

    /// Returns whether the refusal is caused by missing data rather than by the image itself.
    pub fn is_inconclusive(&self) -> bool {
        self.is_about_advisories() || matches!(self, Self::ScanIncomplete { .. })
    }
}

impl Verdict {
    /// Adds a refusal or a note if the findings of Container Analysis have a gap.
    #[must_use]
    pub fn with_scan_gap(mut self, gap: Option<ScanGap>, rule: IncompleteScan) -> Self {
        match gap {
            Some(ScanGap::NoResult(why)) if rule == IncompleteScan::Refuse => {
                self.refusals.push(Refusal::ScanIncomplete { why });
            }
            Some(ScanGap::NoResult(why) | ScanGap::Limited(why)) => {
                self.notes.push(Note::ScanIncomplete { why });
            }
            None => {}
        }
        self
    }

    /// Returns the notes about Container Analysis, which must be shown even if the image is allowed.
    pub fn scan_warnings(&self) -> impl Iterator<Item = &Note> {
        self.notes.iter().filter(|it| matches!(it, Note::ScanIncomplete { .. }))
    }

    /// Returns whether the image may run.
    pub fn is_allowed(&self) -> bool {
        self.refusals.is_empty()
    }
}

/// Evaluates the policy for an image at the given time.
pub fn judge(policy: &ImagePolicy, facts: &Facts<'_>, now: Timestamp) -> Verdict {
    let mut verdict = Verdict {
        image: facts.inventory.image,
        refusals: Vec::new(),
        passed: Vec::new(),
        notes: Vec::new(),
        again: None,
        upgrade: None,
    };
    let mut moments = BTreeSet::new();
    image::judge(policy, facts, now, &mut verdict, &mut moments);
    vulnerability::judge(policy, facts, now, &mut verdict, &mut moments);
    // Deadlines up to and including `now` have already taken effect.
    verdict.again = moments.into_iter().find(|it| *it > now);
    verdict
}
