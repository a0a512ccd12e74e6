//! Validates source text and maps positions to lines.

use crate::finding::{At, Excerpt, Finding, Findings, Problem};
use crate::yaml::Unreadable;

/// The maximum document size, in bytes.
pub const LARGEST: usize = 1024 * 1024;

/// The text of a file, validated for size and control characters.
pub(crate) struct Source<'a> {
    file: &'a str,
    text: &'a str,
    lines: Vec<&'a str>,
    /// The size limit, in bytes.
    pub(crate) limit: usize,
    /// A second file, whose line numbers continue after this one's.
    next: Option<Box<Source<'a>>>,
}

impl<'a> Source<'a> {
    /// Validates that the bytes are text.
    pub(crate) fn new(file: &'a str, bytes: &'a [u8]) -> Result<Self, Findings> {
        Self::decoded(file, bytes, false)
    }

    /// Like `new`. If `broken` is set, reports invalid UTF-16 at the end of the bytes.
    pub(crate) fn decoded(file: &'a str, bytes: &'a [u8], broken: bool) -> Result<Self, Findings> {
        Self::limited(file, bytes, broken, LARGEST)
    }

    /// Like `decoded`, with another size limit.
    pub(crate) fn limited(
        file: &'a str,
        bytes: &'a [u8],
        broken: bool,
        limit: usize,
    ) -> Result<Self, Findings> {
        if bytes.len() > limit {
            let too_large = Unreadable::TooLarge { found: bytes.len(), limit };
            return Err(Self::empty(file).refuse(At::start(), too_large));
        }
        let (text, broken) = match std::str::from_utf8(bytes) {
            Ok(text) => (text, broken.then_some(Unreadable::BrokenUtf16)),
            Err(error) => {
                let valid = bytes.get(..error.valid_up_to()).unwrap_or_default();
                (std::str::from_utf8(valid).unwrap_or_default(), Some(Unreadable::NotUtf8))
            }
        };
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let source = Self { file, text, lines: lines(text), limit, next: None };
        if let Some(broken) = broken {
            return Err(source.refuse(source.position(text.len()), broken));
        }
        match text.char_indices().find(|(_, c)| is_forbidden(*c)) {
            Some((offset, c)) => {
                Err(source.refuse(source.position(offset), Unreadable::ControlCharacter(c)))
            }
            None => Ok(source),
        }
    }

    fn empty(file: &'a str) -> Self {
        Self { file, text: "", lines: Vec::new(), limit: 0, next: None }
    }

    /// Returns the whole text, without a byte order mark.
    pub(crate) fn text(&self) -> &'a str {
        self.text
    }

    /// Returns the number of lines.
    pub(crate) fn length(&self) -> usize {
        self.lines.len()
    }

    /// Appends another file's lines to this one's numbering, so that one tree can hold nodes of both.
    pub(crate) fn followed_by(self, next: Source<'a>) -> Self {
        Self { next: Some(Box::new(next)), ..self }
    }

    /// Creates a finding at a position in this file or the appended one.
    pub(crate) fn finding(&self, at: At, path: &str, problem: Problem) -> Finding {
        if let Some(next) = self.next.as_ref().filter(|_| at.line > self.length()) {
            let at = At { line: at.line - self.length(), ..at };
            return next.finding(at, path, problem.moved_up(self.length()));
        }
        Finding {
            file: self.file.to_owned(),
            line: at.line,
            column: at.column,
            document: None,
            path: path.to_owned(),
            problem,
            found: None,
            allowed: None,
            hint: None,
            excerpt: self
                .lines
                .get(at.line.saturating_sub(1))
                .and_then(|line| Excerpt::new(line, at)),
        }
    }

    /// Returns the single finding for a file that cannot be read any further.
    pub(crate) fn refuse(&self, at: At, why: Unreadable) -> Findings {
        let hint = why.hint();
        let mut finding = self.finding(at, "", Problem::Unreadable(why));
        finding.hint = hint.map(str::to_owned);
        Findings::new(vec![finding])
    }

    /// Returns the line and column of a byte offset.
    fn position(&self, offset: usize) -> At {
        let before = lines(self.text.get(..offset).unwrap_or_default());
        let column = before.last().map_or(0, |line| line.chars().count()) + 1;
        At { line: before.len().max(1), column, width: 1 }
    }
}

/// Splits the text into lines as YAML does, at LF, CR LF and CR.
fn lines(text: &str) -> Vec<&str> {
    let mut lines = Vec::new();
    let mut rest = text;
    while let Some(end) = rest.find(['\n', '\r']) {
        let (line, ending) = rest.split_at(end);
        lines.push(line);
        rest = ending.strip_prefix("\r\n").unwrap_or_else(|| ending.get(1..).unwrap_or_default());
    }
    lines.push(rest);
    lines
}

/// Returns whether this is a control character that YAML 1.2 (section 5.1) forbids.
fn is_forbidden(c: char) -> bool {
    c.is_control() && !matches!(c, '\t' | '\n' | '\r' | '\u{85}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_ending_ends_a_line() {
        assert_eq!(lines("a\nb\r\nc\rd"), ["a", "b", "c", "d"]);
        assert_eq!(lines("a\n"), ["a", ""]);
    }

    #[test]
    fn a_byte_offset_becomes_line_and_column() {
        let source = Source::new("f", "äb\ncd".as_bytes()).unwrap_or_else(|_| panic!("readable"));
        assert_eq!(source.position(2), At { line: 1, column: 2, width: 1 });
        assert_eq!(source.position(4), At { line: 2, column: 1, width: 1 });
    }
}
