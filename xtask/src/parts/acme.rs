//! Pebble, Let's Encrypt's test ACME server. Debian's version is too old to provide renewal information.

use crate::go_build::{self, Build};

/// The version, which tests use in the directory name.
const PEBBLE: &str = "2.10.3";

/// Builds Pebble unless it is cached.
pub(crate) fn fetch() -> Result<(), String> {
    let build = Build {
        name: "pebble".to_owned(),
        what: format!("Pebble {PEBBLE} (once; half a minute)"),
        sources: "acme",
        files: ["go.mod", "go.sum"].map(str::to_owned).to_vec(),
        packages: &["github.com/letsencrypt/pebble/v2/cmd/pebble"],
        flags: go_build::unoptimised(),
        linked_with: "-s -w".to_owned(),
    };
    build.placed(&format!("pebble-{PEBBLE}"))
}
