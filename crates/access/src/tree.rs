//! An index of patterns, for finding those that match a path and for sampling representative paths.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use crate::Pattern;
use crate::pattern::Segment;

/// The maximum number of sample paths. Patterns with many `+` can produce exponentially many.
const MAX_SAMPLES: usize = 250_000;

/// The patterns distinguish too many paths to examine them all.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the policies are too complex to evaluate: more than {MAX_SAMPLES} paths to check; use fewer `+` wildcards"
)]
pub struct TooComplex;

/// Values by pattern, with one level for each segment.
#[derive(Debug)]
pub(crate) struct PatternTree<T> {
    /// The values of the patterns that end here.
    values: Vec<T>,
    /// The values of the patterns whose next segment is a prefix and `*`.
    prefixes: BTreeMap<String, Vec<T>>,
    literals: BTreeMap<String, Self>,
    any: Option<Box<Self>>,
}

impl<T> Default for PatternTree<T> {
    fn default() -> Self {
        Self { values: Vec::new(), prefixes: BTreeMap::new(), literals: BTreeMap::new(), any: None }
    }
}

impl<T> PatternTree<T> {
    pub(crate) fn insert(&mut self, pattern: &Pattern, value: T) {
        let mut node = self;
        for segment in pattern.segments() {
            node = match segment {
                Segment::Literal(text) => node.literals.entry(text.to_owned()).or_default(),
                Segment::Any => node.any.get_or_insert_default(),
                Segment::Prefix(text) => {
                    return node.prefixes.entry(text.to_owned()).or_default().push(value);
                }
            };
        }
        node.values.push(value);
    }

    /// Returns the values of the patterns that match a path.
    pub(crate) fn matching(&self, path: &str) -> Vec<&T> {
        let (mut nodes, mut found) = (vec![self], Vec::new());
        for word in path.split('/') {
            for node in nodes.iter().filter(|node| !node.prefixes.is_empty()) {
                let prefixes = (0..=word.len()).filter_map(|end| word.get(..end));
                found.extend(prefixes.filter_map(|prefix| node.prefixes.get(prefix)).flatten());
            }
            nodes = step(&nodes, word);
        }
        found.extend(nodes.iter().flat_map(|node| &node.values));
        found
    }

    /// Returns the literals and prefixes of the next segment that start with `stem`, with `true` for a prefix.
    fn words<'a>(&'a self, stem: &str) -> impl Iterator<Item = (&'a str, bool)> {
        let literals = keys_from(&self.literals, stem).map(|word| (word, false));
        literals.chain(keys_from(&self.prefixes, stem).map(|word| (word, true)))
    }
}

fn keys_from<'a, V>(map: &'a BTreeMap<String, V>, stem: &str) -> impl Iterator<Item = &'a str> {
    let keys = map.range::<str, _>((Bound::Included(stem), Bound::Unbounded));
    keys.map(|(key, _)| key.as_str()).take_while(move |key| key.starts_with(stem))
}

/// Returns the nodes that a segment leads to.
fn step<'a, T>(nodes: &[&'a PatternTree<T>], word: &str) -> Vec<&'a PatternTree<T>> {
    nodes
        .iter()
        .flat_map(|node| node.literals.get(word).into_iter().chain(node.any.as_deref()))
        .collect()
}

/// Returns paths that match `scope`. Every path of the scope matches the same patterns of the trees as one of them, and
/// still does when a final slash is added or removed.
pub(crate) fn samples<T>(
    trees: &[&PatternTree<T>],
    scope: &Pattern,
) -> Result<Vec<String>, TooComplex> {
    let mut found = Vec::new();
    descend(trees, &scope.segments(), "", &mut found)?;
    Ok(found)
}

/// Adds the samples below `directory`, which is empty or ends with a slash.
fn descend<T>(
    nodes: &[&PatternTree<T>],
    scope: &[Segment<'_>],
    directory: &str,
    found: &mut Vec<String>,
) -> Result<(), TooComplex> {
    let Some((&segment, rest)) = scope.split_first() else { return Ok(()) };
    let words = match segment {
        Segment::Literal(word) => vec![word.to_owned()],
        Segment::Any => representatives(nodes, ""),
        Segment::Prefix(stem) => representatives(nodes, stem),
    };
    for word in words {
        if found.len() >= MAX_SAMPLES {
            return Err(TooComplex);
        }
        let (path, next) = (format!("{directory}{word}"), step(nodes, &word));
        let below = match segment {
            // No pattern distinguishes deeper paths once all of them have ended.
            Segment::Prefix(_) if !next.is_empty() => &[Segment::Prefix("")],
            _ => rest,
        };
        if rest.is_empty() && !path.is_empty() {
            found.push(path.clone());
        }
        // An empty segment is the end of a directory's path.
        if !word.is_empty() || segment == Segment::Literal("") {
            descend(&next, below, &format!("{path}/"), found)?;
        }
    }
    Ok(())
}

/// Returns one segment for each class that the nodes distinguish among those that start with `stem`.
fn representatives<T>(nodes: &[&PatternTree<T>], stem: &str) -> Vec<String> {
    let unused = |prefix: &str| {
        let mut words = ('x'..='z').chain('a'..=char::MAX).map(|c| format!("{prefix}{c}"));
        words.find(|word| nodes.iter().all(|node| node.words(word).next().is_none()))
    };
    let words = nodes.iter().flat_map(|node| node.words(stem));
    let words: BTreeSet<_> =
        words.chain([(stem, true)]).chain(stem.is_empty().then_some(("", false))).collect();
    // Directories come last, because other paths make better examples.
    let (directory, others): (Vec<_>, Vec<_>) =
        words.into_iter().partition(|word| *word == ("", false));
    let words = others.into_iter().chain(directory);
    words
        .filter_map(
            |(word, is_prefix)| if is_prefix { unused(word) } else { Some(word.to_owned()) },
        )
        .collect()
}
