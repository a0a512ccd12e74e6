//! Parses and validates user-written documents, reporting all errors at once, and generates their schemas and help.
//!
//! The types in `document` are the single source for every field. Their JSON schema is distilled into a shape, which
//! drives everything else:
//!
//! ```text
//! bytes ──encoding, source──▶ text ──yaml──▶ nodes with positions ──stream──▶ the document
//!                                                                        │
//! document types ──shape──▶ check (structure) ◀───────────────────────────┘
//!        │          ├─────▶ schema, crd, explain
//!        └──serde──▶ values ──rules (between fields)──▶ cluster ──▶ vaultyard_model::Cluster
//! ```
//!
//! `Pipeline` and `Verification` documents (`kind`) take the same path, and `delivery` converts them to the model. An
//! overlay is merged into the nodes of a `VaultCluster` before validation (`overlay`).
//!
//! Everything here is pure: text in, values or findings out.

mod check;
mod cluster;
mod delivery;
mod document;
mod edit;
mod encoding;
mod explain;
mod finding;
mod format;
mod kind;
mod node;
mod order;
mod overlay;
mod owned;
mod report;
mod rules;
mod scalar;
mod schema;
mod shape;
mod source;
mod spelling;
mod stream;
pub mod syntax;
mod yaml;

use std::fmt;

pub use vaultyard_model::Cluster;
use vaultyard_model::ClusterName;
pub use vaultyard_model::pipeline::Pipeline;
pub use vaultyard_model::verification::Verification;

use encoding::Decoded;
use format::{Bytes, Readable};
use kind::DocumentKind;
use node::Node;
use report::Report;
use source::Source;
use stream::Chosen;
use yaml::Read;

pub use edit::{EditError, with_namespace, with_version};
pub use encoding::Encoding;
pub use explain::{Explanation, Field, UnknownPath, explain, outline};
pub use finding::{Excerpt, Finding, Findings, Problem};
pub use kind::{PIPELINE, VERIFICATION};
pub use overlay::{Overlaid, overlaid};
pub use owned::{OWNED_SETTINGS, OwnedSetting};
pub use rules::{DeliveryRule, Rule};
pub use schema::{crd, pipeline_schema, schema, verification_schema};
pub use source::LARGEST;
pub use yaml::Unreadable;

/// Parses a Kubernetes quantity such as `10Gi` into bytes. Returns `None` if it is invalid.
#[must_use]
pub fn bytes(text: &str) -> Option<u64> {
    Bytes::read(text).ok().map(|bytes| bytes.0)
}

/// The `apiVersion` of every document of this version.
pub const API_VERSION: &str = "vaultyard.dev/v1alpha1";
/// The `kind` of the document that declares a cluster.
pub const KIND: &str = "VaultCluster";
/// The document that `vaultyard up` uses when there is no file: only a name, with all defaults.
pub const BUILT_IN: &str = include_str!("built-in.yaml");

/// A deployment target. Some fields apply to only one target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// Server processes on this machine.
    Local,
    /// Pods in a Kubernetes cluster.
    Kubernetes,
}

impl Target {
    /// Returns the value of `--target`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Kubernetes => "kubernetes",
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Parses the single `VaultCluster` in a file. `file` is used only to label findings.
///
/// # Errors
/// Returns all errors in the document, in line order. Invalid YAML, or a file larger than [`LARGEST`] bytes, yields a
/// single finding.
pub fn parse(file: &str, content: impl AsRef<[u8]>, target: Target) -> Result<Cluster, Findings> {
    read(file, content.as_ref(), DocumentKind::Cluster, |root, report| {
        let values = check::check(root, DocumentKind::Cluster, target, report)?;
        settled(values, root, target, report)
    })
}

/// Validates the values and converts them to a cluster. `root` is the node they were read from.
fn settled(
    values: serde_json::Value,
    root: &Node,
    target: Target,
    report: &mut Report<'_>,
) -> Option<Cluster> {
    let document = check::typed(values, root, report)?;
    rules::check(&document, root, target, report);
    cluster::settle(&document, root, report)
}

/// Parses the single `Pipeline` in a file, sorting its environments in dependency order. `file` is used only to label
/// findings. Paths are not resolved: they remain relative to the file.
///
/// # Errors
/// Returns all errors in the document, as [`parse`] does.
pub fn pipeline(file: &str, content: impl AsRef<[u8]>) -> Result<Pipeline, Findings> {
    written_pipeline(file, content).map(|(pipeline, _)| pipeline)
}

/// Like [`pipeline()`], but also returns the raw values, which ignore encoding, quoting, comments and field order.
///
/// # Errors
/// Returns all errors in the document, as [`parse`] does.
pub fn written_pipeline(
    file: &str,
    content: impl AsRef<[u8]>,
) -> Result<(Pipeline, serde_json::Value), Findings> {
    let kind = DocumentKind::Pipeline;
    read(file, content.as_ref(), kind, |root, report| {
        let values = check::check(root, kind, Target::Local, report)?;
        let document = check::typed(values.clone(), root, report)?;
        rules::pipeline(&document, root, report);
        Some((cluster::settled(delivery::pipeline(&document), root, report)?, values))
    })
}

/// Parses the single `Verification` in a file. `file` is used only to label findings.
///
/// # Errors
/// Returns all errors in the document, as [`parse`] does.
pub fn verification(file: &str, content: impl AsRef<[u8]>) -> Result<Verification, Findings> {
    let kind = DocumentKind::Verification;
    read(file, content.as_ref(), kind, |root, report| {
        let values = check::check(root, kind, Target::Local, report)?;
        let document = check::typed(values, root, report)?;
        rules::verification(&document, root, report);
        cluster::settled(delivery::verification(&document), root, report)
    })
}

/// Finds the document of this kind in a file and passes it to `make` for validation and conversion.
fn read<T>(
    file: &str,
    content: &[u8],
    kind: DocumentKind,
    make: impl FnOnce(&Node, &mut Report<'_>) -> Option<T>,
) -> Result<T, Findings> {
    let Decoded { bytes, broken } = Encoding::detect(content).read(content);
    let source = Source::decoded(file, &bytes, broken)?;
    let Read { documents, mut findings } = yaml::read(&source)?;
    let chosen = stream::document(&source, &documents, kind, &mut findings);
    let Some(Chosen { root, number }) = chosen else {
        return Err(Findings::new(findings));
    };
    let mut report = Report::new(&source, number, findings);
    let made = make(root, &mut report);
    let findings = report.into_findings();
    match made {
        Some(made) if findings.is_empty() => Ok(made),
        _ => Err(Findings::new(findings)),
    }
}

/// Returns the built-in cluster under another name, validated like any other document.
///
/// # Errors
/// Fails if the name is reserved: `active` and `standby` are role names.
pub fn built_in(name: &ClusterName, target: Target) -> Result<Cluster, Findings> {
    let text = BUILT_IN.replace("name: vault", &format!("name: {:?}", name.as_str()));
    parse("built-in", text, target)
}
