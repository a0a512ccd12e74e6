//! HashiCorp Vault, built from source because the registries in use have no package. Its licence (BUSL-1.1) lets us
//! test with it, but not redistribute it.

use std::path::PathBuf;

use crate::go_build::Build;
use crate::parts::folder;

/// The versions that soak tests and benchmarks upgrade between.
pub(crate) const VERSIONS: [&str; 2] = ["1.21.0", "1.21.1"];
/// The only version that tests use, since each takes minutes to build.
const OF_TESTS: &str = "1.21.1";

/// Returns the path of a built version.
pub(crate) fn program(version: &str) -> PathBuf {
    folder().join(folder_of(version)).join("vault")
}

/// Returns the directory name that tests expect.
fn folder_of(version: &str) -> String {
    format!("vault-{version}")
}

/// Builds all versions that are not cached, and installs them where tests look for them.
pub(crate) fn build() -> Result<(), String> {
    VERSIONS.iter().try_for_each(|version| build_for_version(version).placed(&folder_of(version)))
}

/// Builds only the version that tests need.
pub(crate) fn for_tests() -> Result<(), String> {
    build_for_version(OF_TESTS).placed(&folder_of(OF_TESTS))
}

/// Returns the build of one version.
fn build_for_version(version: &str) -> Build {
    let module = format!("{version}.mod");
    let files = [&module, &format!("{version}.sum"), "main.go", "discover/discover.go"];
    Build {
        name: format!("vault-{version}"),
        what: format!("Vault {version} (once; some minutes)"),
        sources: "vault",
        files: files.map(str::to_owned).to_vec(),
        packages: &["."],
        flags: vec!["-tags=minimal".to_owned(), format!("-modfile={module}")],
        linked_with: "-s -w".to_owned(),
    }
}
