//! Shows a changed value as a diff, unless it may be a secret.

use std::time::Duration;

use askama::Template;
use askama::filters::HtmlSafe;
use serde_json::Value;
use similar::{ChangeTag, TextDiff};
use vaultyard_delivery::difference::in_lines;
use vaultyard_runtime::redact::Redactor;
use vaultyard_runtime::shell::printable;

/// The fields that hold public keys or policies. They resemble secrets, and a reviewer must see all of them.
const PUBLIC: [&str; 3] = ["approvals.approvers", "signers", "policy"];

/// The change of one field.
#[derive(Template)]
#[template(path = "diff.html")]
pub(super) struct FieldDiff {
    path: String,
    /// The lines of the diff; empty if the values are hidden.
    lines: Vec<Line>,
}

impl HtmlSafe for FieldDiff {}

struct Line {
    class: &'static str,
    sign: char,
    text: String,
}

impl FieldDiff {
    pub(super) fn new(redactor: &Redactor, path: &str, values: [&Option<Value>; 2]) -> Self {
        // A part with a space is the name of a check, not of a field.
        let is_hidden = path.split('.').any(|field| !field.contains(' ') && Redactor::hides(field));
        let [old, new] = values.map(|value| match value {
            Some(value) if PUBLIC.contains(&path) => in_lines(value),
            Some(value) if !is_hidden => in_lines(&redactor.json(value.clone())),
            _ => String::new(),
        });
        // The time limit only makes the diff of two huge values less compact.
        let diff = TextDiff::configure().timeout(Duration::from_millis(200)).diff_lines(&old, &new);
        let mut lines = Vec::new();
        for group in diff.grouped_ops(2) {
            lines.extend((!lines.is_empty()).then(|| Line {
                class: "gap",
                sign: '⋮',
                text: String::new(),
            }));
            lines.extend(group.iter().flat_map(|it| diff.iter_changes(it)).map(|change| {
                let (class, sign) = match change.tag() {
                    ChangeTag::Delete => ("removed", '−'),
                    ChangeTag::Insert => ("added", '+'),
                    ChangeTag::Equal => ("same", ' '),
                };
                Line {
                    class,
                    sign,
                    text: printable(&change.value().trim_end_matches('\n').replace('\t', "    ")),
                }
            }));
        }
        Self { path: printable(path), lines }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn shown(path: &str, before: Value, after: Value) -> String {
        FieldDiff::new(&Redactor::default(), path, [&Some(before), &Some(after)]).to_string()
    }

    #[test]
    fn free_form_values_are_hidden_at_any_depth() {
        for (path, value) in [
            ("spec.servers.environment.PIN", json!("4711")),
            ("spec.servers.configuration.seal", json!([{"key": "4711"}])),
            ("spec.servers.plugins", json!([{"name": "ldap", "env": ["PIN=4711"]}])),
        ] {
            let shown = shown(path, json!([]), value);
            assert!(shown.contains(path) && !shown.contains("4711"), "{shown}");
        }
    }

    #[test]
    fn a_replaced_approver_key_is_visible() {
        let key = |end: &str| {
            json!([format!("bob ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoq{end}")])
        };
        let shown = shown("approvals.approvers", key("old"), key("new"));
        assert!(shown.contains("UOoqold") && shown.contains("UOoqnew"), "{shown}");
    }
}
