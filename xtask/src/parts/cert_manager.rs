//! cert-manager's reissuance policies, to test that it adopts the certificates that Vaultyard wrote.

use crate::go_build::{self, Build};

/// The version, which tests use in the directory name.
const CERT_MANAGER: &str = "1.21.3";

/// Builds the policy checker unless it is cached.
pub(crate) fn fetch() -> Result<(), String> {
    let build = Build {
        name: "cert-manager".to_owned(),
        what: format!("the policies of cert-manager {CERT_MANAGER} (once; a minute)"),
        sources: "cert-manager",
        files: ["go.mod", "go.sum", "main.go"].map(str::to_owned).to_vec(),
        packages: &["."],
        flags: go_build::unoptimised(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed(&format!("cert-manager-{CERT_MANAGER}"))
}
