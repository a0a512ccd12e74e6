//! A tree of plain values, for the parts of a document that only the server interprets.

use std::collections::BTreeMap;

/// A value in `spec.servers.configuration`, passed to the server unchanged.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// Null.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A whole number.
    Integer(i64),
    /// A number with a fraction.
    Float(f64),
    /// A string.
    Text(String),
    /// A list, in order.
    List(Vec<Value>),
    /// A map, sorted by key so that rendering is deterministic.
    Map(BTreeMap<String, Value>),
}

impl Value {
    /// Returns an empty map.
    pub fn empty_map() -> Self {
        Self::Map(BTreeMap::new())
    }
}
