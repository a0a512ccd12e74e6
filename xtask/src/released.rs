//! Builds the first release, whose clusters every later release must be able to take over.

use std::path::Path;
use std::process::Command;

use crate::{builds, shell};

const COMMIT: &str = "6dde5c0";

/// Builds its binary from git history.
pub(crate) fn binary() -> Result<(), String> {
    let folder = shell::root().join("target/released");
    let (source, built) = (folder.join("source"), folder.join("build/debug/vaultyard"));
    if built.is_file() {
        return Ok(());
    }
    std::fs::create_dir_all(&source).map_err(|error| shell::fault(&source, &error))?;
    let archive = folder.join("source.tar");
    let mut git = Command::new("git");
    git.current_dir(shell::root()).args(["archive", "--output"]).arg(&archive).arg(COMMIT);
    shell::run(&mut git)?;
    shell::run(Command::new("tar").arg("-xf").arg(&archive).arg("-C").arg(&source))?;
    let words = ["build", "--package", "vaultyard-cli", "--features", "fault-injection"];
    shell::run(cargo(&folder).args(words))
}

/// Builds and pushes its image with its own xtask, and records the reference in the test cluster's registry.
pub(crate) fn image() -> Result<(), String> {
    binary()?;
    let target = shell::root().join("target");
    let folder = target.join("released");
    let own = folder.join("source/target");
    for shared in ["test-cluster", "test-parts"] {
        shell::link(&target.join(shared), &own.join(shared))?;
    }
    let mut make = cargo(&folder);
    make.args(["xtask", "cluster", "images", "--fault-injection"]);
    let said = String::from_utf8_lossy(&shell::output(&mut make)?).into_owned();
    let reference = said.lines().find_map(|line| line.strip_prefix("vaultyard "));
    shell::write(
        &folder.join("image"),
        reference.ok_or_else(|| format!("no image was built: {said}"))?,
    )
}

/// Returns a cargo command for its sources. Its xtask inherits the variables, so the image reuses the binary's crates.
fn cargo(folder: &Path) -> Command {
    let mut cargo = builds::cargo();
    cargo.current_dir(folder.join("source")).env("CARGO_TARGET_DIR", folder.join("build"));
    cargo.env("CARGO_PROFILE_DEV_DEBUG", "false");
    cargo
}
