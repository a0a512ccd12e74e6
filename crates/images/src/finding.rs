//! Known vulnerabilities in an image's packages.

use jiff::Timestamp;
use vaultyard_model::cluster::Severity;

use crate::inventory::Package;

/// A vulnerability that affects a package.
#[derive(Debug, Clone, PartialEq)]
pub struct Finding {
    /// The CVE id if there is one, or else the advisory's id.
    pub id: String,
    /// All other ids of the same vulnerability, sorted.
    pub aliases: Vec<String>,
    /// A one-line summary.
    pub summary: String,
    /// The affected package.
    pub package: Package,
    /// The first fixed version, if any.
    pub fixed: Option<String>,
    /// The vulnerability's severity rating.
    pub severity: Severity,
    /// The CVSS score.
    pub score: Option<f32>,
    /// Whether it is known to be exploited (CISA's KEV).
    pub exploited: bool,
    /// The probability of exploitation within 30 days (EPSS).
    pub likelihood: Option<f32>,
    /// The publication time.
    pub published: Option<Timestamp>,
    /// Whether the binary contains a function that the advisory lists, or `None` if that is unknown.
    pub reachable: Option<bool>,
    /// The sources that report it: `osv`, `google`, `built-in`.
    pub sources: Vec<String>,
}

/// The name of Vaultyard's version table in [`Finding::sources`].
pub(crate) const BUILT_IN: &str = "built-in";

impl Finding {
    /// Returns whether only Vaultyard's version table reports it.
    pub fn is_only_built_in(&self) -> bool {
        self.sources == [BUILT_IN]
    }
}
