//! HashiCorp Vault, from conda-forge or else built from source. Its licence (BUSL-1.1) lets us test with it, but not
//! redistribute it.

use std::path::{Path, PathBuf};

use crate::go_build::Build;
use crate::parts::conda::{self, Package};
use crate::parts::{folder, link};

/// The versions that soak tests and benchmarks upgrade between.
pub(crate) const VERSIONS: [&str; 2] = ["1.21.0", "1.21.1"];
/// The version that the other tests use. Without it they use the last of [`VERSIONS`].
const PREBUILT: Package = Package {
    name: "vault",
    version: "1.21.4",
    build: "hfc2019e_0",
    sha256: "bf36e0d86fe7df75851955037453084268d7209286ed57fb0f19c5c53b6dc1e4",
};

/// Vault 2, which is not built from source.
const SECOND_MAJOR: Package = Package {
    name: "vault",
    version: "2.0.1",
    build: "hfc2019e_0",
    sha256: "c76ca68dffd0ef1a685e5261e1e4ab9b40afc7e45ddc599b39cd65eddaef3f95",
};

/// Returns every version that tests can have an image of.
pub(crate) fn all_versions() -> impl Iterator<Item = &'static str> {
    VERSIONS.into_iter().chain([PREBUILT.version, SECOND_MAJOR.version])
}

/// Returns the path of a built version.
pub(crate) fn program(version: &str) -> PathBuf {
    folder().join(folder_of(version)).join("vault")
}

/// Returns the directory name that tests expect.
fn folder_of(version: &str) -> String {
    format!("vault-{version}")
}

/// Builds the versions that benchmarks upgrade between, unless they are cached.
pub(crate) fn build() -> Result<(), String> {
    VERSIONS.into_iter().try_for_each(fetch)
}

/// Installs one version where tests look for it.
pub(crate) fn fetch(version: &str) -> Result<(), String> {
    let name = folder_of(version);
    match [PREBUILT, SECOND_MAJOR].into_iter().find(|it| it.version == version) {
        Some(package) => {
            link(&conda::install(&name, &[package])?.ok_or("cannot find micromamba")?, &name)
        }
        None => build_for_version(version).placed(&name),
    }
}

/// Installs the version of Vault 1 that is quickest to get, and records it for the tests.
pub(crate) fn default() -> Result<(), String> {
    let version = if conda::can_install() { PREBUILT.version } else { VERSIONS[1] };
    fetch(version)?;
    link(Path::new(version), "vault-version")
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
