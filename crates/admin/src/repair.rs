//! Operations on the servers' data: [`recover`], [`replace`] and [`compact`].
//!
//! Each is a sequence of repeatable steps, chosen from the status, so running a command again resumes it. The process
//! that manages a server performs a step, after it has checked again that the step is safe.

pub mod compact;
pub mod recover;
pub mod replace;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use vaultyard_api::{Phase, Status};
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::compaction::Compaction;
use vaultyard_plan::operation::Operation;
use vaultyard_plan::repair::RepairStep;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::faults;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;

use crate::guard::perform;
use crate::{Guarded, Result, wait};

/// How long one server may take to rejoin, which includes provisioning a volume and receiving all data.
const REJOIN_TIMEOUT: Duration = Duration::from_mins(15);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The age at which the journal of an interrupted command is ignored.
const JOURNAL_LIFETIME: SignedDuration = SignedDuration::from_hours(24);

/// The steps on a cluster's servers. Those that change the cluster enforce the protection of a pipeline's environment.
#[async_trait(?Send)]
pub trait ServerAdmin: Guarded {
    /// Returns the status.
    async fn observe_servers(&self) -> Result<Status>;

    /// Returns whether the servers store their data in raft.
    async fn uses_raft(&self) -> Result<bool>;

    /// Performs a step. The next status reflects it.
    async fn perform(&self, step: RepairStep, server: &str, progress: &Progress) -> Result<()>;

    /// Deletes a server's storage, and has the server start with new storage.
    async fn replace_storage(&self, server: &str, progress: &Progress) -> Result<()>;

    /// Prints what an operator has to do about servers that cannot be reached to fence them.
    async fn report_unreachable(&self, _: &Progress) {}

    /// Returns the text of the journal.
    async fn journal(&self) -> Result<Option<String>>;

    /// Replaces or removes the journal.
    async fn set_journal(&self, text: Option<&str>) -> Result<()>;
}

/// The progress of a command, stored with the cluster until the command completes.
#[derive(Serialize, Deserialize)]
struct Journal {
    updated: Timestamp,
    unfinished: Unfinished,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Unfinished {
    Recover,
    Compact(#[serde(with = "StoredCompaction")] Compaction),
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Compaction")]
struct StoredCompaction {
    trimmed: BTreeSet<String>,
    wiped: BTreeSet<String>,
}

impl Unfinished {
    async fn read(admin: &dyn ServerAdmin) -> Result<Option<Self>> {
        let journal =
            admin.journal().await?.and_then(|text| serde_json::from_str::<Journal>(&text).ok());
        let is_recent =
            |it: &Journal| SystemClock.now().duration_since(it.updated) < JOURNAL_LIFETIME;
        Ok(journal.filter(is_recent).map(|journal| journal.unfinished))
    }

    async fn write(self, admin: &dyn ServerAdmin) -> Result<()> {
        let journal = Journal { updated: SystemClock.now(), unfinished: self };
        admin.set_journal(Some(&serde_json::to_string(&journal).map_err(failed)?)).await
    }
}

/// Returns the status, unless it is stale or the cluster is sealed.
async fn current_status(admin: &dyn ServerAdmin) -> Result<Status> {
    let status = wait::unless_sealed(admin.observe_servers().await?)?;
    match status.phase {
        Phase::Unknown => Err(Failure::text(
            Kind::Failed,
            format!("cannot observe the servers: {}", status.reason),
        )),
        _ => Ok(status),
    }
}

/// Deletes the data that recoveries and restores have set aside on each server.
pub async fn delete_copies(admin: &dyn ServerAdmin, progress: &Progress) -> Result<()> {
    let delete = async {
        for server in current_status(admin).await?.servers {
            step(admin, RepairStep::DeleteCopies, &server.name, progress).await?;
            progress.done(format!("deleted any copies on {}", server.name));
        }
        Ok(())
    };
    perform(admin, Operation::DeleteCopies, delete).await
}

/// Refuses a cluster whose data is in a bucket.
async fn require_raft(admin: &dyn ServerAdmin, command: &str) -> Result<()> {
    let what = format!("cannot {command}: the servers store their data in a bucket, not in raft");
    admin.uses_raft().await?.then_some(()).ok_or_else(|| Failure::text(Kind::BadInput, what))
}

/// Performs a step between its two fault points, `repair/STEP/before` and `repair/STEP/after`.
async fn step(
    admin: &dyn ServerAdmin,
    step: RepairStep,
    server: &str,
    progress: &Progress,
) -> Result<()> {
    let performed = admin.perform(step, server, progress);
    faults::around(&*faults::hook(), "repair", step.name(), performed).await.map_err(|failure| {
        match (failure.what_to_do(), step, failure.kind()) {
            (Some(_), ..) => failure,
            (None, RepairStep::Copy, Kind::Failed) => failure.hint(
                "no data was changed; if the disk is full, free up space or pass --without-copy",
            ),
            _ => failure.hint("check `vaultyard status`; it is safe to run the command again"),
        }
    })
}

async fn next_status(admin: &dyn ServerAdmin) -> Result<Status> {
    tokio::time::sleep(POLL_INTERVAL).await;
    wait::unless_sealed(admin.observe_servers().await?)
}

/// Waits for a status that `holds` accepts.
pub(crate) async fn until(
    admin: &dyn ServerAdmin,
    progress: &Progress,
    holds: impl Fn(&Status) -> bool,
) -> Result<Status> {
    let deadline = tokio::time::Instant::now() + REJOIN_TIMEOUT;
    loop {
        let status = next_status(admin).await?;
        if holds(&status) {
            return Ok(status);
        }
        if tokio::time::Instant::now() >= deadline {
            return Err(wait::not_ready(REJOIN_TIMEOUT, &status.reason).hint(
                "run `vaultyard why` to see what each server is waiting for; it is safe to run the command again",
            ));
        }
        // The reason would recommend the command that is running.
        let lost = status.lost_quorum().is_some();
        progress.waiting(if lost { "waiting for a leader" } else { &status.reason });
    }
}
