//! Image sources and policy (`spec.images`).

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;

use super::{Page, Repository};

/// Image sources and policy.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Images {
    /// The repository that all images are copied to and pulled from.
    pub mirror: Option<Repository>,
    /// The image policy; `None` allows all images.
    pub policy: Option<ImagePolicy>,
    /// Periodic checks of the running images; `None` disables them.
    pub watch: Option<ImageWatch>,
}

/// Periodic checks of the images running on Kubernetes against new advisories.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImageWatch {
    /// The interval between advisory updates.
    pub interval: Duration,
    /// The URL of an advisory export; `None` to fetch from the publishers.
    pub advisories: Option<Page>,
    /// Whether the image registries use HTTP without TLS.
    pub plain_http: bool,
}

/// The policy that images must meet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImagePolicy {
    /// The highest severity allowed for a vulnerability that has a fix.
    pub fixable: Severity,
    /// The highest severity allowed for a vulnerability that has no fix.
    pub unfixable: Severity,
    /// How long a vulnerability is tolerated after its publication, unless it is known to be exploited.
    pub grace: Duration,
    /// The vulnerabilities that are temporarily exempt.
    pub allowed: Vec<AllowedVulnerability>,
    /// The maximum age of the advisory data.
    pub oldest_advisories: Duration,
    /// The maximum age of an image.
    pub oldest_image: Option<Duration>,
    /// Public keys (PEM), one of which must have signed the image. If empty, no signature is required.
    pub signers: Vec<PathBuf>,
    /// OpenVEX documents that state which vulnerabilities do not affect the software.
    pub statements: Vec<PathBuf>,
    /// The action for an image in a Google registry that has no Container Analysis scan result.
    pub incomplete_scan: IncompleteScan,
    /// The timeout for a Container Analysis scan.
    pub scan_timeout: Duration,
    /// The action for a vulnerability that only Vaultyard's version table lists.
    pub built_in_advisories: BuiltInAdvisories,
}

/// The action for a vulnerability that only Vaultyard's version table lists, and that therefore has no rating.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BuiltInAdvisories {
    /// Print a warning.
    Warn,
    /// Apply the policy, as to any other unrated vulnerability.
    Enforce,
}

/// The action for a scan that has failed, is unfinished, or cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IncompleteScan {
    /// Print a warning and evaluate the image on the other findings.
    Warn,
    /// Reject the image.
    Refuse,
}

impl Default for ImagePolicy {
    fn default() -> Self {
        Self {
            fixable: Severity::Medium,
            unfixable: Severity::Critical,
            grace: Duration::ZERO,
            allowed: Vec::new(),
            oldest_advisories: Duration::from_secs(7 * 24 * 3_600),
            oldest_image: None,
            signers: Vec::new(),
            statements: Vec::new(),
            incomplete_scan: IncompleteScan::Warn,
            scan_timeout: Duration::from_secs(300),
            built_in_advisories: BuiltInAdvisories::Warn,
        }
    }
}

/// A temporary exception for a vulnerability.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AllowedVulnerability {
    /// The vulnerability's ID or alias, such as `CVE-2026-1234`.
    pub id: String,
    /// The person or team responsible for the exception.
    pub owner: String,
    /// The reason for the exception.
    pub reason: String,
    /// When the exception expires.
    pub expires: Timestamp,
}

/// The severity of a vulnerability, in ascending order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Not rated.
    Unknown,
    /// Negligible impact.
    Negligible,
    /// A CVSS score of 0.1 to 3.9.
    Low,
    /// A CVSS score of 4.0 to 6.9.
    Medium,
    /// A CVSS score of 7.0 to 8.9.
    High,
    /// A CVSS score of 9.0 or higher.
    Critical,
}

impl Severity {
    /// All severities, in ascending order.
    pub const ALL: [Self; 6] =
        [Self::Unknown, Self::Negligible, Self::Low, Self::Medium, Self::High, Self::Critical];

    /// Returns the name used in documents and tables.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Negligible => "negligible",
            Self::Low => "low",
            Self::Medium => "medium",
            Self::High => "high",
            Self::Critical => "critical",
        }
    }
}

impl fmt::Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Returns whether the registry on this host accepts the platform's Google credentials.
pub fn is_registry_of_google(host: &str) -> bool {
    host.ends_with("-docker.pkg.dev") || host == "gcr.io" || host.ends_with(".gcr.io")
}
