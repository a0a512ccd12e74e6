//! Helm, built from source because none of the registries in use has an official package.

use crate::go_build::Build;

/// Builds Helm unless it is cached, and installs it where tests look for it.
pub(crate) fn fetch() -> Result<(), String> {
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
