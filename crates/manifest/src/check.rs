//! Structural validation of a document. Reports every error and passes on the valid parts.

mod plain;

use std::collections::HashMap;

use serde::de::DeserializeOwned;
use serde_json::{Map, Number, Value as Json};

use self::plain::{ambiguity, quotes_hint};
use crate::Target;
use crate::document::{extras, service};
use crate::finding::{Problem, shortened};
use crate::format::Format;
use crate::kind::DocumentKind;
use crate::node::{Entry, Node, Scalar, Value, field, item};
use crate::report::Report;
use crate::shape::{Field, Integer, Kind, Object, Shape, Support, Text};
use crate::spelling::{did_you_mean, nearest};

/// Returns the document's valid values. Invalid fields are omitted so that their defaults apply, or replaced by their
/// placeholder if required. Returns `None` if the document is unusable.
pub(crate) fn check(
    root: &Node,
    kind: DocumentKind,
    target: Target,
    report: &mut Report<'_>,
) -> Option<Json> {
    Check { whole: kind.shape(), target, report }.read(kind.shape(), root, "")
}

/// Deserializes the values into the document type.
pub(crate) fn typed<T: DeserializeOwned>(
    values: Json,
    root: &Node,
    report: &mut Report<'_>,
) -> Option<T> {
    match serde_json::from_value(values) {
        Ok(document) => Some(document),
        Err(error) => {
            // The shape is derived from the same types, so this is a bug. Report it instead of panicking.
            let finding = report.add(root.at, "", Problem::WrongValue);
            finding.found = Some("a document that cannot be read".to_owned());
            finding.hint = Some(error.to_string());
            None
        }
    }
}

struct Check<'r, 's> {
    /// The shape of the whole document.
    whole: &'static Shape,
    target: Target,
    report: &'r mut Report<'s>,
}

impl Check<'_, '_> {
    fn read(&mut self, shape: &Shape, node: &Node, path: &str) -> Option<Json> {
        if let Some(ambiguity) = ambiguity(node) {
            let advice = ambiguity.advice(&shape.kind);
            let finding = self.wrong(shape, node, path);
            finding.found = Some(ambiguity.text);
            finding.hint = Some(advice);
            return None;
        }
        match &shape.kind {
            Kind::Object(object) => self.object(shape, object, node, path),
            Kind::Map(entry) => self.map(shape, entry, node, path),
            Kind::Free => match node.entries() {
                Some([]) => Some(Json::Object(Map::new())),
                Some(_) => self.free(node, path),
                None => self.refuse(shape, node, path),
            },
            Kind::List { entry, unique } => self.list(shape, entry, *unique, node, path),
            Kind::Text(text) => self.text(shape, text, node, path),
            Kind::Integer(integer) => self.integer(shape, integer, node, path),
            Kind::Bool => match node.scalar() {
                Some(Scalar::Bool(value)) => Some(Json::Bool(value)),
                _ => self.refuse(shape, node, path),
            },
        }
    }

    fn object(&mut self, shape: &Shape, object: &Object, node: &Node, path: &str) -> Option<Json> {
        let Some(entries) = node.entries() else {
            return self.refuse(shape, node, path);
        };
        let mut values = Map::new();
        let mut known: Vec<&Entry> = Vec::new();
        let mut meant: Vec<&str> = Vec::new();
        for entry in entries {
            match object.field(&entry.key) {
                Some(field) => {
                    known.push(entry);
                    let value = self.field(field, entry, path);
                    values.extend(value.map(|value| (field.name.clone(), value)));
                }
                None => meant.extend(self.unknown(object, entry, path)),
            }
        }
        for required in object.fields.iter().filter(|field| field.required) {
            if node.entry(&required.name).is_none() && !meant.contains(&required.name.as_str()) {
                self.missing(required, node, path);
            }
            if let (None, Some(placeholder)) =
                (values.get(&required.name), &required.shape.placeholder)
            {
                values.insert(required.name.clone(), placeholder.clone());
            }
        }
        if object.one_of {
            self.one_of(shape, node, &known, path);
        }
        Some(Json::Object(values))
    }

    /// Reads the value of a known field.
    fn field(&mut self, of: &Field, entry: &Entry, path: &str) -> Option<Json> {
        let path = field(path, &entry.key);
        if !self.is_supported(of.shape.support) {
            let problem = self.not_supported();
            let finding = self.report.add(entry.at, &path, problem);
            finding.found = Some(entry.key.clone());
            finding.hint = meant_for(of.shape.support);
            return None;
        }
        if entry.value.is_null() && !of.shape.may_be_empty() {
            let finding = self.report.add(entry.at, &path, Problem::WrongValue);
            finding.found = Some("nothing".to_owned());
            finding.allowed = Some(of.shape.allowed());
            finding.hint = Some("set a value, or remove the key".to_owned());
            return None;
        }
        self.read(&of.shape, &entry.value, &path)
    }

    fn missing(&mut self, required: &Field, node: &Node, path: &str) {
        let path = field(path, &required.name);
        let finding = self.report.add(node.at, &path, Problem::Missing);
        finding.allowed = Some(required.shape.allowed());
    }

    /// Checks that exactly one field is set. An empty choice is reported only if the object has no other error.
    fn one_of(&mut self, shape: &Shape, node: &Node, known: &[&Entry], path: &str) {
        if let [first, others @ ..] = known {
            for other in others {
                let problem = Problem::Excludes { other: first.key.clone(), line: first.at.line };
                let finding = self.report.add(other.at, &field(path, &other.key), problem);
                finding.hint = Some("keep one of them".to_owned());
            }
        } else if !self.report.is_faulty_within(path) {
            let finding = self.report.add(node.at, path, Problem::WrongValue);
            finding.found = Some(if node.is_null() { "nothing" } else { "{}" }.to_owned());
            finding.allowed = Some(shape.allowed());
            let has_default = shape.default.is_some();
            let hint =
                if has_default { "omit the field to use its default" } else { "set one of them" };
            finding.hint = Some(hint.to_owned());
        }
    }

    /// Reports an unknown field and returns the closest known name.
    fn unknown<'o>(&mut self, object: &'o Object, entry: &Entry, path: &str) -> Option<&'o str> {
        let meant = nearest(&entry.key, object.fields.iter().map(|field| field.name.as_str()));
        let elsewhere = || {
            let paths = self.whole.paths_to(&entry.key);
            paths.first().map(|path| format!("{:?} belongs at {path}", entry.key))
        };
        let hint = meant.map(|meant| format!("did you mean {meant:?}?"));
        let hint = service::unsupported(path, &entry.key).map(str::to_owned).or(hint);
        let hint = hint
            .or_else(|| extras::unsupported(path, &entry.key).map(str::to_owned))
            .or_else(elsewhere);
        let finding = self.report.add(entry.at, &field(path, &entry.key), Problem::UnknownField);
        finding.found = Some(shortened(&entry.key));
        finding.allowed = Some(match object.names() {
            usable if usable.is_empty() => "no fields".to_owned(),
            usable => usable.join(", "),
        });
        finding.hint = hint;
        meant
    }

    fn map(&mut self, shape: &Shape, of: &Shape, node: &Node, path: &str) -> Option<Json> {
        let Some(entries) = node.entries() else {
            return self.refuse(shape, node, path);
        };
        let mut values = Map::new();
        for entry in entries {
            let value = self.read(of, &entry.value, &field(path, &entry.key));
            values.extend(value.map(|value| (entry.key.clone(), value)));
        }
        Some(Json::Object(values))
    }

    fn list(
        &mut self,
        shape: &Shape,
        of: &Shape,
        unique: bool,
        node: &Node,
        path: &str,
    ) -> Option<Json> {
        let nodes = match &node.value {
            Value::List(nodes) => nodes.as_slice(),
            _ if node.is_null() => &[],
            _ => return self.refuse(shape, node, path),
        };
        let mut lines: HashMap<String, usize> = HashMap::new();
        let mut values = Vec::new();
        for (index, node) in nodes.iter().enumerate() {
            let path = item(path, index);
            if !self.is_supported(of.support) {
                let problem = self.not_supported();
                self.report.add(node.at, &path, problem).found = Some(node.shown());
                continue;
            }
            let Some(value) = self.read(of, node, &path) else {
                continue;
            };
            if let Some(first) = lines.get(&value.to_string()).filter(|_| unique) {
                let problem = Problem::GivenTwice { first: *first };
                self.report.add(node.at, &path, problem).found = Some(node.shown());
            } else {
                lines.insert(value.to_string(), node.at.line);
                values.push(value);
            }
        }
        Some(Json::Array(values))
    }

    fn text(&mut self, shape: &Shape, text: &Text, node: &Node, path: &str) -> Option<Json> {
        let written = match (node.scalar(), &node.value) {
            (Some(Scalar::Text(written)), _) => written,
            (Some(Scalar::Integer(_)), Value::Plain(plain))
                if text.format.is_some_and(Format::takes_whole_numbers) =>
            {
                plain
            }
            (Some(scalar), Value::Plain(plain)) => {
                self.wrong(shape, node, path).hint = quotes_hint(text, scalar, plain);
                return None;
            }
            _ => return self.refuse(shape, node, path),
        };
        if let Some(word) = text.words.iter().find(|word| word.word == written) {
            if !self.is_supported(word.support) {
                let problem = self.not_supported();
                let finding = self.report.add(node.at, path, problem);
                finding.found = Some(written.to_owned());
                finding.hint = meant_for(word.support);
                // Omit the allowed values if the hint names another target: the two would conflict.
                finding.allowed = finding.hint.is_none().then(|| shape.allowed());
                return None;
            }
        } else if !text.words.is_empty() {
            let words: Vec<&str> = text.words.iter().map(|word| word.word.as_str()).collect();
            // If only one value is allowed, the message already names it.
            let several = words.len() > 1;
            let hint = did_you_mean(written, words).filter(|_| several);
            self.wrong(shape, node, path).hint = hint;
            return None;
        } else if let Some(format) = text.format {
            let wrong = match format.check(written) {
                Err(detail) => Some(detail),
                Ok(()) => (!within(text, written)).then(|| shape.why.clone()),
            };
            if let Some(hint) = wrong {
                self.wrong(shape, node, path).hint = hint;
                return None;
            }
        }
        Some(Json::String(written.to_owned()))
    }

    fn integer(&mut self, shape: &Shape, of: &Integer, node: &Node, path: &str) -> Option<Json> {
        match node.scalar() {
            Some(Scalar::Integer(number)) if of.allows(number) => {
                i64::try_from(number).ok().map(Json::from)
            }
            Some(Scalar::Integer(_)) => {
                self.wrong(shape, node, path).hint = shape.why.clone();
                None
            }
            Some(Scalar::Text(text)) if text.parse().is_ok_and(|number| of.allows(number)) => {
                self.wrong(shape, node, path).hint = Some("write it without quotes".to_owned());
                None
            }
            _ => self.refuse(shape, node, path),
        }
    }

    /// Reads a value that is passed to the server: any JSON value.
    fn free(&mut self, node: &Node, path: &str) -> Option<Json> {
        if let Some(ambiguity) = ambiguity(node) {
            let finding = self.report.add(node.at, path, Problem::WrongValue);
            finding.hint = Some(ambiguity.advice(&Kind::Free));
            finding.found = Some(ambiguity.text);
            return None;
        }
        match (&node.value, node.scalar()) {
            (Value::Map(entries), _) => {
                let mut values = Map::new();
                for entry in entries {
                    let value = self.free(&entry.value, &field(path, &entry.key));
                    values.extend(value.map(|value| (entry.key.clone(), value)));
                }
                Some(Json::Object(values))
            }
            (Value::List(nodes), _) => {
                let nodes = nodes.iter().enumerate();
                let values = nodes.filter_map(|(index, n)| self.free(n, &item(path, index)));
                Some(Json::Array(values.collect()))
            }
            (_, Some(scalar)) => {
                let value = json(scalar);
                if value.is_none() {
                    let finding = self.report.add(node.at, path, Problem::WrongValue);
                    finding.found = Some(node.shown());
                    finding.allowed = Some("a finite number of at most 64 bits".to_owned());
                }
                value
            }
            (Value::Plain(_) | Value::Quoted(_), None) => None,
        }
    }

    fn is_supported(&self, support: Support) -> bool {
        match support {
            Support::Everywhere => true,
            Support::LocalOnly => self.target == Target::Local,
            Support::KubernetesOnly => self.target == Target::Kubernetes,
        }
    }

    fn not_supported(&self) -> Problem {
        Problem::NotSupported { target: self.target }
    }

    /// Adds a finding for an invalid value.
    fn wrong(&mut self, shape: &Shape, node: &Node, path: &str) -> &mut crate::Finding {
        let finding = self.report.add(node.at, path, Problem::WrongValue);
        finding.found = Some(node.shown());
        finding.allowed = Some(shape.allowed());
        finding
    }

    /// Like `wrong`, when no specific hint is known. Always returns `None`.
    fn refuse(&mut self, shape: &Shape, node: &Node, path: &str) -> Option<Json> {
        let hint = match (&shape.kind, &node.value) {
            (Kind::List { .. }, Value::Plain(text) | Value::Quoted(text)) => {
                Some(format!("write it as a list: [{}]", shortened(text)))
            }
            _ => None,
        };
        self.wrong(shape, node, path).hint = hint;
        None
    }
}

/// Returns whether the value is within its field's bounds.
fn within(text: &Text, written: &str) -> bool {
    let measure = |written: &str| text.format.and_then(|format| format.measure(written));
    let bound = |bound: &Option<String>| bound.as_deref().and_then(measure);
    let Some(size) = measure(written) else {
        return true;
    };
    bound(&text.least).is_none_or(|least| size >= least)
        && bound(&text.most).is_none_or(|most| size <= most)
}

/// Converts a scalar to JSON, if JSON can represent it.
fn json(scalar: Scalar<'_>) -> Option<Json> {
    match scalar {
        Scalar::Null => Some(Json::Null),
        Scalar::Bool(value) => Some(Json::Bool(value)),
        Scalar::Integer(number) => i64::try_from(number).ok().map(Json::from),
        Scalar::Float(number) => Number::from_f64(number).map(Json::Number),
        Scalar::Text(text) => Some(Json::String(text.to_owned())),
    }
}

/// Returns the hint for a field or value that only one target supports.
fn meant_for(support: Support) -> Option<String> {
    match support {
        Support::LocalOnly => Some("it requires target local".to_owned()),
        Support::KubernetesOnly => Some("it requires target kubernetes".to_owned()),
        Support::Everywhere => None,
    }
}
