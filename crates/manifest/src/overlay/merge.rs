//! Merges two node trees as a JSON merge patch (RFC 7396).

use std::collections::{HashMap, HashSet};

use crate::finding::{Finding, Problem};
use crate::node::{Entry, Node, Value, field};
use crate::shape::Shape;
use crate::source::Source;

/// Applies the changes to the base. Nodes retain their positions, so that errors point to the right file and line.
pub(super) fn merged(
    shape: &Shape,
    base: Node,
    changes: Node,
    source: &Source<'_>,
    findings: &mut Vec<Finding>,
) -> Node {
    Merge { source, findings }.merged(Some(shape), Some(base), changes, "")
}

struct Merge<'m, 's> {
    source: &'m Source<'s>,
    findings: &'m mut Vec<Finding>,
}

impl Merge<'_, '_> {
    fn merged(
        &mut self,
        shape: Option<&Shape>,
        base: Option<Node>,
        changes: Node,
        path: &str,
    ) -> Node {
        let Value::Map(changes_made) = changes.value else { return changes };
        let (mut at, base) = match base {
            Some(Node { at, value: Value::Map(entries) }) => (at, entries),
            _ => (changes.at, Vec::new()),
        };
        let object = shape.and_then(Shape::object);
        let mut entries: Vec<Option<Entry>> = base.into_iter().map(Some).collect();
        if object.is_some_and(|object| object.one_of) {
            keep_choice(&mut entries, &changes_made);
        }
        let places = entries.iter().enumerate();
        let places: HashMap<String, usize> = places
            .filter_map(|(place, entry)| Some((entry.as_ref()?.key.clone(), place)))
            .collect();
        for Entry { key, at: key_at, value } in changes_made {
            let path = field(path, &key);
            let known = object.and_then(|object| object.field(&key));
            let place = places.get(&key).copied();
            let before = place.and_then(|place| entries.get_mut(place)?.take());
            // Keep unknown fields, so that validation reports them.
            if value.is_null() && (known.is_some() || object.is_none()) {
                if value.is_unwritten() {
                    self.refuse(&value, &path);
                }
                // Attribute any resulting missing field to the overlay.
                at = if before.is_some() { changes.at } else { at };
                continue;
            }
            let before = before.map(|entry| entry.value);
            let value =
                self.merged(shape.and_then(|shape| shape.below(&key)), before, value, &path);
            let entry = Some(Entry { key, at: key_at, value });
            match place.and_then(|place| entries.get_mut(place)) {
                Some(free) => *free = entry,
                None => entries.push(entry),
            }
        }
        Node { at, value: Value::Map(entries.into_iter().flatten().collect()) }
    }

    /// Rejects a key without a value. More often than not its fields were commented out, and the user did not intend to
    /// remove the base's value.
    fn refuse(&mut self, value: &Node, path: &str) {
        let hint = "write null to remove the base's value, or omit the key".to_owned();
        self.findings.push(Finding {
            found: Some("nothing".to_owned()),
            hint: Some(hint),
            ..self.source.finding(value.at, path, Problem::WrongValue)
        });
    }
}

/// Removes the base's choice from a one-of object if the overlay makes a different one.
fn keep_choice(entries: &mut [Option<Entry>], changes: &[Entry]) {
    let chosen = changes.iter().filter(|change| !change.value.is_null());
    let chosen: HashSet<&str> = chosen.map(|change| change.key.as_str()).collect();
    if chosen.is_empty() {
        return;
    }
    for entry in entries {
        if entry.as_ref().is_some_and(|entry| !chosen.contains(entry.key.as_str())) {
            *entry = None;
        }
    }
}
