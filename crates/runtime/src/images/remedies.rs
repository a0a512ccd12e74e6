//! Warnings about the advisories, and the command that fetches the missing ones.

use std::collections::BTreeSet;
use std::path::Path;

use vaultyard_images::advisories::{Database, Source};
use vaultyard_images::gate::{Note, Refusal, Verdict};

use crate::shell::quoted;
use crate::system;

/// The maximum number of warnings in a condition's message.
const MOST_IN_STATUS: usize = 5;

/// Returns the command that fetches the missing or old data of a verdict, or `None` if no update would help.
/// `is_default` specifies whether the command finds `folder` without an option.
pub(crate) fn update_command(verdict: &Verdict, folder: &Path, is_default: bool) -> Option<String> {
    let sources = verdict.refusals.iter().filter_map(|refusal| match refusal {
        Refusal::NoAdvisories { source, .. } | Refusal::OldAdvisories { source, .. } => *source,
        _ => None,
    });
    let exploited =
        verdict.notes.iter().any(Note::is_about_exploit_data).then_some(Source::Exploited);
    let needed: BTreeSet<_> = sources.chain(exploited).collect();
    needed.first()?;
    let mut words = vec!["vaultyard images advisories update".to_owned()];
    let implied = Database::at(folder).sources_to_update();
    if !needed.iter().all(|it| implied.contains(it) && Source::DEFAULT.contains(it)) {
        words.extend(needed.iter().map(|it| quoted(it.as_str())));
    }
    if !is_default {
        words.push(format!("--advisories {}", quoted(&folder.to_string_lossy())));
    }
    Some(words.join(" "))
}

/// Returns the hint for missing or old data in `folder`, or `None` if no update would help.
pub fn update_hint(verdict: &Verdict, folder: &Path) -> Option<String> {
    let named = system::variable("VAULTYARD_ADVISORIES");
    let is_default = super::advisories(named.as_ref().map(Path::new)).is_ok_and(|it| it == folder);
    update_command(verdict, folder, is_default)
        .map(|command| format!("run `{command}` to fetch advisories"))
}

/// Returns the lines that a command prints about the advisories in `folder`.
pub fn warnings(verdict: &Verdict, folder: &Path) -> Vec<String> {
    // A refusal for missing advisories has the same hint.
    let hint = update_hint(verdict, folder)
        .filter(|_| !verdict.refusals.iter().any(Refusal::is_about_advisories));
    let line = |note: &Note| match &hint {
        Some(hint) if note.is_about_exploit_data() => format!("warning: {note}; {hint}"),
        _ => format!("warning: {note}"),
    };
    verdict.advisory_warnings().map(line).collect()
}

/// Returns the first distinct warnings about the advisories, as a suffix for a condition's message.
pub fn status_suffix<'a>(verdicts: impl Iterator<Item = &'a Verdict>) -> String {
    let mut notes = Vec::new();
    for note in verdicts.flat_map(Verdict::advisory_warnings) {
        if notes.len() < MOST_IN_STATUS && !notes.contains(&note) {
            notes.push(note);
        }
    }
    notes.iter().map(|note| format!("; {note}")).collect()
}
