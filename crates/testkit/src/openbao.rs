//! Locates the OpenBao binary for tests that run a real server.

use std::path::{Path, PathBuf};

/// Returns the binary set in `VAULTYARD_TEST_BAO`, or else the one installed by `cargo xtask parts`.
///
/// # Panics
/// Panics if the binary is missing.
#[must_use]
pub fn program() -> PathBuf {
    let given = std::env::var_os("VAULTYARD_TEST_BAO").map(PathBuf::from);
    let built =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/test-parts/openbao-2.7.2/bao");
    let program = given.unwrap_or(built);
    assert!(program.exists(), "{} is missing: run `cargo xtask parts`", program.display());
    program
}
