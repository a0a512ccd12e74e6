//! Tools installed from Debian packages.

use std::os::unix::process::CommandExt;
use std::process::Command;

use crate::parts::is_root;
use crate::shell;

/// A program of a Debian package.
pub(crate) struct Debian {
    /// A command that succeeds if the tool is installed. Its first word is the tool's name.
    pub(super) probe: &'static [&'static str],
    pub(super) package: &'static str,
    /// What it is for, as the end of a sentence.
    pub(super) purpose: &'static str,
}

impl Debian {
    /// Installs the package unless the tool is present.
    pub(super) fn install(&self) -> Result<(), String> {
        install(std::slice::from_ref(self))
    }

    pub(crate) fn is_there(&self) -> bool {
        let [program, words @ ..] = self.probe else { return false };
        shell::output(Command::new(program).args(words)).is_ok()
    }
}

/// Installs the packages whose tools are missing. Without root, fails with the command to run.
pub(crate) fn install(packages: &[Debian]) -> Result<(), String> {
    let missing: Vec<_> = packages.iter().filter(|it| !it.is_there()).collect();
    let Some(Debian { purpose, .. }) = missing.first() else { return Ok(()) };
    let names: Vec<_> = missing.iter().map(|it| it.package).collect();
    if !can_install() {
        return Err(format!("cannot find {purpose}: sudo apt-get install {}", names.join(" ")));
    }
    eprintln!("installing with apt-get: {}", names.join(" "));
    apt(&["update"])?;
    apt(&[&["install", "--yes", "--no-install-recommends"], &names[..]].concat())?;
    missing.iter().find(|it| !it.is_there()).map_or(Ok(()), |Debian { package, probe, .. }| {
        Err(format!("{package} was installed, but this command fails: {}", probe.join(" ")))
    })
}

/// Returns whether this process can install Debian packages.
pub(crate) fn can_install() -> bool {
    is_root() && apt(&["--version"]).is_ok()
}

/// Runs `apt-get` with these arguments.
pub(super) fn apt(words: &[&str]) -> Result<(), String> {
    let mut command = Command::new("apt-get");
    // An interrupted test run must not leave packages half installed, and the next one waits for them.
    command.process_group(0).args(["-o", "DPkg::Lock::Timeout=300"]).env_remove("TMPDIR");
    command.env("DEBIAN_FRONTEND", "noninteractive").args(["-q", "-q"]).args(words);
    shell::output(&mut command).map(drop)
}
