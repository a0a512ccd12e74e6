//! The `vaultyard` binary.

use std::process::ExitCode;

/// Includes the commit if `make release` or `build.rs` provides it. Read only here, so that nothing else is recompiled.
const VERSION: &str = match option_env!("VAULTYARD_VERSION") {
    Some(version) => version,
    None => env!("CARGO_PKG_VERSION"),
};

fn main() -> ExitCode {
    vaultyard_cli::run(VERSION)
}
