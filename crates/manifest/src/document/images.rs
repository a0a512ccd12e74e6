//! Document types for `spec.images`.

use std::path::PathBuf;
use std::time::Duration;

use jiff::civil::Date;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{Label, Page, Repository};

use crate::scalar::FormattedString;

/// Where images come from, and which checks they must pass.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Images {
    /// Your own registry and a path in it. `up` and `upgrade` copy the cluster's images there, and the cluster pulls
    /// only from it. Ignored on one machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "images are pulled from their original registries"))]
    pub(crate) mirror: Option<FormattedString<Repository>>,
    /// The policy that images must meet. `up`, `upgrade` and `vaultyard images check` enforce it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "all images are allowed"))]
    pub(crate) policy: Option<Policy>,
    /// Periodic checks of the running images against new advisories, using `policy` or its defaults. A controller
    /// reports the result in the `ImagesAllowed` condition and stops nothing. Ignored on one machine, where `policy` is
    /// enough.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "images are checked only before they run"))]
    pub(crate) watch: Option<Watch>,
}

/// Periodic checks of the running images against new advisories.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Watch {
    /// How often advisories are fetched.
    #[schemars(extend("x-vaultyard-least" = "5s", "x-vaultyard-most" = "168h"))]
    pub(crate) interval: FormattedString<Duration>,
    /// The URL of a file written by `vaultyard images advisories export`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "advisories are fetched from OSV and CISA"))]
    pub(crate) advisories: Option<FormattedString<Page>>,
    /// Whether the image registry uses HTTP without TLS.
    pub(crate) plain_http: bool,
}

impl Default for Watch {
    fn default() -> Self {
        Self { interval: FormattedString::new("6h"), advisories: None, plain_http: false }
    }
}

/// The policy that images must meet. An image with a known exploited vulnerability (CISA KEV) is always rejected,
/// unless the vulnerability is listed in `allowed`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Policy {
    /// The highest severity allowed for a vulnerability that has a fix. Unrated vulnerabilities count as `high`.
    pub(crate) maximum_fixable_severity: Severity,
    /// The highest severity allowed for a vulnerability that has no fix.
    pub(crate) maximum_unfixable_severity: Severity,
    /// How long a vulnerability is tolerated after its publication.
    #[schemars(extend("x-vaultyard-least" = "0s", "x-vaultyard-most" = "8760h"))]
    pub(crate) grace_period: FormattedString<Duration>,
    /// Temporarily allowed vulnerabilities.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) allowed: Vec<Allowed>,
    /// The maximum age of the advisory data that images are checked against.
    #[schemars(extend("x-vaultyard-least" = "1h", "x-vaultyard-most" = "8760h"))]
    pub(crate) maximum_advisory_age: FormattedString<Duration>,
    /// The maximum age of an image.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "any age", "x-vaultyard-least" = "24h", "x-vaultyard-most" = "87600h"))]
    pub(crate) maximum_image_age: Option<FormattedString<Duration>>,
    /// Files with public keys (PEM). An image must have a `cosign sign --key` signature from one of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "images need no signature"))]
    pub(crate) signature_keys: Vec<FormattedString<PathBuf>>,
    /// Files with OpenVEX documents, which state the vulnerabilities that do not affect an image.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) vex: Vec<FormattedString<PathBuf>>,
    /// What happens to an image in Google Artifact Registry if its scan by Container Analysis has failed, is unfinished
    /// or cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "warn"))]
    pub(crate) incomplete_scan: Option<IncompleteScan>,
    /// How long commands wait for Container Analysis to finish scanning an image.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "5m", "x-vaultyard-least" = "0s", "x-vaultyard-most" = "1h"))]
    pub(crate) scan_timeout: Option<FormattedString<Duration>>,
    /// What happens if the server has a vulnerability that is in Vaultyard's version table, but not yet in OSV.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "enforce if maximumFixableSeverity is below medium, otherwise warn"))]
    pub(crate) built_in_advisories: Option<BuiltInAdvisories>,
}

/// The consequence of a vulnerability that only Vaultyard's version table lists.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum BuiltInAdvisories {
    /// A warning is printed.
    Warn,
    /// The policy applies, as to any other unrated vulnerability.
    Enforce,
}

/// The consequence of a scan without a result.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum IncompleteScan {
    /// Vaultyard's own findings decide, and a warning is printed.
    Warn,
    /// The image is rejected.
    Refuse,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            maximum_fixable_severity: Severity::Medium,
            maximum_unfixable_severity: Severity::Critical,
            grace_period: FormattedString::new("0s"),
            allowed: Vec::new(),
            maximum_advisory_age: FormattedString::new("168h"),
            maximum_image_age: None,
            signature_keys: Vec::new(),
            vex: Vec::new(),
            incomplete_scan: None,
            scan_timeout: None,
            built_in_advisories: None,
        }
    }
}

/// A temporarily allowed vulnerability.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Allowed {
    /// The vulnerability ID, such as CVE-2026-1234.
    pub(crate) id: FormattedString<Label>,
    /// The person or team responsible for the exception.
    pub(crate) owner: FormattedString<Label>,
    /// The reason for the exception.
    pub(crate) reason: FormattedString<Label>,
    /// The last day on which it is allowed (UTC).
    pub(crate) expires: FormattedString<Date>,
}

/// The severity of a vulnerability, from its CVSS score or the distribution's rating.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Severity {
    /// Negligible impact.
    Negligible,
    /// A score of 0.1 to 3.9.
    Low,
    /// A score of 4.0 to 6.9.
    Medium,
    /// A score of 7.0 to 8.9.
    High,
    /// A score of 9.0 or more.
    Critical,
}
