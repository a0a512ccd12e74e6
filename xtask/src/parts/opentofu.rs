//! OpenTofu and its Vault provider, against which `vaultyard settings` is measured.

use std::path::PathBuf;

use crate::parts::conda::{self, Package};

const PACKAGES: [Package; 2] = [
    Package {
        name: "opentofu",
        version: "1.11.5",
        build: "ha770c72_0",
        sha256: "e960bb0f76a530a78c50a36f9e4cbfc69c64dcf2162382a1d250afa7f8dca27b",
    },
    Package {
        name: "terraform-provider-vault",
        version: "5.9.0",
        build: "h520bb56_0",
        sha256: "e7844b3844a106293a3a47739adf9be63091d2ce1821f63e844c5a3698cf4e4e",
    },
];

/// Installs both, and returns the directory that contains `bin` and `plugins`.
pub(crate) fn fetch() -> Result<PathBuf, String> {
    let programs = conda::install("opentofu", &PACKAGES)?;
    let prefix = programs.and_then(|programs| Some(programs.parent()?.to_owned()));
    prefix.ok_or_else(|| "cannot install OpenTofu: it requires micromamba and x86-64".to_owned())
}
