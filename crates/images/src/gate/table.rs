//! A verdict's vulnerabilities as table rows.

use vaultyard_model::cluster::Severity;

use super::{Refusal, Verdict};
use crate::finding::Finding;

/// A table row for one vulnerability.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// Whether the image is refused for it.
    pub refused: bool,
    /// The vulnerability's severity rating.
    pub severity: Severity,
    /// The vulnerability's primary id.
    pub id: String,
    /// The affected package.
    pub package: String,
    /// The package version installed in the image.
    pub installed: String,
    /// The first fixed version, if any.
    pub fixed: Option<String>,
    /// Why it does or does not block the image.
    pub why: String,
}

impl Verdict {
    /// Returns the blocking vulnerabilities and then the others, each worst first.
    pub fn rows(&self) -> Vec<Row> {
        let refused = self.refusals.iter().filter_map(|it| match it {
            Refusal::Vulnerable { finding, why, expired } => {
                let why = match expired {
                    None => why.to_string(),
                    Some(expired) => {
                        format!("{why}, the exception by {} has expired", expired.owner)
                    }
                };
                Some(row(true, finding, why))
            }
            _ => None,
        });
        let passed = self.passed.iter().map(|it| row(false, &it.finding, it.why.to_string()));
        let mut rows: Vec<_> = refused.chain(passed).collect();
        // The same module may be in several binaries of the image.
        rows.dedup();
        rows
    }
}

fn row(refused: bool, finding: &Finding, why: String) -> Row {
    Row {
        refused,
        severity: finding.severity,
        id: finding.id.clone(),
        package: finding.package.name.clone(),
        installed: finding.package.version.clone(),
        fixed: finding.fixed.clone(),
        why,
    }
}
