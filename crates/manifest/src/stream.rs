//! Selects the requested document from a YAML stream.

use crate::finding::{At, Finding, Problem, quoted};
use crate::kind::DocumentKind;
use crate::node::{Node, Scalar};
use crate::source::Source;
use crate::spelling::nearest;

/// The hint for a `VaultSettings` document, which is parsed by another crate.
const SETTINGS_HINT: &str =
    "move this document to its own file, and list that file in spec.settings of the VaultCluster";

/// The document to validate as the requested kind.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Chosen<'a> {
    pub(crate) root: &'a Node,
    /// The 1-based document number, or `None` if the file has only one document.
    pub(crate) number: Option<usize>,
}

/// A document's classification by its `kind`.
enum Class<'a> {
    /// The requested kind, or a missing or misspelt one, which validation reports.
    Wanted,
    /// A document of another kind.
    Other(&'a Node),
}

/// Returns the single document of the `wanted` kind.
///
/// Any other document, including a second one of this kind, is a finding: no part of a file is ignored.
pub(crate) fn document<'a>(
    source: &Source<'_>,
    documents: &'a [Node],
    wanted: DocumentKind,
    findings: &mut Vec<Finding>,
) -> Option<Chosen<'a>> {
    let mut chosen: Option<Chosen<'a>> = None;
    for (index, root) in documents.iter().enumerate() {
        let number = (documents.len() > 1).then_some(index + 1);
        let finding = match (class(root, wanted), chosen) {
            (Class::Wanted, None) => {
                chosen = Some(Chosen { root, number });
                continue;
            }
            (Class::Wanted, Some(first)) => {
                source.finding(root.at, "", second(wanted, first.root.at.line))
            }
            (Class::Other(kind), _) => wrong_kind(source, kind, wanted),
        };
        findings.push(Finding { document: number, ..finding });
    }
    if chosen.is_none() && findings.is_empty() {
        let (problem, hint) = none(wanted);
        let finding = source.finding(At::start(), "", problem);
        findings.push(Finding { hint: Some(hint), ..finding });
    }
    chosen
}

/// Returns the problem for a second document of the requested kind.
fn second(wanted: DocumentKind, first: usize) -> Problem {
    match wanted {
        DocumentKind::Cluster => Problem::SecondCluster { first },
        _ => Problem::SecondDocument { kind: wanted.as_str(), first },
    }
}

/// Returns the problem and hint for a file without the requested kind.
fn none(wanted: DocumentKind) -> (Problem, String) {
    let kind = wanted.as_str();
    match wanted {
        DocumentKind::Cluster => {
            (Problem::NoCluster, "run `vaultyard explain` to see the fields".to_owned())
        }
        _ => {
            let hint = format!("run `vaultyard explain {}` to see the fields", kind.to_lowercase());
            (Problem::NoDocument { kind }, hint)
        }
    }
}

fn class(root: &Node, wanted: DocumentKind) -> Class<'_> {
    if root.entries().is_none() {
        return Class::Wanted;
    }
    let Some(kind) = root.at_path("kind") else {
        return Class::Wanted;
    };
    match kind.scalar() {
        Some(Scalar::Text(word)) if nearest(word, [wanted.as_str()]).is_none() => {
            Class::Other(kind)
        }
        _ => Class::Wanted,
    }
}

/// Returns the finding for a document of another kind, with a hint on where to use it.
fn wrong_kind(source: &Source<'_>, kind: &Node, wanted: DocumentKind) -> Finding {
    let hint = match kind.scalar() {
        Some(Scalar::Text("VaultSettings")) => Some(SETTINGS_HINT),
        Some(Scalar::Text(word)) => DocumentKind::named(word).map(DocumentKind::taken_by),
        _ => None,
    };
    Finding {
        found: Some(kind.shown()),
        allowed: Some(quoted(wanted.as_str())),
        hint: hint.map(str::to_owned),
        ..source.finding(kind.at, "kind", Problem::WrongValue)
    }
}
