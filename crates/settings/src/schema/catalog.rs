//! The paths and field names of the backends that the supported servers include. A server describes only what is
//! mounted, so a first plan and an offline check need them from here.
//!
//! Each line of `catalog.txt` is a backend, a path and its fields. `e2e/tests/local/settings/catalog.rs` checks it
//! against real servers, and extends it when run with `UPDATE_GOLDEN=1`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::Value;

use super::{Endpoint, Schema};

static CATALOG: LazyLock<BTreeMap<&str, Schema>> = LazyLock::new(|| {
    let mut catalog = BTreeMap::<_, Schema>::new();
    for line in include_str!("catalog.txt").lines() {
        let mut words = line.split(' ');
        if let (Some(backend), Some(template)) = (words.next(), words.next()) {
            let fields = words.map(|name| (name.to_owned(), Value::Null)).collect();
            let endpoint = Endpoint { fields, ..Endpoint::default() };
            catalog.entry(backend).or_default().0.insert(template.to_owned(), endpoint);
        }
    }
    catalog
});

pub(super) fn get(backend: &str) -> Option<&'static Schema> {
    CATALOG.get(backend)
}

/// Returns the built-in types of a section, `auth/` or `engine/`.
pub(super) fn types(section: &str) -> impl Iterator<Item = &'static str> {
    CATALOG.keys().filter_map(move |backend| backend.strip_prefix(section))
}
