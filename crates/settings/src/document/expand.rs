//! Replaces `$(NAME)` and `$(file PATH)`. [References](crate::reference) and escapes remain in the strings.

use super::files::Files;
use super::node::{Entry, Map, Node, Value};
use super::report::Report;
use crate::reference::{self, Reference};
use crate::{Diagnostic, Origin};

/// The maximum size of the expanded settings: the length of all strings plus [`NODE_SIZE`] per value.
const MAX_SIZE: usize = 64 * 1024 * 1024;
const NODE_SIZE: usize = 64;
/// The maximum nesting of lists, maps and references. A cycle of values exceeds it.
const MAX_DEPTH: usize = 64;

/// The names that `$(NAME)` can use.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub(super) parent: Option<&'a Scope<'a>>,
    pub(super) names: Names<'a>,
}

#[derive(Clone, Copy)]
pub(super) enum Names<'a> {
    /// A `values` section, which is expanded where it is used.
    Values(&'a Map),
    /// The variable of an `each`, with the expanded entry. The `key` is present in a loop over a map.
    Variable { name: &'a str, key: Option<&'a Node>, entry: &'a Node },
}

impl<'a> Scope<'a> {
    fn chain(&'a self) -> impl Iterator<Item = &'a Scope<'a>> {
        std::iter::successors(Some(self), |scope| scope.parent)
    }

    fn own_names(&self) -> impl Iterator<Item = &'a str> {
        let (values, variable) = match self.names {
            Names::Values(values) => (Some(values), None),
            Names::Variable { name, .. } => (None, Some(name)),
        };
        values.into_iter().flat_map(Map::keys).map(String::as_str).chain(variable)
    }
}

pub(super) struct Expander<'a, 'f> {
    pub(super) report: &'a mut Report,
    /// Whether included files are templates, as policies are. Other files are inserted literally.
    pub(super) expands_files: bool,
    files: Option<&'a mut Files<'f>>,
    size: usize,
    depth: usize,
}

impl<'a, 'f> Expander<'a, 'f> {
    pub(super) fn new(files: Option<&'a mut Files<'f>>, report: &'a mut Report) -> Self {
        Self { report, expands_files: false, files, size: 0, depth: 0 }
    }

    /// Counts a value with this many bytes of text. Returns `None` once a limit is exceeded.
    pub(super) fn charge(&mut self, bytes: usize, origin: &Origin) -> Option<()> {
        self.size += NODE_SIZE + bytes;
        if self.size > MAX_SIZE {
            let message = format!("the expanded settings exceed {} MiB", MAX_SIZE >> 20);
            self.report.abort(Diagnostic::new(origin, message).hint("check `each` and `values`"));
        } else if self.depth > MAX_DEPTH {
            let message = format!("values are nested more than {MAX_DEPTH} levels deep");
            self.report
                .abort(Diagnostic::new(origin, message).hint("does a value refer to itself?"));
        }
        (!self.report.is_aborted()).then_some(())
    }

    pub(super) fn node(&mut self, node: &Node, scope: &Scope<'_>) -> Node {
        let origin = &node.origin;
        let at = |value| Node { value, origin: origin.clone() };
        let expanded = self.nested(origin, |this| match &node.value {
            Value::Text(text) => this.text(text, origin, scope),
            Value::List(nodes) => {
                Some(at(Value::List(nodes.iter().map(|node| this.node(node, scope)).collect())))
            }
            Value::Map(map) => Some(at(Value::Map(this.map(map, scope)))),
            Value::Literal(_, text) => this.charge(text.len(), origin).map(|()| node.clone()),
            Value::Invalid => None,
        });
        expanded.unwrap_or_else(|| at(Value::Invalid))
    }

    fn nested<T>(&mut self, origin: &Origin, f: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        self.depth += 1;
        let result = self.charge(0, origin).and_then(|()| f(self));
        self.depth -= 1;
        result
    }

    fn map(&mut self, map: &Map, scope: &Scope<'_>) -> Map {
        let mut expanded = Map::new();
        for (key, Entry { origin, node }) in map {
            let Some(key) = self.string(key, origin, scope) else { continue };
            let entry = Entry { origin: origin.clone(), node: self.node(node, scope) };
            if let Some(first) = expanded.insert(key.clone(), entry) {
                self.report.duplicate(&format!("{key:?}"), &first.origin, origin);
            }
        }
        expanded
    }

    /// Expands a string. If it consists of one reference, the result has the type of the value.
    fn text(&mut self, text: &str, origin: &Origin, scope: &Scope<'_>) -> Option<Node> {
        if let Some((inner, "")) = text.strip_prefix("$(").and_then(split_at_close) {
            return self.reference(inner, origin, scope);
        }
        let value = Value::Text(self.string(text, origin, scope)?);
        Some(Node { value, origin: origin.clone() })
    }

    /// Expands a string whose references must all be strings, numbers or booleans.
    pub(super) fn string(
        &mut self,
        text: &str,
        origin: &Origin,
        scope: &Scope<'_>,
    ) -> Option<String> {
        self.size += text.len();
        let (mut result, mut rest, mut is_valid) = (String::new(), text, true);
        let mut origin = origin.clone();
        while let Some((before, after)) = rest.split_once("$(") {
            result.push_str(before);
            origin.line += if origin.line > 0 { before.matches('\n').count() } else { 0 };
            if before.ends_with('$') {
                result.push_str("$(");
                rest = after;
                continue;
            }
            let Some((inner, after)) = split_at_close(after) else {
                self.report.hinted(&origin, "`$(` is not closed", "write `$$(` for a literal `$(`");
                return None;
            };
            rest = after;
            match self.reference(inner, &origin, scope) {
                Some(node) => {
                    let node = Node { origin: origin.clone(), ..node };
                    node.text(self.report)
                        .map_or_else(|| is_valid = false, |it| result.push_str(it));
                }
                None if self.report.is_aborted() => return None,
                None => is_valid = false,
            }
        }
        is_valid.then(|| result + rest)
    }

    /// Evaluates the text between `$(` and `)`, which may contain further references.
    fn reference(&mut self, inner: &str, origin: &Origin, scope: &Scope<'_>) -> Option<Node> {
        self.nested(origin, |this| {
            let inner = this.string(inner, origin, scope)?;
            let words: Vec<&str> = inner.split_whitespace().collect();
            match words[..] {
                [name] => this.value(name, origin, scope),
                ["file", _, ..] => this.file(inner.trim()["file".len()..].trim(), origin, scope),
                _ => this.late(&words, origin),
            }
        })
    }

    /// Validates a reference that is resolved when the item is sent.
    fn late(&mut self, words: &[&str], origin: &Origin) -> Option<Node> {
        let inner = words.join(" ");
        if Reference::parse(&inner).is_some() && !inner.contains(['(', ')']) {
            return Some(Node {
                value: Value::Text(format!("$({inner})")),
                origin: origin.clone(),
            });
        }
        let functions = ["secret", "file", "accessor", "group", "entity", "mfa"];
        let hint = format!("use {}, or write `$$(` for a literal `$(`", functions.join(", "));
        let error = Diagnostic::new(origin, "invalid reference").hint(hint);
        let function = words.first().filter(|word| !functions.contains(word));
        self.report.unknown(error, function.unwrap_or(&""), functions);
        None
    }

    fn file(&mut self, name: &str, origin: &Origin, scope: &Scope<'_>) -> Option<Node> {
        let included = match &mut self.files {
            Some(files) => files.include(name, origin),
            None => Err("a Kubernetes object cannot include files; inline the text".to_owned()),
        };
        let refuse = |reason| self.report.error(origin, format!("cannot include {name}: {reason}"));
        let (start, text) = included.map_err(refuse).ok()?;
        if self.expands_files {
            return self.text(&text, &start, scope);
        }
        self.charge(text.len(), origin)?;
        Some(Node { value: Value::Text(reference::escape(&text)), origin: origin.clone() })
    }

    /// Returns the value with a dotted name, such as `team.namespace`.
    pub(super) fn value(&mut self, name: &str, origin: &Origin, scope: &Scope<'_>) -> Option<Node> {
        let (first, steps) = name.split_once('.').map_or((name, None), |(a, b)| (a, Some(b)));
        for owner in scope.chain() {
            let (node, steps) = match (owner.names, steps) {
                (Names::Values(values), _) => match values.get(first) {
                    Some(entry) => (&entry.node, steps),
                    None => continue,
                },
                (Names::Variable { name, .. }, _) if name != first => continue,
                (Names::Variable { key: Some(key), .. }, None) => (key, None),
                (Names::Variable { key: Some(_), entry, .. }, Some("value"))
                    if entry.get("value").is_none() =>
                {
                    (entry, None)
                }
                (Names::Variable { entry, .. }, _) => (entry, steps),
            };
            return self.select(node, steps, name, origin, owner);
        }
        let error = Diagnostic::new(origin, format!("unknown value {name:?}"))
            .hint("declare it in `values`, or write `$$(` for a literal `$(`");
        self.report.unknown(error, first, scope.chain().flat_map(Scope::own_names));
        None
    }

    /// Follows the dotted `steps`, and expands only what they lead to, so that a value can refer to its siblings.
    fn select(
        &mut self,
        mut node: &Node,
        steps: Option<&str>,
        name: &str,
        origin: &Origin,
        scope: &Scope<'_>,
    ) -> Option<Node> {
        let mut steps = steps.into_iter().flat_map(|steps| steps.split('.')).peekable();
        while let Some(child) = steps.peek().and_then(|step| node.get(step)) {
            node = child;
            steps.next();
        }
        let mut node = self.node(node, scope);
        for step in steps {
            let mut map = match node.value {
                Value::Map(map) => map,
                Value::Invalid => return None,
                _ => Map::new(),
            };
            let Some(entry) = map.remove(step) else {
                let error = Diagnostic::new(origin, format!("unknown value {name:?}"));
                self.report.unknown(error, step, map.keys().map(String::as_str));
                return None;
            };
            node = entry.node;
        }
        Some(node)
    }
}

/// Splits the text that follows `$(` at the matching parenthesis, which must be on the same line.
fn split_at_close(text: &str) -> Option<(&str, &str)> {
    let mut open = 1;
    let end = text.find(|c| {
        open += i32::from(c == '(') - i32::from(c == ')');
        open == 0 || c == '\n'
    })?;
    (open == 0).then(|| (&text[..end], &text[end + 1..]))
}
