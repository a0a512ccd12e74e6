//! Cross-field validation of `Pipeline` and `Verification` documents.

mod pipeline;
mod verification;

use std::collections::HashMap;

use super::Rules;
use crate::finding::Problem;
use crate::node::{Node, Scalar};

pub(crate) use pipeline::pipeline;
pub(crate) use verification::verification;

/// A violated rule of a `Pipeline` or `Verification`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DeliveryRule {
    /// A required list is empty.
    #[error("the list is empty")]
    Empty,
    /// The list exceeds its size limit.
    #[error("has {found} entries, but at most {most} are allowed")]
    TooMany {
        /// The number of entries.
        found: usize,
        /// The maximum.
        most: usize,
    },
    /// A reference to an unknown environment.
    #[error("this pipeline has no environment {name:?}")]
    NoSuchEnvironment {
        /// The unknown name.
        name: String,
    },
    /// The `after` lists form a cycle.
    #[error("the environments form a dependency cycle: {}", circle.join(" -> "))]
    Circle {
        /// The environments in the cycle. Each depends on the next, and the last equals the first.
        circle: Vec<String>,
    },
    /// A rehearsal targets another rehearsal, which is temporary and has no snapshot to restore.
    #[error("cannot rehearse {name}: it is itself a rehearsal")]
    RehearsesRehearsal {
        /// The environment name.
        name: String,
    },
    /// A rehearsal sets a field that it must not override, because it must match the environment it rehearses.
    #[error("{field} cannot be set on a rehearsal, which is a copy of {of}")]
    OfRehearsal {
        /// The field name.
        field: &'static str,
        /// The environment that it rehearses for.
        of: String,
    },
    /// `timeLimit` is set without `rehearses`.
    #[error("only a rehearsal can have a time limit")]
    NoRehearsal,
    /// A current environment is declared as renamed or removed.
    #[error("{name} is still an environment of this pipeline")]
    StillPresent {
        /// The environment name.
        name: String,
    },
    /// Two environments would share a cluster, or an environment would be both renamed and removed.
    #[error("{name} is already renamed to {to}")]
    AlreadyRenamed {
        /// The previous name.
        name: String,
        /// The environment that has it in `renamedFrom`.
        to: String,
    },
    /// A protected environment has no approval gate.
    #[error("{name} is protected, but requires no approvals")]
    Unapproved {
        /// The environment name.
        name: String,
    },
    /// A release would reach a protected environment's data untested.
    #[error("{name} is protected, but has no rehearsal")]
    Unrehearsed {
        /// The environment name.
        name: String,
    },
    /// The window would be either never or always open.
    #[error("the window begins and ends at the same time")]
    NoWindow,
    /// The overlay is empty. If it was truncated, the environment would silently get the base's settings.
    #[error("the overlay is empty")]
    EmptyOverlay,
    /// The check tests nothing and would always pass.
    #[error("the check tests nothing")]
    NothingChecked,
    /// The probe requires a login, but the check has none.
    #[error("{probe} requires a token, but the check has no login")]
    NeedsLogin {
        /// The probe's field name.
        probe: &'static str,
    },
    /// `command` is empty, or begins with an empty string.
    #[error("the command has no program")]
    NoProgram,
    /// The HTTP method does not take a request body.
    #[error("a {method} request cannot have a body")]
    NoBody {
        /// The HTTP method.
        method: &'static str,
    },
    /// The check could never pass.
    #[error("a response with status {status} contains no errors")]
    NoError {
        /// The status that is expected.
        status: u16,
    },
    /// The freeze ends before it begins.
    #[error("the freeze ends before it begins")]
    NoFreeze,
}

impl Rules<'_, '_> {
    /// Checks that the list has between 1 and `most` entries.
    fn amount(&mut self, path: &str, most: usize) {
        let found = self.length(path);
        if found == 0 {
            self.broken(DeliveryRule::Empty, &[path], "add an entry");
        } else if found > most {
            let hint = "split the document into two";
            self.broken(DeliveryRule::TooMany { found, most }, &[path], hint);
        }
    }

    /// Returns whether every entry of the list was read. Entries that are not maps are reported and dropped, which
    /// shifts the indices of the others.
    fn is_whole(&self, path: &str, read: usize) -> bool {
        self.length(path) == read
    }

    /// Returns the number of entries in the file.
    fn length(&self, path: &str) -> usize {
        self.root.at_path(path).map_or(0, |list| list.items().len())
    }

    /// Checks that the entries have unique names.
    fn unique_names(&mut self, path: &str) {
        let Some(list) = self.root.at_path(path) else { return };
        let mut lines = HashMap::new();
        for (index, entry) in list.items().iter().enumerate() {
            let Some((node, name)) = entry.at_path("name").and_then(|it| Some((it, text(it)?)))
            else {
                continue;
            };
            if let Some(first) = lines.get(name) {
                let problem = Problem::GivenTwice { first: *first };
                let finding = self.report.add(node.at, &format!("{path}[{index}].name"), problem);
                finding.hint = Some("use a unique name".to_owned());
            } else {
                lines.insert(name, node.at.line);
            }
        }
    }
}

/// Returns the node's value if it is a string.
fn text(node: &Node) -> Option<&str> {
    match node.scalar()? {
        Scalar::Text(text) => Some(text),
        _ => None,
    }
}
