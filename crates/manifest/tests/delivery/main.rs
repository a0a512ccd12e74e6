//! Tests valid and invalid delivery documents.
//!
//! `DIR/bad/NAME.yaml` must be rejected with the text of `DIR/bad/NAME.stderr`. `UPDATE_GOLDEN=1` regenerates the
//! expected output.

#![allow(clippy::unwrap_used, reason = "helpers of tests are not marked as tests")]
#![allow(clippy::disallowed_methods, reason = "expected texts are files, and written on demand")]

mod overlays;
mod pipelines;
mod published;
mod random;
mod verifications;

use std::fs;
use std::path::{Path, PathBuf};

use vaultyard_manifest::Findings;

fn documents(folder: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/delivery").join(folder);
    let files = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let is_document = |path: &PathBuf| path.extension().is_some_and(|ending| ending == "yaml");
    let mut files: Vec<PathBuf> = files.filter(is_document).collect();
    files.sort();
    files
}

/// Compares the errors for each invalid document in a directory with its `.stderr` file.
fn check_refusals<T>(folder: &str, read: impl Fn(&str, &[u8]) -> Result<T, Findings>) {
    let mut different = Vec::new();
    for path in documents(folder) {
        let name = path.file_name().unwrap().to_string_lossy();
        let Err(findings) = read(&name, &fs::read(&path).unwrap()) else {
            panic!("{name} is accepted");
        };
        let said = format!("{findings}\n");
        let expected = path.with_extension("stderr");
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            fs::write(&expected, &said).unwrap();
        } else if fs::read_to_string(&expected).unwrap_or_default() != said {
            different.push(format!("{name}:\n{said}"));
        }
    }
    assert!(different.is_empty(), "not as expected:\n{}", different.join("\n"));
}
