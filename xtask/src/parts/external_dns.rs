//! The zone management code of external-dns, to test that it and Vaultyard can take over each other's records.

use crate::go_build::{self, Build};

/// The version, which tests use in the directory name.
const EXTERNAL_DNS: &str = "0.21.0";

/// Builds the test tool unless it is cached.
pub(crate) fn fetch() -> Result<(), String> {
    let what = format!("the registry of external-dns {EXTERNAL_DNS} (once; a minute)");
    built("external-dns", &["."], what, go_build::unoptimised())
}

/// Builds the whole program, with all its providers, for the benchmarks.
pub(crate) fn program() -> Result<(), String> {
    let what = format!("external-dns {EXTERNAL_DNS} (once; some minutes)");
    built("external-dns-program", &["sigs.k8s.io/external-dns"], what, Vec::new())
}

fn built(
    name: &str,
    packages: &'static [&'static str],
    what: String,
    flags: Vec<String>,
) -> Result<(), String> {
    let build = Build {
        name: name.to_owned(),
        what,
        sources: "external-dns",
        files: ["go.mod", "go.sum", "main.go"].map(str::to_owned).to_vec(),
        packages,
        flags,
        linked_with: "-s -w".to_owned(),
    };
    build.placed(&format!("{name}-{EXTERNAL_DNS}"))
}
