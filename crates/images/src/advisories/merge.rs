//! Merges new advisories into the existing ones. An advisory replaces only an older revision of itself, so a partial or
//! outdated file never makes a vulnerable image pass.

use std::collections::{BTreeMap, BTreeSet};

use super::record::Notice;
use super::source::Source;
use super::table::Contents;

/// Returns `new`, and everything in `old` that it does not replace.
pub(super) fn merge(old: Contents, new: Contents) -> Contents {
    let (texts, kept, outdated) = match new.source {
        Source::Exploited => catalogues(&old, &new),
        _ => entries(&old, &new),
    };
    let (count, texts) = (new.count + kept - outdated, texts.into_iter().collect());
    // A few new advisories say nothing about how current the others are.
    if new.tag.is_none() && kept * 2 > old.count {
        return Contents { count, texts, skipped: old.skipped.max(new.skipped), ..old };
    }
    Contents { count, texts, ..new }
}

type Texts = BTreeMap<String, Vec<u8>>;

/// Merges texts with one line for each advisory or score. Also returns how many old ones are kept,
/// and how many new ones are outdated.
fn entries(old: &Contents, new: &Contents) -> (Texts, usize, usize) {
    let (stored, imported) = (revisions(old), revisions(new));
    let is_outdated = |id: &String| match (stored.get(id), imported.get(id)) {
        (Some(Some(stored)), Some(Some(imported))) => imported < stored,
        _ => false,
    };
    let is_kept = |id: &String| !imported.contains_key(id) || is_outdated(id);
    let mut texts = Texts::new();
    let mut copy = |contents: &Contents, is_wanted: &dyn Fn(&String) -> bool| {
        for (name, text) in &contents.texts {
            for line in lines(text).filter(|line| id(line).is_some_and(|id| is_wanted(&id))) {
                texts.entry(name.clone()).or_default().extend_from_slice(line);
            }
        }
    };
    copy(new, &|id| !is_outdated(id));
    copy(old, &is_kept);
    let kept = stored.keys().filter(|id| is_kept(id)).count();
    (texts, kept, imported.keys().filter(|id| is_outdated(id)).count())
}

/// Returns every id, with the time of its revision if that is recorded.
fn revisions(contents: &Contents) -> BTreeMap<String, Option<i64>> {
    let entries = contents.texts.iter().flat_map(|(_, text)| lines(text));
    let revision = |line| match serde_json::from_slice::<(String, Notice)>(line) {
        Ok((id, notice)) => Some((id, notice.modified)),
        // The scores of one file all have the same date.
        Err(_) => Some((id(line)?, contents.newest)),
    };
    entries.filter(|line| line.starts_with(b"[")).filter_map(revision).collect()
}

/// Merges two catalogues of exploited vulnerabilities, each of which is one list of ids.
fn catalogues(old: &Contents, new: &Contents) -> (Texts, usize, usize) {
    let lists = [old, new].into_iter().flat_map(|contents| &contents.texts);
    let read = |(_, text): &(String, Vec<u8>)| serde_json::from_slice::<Vec<String>>(text).ok();
    let all: BTreeSet<_> = lists.filter_map(read).flatten().collect();
    let text = serde_json::to_vec(&all).unwrap_or_default();
    let texts = new.texts.iter().map(|(name, _)| (name.clone(), text.clone())).collect();
    (texts, all.len().saturating_sub(new.count), 0)
}

fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split_inclusive(|byte| *byte == b'\n')
}

/// Returns the id that every line starts with, without parsing the rest.
fn id(line: &[u8]) -> Option<String> {
    let rest = line.strip_prefix(br#"{"i":"#).or_else(|| line.strip_prefix(b"["))?;
    serde_json::Deserializer::from_slice(rest).into_iter().next()?.ok()
}
