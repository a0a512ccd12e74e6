//! Sets the version and the link options of the binary.

use std::env::var;
use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    add_commit();
    pack_relocations();
}

/// Adds the commit to `vaultyard --version` for `cargo install --git`. Packages get it from `make release`. A working
/// copy gets none, because every commit would recompile this crate.
fn add_commit() {
    // Cargo marks its own checkouts with this file, and never changes them.
    if Path::new("../../.cargo-ok").exists()
        && let Some(commit) = output("git", &["rev-parse", "--short=12", "HEAD"])
    {
        println!("cargo::rustc-env=VAULTYARD_VERSION={} ({commit})", env!("CARGO_PKG_VERSION"));
    }
}

/// Shrinks the relocation table, which every process reads at startup, from megabytes to kilobytes. Only glibc 2.36 and
/// later can read the packed format, and the version is known only in a native build.
fn pack_relocations() {
    let is_native_release = var("HOST") == var("TARGET")
        && var("CARGO_CFG_TARGET_ENV").is_ok_and(|it| it == "gnu")
        && var("PROFILE").is_ok_and(|it| it == "release");
    let minor = || -> Option<u32> {
        let version = output("getconf", &["GNU_LIBC_VERSION"])?;
        version.strip_prefix("glibc 2.")?.split('.').next()?.parse().ok()
    };
    if is_native_release && minor() >= Some(36) {
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
}

fn output(program: &str, arguments: &[&str]) -> Option<String> {
    let output = Command::new(program).args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
