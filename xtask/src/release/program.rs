//! The release binary: static, and reproducible regardless of the build directory.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::architecture::Architecture;
use crate::builds;
use crate::parts::compilers;
use crate::shell::{self, fault};

/// The binary for one architecture.
pub(crate) struct Program {
    pub(crate) architecture: Architecture,
    pub(crate) bytes: Vec<u8>,
}

/// Builds the binary and returns its path.
pub(super) fn build(architecture: Architecture) -> Result<PathBuf, String> {
    let target = format!("{}-unknown-linux-gnu", architecture.name());
    if architecture != Architecture::own()? {
        compilers::install(architecture)?;
        // This does nothing if the target is already installed.
        shell::output(
            Command::new("rustup").current_dir(shell::root()).args(["target", "add", &target]),
        )?;
    }
    // The registry source directories are only known after fetching.
    shell::run(shell::cargo().args(["fetch", "--quiet", "--locked", "--target", &target]))?;
    let folders = folders()?;
    let remapped = |flag: &str| -> Vec<String> {
        folders.iter().map(|(from, to)| format!("{flag}={from}={to}")).collect()
    };
    let mut flags = vec!["-Ctarget-feature=+crt-static".to_owned()];
    flags.extend(remapped("--remap-path-prefix"));

    let mut build = shell::cargo();
    build.args(["build", "--locked", "--release", "--package", "vaultyard-cli"]);
    // With an explicit target, the flags do not apply to build scripts or procedural macros.
    build.args(["--target", &target, "--message-format", "json-render-diagnostics"]);
    build.env("CARGO_ENCODED_RUSTFLAGS", flags.join("\u{1f}"));
    build.env(
        format!("CFLAGS_{}", target.replace('-', "_")),
        remapped("-ffile-prefix-map").join(" "),
    );
    build.env("VAULTYARD_VERSION", super::version());
    if architecture != Architecture::own()? {
        let variable = format!("CARGO_TARGET_{}_LINKER", target.replace('-', "_").to_uppercase());
        build.env(variable, format!("{}-linux-gnu-gcc", architecture.name()));
    }
    // Diagnostics go to the terminal.
    let done = build.stderr(Stdio::inherit()).output();
    let done = done.map_err(|error| format!("cannot start cargo: {error}"))?;
    if !done.status.success() {
        return Err(format!("cannot build vaultyard for {target}: see cargo's output"));
    }
    let built =
        builds::executable(&done.stdout).ok_or("cargo reported no executable for vaultyard")?;
    super::crates::note(&built, architecture)
}

/// Returns the host paths that would appear in the binary, and their replacements.
fn folders() -> Result<Vec<(String, &'static str)>, String> {
    let home = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| std::env::home_dir().map(|home| home.join(".cargo")));
    let registries = home.ok_or("neither CARGO_HOME nor HOME is set")?.join("registry/src");
    let found = std::fs::read_dir(&registries).map_err(|error| fault(&registries, &error))?;
    let text = |path: &Path| path.display().to_string();
    let mut folders = vec![(text(&shell::root()), "vaultyard")];
    for registry in found {
        let registry = registry.map_err(|error| fault(&registries, &error))?;
        folders.push((text(&registry.path()), "crates"));
    }
    Ok(folders)
}
