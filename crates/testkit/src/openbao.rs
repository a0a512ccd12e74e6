//! Locates the OpenBao binary for tests that run a real server.

use std::path::PathBuf;

/// Returns the binary set in `VAULTYARD_TEST_BAO`, or else the one installed by `cargo xtask parts`.
///
/// # Panics
/// Panics if the binary is missing.
#[must_use]
pub fn program() -> PathBuf {
    let given = std::env::var_os("VAULTYARD_TEST_BAO").map(PathBuf::from);
    given.unwrap_or_else(|| crate::parts::path("openbao-2.7.2", "openbao-2.7.2/bao"))
}
