//! The changes that a release makes to an environment's document, for review by approvers.

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A changed field. `None` means that the field is absent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Difference {
    /// The field path, such as `spec.servers.version`.
    pub path: String,
    /// The current value.
    pub before: Option<Value>,
    /// The new value.
    pub after: Option<Value>,
}

/// Returns the fields that differ between two documents, sorted by name. A list counts as one value.
#[must_use]
pub fn differences(before: &Value, after: &Value) -> Vec<Difference> {
    let mut found = Vec::new();
    compare(String::new(), Some(before), Some(after), &mut found);
    found
}

/// Formats a value as JSON, or a string without quotes.
#[must_use]
pub fn inline(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Formats a value for a diff: each item of a list is one line, and the last line is complete.
#[must_use]
pub fn in_lines(value: &Value) -> String {
    match value {
        Value::Array(items) => items.iter().map(|it| inline(it) + "\n").collect(),
        _ => inline(value).trim_end_matches('\n').to_owned() + "\n",
    }
}

fn compare(
    path: String,
    before: Option<&Value>,
    after: Option<&Value>,
    found: &mut Vec<Difference>,
) {
    if before == after {
        return;
    }
    let fields = |value: Option<&Value>| value.and_then(Value::as_object).cloned();
    // An added or removed object is reported field by field.
    let (one, other) = match (before, after) {
        (Some(Value::Object(_)) | None, Some(Value::Object(_)) | None) => {
            (fields(before).unwrap_or_default(), fields(after).unwrap_or_default())
        }
        _ => {
            let (before, after) = (before.cloned(), after.cloned());
            return found.push(Difference { path, before, after });
        }
    };
    if one.is_empty() && other.is_empty() {
        return found.push(Difference { path, before: before.cloned(), after: after.cloned() });
    }
    let mut names: Vec<_> = one.keys().chain(other.keys()).collect();
    names.sort_unstable();
    names.dedup();
    for name in names {
        let below = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        compare(below, one.get(name), other.get(name), found);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn fields_that_change_come_or_go_are_told_by_their_paths() {
        let before = json!({"spec": {"servers": {"version": "2.7.1"}, "dns": {"zone": "a.test"}}});
        let after = json!({"spec": {"servers": {"version": "2.7.2", "zones": ["a", "b"]}}});
        let found = differences(&before, &after);
        let lines: Vec<_> =
            found.iter().map(|it| (it.path.as_str(), &it.before, &it.after)).collect();
        assert_eq!(
            lines,
            [
                ("spec.dns.zone", &Some(json!("a.test")), &None),
                ("spec.servers.version", &Some(json!("2.7.1")), &Some(json!("2.7.2"))),
                ("spec.servers.zones", &None, &Some(json!(["a", "b"]))),
            ]
        );
    }

    #[test]
    fn equal_documents_have_none_and_an_empty_field_is_one() {
        let document = json!({"spec": {"seal": {"a": 1}}});
        assert_eq!(differences(&document, &document), []);
        let found = differences(&json!({}), &json!({"spec": {}}));
        assert_eq!(found[0].path, "spec");
        assert_eq!(found.len(), 1);
    }
}
