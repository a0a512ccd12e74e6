//! Applies an overlay to a base `VaultCluster`.

mod merge;
mod text;

use serde_json::Value as Json;

use crate::encoding::Encoding;
use crate::finding::At;
use crate::kind::DocumentKind;
use crate::node::Node;
use crate::report::Report;
use crate::rules::DeliveryRule;
use crate::source::Source;
use crate::yaml::{self, Read};
use crate::{Cluster, Finding, Findings, Target, check, parse, settled, stream};

/// The result of applying an overlay to a base.
#[derive(Debug, Clone, PartialEq)]
pub struct Overlaid {
    /// The merged values, without defaults. Independent of encoding, quoting, comments and field order.
    pub document: Json,
    /// The merged document as YAML that [`parse`] accepts.
    pub text: String,
    /// The declared cluster.
    pub cluster: Cluster,
}

/// Parses a `VaultCluster` and applies an overlay. Each is given as a file name, used in findings, and its content.
///
/// An overlay is a partial `VaultCluster`, applied as a JSON merge patch (RFC 7396): maps are merged, lists and scalars
/// are replaced, and `null` removes a field. Among mutually exclusive fields, the overlay's replaces the base's.
///
/// # Errors
/// Returns all errors in both files and in the merged result, each with its own file, line and column.
pub fn overlaid(
    base: (&str, &[u8]),
    overlay: Option<(&str, &[u8])>,
    target: Target,
) -> Result<Overlaid, Findings> {
    let mut findings = Vec::new();
    let (file, content) = base;
    let decoded = Encoding::detect(content).read(content);
    let source = Source::decoded(file, &decoded.bytes, decoded.broken)?;
    let root = document(&source, false, &mut findings)?;

    let overlay = overlay.map(|(file, content)| (file, Encoding::detect(content).read(content)));
    let (source, root) = match &overlay {
        None => (source, root),
        Some((file, decoded)) => {
            let over = Source::decoded(file, &decoded.bytes, decoded.broken)?;
            let mut changes = document(&over, true, &mut findings)?;
            if let Some(changes) = &mut changes {
                changes.move_down(source.length());
            }
            let source = source.followed_by(over);
            let root = root.zip(changes);
            let shape = DocumentKind::Cluster.shape();
            let root = root
                .map(|(base, changes)| merge::merged(shape, base, changes, &source, &mut findings));
            (source, root)
        }
    };
    let Some(root) = root else { return Err(Findings::new(findings)) };

    let mut report = Report::new(&source, None, findings);
    let values = check::check(&root, DocumentKind::Cluster, target, &mut report);
    let cluster = values.clone().and_then(|values| settled(values, &root, target, &mut report));
    let findings = report.into_findings();
    let (Some(mut document), Some(cluster), true) = (values, cluster, findings.is_empty()) else {
        return Err(Findings::new(findings));
    };
    document.sort_all_objects();
    let text = text::to_yaml(&document);
    // The merged document may exceed the file size limit.
    parse(file, &text, target)?;
    Ok(Overlaid { document, text, cluster })
}

/// Returns the single document in a file.
fn document(
    source: &Source<'_>,
    is_overlay: bool,
    findings: &mut Vec<Finding>,
) -> Result<Option<Node>, Findings> {
    let Read { documents, findings: found } = yaml::read(source)?;
    findings.extend(found);
    if is_overlay && documents.is_empty() {
        let finding = source.finding(At::start(), "", DeliveryRule::EmptyOverlay.into());
        let hint = "write {} if nothing differs, or remove the overlay".to_owned();
        findings.push(Finding { hint: Some(hint), ..finding });
        return Ok(None);
    }
    let chosen = stream::document(source, &documents, DocumentKind::Cluster, findings);
    Ok(chosen.map(|chosen| chosen.root.clone()))
}
