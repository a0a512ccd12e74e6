//! Records an operator's action that needs no approval, or that lifts such an action.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;

use jiff::Timestamp;
use serde_json::json;
use vaultyard_daemon::state;
use vaultyard_durable as durable;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{bad_input, cannot, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::event::{Recorder, Severity};
use vaultyard_target_local::StateDirectory;

use crate::kubernetes::Kubernetes;
use crate::kubernetes::install::MANAGER;
use crate::{Location, Result};

/// Records that the operator `by` ran `vaultyard COMMAND`: in `vaultyard.log` on one machine, and as an event with the
/// reason `OperatorAction` on Kubernetes. A failure is only a warning, because it must not block an emergency command.
pub async fn record_action(location: &Location, by: &str, command: &str, progress: &Progress) {
    let now = SystemClock.now();
    let message = format!("{by} ran `vaultyard {command}` at {now:.0}");
    if let Err(failure) = write(location, &message, now).await {
        progress.warn(format!("Warning: cannot record this action: {}", failure.message()));
    }
}

async fn write(location: &Location, message: &str, now: Timestamp) -> Result<()> {
    match location {
        Location::Local(directory) => {
            let state = StateDirectory::open(&state::folder(directory.as_deref())?);
            let file = state.map_err(bad_input)?.paths().log();
            // The format of the lines that `up` appends.
            let line = json!({
                "timestamp": now, "level": "WARN", "fields": {"message": message}, "target": module_path!(),
            });
            let log =
                OpenOptions::new().append(true).create(true).mode(durable::PRIVATE).open(&file);
            let written = log.and_then(|mut log| log.write_all(format!("{line}\n").as_bytes()));
            written.map_err(cannot("write", &file))
        }
        Location::Kubernetes(at) => {
            let kubernetes = Kubernetes::new(at.clone());
            let cluster = kubernetes.cluster().await?;
            let name = format!("{}-action-{}", cluster.names.cluster(), now.as_microsecond());
            let events =
                Recorder::new(cluster.api.clone(), MANAGER, &cluster.read().await?, vec![name]);
            events
                .try_publish(Severity::Warning, "OperatorAction", message, now)
                .await
                .map_err(failed)
        }
    }
}
