//! The binaries in images. A scratch image has no libraries, so each must be static or come with its own.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::architecture::Architecture;
use crate::shell::{self, fault};
use crate::{builds, release};

/// Builds the binary for an image and returns its path: the release binary, or a faster build with fault injection.
pub(crate) fn vaultyard(with_faults: bool) -> Result<PathBuf, String> {
    let (mut build, kind) = match with_faults {
        true => (builds::cargo(), ["--features", "fault-injection"].as_slice()),
        false => (shell::cargo(), ["--release"].as_slice()),
    };
    if !with_faults {
        build.env("VAULTYARD_VERSION", release::version());
    }
    build.args(["rustc", "--package", "vaultyard-cli", "--bin", "vaultyard"]).args(kind);
    build.args(["--message-format", "json-render-diagnostics"]);
    // These flags apply only to the final link. Libraries, build scripts and procedural macros are shared with other
    // builds.
    build.args(["--", "-C", "target-feature=+crt-static", "-C"]);
    // Without symbols the test image is a third smaller, and every node verifies and unpacks it.
    build.arg(if with_faults { "strip=symbols" } else { "strip=debuginfo" });
    // Diagnostics go to the terminal; the JSON output would not help in an error.
    let done = build.stderr(Stdio::inherit()).output();
    let done = done.map_err(|error| format!("cannot start cargo: {error}"))?;
    if !done.status.success() {
        return Err("cannot build vaultyard for an image: see cargo's output".to_owned());
    }
    let built =
        builds::executable(&done.stdout).ok_or("cargo reported no executable for vaultyard")?;
    demand_static(&built)?;
    release::crates::note(&built, Architecture::own()?)
}

/// Builds `pause` into `folder` and returns its path.
pub(super) fn pause(folder: &Path) -> Result<PathBuf, String> {
    let built = folder.join("pause");
    std::fs::create_dir_all(folder).map_err(|error| fault(folder, &error))?;
    let mut compiler = Command::new("cc");
    compiler.args(["-static", "-Os", "-s", "-Wall", "-Werror", "-o"]).arg(&built);
    shell::output(compiler.arg(shell::root().join("xtask/src/image/pause.c")))?;
    demand_static(&built)?;
    Ok(built)
}

/// Fails if a binary is dynamically linked.
pub(super) fn demand_static(program: &Path) -> Result<(), String> {
    // ldd can fail on a static binary, so its output is checked instead of its status.
    let asked = Command::new("ldd").arg(program).env("LC_ALL", "C").output();
    let asked = asked.map_err(|error| format!("cannot start ldd: {error}"))?;
    let said = String::from_utf8_lossy(&[asked.stdout, asked.stderr].concat()).into_owned();
    if is_static(&said) {
        return Ok(());
    }
    Err(format!(
        "{} is not static, and a scratch image has no libraries: build it for static \
         linking. ldd says:\n{said}",
        program.display()
    ))
}

/// The library directory in an image, without leading or trailing slash.
pub(super) const LIBRARIES: &str = "lib/own";

/// A shared library or the dynamic loader.
#[derive(Debug, PartialEq)]
pub(super) struct Library {
    /// On this machine.
    pub(super) file: PathBuf,
    /// In the image, without a slash at the beginning.
    pub(super) place: String,
}

/// Returns the libraries of a dynamic binary, from its unpacked packages and from the host.
pub(super) fn libraries(program: &Path, packages: &Path) -> Result<Vec<Library>, String> {
    let triplet = format!("{}-linux-gnu", std::env::consts::ARCH);
    let folders = ["usr/lib", "lib"].map(|it| packages.join(it).join(&triplet));
    let folders = folders.map(|folder| folder.display().to_string()).join(":");
    let mut ldd = Command::new("ldd");
    let said = shell::output(ldd.arg(program).env("LC_ALL", "C").env("LD_LIBRARY_PATH", folders))?;
    libraries_in(&String::from_utf8_lossy(&said))
        .map_err(|library| format!("{}: {library} is not found", program.display()))
}

/// The libraries that `ldd` names, or the first that it does not find.
fn libraries_in(said: &str) -> Result<Vec<Library>, String> {
    let mut all = Vec::new();
    for line in said.lines() {
        let line = line.trim();
        let path = |text: &str| text.split_whitespace().next().unwrap_or_default().to_owned();
        match line.split_once(" => ") {
            Some((name, "not found")) => return Err(name.to_owned()),
            Some((name, file)) => {
                all.push(Library { file: path(file).into(), place: format!("{LIBRARIES}/{name}") })
            }
            // The binary refers to the dynamic loader by absolute path.
            None if line.starts_with('/') => all.push(Library {
                file: path(line).into(),
                place: path(line).trim_start_matches('/').to_owned(),
            }),
            // The vDSO.
            None => {}
        }
    }
    Ok(all)
}

/// Returns whether `ldd`'s output means that the binary is static.
fn is_static(said: &str) -> bool {
    ["statically linked", "not a dynamic executable"].contains(&said.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_static_only_if_ldd_finds_nothing_to_load() {
        assert!(is_static("\tstatically linked\n"));
        assert!(is_static("\tnot a dynamic executable\n"));
        assert!(!is_static("\tlibc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f)\n"));
        assert!(!is_static("ldd: ./gone: No such file or directory\n"));
    }

    #[test]
    fn libraries_keep_the_names_by_which_they_are_looked_for() {
        let said = "\tlinux-vdso.so.1 (0x1)\n\tlibz.so.1 => /usr/lib/libz.so.1 (0x2)\n\
                    \t/lib64/ld-linux-x86-64.so.2 (0x3)\n";
        let library =
            |file: &str, place: &str| Library { file: file.into(), place: place.to_owned() };
        let expected = [
            library("/usr/lib/libz.so.1", "lib/own/libz.so.1"),
            library("/lib64/ld-linux-x86-64.so.2", "lib64/ld-linux-x86-64.so.2"),
        ];
        assert_eq!(libraries_in(said).unwrap(), expected);
        let missing = libraries_in("\tlibpcre2-8.so.0 => not found\n");
        assert_eq!(missing, Err("libpcre2-8.so.0".to_owned()));
    }
}
