//! Adds the commit to `vaultyard --version` for `cargo install --git`. Packages get it from `make release`. A working
//! copy gets none, because every commit would recompile this crate.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // Cargo marks its own checkouts with this file, and never changes them.
    if !Path::new("../../.cargo-ok").exists() {
        return;
    }
    let asked = Command::new("git").args(["rev-parse", "--short=12", "HEAD"]).output();
    if let Some(said) = asked.ok().filter(|said| said.status.success()) {
        let commit = String::from_utf8_lossy(&said.stdout);
        let version = format!("{} ({})", env!("CARGO_PKG_VERSION"), commit.trim());
        println!("cargo::rustc-env=VAULTYARD_VERSION={version}");
    }
}
