//! Applies a JSON merge patch (RFC 7396) to several documents as if they were one.

use super::node::{Entry, Map, Node, Value};
use super::report::Report;
use crate::Diagnostic;

/// Applies each change to the maps that declare its key. A new key is added to the first map.
pub(super) fn apply(mut maps: Vec<&mut Map>, patch: Map, report: &mut Report) {
    for (key, Entry { origin, node }) in patch {
        if let Value::Map(changes) = node.value {
            if !maps.iter_mut().any(|map| nested(map, &key).is_some()) {
                let node = Node { value: Value::Map(Map::new()), origin: node.origin };
                replace(&mut maps, &key, Some(Entry { origin, node }));
            }
            apply(maps.iter_mut().filter_map(|map| nested(map, &key)).collect(), changes, report);
        } else if !node.is_null() {
            replace(&mut maps, &key, Some(Entry { origin, node }));
        } else if matches!(&node.value, Value::Literal(_, spelling) if spelling.is_empty()) {
            // More often than not, the fields below such a key were commented out.
            let hint = "write null to remove it from the settings, or omit the key";
            report.hinted(&origin, format!("{key:?} has no value"), hint);
        } else if maps.iter().any(|map| map.contains_key(&key)) {
            replace(&mut maps, &key, None);
        } else {
            let message = format!("the overlay removes {key:?}, which is not declared");
            report.warn(Diagnostic::new(&origin, message));
        }
    }
}

fn nested<'a>(map: &'a mut Map, key: &str) -> Option<&'a mut Map> {
    match &mut map.get_mut(key)?.node.value {
        Value::Map(map) => Some(map),
        _ => None,
    }
}

fn replace(maps: &mut [&mut Map], key: &str, entry: Option<Entry>) {
    for map in maps.iter_mut() {
        map.remove(key);
    }
    if let (Some(first), Some(entry)) = (maps.first_mut(), entry) {
        first.insert(key.to_owned(), entry);
    }
}
