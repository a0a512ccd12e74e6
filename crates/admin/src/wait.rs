//! Waits until a cluster is ready.

use std::collections::BTreeSet;
use std::time::Duration;

use vaultyard_api::Status;
use vaultyard_model::status::Remedy;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

use crate::Result;
use crate::location::no_leader;

/// Reports the statuses that `next` returns until one is `Ready` and passes `is_current`, which sees every status.
///
/// Fails as soon as the cluster is sealed. `next` sets the pace, and returns `None` while there is no status. `hint` is for the timeout.
pub(crate) async fn until_ready(
    (timeout, hint): (Duration, &str),
    progress: &Progress,
    mut next: impl AsyncFnMut() -> Result<Option<Status>>,
    mut is_current: impl AsyncFnMut(&Status) -> Result<bool>,
) -> Result<Status> {
    let mut reason = "there is no status".to_owned();
    let (mut pause, mut notes) = (None, Notes::default());
    let ready = async {
        loop {
            let Some(status) = next().await? else { continue };
            let status = unless_sealed(status)?;
            progress.waiting(&status.reason);
            reason.clone_from(&status.reason);
            if is_current(&status).await? && status.is_ready() {
                return Ok(status);
            }
            notes.report(&status, progress);
            let now = status.pause().map(|pause| pause.message.clone());
            if let Some(now) = now.as_ref().filter(|_| now != pause) {
                progress.warn(format!("Note: {now}"));
            }
            pause = now;
        }
    };
    let ready = tokio::time::timeout(timeout, ready).await;
    ready
        .unwrap_or_else(|_| Err(not_ready(timeout, &reason).hint(pause.as_deref().unwrap_or(hint))))
}

/// Prints once, as a lasting line, each problem that only a person can end.
#[derive(Default)]
pub(crate) struct Notes(BTreeSet<String>);

impl Notes {
    pub(crate) fn report(&mut self, status: &Status, progress: &Progress) {
        for server in &status.servers {
            for reason in server.why.iter().filter(|it| it.starts_with("stuck: ")) {
                if self.0.insert(reason.clone()) {
                    progress.warn(format!("Note: {} is {reason}", server.name));
                }
            }
        }
        // The waiting command is about to change these states, or reports them itself.
        let expected =
            [Remedy::Start, Remedy::Unseal, Remedy::Resume, Remedy::ResumeRollout, Remedy::Compact];
        for condition in &status.conditions {
            let remedy = condition
                .remedy
                .as_ref()
                .filter(|it| expected.iter().all(|other| other.action() != it.action));
            if remedy.is_some_and(|it| self.0.insert(it.command.clone())) {
                progress.warn(format!("Note: {}", condition.message));
            }
        }
    }
}

/// Returns the status, or refuses to wait for a sealed cluster.
pub(crate) fn unless_sealed(status: Status) -> Result<Status> {
    match status.seal() {
        Some(seal) => Err(Failure::text(Kind::Refused, &seal.message)),
        None => Ok(status),
    }
}

/// Returns the leader of a rehearsal's original. A leader change there must not count as a failure of the release.
pub(crate) async fn until_leader(status: impl AsyncFn() -> Result<Status>) -> Result<String> {
    let leader = async {
        loop {
            if let Some(leader) = status().await?.leader() {
                return Ok(leader.to_owned());
            }
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), leader).await.unwrap_or_else(|_| Err(no_leader()))
}

/// Returns the error for a timeout.
pub(crate) fn not_ready(timeout: Duration, reason: &str) -> Failure {
    Failure::text(Kind::NotInTime, format!("not ready within {timeout:?}: {reason}"))
}

/// Refuses to change the shares unless every server is healthy, because an absent server could miss the change.
pub(crate) fn refuse_rekey_unless(is_healthy: bool, status: &Status) -> Result<()> {
    if is_healthy {
        return Ok(());
    }
    let what = format!("the cluster is {}: {}", status.phase, status.reason);
    Err(Failure::text(Kind::Refused, what).hint(
        "all servers must be healthy before the unseal keys can be changed; nothing was changed",
    ))
}
