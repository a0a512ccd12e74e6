//! Small test plugins built with the upstream SDKs, because none of the registries in use has OpenBao's plugins.

use crate::go_build::{self, Build};

/// Builds the plugins unless they are cached, and installs them where tests look for them.
pub(crate) fn fetch() -> Result<(), String> {
    let build = Build {
        name: "plugins".to_owned(),
        what: "the plugins of the tests (once; a minute)".to_owned(),
        sources: "plugins",
        files: ["go.mod", "go.sum", "backend/main.go", "seal/main.go"].map(str::to_owned).to_vec(),
        packages: &["./backend", "./seal"],
        flags: go_build::unoptimised(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed("plugins")
}
