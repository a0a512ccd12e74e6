//! The `vaultyard` command line: argument parsing, wiring and output. It is a library so that it is compiled once for
//! all the ways in which the binary is linked.

mod arguments;
mod command;
#[cfg(test)]
mod commands_page;
mod environment;
mod foreign_snapshot;
mod output;
mod shell;
mod target;

use std::process::ExitCode;

use vaultyard_runtime::system;

/// Parses and runs the command line, and converts errors to exit codes.
pub fn run(version: &'static str) -> ExitCode {
    let _ = system::own_program();
    let arguments = arguments::read(version);
    let same = shell::SameCluster::new(&arguments.common, system::variable);
    let in_background = match &arguments.command {
        arguments::Command::Up(up) => up.in_background,
        arguments::Command::Restart { check } => *check,
        _ => false,
    };
    match command::run(arguments) {
        Ok(code) => code,
        // The process that started this one reports the failure.
        Err(failure) if in_background => {
            serde_json::to_writer(std::io::stdout(), &vaultyard_api::Refusal::from(&failure)).ok();
            ExitCode::from(failure.kind() as u8)
        }
        Err(failure) => {
            eprintln!("Error: {}", same.in_text(failure.message()));
            if let Some(hint) = failure.what_to_do() {
                eprintln!("Hint: {}", same.in_text(&hint));
            }
            ExitCode::from(failure.kind() as u8)
        }
    }
}
