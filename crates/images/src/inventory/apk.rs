//! Parses the apk database of Alpine, Wolfi and Chainguard: `LETTER:value` lines, with an empty line after each package
//! (apk-tools, `doc/apk-installed.5`).

use std::io::{self, BufRead};

use super::lines::{MOST_PACKAGES, each_line};
use super::{Ecosystem, Origin, Package};

/// Returns the installed packages.
pub(super) fn read(input: &mut impl BufRead) -> io::Result<Vec<Package>> {
    let mut found = Vec::new();
    let (mut name, mut version, mut origin) = (String::new(), String::new(), String::new());
    let mut end = |name: &mut String, version: &mut String, origin: &mut String| {
        let (name, version, origin) =
            (std::mem::take(name), std::mem::take(version), std::mem::take(origin));
        if name.is_empty() || version.is_empty() || found.len() >= MOST_PACKAGES {
            return;
        }
        // Advisories refer to the origin package, which has the same version.
        let origin = if origin.is_empty() { name.clone() } else { origin };
        found.push(Package {
            ecosystem: Ecosystem::Alpine,
            name,
            source: Some((origin, version.clone())),
            version,
            path: String::new(),
            functions: None,
            origin: Origin::Release,
        });
    };
    each_line(input, |line| match line.split_once(':') {
        None => end(&mut name, &mut version, &mut origin),
        Some(("P", value)) => value.clone_into(&mut name),
        Some(("V", value)) => value.clone_into(&mut version),
        Some(("o", value)) => value.clone_into(&mut origin),
        Some(_) => {}
    })?;
    end(&mut name, &mut version, &mut origin);
    Ok(found)
}
