//! Helm, from conda-forge or else built from source.

use crate::go_build::Build;
use crate::parts::conda::{self, Package};

const PREBUILT: Package = Package {
    name: "kubernetes-helm",
    version: "4.2.0",
    build: "h519d9b9_0",
    sha256: "3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b",
};

/// Installs Helm where tests look for it.
pub(crate) fn fetch() -> Result<(), String> {
    if let Some(programs) = conda::install("helm", &[PREBUILT])? {
        return super::link(&programs, "helm");
    }
    let build = Build {
        name: "helm".to_owned(),
        what: "Helm (once; some minutes)".to_owned(),
        sources: "helm",
        files: ["go.mod", "go.sum"].map(str::to_owned).to_vec(),
        packages: &["helm.sh/helm/v4/cmd/helm"],
        flags: Vec::new(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed("helm")
}
