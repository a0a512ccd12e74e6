//! Builds the first release, whose clusters every later release must be able to take over.

use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Command;

use crate::shell;

const COMMIT: &str = "6dde5c0";

/// Builds its binary from git history.
pub(crate) fn binary() -> Result<PathBuf, String> {
    let folder = shell::root().join("target/released");
    let (source, built) = (folder.join("source"), folder.join("build/debug/vaultyard"));
    if built.is_file() {
        return Ok(built);
    }
    std::fs::create_dir_all(&source).map_err(|error| shell::fault(&source, &error))?;
    let archive = folder.join("source.tar");
    let mut git = Command::new("git");
    git.current_dir(shell::root()).args(["archive", "--output"]).arg(&archive).arg(COMMIT);
    shell::run(&mut git)?;
    shell::run(Command::new("tar").arg("-xf").arg(&archive).arg("-C").arg(&source))?;
    let mut build = shell::cargo();
    build.current_dir(&source).args(["build", "--bin", "vaultyard", "--target-dir"]);
    shell::run(build.arg(folder.join("build")))?;
    Ok(built)
}

/// Builds and pushes its image with its own xtask, and returns the reference in the test cluster's registry.
pub(crate) fn image() -> Result<String, String> {
    binary()?;
    let target = shell::root().join("target");
    let folder = target.join("released");
    let source = folder.join("source");
    let own = source.join("target");
    std::fs::create_dir_all(&own).map_err(|error| shell::fault(&own, &error))?;
    for shared in ["test-cluster", "test-parts"] {
        let link = own.join(shared);
        shell::remove(&link)?;
        symlink(target.join(shared), &link).map_err(|error| shell::fault(&link, &error))?;
    }
    let mut make = shell::cargo();
    make.current_dir(&source).args(["run", "--quiet", "--package", "xtask", "--target-dir"]);
    make.arg(folder.join("build")).args(["--", "cluster", "images", "--fault-injection"]);
    let said = String::from_utf8_lossy(&shell::output(&mut make)?).into_owned();
    let reference = said.lines().find_map(|line| line.strip_prefix("vaultyard "));
    reference.map(str::to_owned).ok_or_else(|| format!("no image was built: {said}"))
}
