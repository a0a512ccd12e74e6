//! `status --watch`: a live view on a terminal, and otherwise one document per change.

#[cfg(test)]
mod tests;

use std::io::{ErrorKind, IsTerminal, Write};
use std::process::ExitCode;

use vaultyard_admin::ClusterAdmin;
use vaultyard_api::Status;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::system::SystemClock;
use vaultyard_terminal::PAUSE;

use jiff::Timestamp;
use vaultyard_model::port::clock::Clock;

use crate::arguments::Format;
use crate::output;

/// Watches the status: on a terminal until the user quits, otherwise until a request fails or the pipe is closed.
pub(crate) async fn run(admin: &dyn ClusterAdmin, format: Format) -> Result<ExitCode, Failure> {
    if format == Format::Table && can_draw() {
        vaultyard_terminal::show(|| admin.status()).await
    } else {
        documents(admin, format).await
    }
}

/// Returns whether standard output is a terminal that supports the live view.
fn can_draw() -> bool {
    let dumb = std::env::var_os("TERM").is_some_and(|terminal| terminal == "dumb");
    std::io::stdout().is_terminal() && !dumb
}

async fn documents(admin: &dyn ClusterAdmin, format: Format) -> Result<ExitCode, Failure> {
    let mut last = None;
    loop {
        let status = admin.status().await?;
        let substance = substance(&status);
        if last.as_ref() != Some(&substance) {
            let text = document(format, &status, SystemClock.now())?;
            match std::io::stdout().lock().write_all(text.as_bytes()) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => {
                    return Ok(ExitCode::SUCCESS);
                }
                written => written.map_err(cannot("write to", "standard output"))?,
            }
            last = Some(substance);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Returns the status without the last-success times, which change even when nothing happens.
fn substance(status: &Status) -> Status {
    let mut status = status.clone();
    for controller in &mut status.controllers {
        controller.last_success = None;
    }
    status
}

/// Formats one status of a stream: JSON on one line, or YAML after a separator.
fn document(format: Format, status: &Status, now: Timestamp) -> Result<String, Failure> {
    Ok(match format {
        Format::Table => output::status::show(status, now) + "\n",
        Format::Json => serde_json::to_string(status).map_err(failed)? + "\n",
        Format::Yaml => {
            let text = serde_saphyr::to_string(status).map_err(failed)?;
            format!("---\n{}\n", text.trim_end())
        }
    })
}
