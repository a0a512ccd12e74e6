//! The `vaultyard` command line: argument parsing, wiring and output. It is a library so that it is compiled once for
//! all the ways in which the binary is linked.

mod advice;
mod arguments;
mod command;
#[cfg(test)]
mod commands_page;
mod environment;
mod foreign_snapshot;
mod kubernetes;
mod output;
mod plan_file;
mod shell;
mod source;

use std::process::ExitCode;

use vaultyard_runtime::{failure, system};

/// Parses and runs the command line, and converts errors to exit codes.
pub fn run(version: &'static str) -> ExitCode {
    let _ = system::own_program();
    failure::advise_by(advice::of);
    let arguments = arguments::read(version);
    let same = shell::SameCluster::of(&arguments.common, system::variable);
    match command::run(arguments) {
        Ok(code) => code,
        Err(failure) => {
            eprintln!("Error: {}", same.in_text(failure.message()));
            if let Some(hint) = failure.what_to_do() {
                eprintln!("Hint: {}", same.in_text(&hint));
            }
            ExitCode::from(failure.kind() as u8)
        }
    }
}
