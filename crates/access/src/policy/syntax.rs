//! Parses HCL 1 and JSON into one tree.
//!
//! The server reads HCL 1, in which keys may be quoted, and attributes may be separated by commas or by nothing.
//! Parsers for HCL 2 reject such policies.

use super::PolicyError;

/// The maximum nesting depth.
const MAX_DEPTH: usize = 32;

/// A one-based line and column.
#[derive(Debug, Clone, Copy)]
pub(super) struct Position {
    pub(super) line: usize,
    column: usize,
}

impl Position {
    pub(super) const START: Self = Self { line: 1, column: 1 };

    pub(super) fn error(self, message: impl Into<String>) -> PolicyError {
        PolicyError { line: self.line, column: self.column, message: message.into() }
    }
}

/// A value and its position.
pub(super) struct Node {
    pub(super) at: Position,
    pub(super) value: Value,
}

pub(super) enum Value {
    Text(String),
    /// A number, a Boolean or null.
    Scalar,
    List(Vec<Node>),
    Object(Vec<Entry>),
}

/// An attribute or a block. The block `a "b" {}` is read as `a = { b = {} }`.
pub(super) struct Entry {
    pub(super) at: Position,
    pub(super) key: String,
    is_assignment: bool,
    /// Whether the server takes the keys of the value as labels, which it does not after `a = {` or `a {` in HCL.
    pub(super) has_labels: bool,
    pub(super) node: Node,
}

/// Returns the top-level entries.
pub(super) fn parse(text: &str) -> Result<Vec<Entry>, PolicyError> {
    let is_json = text.trim_start().starts_with('{');
    let mut parser = Parser { rest: text, at: Position::START, is_json };
    let is_braced = is_json && parser.accept("{")?;
    let entries = parser.entries(is_braced, 0)?;
    parser.skip_blanks()?;
    if parser.rest.is_empty() { Ok(entries) } else { Err(parser.expected("the end of the policy")) }
}

struct Parser<'a> {
    rest: &'a str,
    at: Position,
    is_json: bool,
}

impl<'a> Parser<'a> {
    /// Parses entries up to the closing brace, which only the top level of HCL lacks.
    fn entries(&mut self, is_braced: bool, depth: usize) -> Result<Vec<Entry>, PolicyError> {
        let mut entries = Vec::new();
        loop {
            self.skip_blanks()?;
            let is_done = if is_braced { self.accept("}")? } else { self.rest.is_empty() };
            if is_done {
                return Ok(entries);
            }
            entries.push(self.entry(depth)?);
            self.accept(",")?;
        }
    }

    fn entry(&mut self, depth: usize) -> Result<Entry, PolicyError> {
        self.check_depth(depth)?;
        let at = self.at;
        let key = match self.word() {
            "" if self.rest.starts_with('"') => self.string()?,
            "" => return Err(self.expected("a key or `}`")),
            word => word.to_owned(),
        };
        let assignment = if self.is_json { ":" } else { "=" };
        let is_assignment = self.accept(assignment)?;
        if is_assignment || (!self.is_json && self.rest.starts_with('{')) {
            let node = self.node(depth + 1)?;
            return Ok(Entry { at, key, is_assignment, has_labels: self.is_json, node });
        }
        if self.is_json || !self.rest.starts_with(|c| c == '"' || is_word(c)) {
            return Err(self.expected(&format!("`{assignment}`")));
        }
        let label = self.entry(depth + 1)?;
        if label.is_assignment {
            return Err(label.at.error("a block with a label has no `=` before its `{`"));
        }
        let node = Node { at: label.at, value: Value::Object(vec![label]) };
        Ok(Entry { at, key, is_assignment: false, has_labels: true, node })
    }

    fn node(&mut self, depth: usize) -> Result<Node, PolicyError> {
        self.check_depth(depth)?;
        self.skip_blanks()?;
        let at = self.at;
        let value = if self.accept("{")? {
            Value::Object(self.entries(true, depth)?)
        } else if self.accept("[")? {
            Value::List(self.list(depth)?)
        } else if self.accept("<<")? {
            Value::Text(self.heredoc()?)
        } else if self.rest.starts_with('"') {
            Value::Text(self.string()?)
        } else {
            match self.word() {
                "true" | "false" | "null" => Value::Scalar,
                word if word.starts_with(|c: char| c.is_ascii_digit() || c == '-') => Value::Scalar,
                "" => return Err(self.expected("a value")),
                word => return Err(at.error(format!("{word} needs quotes: write \"{word}\""))),
            }
        };
        Ok(Node { at, value })
    }

    fn list(&mut self, depth: usize) -> Result<Vec<Node>, PolicyError> {
        let mut items = Vec::new();
        while !self.accept("]")? {
            items.push(self.node(depth + 1)?);
            if !self.accept(",")? && !self.rest.starts_with(']') {
                return Err(self.expected("`,` or `]`"));
            }
        }
        Ok(items)
    }

    fn string(&mut self) -> Result<String, PolicyError> {
        let (start, mut text) = (self.at, String::new());
        self.advance(1);
        loop {
            let plain = self.rest.find(['"', '\\', '\n']).unwrap_or(self.rest.len());
            text.push_str(self.advance(plain));
            match self.advance(self.rest.len().min(1)) {
                "\"" => return Ok(text),
                "\\" => text
                    .push(self.escape().ok_or_else(|| self.at.error("invalid escape sequence"))?),
                _ => return Err(start.error("the string has no closing quote")),
            }
        }
    }

    /// Parses the text after a backslash.
    fn escape(&mut self) -> Option<char> {
        let code = |digits: std::ops::Range<usize>, radix| {
            let number = u32::from_str_radix(self.rest.get(digits.clone())?, radix).ok()?;
            Some((char::from_u32(number).unwrap_or(char::REPLACEMENT_CHARACTER), digits.end))
        };
        let (character, length) = match self.rest.chars().next()? {
            'x' => code(1..3, 16)?,
            'u' => code(1..5, 16)?,
            'U' => code(1..9, 16)?,
            '0'..='7' => code(0..3, 8)?,
            '/' if self.is_json => ('/', 1),
            letter => ("\"\\\x07\x08\x0c\n\r\t\x0b".chars().nth("\"\\abfnrtv".find(letter)?)?, 1),
        };
        self.advance(length);
        Some(character)
    }

    /// Parses the text after `<<`.
    fn heredoc(&mut self) -> Result<String, PolicyError> {
        let (start, mut text) = (self.at, String::new());
        let marker = self.line().trim().trim_start_matches('-');
        while !self.rest.is_empty() {
            match self.line() {
                line if line.trim() == marker => return Ok(text),
                line => text.push_str(line),
            }
        }
        Err(start.error(format!("the heredoc has no closing {marker}")))
    }

    /// Skips blanks, then consumes `token` if it is next.
    fn accept(&mut self, token: &str) -> Result<bool, PolicyError> {
        self.skip_blanks()?;
        let is_next = self.rest.starts_with(token);
        if is_next {
            self.advance(token.len());
        }
        Ok(is_next)
    }

    /// Skips white space and comments.
    fn skip_blanks(&mut self) -> Result<(), PolicyError> {
        loop {
            self.advance(self.rest.len() - self.rest.trim_ascii_start().len());
            if self.is_json {
                return Ok(());
            } else if self.rest.starts_with('#') || self.rest.starts_with("//") {
                self.line();
            } else if let Some(comment) = self.rest.strip_prefix("/*") {
                let end = comment
                    .find("*/")
                    .ok_or_else(|| self.at.error("the comment has no closing `*/`"))?;
                self.advance(end + "/**/".len());
            } else {
                return Ok(());
            }
        }
    }

    fn word(&mut self) -> &'a str {
        self.advance(self.rest.find(|c| !is_word(c)).unwrap_or(self.rest.len()))
    }

    fn line(&mut self) -> &'a str {
        self.advance(self.rest.find('\n').map_or(self.rest.len(), |end| end + 1))
    }

    fn advance(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(bytes);
        for character in taken.chars() {
            self.at = match character {
                '\n' => Position { line: self.at.line + 1, column: 1 },
                _ => Position { column: self.at.column + 1, ..self.at },
            };
        }
        self.rest = rest;
        taken
    }

    fn check_depth(&self, depth: usize) -> Result<(), PolicyError> {
        if depth > MAX_DEPTH {
            return Err(self
                .at
                .error(format!("values are nested more than {MAX_DEPTH} levels deep")));
        }
        Ok(())
    }

    fn expected(&self, what: &str) -> PolicyError {
        let found =
            self.rest.chars().next().map_or("the end of the policy".into(), |c| format!("`{c}`"));
        self.at.error(format!("expected {what}, found {found}"))
    }
}

fn is_word(character: char) -> bool {
    character.is_alphanumeric() || "_-.".contains(character)
}
