//! Performs a [`RepairStep`] in the process that manages the server: `up`, or the pod's unsealer.

mod files;

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tracing::warn;
use vaultyard_engine::watcher::Looks;
use vaultyard_model::{ServerName, Version};
use vaultyard_plan::repair::RepairStep;

pub use self::files::{COPY, RaftFiles, set_aside};
use crate::failure::{Failure, Kind};

/// How long a step in a serving cluster waits for the other servers, which may still be catching up.
const OTHERS_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Checks the step's precondition against a fresh observation, and logs the step.
pub async fn admit(
    step: RepairStep,
    server: &ServerName,
    version: &Version,
    looks: &Looks,
) -> Result<(), Failure> {
    let deadline = Instant::now() + OTHERS_TIMEOUT;
    loop {
        let seen = timeout(OTHERS_TIMEOUT, looks.fresh()).await.ok().flatten();
        let seen = seen.ok_or_else(|| "the servers cannot be observed".to_owned());
        match seen.and_then(|seen| step.check(server, &seen, version)) {
            Ok(()) => {
                warn!(%server, step = step.name(), "performing a step that an operator requested");
                return Ok(());
            }
            Err(_) if step.needs_leader() && Instant::now() < deadline => {
                sleep(POLL_INTERVAL).await
            }
            Err(why) => {
                let what = format!("cannot perform the step {} on {server}: {why}", step.name());
                return Err(Failure::text(Kind::Refused, what));
            }
        }
    }
}
