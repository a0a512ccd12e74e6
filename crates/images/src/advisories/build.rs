//! Builds the contents of the database files from a stream of advisories.

use std::collections::BTreeMap;

use super::osv::Advisory;
use super::record::{self, Notice, Record};
use super::source::Source;
use super::table::Contents;

/// The size limit for all advisories, in bytes. Ubuntu's, the largest set, need a tenth of it.
const LARGEST: usize = 2 << 30;
/// The number of skipped advisories whose reason is reported.
const MAX_REPORTED: usize = 20;

/// The advisories read so far.
#[derive(Default)]
pub(super) struct Build {
    /// The number of advisories that affect any package.
    count: usize,
    found: BTreeMap<Source, SourceEntries>,
    pub(super) skipped: Skipped,
    size: usize,
}

/// Advisories that were skipped, wholly or in part, because they are invalid.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Skipped {
    /// The number of skipped advisories.
    pub count: usize,
    /// The first few skipped advisories, each with the reason.
    pub first: Vec<(String, String)>,
}

#[derive(Default)]
struct SourceEntries {
    count: usize,
    newest: Option<i64>,
    texts: BTreeMap<String, Vec<u8>>,
}

/// The advisories exceed the size limit.
#[derive(Debug, thiserror::Error)]
#[error("the advisories exceed the size limit")]
pub(super) struct TooMany;

impl Skipped {
    fn add(&mut self, name: &str, why: String) {
        self.count += 1;
        if self.first.len() < MAX_REPORTED {
            // The name may come from an untrusted archive, and is printed to a terminal.
            let name = name.chars().filter(|it| !it.is_control()).take(200).collect();
            self.first.push((name, why));
        }
    }
}

/// Removes a UTF-8 byte order mark.
pub(super) fn without_bom(text: &[u8]) -> &[u8] {
    text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text)
}

/// Returns whether the text starts with a UTF-16 byte order mark.
pub(super) fn is_utf16(text: &[u8]) -> bool {
    matches!(text, [0xff, 0xfe, ..] | [0xfe, 0xff, ..])
}

impl Build {
    /// Adds one advisory in JSON. An invalid one is skipped and counted.
    pub(super) fn add(&mut self, name: &str, json: &[u8]) -> Result<(), TooMany> {
        let advisory: Advisory = match serde_json::from_slice(without_bom(json)) {
            Ok(advisory) => advisory,
            Err(_) if is_utf16(json) => {
                self.skipped.add(name, "it is encoded in UTF-16; convert it to UTF-8".to_owned());
                return Ok(());
            }
            Err(error) => {
                self.skipped.add(name, format!("not a valid OSV advisory: {error}"));
                return Ok(());
            }
        };
        if !record::is_name(&advisory.id) {
            self.skipped.add(name, "invalid id".to_owned());
            return Ok(());
        }
        let (mut sources, mut problem) = (Vec::new(), None);
        for affected in &advisory.affected {
            let Some(package) = &affected.package else { continue };
            let Some((source, release)) = Source::from_ecosystem(&package.ecosystem) else {
                continue;
            };
            if !record::is_name(&package.name) {
                problem = Some("invalid package name".to_owned());
                continue;
            }
            let (record, why) =
                Record::from_advisory(&advisory, affected, &package.name, record::rule(source));
            self.keep(source, record::name_of_package(&release, &package.name), &record)?;
            problem = problem.or(why);
            sources.push(source);
        }
        // A withdrawn advisory often has no versions left.
        if let Some(why) = problem.filter(|_| advisory.withdrawn.is_none()) {
            self.skipped.add(&advisory.id, why);
        }
        self.count += usize::from(!advisory.affected.is_empty());
        sources.sort_unstable();
        sources.dedup();
        let modified = advisory.modified.as_deref().and_then(record::seconds);
        for source in sources {
            let notice = (&advisory.id, Notice::from_advisory(&advisory));
            self.keep(source, record::name_of_notice(&advisory.id), &notice)?;
            let found = self.found.entry(source).or_default();
            found.count += 1;
            found.newest = found.newest.max(modified);
        }
        Ok(())
    }

    fn keep<T: serde::Serialize>(
        &mut self,
        source: Source,
        name: String,
        it: &T,
    ) -> Result<(), TooMany> {
        // Serializing these types cannot fail: all their keys are strings.
        let Ok(mut line) = serde_json::to_vec(it) else { return Ok(()) };
        line.push(b'\n');
        self.size += line.len() + name.len();
        if self.size > LARGEST {
            return Err(TooMany);
        }
        let text = self.found.entry(source).or_default().texts.entry(name).or_default();
        // Red Hat repeats the same record for each repository that has the package.
        if !text.ends_with(&line) {
            text.extend_from_slice(&line);
        }
        Ok(())
    }

    /// Returns the files to write. One ecosystem's archive also has some advisories for others, and that partial set
    /// must not replace a complete one. If no ecosystem appears in every advisory, the input is a deliberate mixture.
    pub(super) fn finish(
        self,
        only: Option<Source>,
        skipped: usize,
        brought: i64,
    ) -> Vec<Contents> {
        let is_of_all = |found: &SourceEntries| found.count == self.count;
        let is_whole = self.found.values().any(is_of_all);
        let wanted = |source: Source, found: &SourceEntries| match only {
            Some(only) => source == only,
            None => !is_whole || is_of_all(found),
        };
        let found = self.found.into_iter().filter(|(source, found)| wanted(*source, found));
        let contents = found.map(|(source, SourceEntries { count, newest, texts })| Contents {
            source,
            count,
            skipped,
            newest,
            brought,
            tag: None,
            texts: texts.into_iter().collect(),
        });
        contents.collect()
    }
}
