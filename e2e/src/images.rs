//! Runs Vaultyard, syft, grype, Trivy and govulncheck on the same images and advisories. Each works offline in a given
//! directory, which holds its database. An image is named by its subdirectory.

pub mod answers;
pub mod sample;

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::home::binary;

/// The directory of OSV advisories from which all databases are built.
pub const ADVISORIES: &str = "advisories";

/// Returns a `vaultyard images` command with these arguments.
pub fn vaultyard(folder: &Path, words: &[&str]) -> Command {
    let mut command = Command::new(binary());
    command.current_dir(folder).arg("images").args(words);
    command.env("XDG_CACHE_HOME", folder.join("cache")).env_remove("VAULTYARD_ADVISORIES");
    command
}

/// Imports the advisories into Vaultyard and into `others` (`grype`, `trivy`).
pub fn import(folder: &Path, others: &[&str]) {
    succeed(&mut vaultyard(folder, &["advisories", "import", ADVISORIES]));
    for name in others {
        let mut writer = Command::new(part("scanner-database/scanner-database"));
        succeed(writer.arg(name).arg(folder.join(ADVISORIES)).arg(folder.join(name)));
    }
}

/// Returns a syft command that prints the packages as JSON.
pub fn syft(folder: &Path, image: &str) -> Command {
    let mut syft = scanner(folder, "syft");
    syft.args(["scan", &format!("oci-dir:{image}"), "--output", "json"]);
    syft.env("SYFT_CHECK_FOR_APP_UPDATE", "false").env("SYFT_GOLANG_USE_PACKAGES_LIB", "false");
    syft
}

/// Returns a grype command that prints the findings as JSON.
pub fn grype(folder: &Path, image: &str) -> Command {
    let mut grype = scanner(folder, "grype");
    grype.args([&format!("oci-dir:{image}"), "--output", "json"]);
    grype.env("GRYPE_DB_CACHE_DIR", folder.join("grype"));
    let off =
        ["GRYPE_CHECK_FOR_APP_UPDATE", "GRYPE_DB_AUTO_UPDATE", "GRYPE_EXTERNAL_SOURCES_ENABLE"];
    grype.envs(off.map(|name| (name, "false")));
    grype
}

/// Returns a Trivy command that prints packages and findings as JSON.
pub fn trivy(folder: &Path, image: &str) -> Command {
    let mut trivy = scanner(folder, "trivy");
    trivy.args(["image", "--input", image, "--format", "json", "--list-all-pkgs"]);
    trivy.args(["--scanners", "vuln", "--cache-dir", "trivy", "--offline-scan"]);
    trivy.args(["--skip-db-update", "--skip-java-db-update", "--skip-check-update"]);
    trivy.args(["--skip-vex-repo-update", "--skip-version-check", "--disable-telemetry"]);
    trivy
}

/// Returns a govulncheck command that prints the findings for one binary as a JSON stream.
pub fn govulncheck(folder: &Path, program: &Path) -> Command {
    let mut command = alone(folder, "govulncheck/govulncheck");
    // Through a symlink, govulncheck silently finds no advisories.
    command.arg(format!("-db=file://{}", part("go-advisories").canonicalize().unwrap().display()));
    command.args(["-mode=binary", "-format=json"]).arg(program);
    command
}

fn scanner(folder: &Path, name: &str) -> Command {
    alone(folder, &format!("scanners/bin/{name}"))
}

/// Returns a command that does not inherit the user's settings.
fn alone(folder: &Path, program: &str) -> Command {
    let mut command = Command::new(part(program));
    command.current_dir(folder).env_clear().env("HOME", folder).env("TMPDIR", folder);
    command
}

/// Returns the path of a test part.
///
/// # Panics
/// When it is not there.
pub fn part(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/test-parts").join(name);
    assert!(path.exists(), "{name} is missing: run `cargo xtask soak --images`");
    path
}

/// Runs the command and returns its standard output.
///
/// # Panics
/// When it fails.
pub fn succeed(command: &mut Command) -> Vec<u8> {
    let done = command.output().unwrap();
    assert!(done.status.success(), "{command:?}: {}", String::from_utf8_lossy(&done.stderr));
    done.stdout
}
