//! Path patterns and their priority.

use std::cmp::Reverse;
use std::fmt;
use std::str::FromStr;

/// The maximum number of segments in a pattern, which bounds recursion.
const MAX_SEGMENTS: usize = 128;
/// The maximum length of a pattern, in bytes.
const MAX_BYTES: usize = 4096;

/// A path in which `+` matches one whole segment, and a final `*` matches any suffix.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pattern(String);

/// The part of a pattern between two slashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Segment<'a> {
    Literal(&'a str),
    /// The single-segment wildcard `+`.
    Any,
    /// The text before the final `*`.
    Prefix(&'a str),
}

impl Pattern {
    /// Returns the text, without a leading slash.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the pattern prefixed with `namespace`.
    #[must_use]
    pub fn within(&self, namespace: &str) -> Self {
        if namespace.is_empty() { self.clone() } else { Self(format!("{namespace}/{self}")) }
    }

    pub(crate) fn segments(&self) -> Vec<Segment<'_>> {
        let mut segments: Vec<_> = (self.0.split('/'))
            .map(|text| if text == "+" { Segment::Any } else { Segment::Literal(text) })
            .collect();
        if let Some(last) = segments.last_mut()
            && let Segment::Literal(text) = *last
            && let Some(prefix) = text.strip_suffix('*')
        {
            *last = Segment::Prefix(prefix);
        }
        segments
    }

    pub(crate) fn is_exact(&self) -> bool {
        self.first_wildcard().is_none()
    }

    /// Returns a sort key. Of the patterns that match a path, the one with the greatest key takes precedence.
    pub(crate) fn priority(&self) -> impl Ord + '_ {
        let stem = self.0.strip_suffix('*');
        let wildcards = self.0.split('/').filter(|segment| *segment == "+").count();
        let text = stem.unwrap_or(&self.0);
        let first = self.first_wildcard().unwrap_or(usize::MAX);
        (first, stem.is_none(), Reverse(wildcards), text.len(), text)
    }

    /// Returns the position of the first wildcard. Like the server, it takes the first `+` of any kind once a segment
    /// starts with one.
    fn first_wildcard(&self) -> Option<usize> {
        if self.0 == "+" || self.0.starts_with("+/") || self.0.contains("/+") {
            self.0.find('+')
        } else {
            self.0.strip_suffix('*').map(str::len)
        }
    }

    /// Returns a pattern that covers every expansion of the templates and `$(…)` references, if there are any. Their
    /// values may contain slashes, so only the text before the first one is certain.
    pub(crate) fn template_bound(&self) -> Option<Self> {
        let start = ["{{", "$("].into_iter().filter_map(|opening| self.0.find(opening)).min()?;
        Some(Self(format!("{}*", self.0[..start].trim_end_matches('+'))))
    }
}

impl FromStr for Pattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.len() > MAX_BYTES || text.split('/').count() > MAX_SEGMENTS {
            return Err(format!(
                "a path may have at most {MAX_BYTES} bytes and {MAX_SEGMENTS} segments"
            ));
        }
        if text.contains("+*") {
            return Err(format!("the path {text:?} contains `+*`: write `+/*` or `*`"));
        }
        let mut parts = text.split("{{");
        let is_balanced = parts.next().is_some_and(|before| !before.contains("}}"))
            && parts.all(|part| part.matches("}}").count() == 1);
        if !is_balanced {
            return Err(format!("the path {text:?} has unbalanced `{{{{` and `}}}}`"));
        }
        Ok(Self(text.strip_prefix('/').unwrap_or(text).to_owned()))
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
