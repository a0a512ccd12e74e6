//! Removes secrets from structured data and from text. When in doubt, it removes too much.
//!
//! A value is removed because of its field (this module), because of its form ([`patterns`]), or because a document
//! has it in such a field and another file repeats it.

mod patterns;
#[cfg(test)]
mod tests;

use serde_json::{Map, Value};
use vaultyard_api::object::annotation::FORMER;

pub use self::patterns::{REDACTED, names_a_secret};

/// The fields in which users can write anything. Their keys are kept, and their values are removed.
const FREE_FORM: [&str; 9] = [
    "annotations",
    "commonAnnotations",
    "podAnnotations",
    "configuration",
    "environment",
    "env",
    "args",
    "command",
    "httpHeaders",
];
/// A shorter value, such as `true` or `debug`, would be removed from too many unrelated places.
const SHORTEST_REPEATED: usize = 8;

/// Redacts the files of a support bundle, and the pages of the web console.
#[derive(Default)]
pub struct Redactor {
    /// The values to remove wherever they appear, longest first.
    known: Vec<String>,
}

impl Redactor {
    /// Creates a redactor that also removes the free-form values of these documents from all text.
    pub fn for_documents<'a>(documents: impl Iterator<Item = &'a Value>) -> Self {
        let mut known = Vec::new();
        for document in documents {
            // Vaultyard itself writes the status.
            for part in ["metadata", "spec"] {
                Self::default().walk(document[part].clone(), &mut known);
            }
        }
        // `NAME=VALUE` and `--flag=VALUE`.
        let values = known.iter().filter_map(|it| Some(it.split_once('=')?.1.to_owned()));
        known.extend(values.collect::<Vec<_>>());
        // `SCHEME://USER:PASSWORD@HOST`.
        let password = |url: &String| {
            Some(url.split_once("://")?.1.rsplit_once('@')?.0.split_once(':')?.1.to_owned())
        };
        known.extend(known.iter().filter_map(password).collect::<Vec<_>>());
        known.retain(|value| value.len() >= SHORTEST_REPEATED);
        known.sort_by(|a, b| b.len().cmp(&a.len()).then_with(|| a.cmp(b)));
        known.dedup();
        Self { known }
    }

    /// Redacts structured data.
    pub fn json(&self, value: Value) -> Value {
        self.walk(value, &mut Vec::new())
    }

    /// Returns whether the values below a field with this name are removed.
    pub fn hides(field: &str) -> bool {
        FREE_FORM.contains(&field) || names_a_secret(field)
    }

    /// Redacts a log. Its JSON lines remain valid JSON.
    pub fn lines(&self, text: &str) -> String {
        let mut redacted = String::with_capacity(text.len());
        for line in patterns::without_private_keys(&self.without_known(text)).lines() {
            match line.starts_with('{').then(|| serde_json::from_str(line).ok()).flatten() {
                Some(value) => redacted += &self.json(value).to_string(),
                None => redacted += &patterns::redact(line),
            }
            redacted.push('\n');
        }
        redacted
    }

    /// Redacts a message.
    pub fn text(&self, text: &str) -> String {
        Self::together([self], text)
    }

    /// Redacts a message that may repeat the values of any of these redactors.
    pub fn together<'a>(all: impl IntoIterator<Item = &'a Self>, text: &str) -> String {
        let text = all.into_iter().fold(text.to_owned(), |text, it| it.without_known(&text));
        patterns::redact(&patterns::without_private_keys(&text))
    }

    fn without_known(&self, text: &str) -> String {
        self.known.iter().fold(text.to_owned(), |text, secret| text.replace(secret, REDACTED))
    }

    /// Redacts a value, and adds the strings that it removes because of their field to `removed`.
    fn walk(&self, value: Value, removed: &mut Vec<String>) -> Value {
        match value {
            Value::String(text) => self.text(&text).into(),
            Value::Array(items) => items.into_iter().map(|it| self.walk(it, removed)).collect(),
            Value::Object(fields) => {
                // `managedFields` only repeats the keys, at twice the size of the object.
                let fields = fields.into_iter().filter(|(key, _)| key != "managedFields");
                let field = |(key, value): (String, Value)| {
                    let value = if Self::hides(&key) {
                        self.mask(value, removed)
                    } else {
                        self.walk(value, removed)
                    };
                    (self.text(&key), value)
                };
                fields.map(field).collect::<Map<_, _>>().into()
            }
            other => other,
        }
    }

    /// Removes every string and number below a value, except Vaultyard's own annotations.
    fn mask(&self, value: Value, removed: &mut Vec<String>) -> Value {
        match value {
            Value::Null | Value::Bool(_) => return value,
            Value::Number(number) => removed.push(number.to_string()),
            Value::String(text) => removed.push(text),
            Value::Array(items) => {
                return items.into_iter().map(|it| self.mask(it, removed)).collect();
            }
            Value::Object(fields) => {
                let is_variable = fields.contains_key("value") || fields.contains_key("valueFrom");
                let field = |(key, value): (String, Value)| {
                    let is_ours = key.starts_with("vaultyard.dev/") && key != FORMER;
                    let is_kept = is_ours || is_variable && key == "name";
                    let value =
                        if is_kept { self.walk(value, removed) } else { self.mask(value, removed) };
                    (self.text(&key), value)
                };
                return fields.into_iter().map(field).collect::<Map<_, _>>().into();
            }
        }
        REDACTED.into()
    }
}
