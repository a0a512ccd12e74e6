//! Collects findings during validation.

use crate::finding::{At, Finding, Problem};
use crate::source::Source;

/// The findings for one document.
pub(crate) struct Report<'a> {
    source: &'a Source<'a>,
    document: Option<usize>,
    findings: Vec<Finding>,
}

impl<'a> Report<'a> {
    /// Creates a report that starts with the given findings.
    pub(crate) fn new(
        source: &'a Source<'a>,
        document: Option<usize>,
        findings: Vec<Finding>,
    ) -> Self {
        Self { source, document, findings }
    }

    /// Adds a finding. The caller sets the value found, the allowed values and the hint.
    pub(crate) fn add(&mut self, at: At, path: &str, problem: Problem) -> &mut Finding {
        let mut finding = self.source.finding(at, path, problem);
        finding.document = self.document;
        let index = self.findings.len();
        self.findings.push(finding);
        &mut self.findings[index]
    }

    /// Returns whether the value at `path` is unreliable: it, a descendant or an ancestor is invalid, or a sibling
    /// field is unknown.
    pub(crate) fn is_faulty(&self, path: &str) -> bool {
        self.findings.iter().any(|finding| match finding.problem {
            Problem::UnknownField => parent(&finding.path) == parent(path),
            _ if finding.path.is_empty() => false,
            _ => is_within(path, &finding.path) || is_within(&finding.path, path),
        })
    }

    /// Returns whether there is a finding at or below `path`.
    pub(crate) fn is_faulty_within(&self, path: &str) -> bool {
        self.findings.iter().any(|finding| is_within(path, &finding.path))
    }

    /// Returns whether there are no findings.
    pub(crate) fn is_empty(&self) -> bool {
        self.findings.is_empty()
    }

    /// Returns the findings.
    pub(crate) fn into_findings(self) -> Vec<Finding> {
        self.findings
    }
}

/// Returns the path of the field's parent.
fn parent(path: &str) -> &str {
    path.rsplit_once('.').map_or("", |(parent, _)| parent)
}

/// Returns whether the path `inner` equals `outer` or is nested in it.
fn is_within(outer: &str, inner: &str) -> bool {
    let rest = inner.strip_prefix(outer);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}
