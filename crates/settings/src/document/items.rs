//! Merges the declarations of each item, field by field.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::MAX_ITEMS;
use super::node::{Entry, Node, constant};
use super::report::Report;
use crate::{Address, Diagnostic, Fields, Item, Kind, Origin};

/// The maximum length of a path, in bytes.
const MAX_PATH: usize = 512;

/// The items declared so far.
#[derive(Default)]
pub(super) struct Items(pub(super) BTreeMap<Address, Item>);

impl Items {
    /// Returns the item of this kind and name, creating it at its first declaration.
    pub(super) fn declare(
        &mut self,
        kind: Kind,
        (namespace, name): (&str, &str),
        origin: &Origin,
        report: &mut Report,
    ) -> Option<&mut Item> {
        let address = Address::new(namespace, format!("{}{name}", kind.prefix()));
        if self.0.len() >= MAX_ITEMS && !self.0.contains_key(&address) {
            let message = format!("the settings have more than {MAX_ITEMS} items");
            report.abort(Diagnostic::new(origin, message));
            return None;
        }
        let item = self.0.entry(address).or_insert_with_key(|address| Item {
            origin: origin.clone(),
            ..Item::new(address.clone(), kind, Fields::new())
        });
        if item.kind != kind {
            report.duplicate(&item.address.to_string(), &item.origin, origin);
            return None;
        }
        item.origin = origin.min(&item.origin).clone();
        Some(item)
    }
}

impl Item {
    /// Sets a field that must not be declared elsewhere.
    pub(super) fn set(&mut self, field: &str, value: Json, origin: &Origin, report: &mut Report) {
        self.record(field.to_owned(), origin, report);
        self.fields.insert(field.to_owned(), value);
    }

    /// Sets every entry of a map as a field.
    pub(super) fn set_all(&mut self, fields: &Node, report: &mut Report) {
        for (field, Entry { origin, node }) in fields.entries(report) {
            if let Some(field) = constant(field, origin, report) {
                self.set(&field, node.json(report), origin, report);
            }
        }
    }

    /// Adds the entries of a map to the map in `field`, with values converted by `convert`.
    pub(super) fn extend(
        &mut self,
        field: &str,
        entries: &Node,
        convert: fn(&Node, &mut Report) -> Json,
        report: &mut Report,
    ) {
        for (key, Entry { origin, node }) in entries.entries(report) {
            let Some(key) = constant(key, origin, report) else { continue };
            self.record(format!("{field}.{key}"), origin, report);
            self.field_origins.entry(field.to_owned()).or_insert_with(|| origin.clone());
            let map = self.fields.entry(field.to_owned()).or_default();
            map[key] = convert(node, report);
        }
    }

    fn record(&mut self, field: String, origin: &Origin, report: &mut Report) {
        if let Some(first) = self.field_origins.insert(field.clone(), origin.clone()) {
            report.duplicate(&format!("the field {field:?} of {}", self.address), &first, origin);
        }
    }
}

/// Converts a value for a map in which the server accepts only strings.
pub(super) fn string(node: &Node, report: &mut Report) -> Json {
    node.text(report).into()
}

/// Returns a path without the slashes around it, if it is safe to append to a URL.
pub(crate) fn valid_path(text: &str, origin: &Origin, report: &mut Report) -> Option<String> {
    let text = constant(text, origin, report)?;
    let path = text.strip_prefix('/').unwrap_or(&text);
    let path = path.strip_suffix('/').unwrap_or(path);
    let reason = if path.len() > MAX_PATH {
        report.error(origin, format!("a path cannot be longer than {MAX_PATH} bytes"));
        return None;
    } else if path.split('/').any(|segment| matches!(segment.trim(), "" | "." | "..")) {
        "a segment is empty, `.` or `..`"
    } else if path.contains(|c: char| c.is_control() || "?#%\\".contains(c)) {
        "it contains `?`, `#`, `%`, `\\` or a control character"
    } else if path.split('/').any(|segment| segment.trim() != segment) {
        "a segment starts or ends with a space"
    } else {
        return Some(path.to_owned());
    };
    report.error(origin, format!("invalid path {text:?}: {reason}"));
    None
}

/// Iterates over the entries of a map whose keys are valid paths.
pub(super) fn by_path<'a>(node: &'a Node, report: &mut Report) -> Vec<(String, &'a Entry)> {
    let entries = node.entries(report).iter();
    entries.filter_map(|(key, it)| Some((valid_path(key, &it.origin, report)?, it))).collect()
}
