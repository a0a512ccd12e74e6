//! A document tree whose nodes may come from different files.
//!
//! The accessors report a wrong type without printing the value, which may be a secret.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value as Json;
use vaultyard_manifest::syntax::{self, At, Scalar};

use super::report::Report;
use crate::{Origin, reference};

pub(crate) type Map = BTreeMap<String, Entry>;

static EMPTY: Map = Map::new();

/// A value and its position.
#[derive(Debug, Clone)]
pub(crate) struct Node {
    pub(crate) value: Value,
    pub(crate) origin: Origin,
}

/// A value in a map, with the position of its key.
#[derive(Debug, Clone)]
pub(crate) struct Entry {
    pub(crate) origin: Origin,
    pub(crate) node: Node,
}

#[derive(Debug, Clone)]
pub(crate) enum Value {
    Text(String),
    /// A null, boolean or number with its source text, so that `1.10` is not interpolated as `1.1`.
    Literal(Json, String),
    List(Vec<Node>),
    Map(Map),
    /// A value whose error is already reported.
    Invalid,
}

impl Node {
    pub(crate) fn from_yaml(node: syntax::Node, file: &Arc<str>) -> Self {
        let origin = |at: At| Origin { file: file.clone(), line: at.line, column: at.column };
        let literal = match node.scalar() {
            Some(Scalar::Null) => Some(Json::Null),
            Some(Scalar::Bool(flag)) => Some(flag.into()),
            Some(Scalar::Integer(number)) => serde_json::Number::from_i128(number).map(Json::from),
            Some(Scalar::Float(number)) => serde_json::Number::from_f64(number).map(Json::from),
            Some(Scalar::Text(_)) | None => None,
        };
        let value = match (node.value, literal) {
            (syntax::Value::Plain(text), Some(literal)) => Value::Literal(literal, text),
            (syntax::Value::Plain(text) | syntax::Value::Quoted(text), _) => Value::Text(text),
            (syntax::Value::List(nodes), _) => {
                Value::List(nodes.into_iter().map(|node| Self::from_yaml(node, file)).collect())
            }
            (syntax::Value::Map(entries), _) => {
                let entry = |syntax::Entry { key, at, value }| {
                    (key, Entry { origin: origin(at), node: Self::from_yaml(value, file) })
                };
                Value::Map(entries.into_iter().map(entry).collect())
            }
        };
        Self { value, origin: origin(node.at) }
    }

    pub(crate) fn from_json(json: &Json, origin: &Origin) -> Self {
        let entry = |json| Entry { origin: origin.clone(), node: Self::from_json(json, origin) };
        let value = match json {
            Json::String(text) => Value::Text(text.clone()),
            Json::Array(items) => Value::List(items.iter().map(|item| entry(item).node).collect()),
            Json::Object(fields) => {
                Value::Map(fields.iter().map(|(key, json)| (key.clone(), entry(json))).collect())
            }
            literal => Value::Literal(literal.clone(), literal.to_string()),
        };
        Self { value, origin: origin.clone() }
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(self.value, Value::Literal(Json::Null, _))
    }

    /// Returns the source text of a string, boolean or number.
    pub(crate) fn as_text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) | Value::Literal(_, text) if !self.is_null() => Some(text),
            _ => None,
        }
    }

    /// Returns the value of a key, if this is a map.
    pub(crate) fn get(&self, key: &str) -> Option<&Node> {
        match &self.value {
            Value::Map(map) => map.get(key).map(|entry| &entry.node),
            _ => None,
        }
    }

    /// Expects a string, boolean or number.
    pub(crate) fn text(&self, report: &mut Report) -> Option<&str> {
        self.as_text().or_else(|| self.mismatch("a string", report))
    }

    /// Expects a string without references to secrets or IDs.
    pub(crate) fn name(&self, report: &mut Report) -> Option<String> {
        constant(self.text(report)?, &self.origin, report)
    }

    /// Expects a map. Null counts as an empty one.
    pub(crate) fn map(&self, report: &mut Report) -> Option<&Map> {
        match &self.value {
            Value::Map(map) => Some(map),
            _ if self.is_null() => Some(&EMPTY),
            _ => self.mismatch("a map", report),
        }
    }

    /// Like [`Self::map`], but continues with an empty map after an error.
    pub(crate) fn entries(&self, report: &mut Report) -> &Map {
        self.map(report).unwrap_or(&EMPTY)
    }

    /// Expects a list. Null counts as an empty one.
    pub(crate) fn list(&self, report: &mut Report) -> &[Node] {
        match &self.value {
            Value::List(nodes) => nodes,
            _ if self.is_null() => &[],
            _ => self.mismatch("a list", report).unwrap_or_default(),
        }
    }

    /// Reports that the value is not of the expected type.
    pub(crate) fn mismatch<T>(&self, expected: &str, report: &mut Report) -> Option<T> {
        let found = match &self.value {
            Value::Text(_) => "a string",
            Value::Literal(Json::Null, _) => "nothing",
            Value::Literal(Json::Bool(_), _) => "a boolean",
            Value::Literal(..) => "a number",
            Value::List(_) => "a list",
            Value::Map(_) => "a map",
            Value::Invalid => return None,
        };
        report.error(&self.origin, format!("expected {expected}, found {found}"));
        None
    }

    /// Converts an expanded value to the form in which an item stores it.
    pub(crate) fn json(&self, report: &mut Report) -> Json {
        match &self.value {
            Value::Text(text) => text.as_str().into(),
            Value::Literal(json, _) => json.clone(),
            Value::List(nodes) => nodes.iter().map(|node| node.json(report)).collect(),
            Value::Map(map) => {
                let field = |(key, entry): (&String, &Entry)| {
                    Some((constant(key, &entry.origin, report)?, entry.node.json(report)))
                };
                map.iter().filter_map(field).collect()
            }
            Value::Invalid => Json::Null,
        }
    }
}

/// Removes the escapes from a key or name, which cannot contain references to secrets or IDs.
pub(crate) fn constant(text: &str, origin: &Origin, report: &mut Report) -> Option<String> {
    let constant = reference::substitute(text, &mut |_| Err(())).ok();
    if constant.is_none() {
        let message = "a key or name cannot refer to a secret, an accessor or an ID";
        report.hinted(origin, message, "use such references in the values of fields");
    }
    constant
}
