//! A document tree that records the position of every key and value.

use crate::finding::{At, quoted, shortened};

/// A value and its position.
#[derive(Debug, Clone, PartialEq)]
pub struct Node {
    /// The value.
    pub value: Value,
    /// The position of the value.
    pub at: At,
}

/// A value as written. [`Node::scalar`] resolves the type of a plain scalar.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// An unquoted scalar.
    Plain(String),
    /// A quoted or block scalar.
    Quoted(String),
    /// A sequence.
    List(Vec<Node>),
    /// A mapping, in file order.
    Map(Vec<Entry>),
}

/// A key and its value. Keys are unique within a map.
#[derive(Debug, Clone, PartialEq)]
pub struct Entry {
    /// The key.
    pub key: String,
    /// The position of the key.
    pub at: At,
    /// The value.
    pub value: Node,
}

/// A scalar resolved by the YAML 1.2 core schema (section 10.3.2).
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Scalar<'a> {
    /// `null`, `~` or no value.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A decimal, octal or hexadecimal integer.
    Integer(i128),
    /// Any other number.
    Float(f64),
    /// A string.
    Text(&'a str),
}

impl Node {
    /// Returns the resolved scalar, or `None` for a list or a map.
    pub fn scalar(&self) -> Option<Scalar<'_>> {
        match &self.value {
            Value::Plain(text) => Some(resolve(text)),
            Value::Quoted(text) => Some(Scalar::Text(text)),
            Value::List(_) | Value::Map(_) => None,
        }
    }

    /// Returns whether the value is null.
    pub(crate) fn is_null(&self) -> bool {
        self.scalar() == Some(Scalar::Null)
    }

    /// Returns whether the value is absent, as opposed to an explicit `null`.
    pub(crate) fn is_unwritten(&self) -> bool {
        matches!(&self.value, Value::Plain(text) if text.is_empty())
    }

    /// Adds `lines` to every line number in the tree.
    pub(crate) fn move_down(&mut self, lines: usize) {
        self.at.line += lines;
        match &mut self.value {
            Value::List(nodes) => nodes.iter_mut().for_each(|node| node.move_down(lines)),
            Value::Map(entries) => entries.iter_mut().for_each(|entry| {
                entry.at.line += lines;
                entry.value.move_down(lines);
            }),
            Value::Plain(_) | Value::Quoted(_) => {}
        }
    }

    /// Returns the entries of a map. Null counts as an empty map, as in Kubernetes.
    pub(crate) fn entries(&self) -> Option<&[Entry]> {
        match &self.value {
            Value::Map(entries) => Some(entries),
            _ if self.is_null() => Some(&[]),
            _ => None,
        }
    }

    /// Returns the entry with this key.
    pub(crate) fn entry(&self, key: &str) -> Option<&Entry> {
        self.entries()?.iter().find(|entry| entry.key == key)
    }

    /// Returns the items of a list, or an empty slice for any other value.
    pub(crate) fn items(&self) -> &[Node] {
        match &self.value {
            Value::List(nodes) => nodes,
            _ => &[],
        }
    }

    /// Returns the node at a dotted path of keys, each optionally followed by a list index.
    pub(crate) fn at_path(&self, path: &str) -> Option<&Node> {
        path.split('.').try_fold(self, Self::step)
    }

    fn step(&self, step: &str) -> Option<&Node> {
        if let Some(entry) = self.entry(step) {
            return Some(&entry.value);
        }
        let (key, index) = step.strip_suffix(']')?.split_once('[')?;
        self.entry(key)?.value.items().get(index.parse::<usize>().ok()?)
    }

    /// Formats the value for error messages.
    pub(crate) fn shown(&self) -> String {
        match (&self.value, self.scalar()) {
            (Value::List(_), _) => "a list".to_owned(),
            (Value::Map(_), _) => "a map".to_owned(),
            (_, Some(Scalar::Null)) => "nothing".to_owned(),
            (Value::Quoted(text), _) | (Value::Plain(text), Some(Scalar::Text(_))) => quoted(text),
            (Value::Plain(text), _) => shortened(text),
        }
    }

    /// Returns the position of the value at `path`, or of its closest ancestor if it is absent.
    pub(crate) fn place(&self, path: &str) -> At {
        let mut node = self;
        for key in path.split('.') {
            match node.step(key) {
                Some(within) => node = within,
                None => break,
            }
        }
        node.at
    }
}

/// Resolves an unquoted scalar.
fn resolve(text: &str) -> Scalar<'_> {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return Scalar::Null,
        "true" | "True" | "TRUE" => return Scalar::Bool(true),
        "false" | "False" | "FALSE" => return Scalar::Bool(false),
        ".nan" | ".NaN" | ".NAN" => return Scalar::Float(f64::NAN),
        _ => {}
    }
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let negative = text.starts_with('-');
    if matches!(unsigned, ".inf" | ".Inf" | ".INF") {
        return Scalar::Float(if negative { f64::NEG_INFINITY } else { f64::INFINITY });
    }
    let based = |prefix: &str, base: u32| {
        let digits = text.strip_prefix(prefix)?;
        digits.starts_with(|c: char| c.is_digit(base)).then_some(())?;
        i128::from_str_radix(digits, base).ok()
    };
    if let Some(number) = based("0x", 16).or_else(|| based("0o", 8)) {
        return Scalar::Integer(number);
    }
    if !unsigned.is_empty() && unsigned.bytes().all(|b| b.is_ascii_digit()) {
        return match text.parse() {
            Ok(number) => Scalar::Integer(number),
            Err(_) => Scalar::Float(text.parse().unwrap_or(f64::INFINITY)),
        };
    }
    let begins = unsigned.strip_prefix('.').unwrap_or(unsigned);
    let like_a_float = begins.starts_with(|c: char| c.is_ascii_digit())
        && unsigned.bytes().all(|b| b.is_ascii_digit() || b"+-.eE".contains(&b));
    match text.parse() {
        Ok(number) if like_a_float => Scalar::Float(number),
        _ => Scalar::Text(text),
    }
}

/// Appends a key to a path.
pub(crate) fn field(path: &str, key: &str) -> String {
    let simple = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '/' | '<');
    if key.is_empty() || !key.chars().all(simple) {
        return format!("{path}[{}]", quoted(key));
    }
    let key = shortened(key);
    if path.is_empty() { key } else { format!("{path}.{key}") }
}

/// Appends a list index to a path.
pub(crate) fn item(path: &str, index: usize) -> String {
    format!("{path}[{index}]")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_scalars_mean_what_yaml_1_2_says() {
        for (text, meaning) in [
            ("~", Scalar::Null),
            ("True", Scalar::Bool(true)),
            ("-12", Scalar::Integer(-12)),
            ("0x1F", Scalar::Integer(31)),
            ("1.10", Scalar::Float(1.1)),
            ("1e3", Scalar::Float(1_000.0)),
            ("-.inf", Scalar::Float(f64::NEG_INFINITY)),
            ("2.7.2", Scalar::Text("2.7.2")),
            ("yes", Scalar::Text("yes")),
            ("inf", Scalar::Text("inf")),
            ("0x-1", Scalar::Text("0x-1")),
            ("-", Scalar::Text("-")),
            ("1-2", Scalar::Text("1-2")),
        ] {
            assert_eq!(resolve(text), meaning, "{text}");
        }
    }
}
