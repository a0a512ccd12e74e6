//! The library with which Flux applies and prunes objects.

use crate::go_build::{self, Build};

/// Builds the test tool unless it is cached.
pub(crate) fn build() -> Result<(), String> {
    let build = Build {
        name: "flux".to_owned(),
        what: "Flux's apply and prune code (once; some minutes)".to_owned(),
        sources: "flux",
        files: ["go.mod", "go.sum", "main.go"].map(str::to_owned).to_vec(),
        packages: &["."],
        flags: go_build::unoptimised(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed("flux")
}
