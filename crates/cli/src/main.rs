//! The `vaultyard` binary.

use std::process::ExitCode;

/// The version, with the commit if the build provides it. Defined here so that a new commit recompiles only this file.
const VERSION: &str = match option_env!("VAULTYARD_VERSION") {
    Some(version) => version,
    None => env!("CARGO_PKG_VERSION"),
};

fn main() -> ExitCode {
    vaultyard_cli::run(VERSION)
}
