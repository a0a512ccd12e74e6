//! Collects the errors and warnings of a document.

use std::collections::BTreeSet;

use vaultyard_manifest::syntax::did_you_mean;

use super::node::Map;
use crate::{Diagnostic, Diagnostics, Origin};

/// The number of errors after which no names are suggested. A suggestion compares every declared name.
const MAX_SUGGESTIONS: usize = 100;

/// The diagnostics found so far.
#[derive(Default)]
pub(crate) struct Report {
    errors: BTreeSet<Diagnostic>,
    warnings: BTreeSet<Diagnostic>,
    /// The unknown names already reported, to avoid duplicates from `each` loops.
    unknown: BTreeSet<(Origin, String)>,
    aborted: bool,
}

impl Report {
    pub(crate) fn add(&mut self, error: Diagnostic) {
        if !self.aborted {
            self.errors.insert(error);
        }
    }

    pub(crate) fn error(&mut self, origin: &Origin, message: impl Into<String>) {
        self.add(Diagnostic::new(origin, message));
    }

    pub(crate) fn hinted(
        &mut self,
        origin: &Origin,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) {
        self.add(Diagnostic::new(origin, message).hint(hint));
    }

    pub(crate) fn warn(&mut self, warning: Diagnostic) {
        self.warnings.insert(warning);
    }

    /// Reports an exceeded limit. Later errors are ignored, because they would result from the incomplete work.
    pub(crate) fn abort(&mut self, error: Diagnostic) {
        self.add(error);
        self.aborted = true;
    }

    pub(crate) fn is_aborted(&self) -> bool {
        self.aborted
    }

    /// Reports an error about `name`. The closest of the `known` names, if any, replaces the hint.
    pub(crate) fn unknown<'a>(
        &mut self,
        mut error: Diagnostic,
        name: &str,
        known: impl IntoIterator<Item = &'a str>,
    ) {
        if !self.unknown.insert((error.origin.clone(), error.message.clone())) {
            return;
        }
        if self.unknown.len() <= MAX_SUGGESTIONS {
            error.hint = did_you_mean(name, known).or(error.hint);
        }
        self.add(error);
    }

    /// Reports that `word` is not one of the `allowed` words for a `noun`.
    pub(crate) fn not_one_of(&mut self, origin: &Origin, noun: &str, word: &str, allowed: &[&str]) {
        let hint = did_you_mean(word, allowed.iter().copied());
        let hint = hint.unwrap_or_else(|| format!("allowed: {}", allowed.join(", ")));
        self.hinted(origin, format!("unknown {noun} {word:?}"), hint);
    }

    pub(crate) fn unknown_keys(&mut self, map: &Map, allowed: &[&str]) {
        for (key, entry) in map.iter().filter(|(key, _)| !allowed.contains(&key.as_str())) {
            self.not_one_of(&entry.origin, "key", key, allowed);
        }
    }

    /// Reports a second declaration at the later position, so that the order of the files does not matter.
    pub(crate) fn duplicate(&mut self, subject: &str, one: &Origin, other: &Origin) {
        let (first, second) = (one.min(other), one.max(other));
        let hint = match first.line {
            0 => "remove one of the declarations".to_owned(),
            _ if first == second => "use the variable of `each` in the name".to_owned(),
            _ => format!("it is also declared at {first}; remove one of them"),
        };
        self.hinted(second, format!("{subject} is declared twice"), hint);
    }

    /// Fails if there are errors.
    pub(crate) fn check(&self) -> Result<(), Diagnostics> {
        Diagnostics::check(self.errors.iter().cloned().collect())
    }

    pub(crate) fn into_warnings(self) -> Vec<Diagnostic> {
        self.warnings.into_iter().collect()
    }
}
