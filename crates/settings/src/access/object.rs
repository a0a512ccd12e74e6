//! A policy, role, user, group, entity or alias, with the fields that decide access.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::Fields;

#[derive(Debug, Clone, Default)]
pub(super) struct Object {
    /// The path as it was spelt.
    pub(super) path: String,
    pub(super) fields: Fields,
    pub(super) is_declared: bool,
}

impl Object {
    pub(super) fn text(&self, field: &str) -> &str {
        self.fields.get(field).and_then(Value::as_str).unwrap_or_default()
    }

    /// Reads a boolean in the spellings that the server accepts.
    pub(super) fn flag(&self, field: &str) -> Option<bool> {
        let text = crate::compare::text(self.fields.get(field)?).to_lowercase();
        Some(["true", "t", "1"].contains(&text.as_str()))
    }

    /// Reads a list, or a comma-separated string.
    pub(super) fn values(&self, field: &str) -> Vec<Value> {
        match self.fields.get(field) {
            Some(Value::Array(values)) => values.clone(),
            Some(Value::String(text)) => text.split(',').map(|it| it.trim().into()).collect(),
            other => other.into_iter().cloned().collect(),
        }
    }

    /// Reads a list of names, as the server normalises them.
    pub(super) fn names(&self, field: &str) -> BTreeSet<String> {
        let names =
            self.values(field).into_iter().map(|it| crate::compare::text(&it).to_lowercase());
        names.filter(|name| !name.is_empty()).collect()
    }
}
