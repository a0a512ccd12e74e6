//! `vaultyard completions`, and the manual pages

use std::path::Path;
use std::process::ExitCode;

use clap_complete::Shell;
use vaultyard_runtime::failure::{Failure, cannot};

use crate::{arguments, output};

pub(super) fn run(shell: Shell) -> Result<ExitCode, Failure> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut arguments::description(), "vaultyard", &mut script);
    output::data(String::from_utf8_lossy(&script).trim_end())?;
    Ok(ExitCode::SUCCESS)
}

/// Writes one manual page per command, from the same definition as its help.
pub(super) fn manual_pages(folder: &Path) -> Result<ExitCode, Failure> {
    std::fs::create_dir_all(folder).map_err(cannot("create", folder))?;
    clap_mangen::generate_to(arguments::description(), folder).map_err(cannot("write", folder))?;
    Ok(ExitCode::SUCCESS)
}
