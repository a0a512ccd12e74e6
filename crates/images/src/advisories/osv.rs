//! The subset of an OSV version 1 advisory that Vaultyard reads (<https://ossf.github.io/osv-schema/>). Other fields
//! are ignored, and `null` is treated as absent.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

#[derive(Deserialize)]
pub(super) struct Advisory {
    pub(super) id: String,
    #[serde(default, deserialize_with = "given")]
    pub(super) aliases: Vec<String>,
    /// The vulnerabilities that a distribution's notice fixes.
    #[serde(default, deserialize_with = "given")]
    pub(super) upstream: Vec<String>,
    /// The equivalent of `upstream` in older notices.
    #[serde(default, deserialize_with = "given")]
    pub(super) related: Vec<String>,
    #[serde(default, deserialize_with = "given")]
    pub(super) summary: String,
    #[serde(default, deserialize_with = "given")]
    pub(super) details: String,
    pub(super) modified: Option<String>,
    pub(super) published: Option<String>,
    pub(super) withdrawn: Option<String>,
    #[serde(default, deserialize_with = "given")]
    pub(super) severity: Vec<Severity>,
    #[serde(default, deserialize_with = "given")]
    pub(super) affected: Vec<Affected>,
    #[serde(default, deserialize_with = "given")]
    pub(super) references: Vec<Reference>,
    #[serde(default, deserialize_with = "lenient")]
    pub(super) database_specific: DatabaseSpecific,
}

#[derive(Deserialize)]
pub(super) struct Severity {
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) score: String,
}

#[derive(Deserialize)]
pub(super) struct Reference {
    #[serde(default, deserialize_with = "given")]
    pub(super) url: String,
}

#[derive(Default, Deserialize)]
pub(super) struct DatabaseSpecific {
    /// GitHub's severity rating.
    pub(super) severity: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Affected {
    pub(super) package: Option<Package>,
    #[serde(default, deserialize_with = "given")]
    pub(super) ranges: Vec<Range>,
    #[serde(default, deserialize_with = "given")]
    pub(super) versions: Vec<String>,
    #[serde(default, deserialize_with = "given")]
    pub(super) severity: Vec<Severity>,
    #[serde(default, deserialize_with = "lenient")]
    pub(super) ecosystem_specific: EcosystemSpecific,
}

#[derive(Deserialize)]
pub(super) struct Package {
    pub(super) ecosystem: String,
    pub(super) name: String,
}

#[derive(Deserialize)]
pub(super) struct Range {
    #[serde(rename = "type")]
    pub(super) kind: String,
    #[serde(default, deserialize_with = "given")]
    pub(super) events: Vec<Event>,
}

#[derive(Deserialize)]
pub(super) struct Event {
    pub(super) introduced: Option<String>,
    pub(super) fixed: Option<String>,
    pub(super) last_affected: Option<String>,
    pub(super) limit: Option<String>,
}

#[derive(Default, Deserialize)]
pub(super) struct EcosystemSpecific {
    /// Debian's severity rating.
    pub(super) urgency: Option<String>,
    /// The affected packages of a Go module (<https://go.dev/security/vuln/database>).
    #[serde(default)]
    pub(super) imports: Vec<Import>,
    /// The ranges for versions that are not valid Go module versions.
    #[serde(default)]
    pub(super) custom_ranges: Vec<Range>,
}

/// An affected Go package.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, serde::Serialize)]
pub(super) struct Import {
    pub(super) path: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) symbols: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) goos: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) goarch: Vec<String>,
}

fn given<'de, D: Deserializer<'de>, T: Default + Deserialize<'de>>(it: D) -> Result<T, D::Error> {
    Ok(Option::deserialize(it)?.unwrap_or_default())
}

/// Deserializes a database-specific field, using the default if it has another shape.
fn lenient<'de, D: Deserializer<'de>, T: Default + DeserializeOwned>(it: D) -> Result<T, D::Error> {
    Ok(serde_json::from_value(Value::deserialize(it)?).unwrap_or_default())
}
