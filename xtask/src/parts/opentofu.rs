//! OpenTofu, with the providers that `vaultyard settings` is measured against and that validate the rendered
//! prerequisites.

use std::path::PathBuf;

use crate::parts::conda::{self, Package};

const OPENTOFU: Package = Package {
    name: "opentofu",
    version: "1.11.5",
    build: "ha770c72_0",
    sha256: "e960bb0f76a530a78c50a36f9e4cbfc69c64dcf2162382a1d250afa7f8dca27b",
};
const VAULT: Package = Package {
    name: "terraform-provider-vault",
    version: "5.9.0",
    build: "h520bb56_0",
    sha256: "e7844b3844a106293a3a47739adf9be63091d2ce1821f63e844c5a3698cf4e4e",
};
const GOOGLE: Package = Package {
    name: "terraform-provider-google",
    version: "7.33.0",
    build: "h520bb56_0",
    sha256: "d24a275c1af2fceca4ec73173a7dd86726eb3bf6303c2ba982dc18bb0b80bd35",
};

const AWS: Package = Package {
    name: "terraform-provider-aws",
    version: "6.46.0",
    build: "h520bb56_0",
    sha256: "63a69da2df254f8d5c4ce76162ad9b1f56f065877875d35cf95828fa5e6af7a7",
};
const AZURE: Package = Package {
    name: "terraform-provider-azurerm",
    version: "4.74.0",
    build: "h520bb56_0",
    sha256: "4e27e87d9a8020f281d29ce89740d35e6930e041e02ca248bc2f75512e81cda8",
};

const UNAVAILABLE: &str = "cannot install OpenTofu: it requires micromamba and x86-64";

/// Installs OpenTofu and its Vault provider, and returns the directory that contains `bin` and `plugins`.
pub(crate) fn fetch() -> Result<PathBuf, String> {
    let programs = conda::install("opentofu", &[OPENTOFU, VAULT])?;
    let prefix = programs.and_then(|programs| Some(programs.parent()?.to_owned()));
    prefix.ok_or_else(|| UNAVAILABLE.to_owned())
}

/// Installs OpenTofu and its Google provider.
pub(crate) fn with_google() -> Result<(), String> {
    conda::install("opentofu-google", &[OPENTOFU, GOOGLE]).map(drop)
}

/// Installs OpenTofu and its providers for AWS and Azure, which take 400 MB.
pub(crate) fn with_aws_and_azure() -> Result<(), String> {
    conda::install("opentofu-clouds", &[OPENTOFU, AWS, AZURE]).map(drop)
}
