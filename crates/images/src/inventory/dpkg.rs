//! Parses the dpkg database: one paragraph of fields (`deb-control(5)`) for each package, separated by empty lines.

use std::io::{self, BufRead};

use super::lines::{MOST_PACKAGES, each_line};
use super::{Ecosystem, Origin, Package};

#[derive(Default)]
struct Paragraph {
    name: String,
    version: String,
    source: String,
    status: String,
}

/// Returns the packages whose files are installed.
pub(super) fn read(input: &mut impl BufRead) -> io::Result<Vec<Package>> {
    let mut found = Vec::new();
    let mut paragraph = Paragraph::default();
    let mut end = |paragraph: Paragraph| {
        if found.len() < MOST_PACKAGES {
            found.extend(paragraph.package());
        }
    };
    each_line(input, |line| {
        if line.trim_end().is_empty() {
            end(std::mem::take(&mut paragraph));
            return;
        }
        // Continuation lines start with a space, so they never match these fields.
        let Some((field, value)) = line.split_once(':') else { return };
        let place = match field {
            "Package" => &mut paragraph.name,
            "Version" => &mut paragraph.version,
            "Source" => &mut paragraph.source,
            "Status" => &mut paragraph.status,
            _ => return,
        };
        value.trim().clone_into(place);
    })?;
    end(paragraph);
    Ok(found)
}

impl Paragraph {
    fn package(self) -> Option<Package> {
        let Self { name, version, source, status } = self;
        // The third word is the state (`dpkg(1)`). Other states have at least some files; distroless images omit it.
        let gone = matches!(status.split(' ').nth(2), Some("not-installed" | "config-files"));
        if gone || name.is_empty() || version.is_empty() {
            return None;
        }
        // `openssl (3.0.17-1)` if the source version differs; empty if name and version are the same.
        let (source, source_version) = source.split_once(' ').unwrap_or((&source, ""));
        let or = |text: &str, other: &str| if text.is_empty() { other } else { text }.to_owned();
        let source_version = or(source_version.trim_matches(['(', ')', ' ']), &version);
        Some(Package {
            ecosystem: Ecosystem::Debian,
            source: Some((or(source, &name), source_version)),
            name,
            version,
            path: String::new(),
            functions: None,
            origin: Origin::Release,
        })
    }
}
