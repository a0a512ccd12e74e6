//! Reads and writes OpenVEX 0.2.0 statements, which declare whether a vulnerability affects a product. Vaultyard writes
//! them for findings whose vulnerable function is not in the binary.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::finding::Finding;
use crate::inventory::Inventory;
use crate::json::{self, NoJson};

mod product;
mod write;

#[cfg(test)]
mod tests;

use product::Product;
pub use write::{Origin, write};

/// The supported OpenVEX version.
const CONTEXT: &str = "https://openvex.dev/ns/v0.2.0";

/// The size limit. Distributions publish all their statements in one document; one product's is far smaller.
const LARGEST: usize = 32 << 20;

/// A statement about a vulnerability in some products.
#[derive(Debug, Clone, PartialEq)]
pub struct Statement {
    /// The id of its document.
    pub document: String,
    /// The document's author.
    pub author: String,
    /// The statement's timestamp. A later statement supersedes an earlier one.
    pub at: Timestamp,
    /// All ids of the vulnerability.
    pub vulnerability: Vec<String>,
    /// The declared status.
    pub status: Status,
    /// The justification or impact statement.
    pub why: Option<String>,
    products: Vec<Product>,
}

/// The status of a vulnerability in a product.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// The product is not affected.
    NotAffected,
    /// The product is affected.
    Affected,
    /// This version contains a fix.
    Fixed,
    /// The status is not yet known.
    UnderInvestigation,
}

/// The reason a product is not affected ("Status Justifications" in the specification).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Justification {
    ComponentNotPresent,
    VulnerableCodeNotPresent,
    VulnerableCodeNotInExecutePath,
    VulnerableCodeCannotBeControlledByAdversary,
    InlineMitigationsAlreadyExist,
}

/// An error parsing an OpenVEX document.
#[derive(Debug, thiserror::Error)]
pub enum NoStatements {
    /// The document is malformed.
    #[error("not a valid OpenVEX document")]
    Json(#[from] NoJson),
    /// The document has an unsupported version.
    #[error(
        "the document's context is {0:?}, but only {CONTEXT} is supported; convert it with `vexctl merge`"
    )]
    Version(String),
    /// A required field is missing.
    #[error("statement {number} of {document:?}, about {vulnerability}, has no {missing}")]
    Incomplete {
        /// The document's id.
        document: String,
        /// The statement's position, counted from 1.
        number: usize,
        /// The statement's vulnerability.
        vulnerability: String,
        /// The missing field.
        missing: &'static str,
    },
}

#[derive(Deserialize)]
struct Head {
    #[serde(rename = "@context")]
    context: String,
}

#[derive(Deserialize)]
struct Document {
    #[serde(rename = "@id")]
    id: String,
    author: String,
    timestamp: Option<Timestamp>,
    statements: Vec<RawStatement>,
}

/// The subset of a statement's fields that Vaultyard reads.
#[derive(Deserialize)]
struct RawStatement {
    vulnerability: Vulnerability,
    timestamp: Option<Timestamp>,
    last_updated: Option<Timestamp>,
    #[serde(default)]
    products: Vec<product::RawProduct>,
    status: Status,
    justification: Option<Justification>,
    impact_statement: Option<String>,
}

#[derive(Deserialize)]
struct Vulnerability {
    name: String,
    #[serde(default)]
    aliases: Vec<String>,
}

/// Reads a document.
///
/// # Errors
/// Returns [`NoStatements`] if it is malformed, has another version, or lacks a required field.
pub fn read(bytes: &[u8]) -> Result<Vec<Statement>, NoStatements> {
    // Check the version first, because another one may have a different structure.
    let Head { context } = json::read(bytes, LARGEST)?;
    if context != CONTEXT {
        return Err(NoStatements::Version(context.chars().take(100).collect()));
    }
    let document: Document = json::read(bytes, LARGEST)?;
    let Document { id, author, timestamp, statements } = document;
    let statements = statements.into_iter().enumerate().map(|(at, written)| {
        let missing = |missing| NoStatements::Incomplete {
            document: id.clone(),
            number: at + 1,
            vulnerability: written.vulnerability.name.clone(),
            missing,
        };
        if written.products.is_empty() {
            return Err(missing("product"));
        }
        let justification = written.justification.map(|it| it.to_string());
        let why = justification.or_else(|| written.impact_statement.clone());
        if written.status == Status::NotAffected && why.as_ref().is_none_or(String::is_empty) {
            return Err(missing("justification"));
        }
        let date = written.last_updated.or(written.timestamp).or(timestamp);
        let date = date.ok_or_else(|| missing("timestamp, and neither does the document"))?;
        let mut vulnerability = vec![written.vulnerability.name];
        vulnerability.extend(written.vulnerability.aliases);
        Ok(Statement {
            document: id.clone(),
            author: author.clone(),
            at: date,
            vulnerability,
            status: written.status,
            why,
            products: written.products.into_iter().map(Product::from).collect(),
        })
    });
    statements.collect()
}

/// Returns the latest statement about this finding. On a tie, the later one in the list wins.
pub(crate) fn find<'a>(
    statements: &'a [Statement],
    inventory: &Inventory,
    finding: &Finding,
) -> Option<&'a Statement> {
    let all = statements.iter().filter(|it| {
        let mut names = it.vulnerability.iter();
        names.any(|name| finding.id == *name || finding.aliases.contains(name))
            && it.products.iter().any(|product| product.covers(inventory, finding))
    });
    all.max_by_key(|it| it.at)
}

impl Status {
    /// Returns whether the vulnerability needs no attention.
    pub const fn clears(self) -> bool {
        matches!(self, Self::NotAffected | Self::Fixed)
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotAffected => "not affected",
            Self::Affected => "affected",
            Self::Fixed => "fixed",
            Self::UnderInvestigation => "under investigation",
        })
    }
}

impl fmt::Display for Justification {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
