//! Waits until an assembled cluster is ready.

use std::time::Duration;

use tokio::time::timeout;
use vaultyard_api as api;
use vaultyard_model::observed::Observed;
use vaultyard_model::status::{Phase, Status};
use vaultyard_plan::quorum::DATA_LOST;
use vaultyard_runtime::failure::{Advice, Failure, Kind};
use vaultyard_runtime::milestones::MilestoneTracker;
use vaultyard_runtime::progress::Progress;

use super::assemble::Assembly;
use crate::error::DaemonError;

/// The result of waiting for `Ready`.
pub enum Outcome {
    /// The cluster is ready.
    Ready(Box<Status>),
    /// A stop was requested.
    Stop,
    /// The cluster is not ready, but has a leader and serves clients, so it keeps running.
    Degraded(Failure),
    /// The cluster has lost quorum. It keeps running, because `recover` and `snapshot restore` need the servers.
    QuorumLost(String),
    /// The cluster is sealed, for this reason. This process keeps running, and starts the servers once it is unsealed.
    Sealed(String),
}

/// Returns the outcome of a wait that has failed.
fn not_ready(assembly: &Assembly, failure: Failure) -> Result<Outcome, Failure> {
    let status = assembly.channels.status.borrow().as_ref().map(api::Status::from);
    if let Some(lost) = status.as_ref().and_then(api::Status::lost_quorum) {
        return Ok(Outcome::QuorumLost(lost.message.clone()));
    }
    let seen = assembly.channels.observed.borrow();
    match seen.as_ref().and_then(Observed::leader) {
        Some(_) => Ok(Outcome::Degraded(failure)),
        None => Err(failure),
    }
}

fn late(assembly: &Assembly, within: Duration) -> Failure {
    let status = assembly.channels.status.borrow();
    let reason = status.as_ref().map(|status| status.reason.clone());
    let reason = reason.unwrap_or_else(|| "the servers are starting".to_owned());
    DaemonError::NotReady { within, reason }.into_failure(Kind::NotInTime)
}

/// Shows progress until the cluster is ready, `stop` completes, or the wait times out.
pub async fn until_ready(
    assembly: &mut Assembly,
    progress: &Progress,
    within: Duration,
    stop: impl Future<Output = ()>,
) -> Result<Outcome, Failure> {
    let mut status = assembly.channels.status.subscribe();
    let mut tracker = MilestoneTracker::default();
    let ready = async {
        loop {
            let now = status.borrow_and_update().clone();
            if let Some(now) = now {
                let summary = api::Status::from(&now);
                if summary.seal().is_some() {
                    return Ok(Outcome::Sealed(now.reason));
                }
                for milestone in tracker.news(&summary) {
                    progress.done(milestone);
                }
                progress.waiting(&now.reason);
                match now.phase {
                    Phase::Ready => return Ok(Outcome::Ready(Box::new(now))),
                    Phase::Failed => return Err(DaemonError::GaveUp(now.reason).failed()),
                    _ if summary.lost_quorum().is_some_and(|it| it.reason == DATA_LOST) => {
                        return Ok(Outcome::QuorumLost(now.reason));
                    }
                    _ => {}
                }
            }
            if status.changed().await.is_err() {
                return Err(DaemonError::TaskEnded("the watcher".to_owned()).failed());
            }
        }
    };
    let ready = timeout(within, ready);
    tokio::pin!(ready, stop);
    loop {
        tokio::select! {
            ended = &mut ready => {
                let ended = ended.unwrap_or_else(|_| Err(late(assembly, within)));
                return ended.or_else(|failure| not_ready(assembly, failure));
            }
            resized = assembly.resized() => resized?,
            () = &mut stop => return Ok(Outcome::Stop),
        }
        assembly.hand_over().await?;
    }
}
