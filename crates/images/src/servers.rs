//! Identifies the Go modules of OpenBao and Vault.

use vaultyard_model::{Software, Version};

use crate::inventory::Package;
use crate::versions::untagged_commit;

/// The path of OpenBao's module before 2.7, which added the suffix `/v2`.
pub(crate) const OPENBAO: &str = "github.com/openbao/openbao";
const VAULT: &str = "github.com/hashicorp/vault";

/// Returns a module path without its major version suffix (<https://go.dev/ref/mod#major-version-suffixes>).
pub(crate) fn without_major(path: &str) -> &str {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    path.rsplit_once("/v").filter(|(_, major)| is_number(major)).map_or(path, |(path, _)| path)
}

/// Returns the server that this package is the main module of.
pub fn software(package: &Package) -> Option<Software> {
    match without_major(&package.name) {
        OPENBAO => Some(Software::OpenBao),
        VAULT => Some(Software::Vault),
        _ => None,
    }
}

/// Returns the server and its release, if this package is a server that records one.
pub fn release(package: &Package) -> Option<(Software, Version)> {
    let software = software(package).filter(|_| untagged_commit(&package.version).is_none())?;
    Some((software, Version::new(package.version.split('+').next()?).ok()?))
}
