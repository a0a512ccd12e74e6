//! Adds new advisories to those that are there. An advisory replaces only the one with its id, so
//! a partial file never makes a vulnerable image pass.

use std::collections::{BTreeMap, BTreeSet};

use super::source::Source;
use super::table::Contents;

/// Returns `new`, and everything in `old` that it does not replace.
pub(super) fn merge(old: Contents, new: Contents) -> Contents {
    let (texts, kept) = match new.source {
        Source::Exploited => catalogues(&old, &new),
        _ => entries(old.texts, &new),
    };
    let (count, texts) = (new.count + kept, texts.into_iter().collect());
    // A few new advisories say nothing about how current the others are.
    if new.tag.is_none() && kept * 2 > old.count {
        return Contents { count, texts, ..old };
    }
    Contents { count, texts, ..new }
}

type Texts = BTreeMap<String, Vec<u8>>;

/// Merges texts with one line for each advisory or score. Also returns how many old ones are kept.
fn entries(old: Vec<(String, Vec<u8>)>, new: &Contents) -> (Texts, usize) {
    let replaced: BTreeSet<_> =
        new.texts.iter().flat_map(|(_, text)| lines(text)).filter_map(id).collect();
    let (mut texts, mut kept) = (new.texts.iter().cloned().collect::<Texts>(), BTreeSet::new());
    for (name, text) in old {
        for line in lines(&text) {
            let Some(id) = id(line).filter(|id| !replaced.contains(id)) else { continue };
            kept.insert(id);
            texts.entry(name.clone()).or_default().extend_from_slice(line);
        }
    }
    (texts, kept.len())
}

/// Merges two catalogues of exploited vulnerabilities, each of which is one list of ids.
fn catalogues(old: &Contents, new: &Contents) -> (Texts, usize) {
    let lists = [old, new].into_iter().flat_map(|contents| &contents.texts);
    let read = |(_, text): &(String, Vec<u8>)| serde_json::from_slice::<Vec<String>>(text).ok();
    let all: BTreeSet<_> = lists.filter_map(read).flatten().collect();
    let text = serde_json::to_vec(&all).unwrap_or_default();
    let texts = new.texts.iter().map(|(name, _)| (name.clone(), text.clone())).collect();
    (texts, all.len().saturating_sub(new.count))
}

fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split_inclusive(|byte| *byte == b'\n')
}

/// Returns the id that every line starts with, without parsing the rest.
fn id(line: &[u8]) -> Option<String> {
    let rest = line.strip_prefix(br#"{"i":"#).or_else(|| line.strip_prefix(b"["))?;
    serde_json::Deserializer::from_slice(rest).into_iter().next()?.ok()
}
