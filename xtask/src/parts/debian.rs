//! Tools installed from Debian packages.

use std::process::Command;

use crate::parts::is_root;
use crate::shell;

/// A program of a Debian package.
pub(super) struct Debian {
    /// A command that succeeds if the tool is installed. Its first word is the tool's name.
    pub(super) probe: &'static [&'static str],
    pub(super) package: &'static str,
    /// What it is for, as the end of a sentence.
    pub(super) purpose: &'static str,
}

impl Debian {
    /// Installs the package unless the tool is present. Without root, fails with the command to run.
    pub(super) fn install(&self) -> Result<(), String> {
        let Self { package, purpose, probe } = self;
        if self.is_there() {
            return Ok(());
        }
        if !is_root() {
            return Err(self.missing());
        }
        eprintln!("installing {package} with apt-get ({purpose})");
        apt(&["update"])
            .and_then(|()| apt(&["install", "--yes", "--no-install-recommends", package]))
            .map_err(|reason| {
                format!(
                    "cannot install {package} ({purpose}) with apt-get. On a system \
                 without apt-get, install the package that provides this command: {}\n{reason}",
                    probe.join(" ")
                )
            })?;
        if self.is_there() {
            Ok(())
        } else {
            Err(format!("{package} was installed, but this command fails: {}", probe.join(" ")))
        }
    }

    /// Returns the message that the package is missing, with the command that installs it.
    pub(super) fn missing(&self) -> String {
        let Self { package, purpose, .. } = self;
        format!("{package} is missing ({purpose}): sudo apt-get install {package}")
    }

    pub(super) fn is_there(&self) -> bool {
        let [program, words @ ..] = self.probe else { return false };
        shell::output(Command::new(program).args(words)).is_ok()
    }
}

/// Returns whether this process can install Debian packages.
pub(crate) fn can_install() -> bool {
    is_root() && apt(&["--version"]).is_ok()
}

/// Runs `apt-get` with these arguments.
pub(super) fn apt(words: &[&str]) -> Result<(), String> {
    let mut command = Command::new("apt-get");
    command.env("DEBIAN_FRONTEND", "noninteractive").args(["-q", "-q"]).args(words);
    shell::output(&mut command).map(drop)
}
