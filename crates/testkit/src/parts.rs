//! The third-party programs that tests need. `xtask/src/provision.rs` lists them.

use std::path::{Path, PathBuf};

/// Declares that the calling test needs a part. Call it early: the runner installs the part and restarts the test.
///
/// # Panics
/// If the test was started by `cargo xtask test`, which has not installed the part yet.
pub fn require(part: &str) {
    if let Ok(installed) = std::env::var("VAULTYARD_TEST_PARTS") {
        assert!(installed.split(',').any(|it| it == part), "\nmissing test part: {part}\n");
    }
}

/// Requires the utilities that a shell line uses.
pub fn require_utilities(line: &str) {
    let utilities = [
        ("age-keygen", "age"),
        ("dig ", "dig"),
        ("dpkg ", "dpkg"),
        ("ssh-keygen", "ssh"),
        ("-m venv", "venv"),
    ];
    utilities.iter().filter(|(text, _)| line.contains(text)).for_each(|(_, part)| require(part));
}

/// Requires a part, and returns the path of one of its files.
///
/// # Panics
/// If the part is missing.
#[must_use]
pub fn path(part: &str, file: &str) -> PathBuf {
    built(part, &format!("test-parts/{file}"))
}

/// Like [`path`], for a part that is built from this checkout into `target`.
///
/// # Panics
/// If the part is missing.
#[must_use]
pub fn built(part: &str, file: &str) -> PathBuf {
    require(part);
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2);
    let path = root.unwrap_or(Path::new("")).join("target").join(file);
    assert!(
        path.symlink_metadata().is_ok(),
        "cannot find {}: run `cargo xtask parts {part}`",
        path.display()
    );
    path
}
