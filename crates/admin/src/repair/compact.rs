//! Shrinks the raft files, which never return free space, by rebuilding one server at a time from the leader.

use crate::guard::perform;
use vaultyard_api::{Server, Status};
use vaultyard_model::bytes::Rounded;
use vaultyard_plan::compaction::Compaction;
use vaultyard_plan::operation::Operation;
use vaultyard_plan::repair::RepairStep;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

use super::{ServerAdmin, Unfinished, current_status, require_raft, step, until};
use crate::Result;

/// The smallest cluster that has quorum while one server is rebuilt.
const LEAST_SERVERS: usize = 3;

/// A description of a compaction, for confirmation.
pub struct CompactionPlan {
    /// The cluster's name.
    pub cluster: String,
    /// Describes the steps and the risk.
    pub warning: String,
    progress: Compaction,
}

/// Describes the compaction, or the rest of an interrupted one.
pub async fn plan(admin: &dyn ServerAdmin) -> Result<CompactionPlan> {
    admin.permit(Operation::Compact).await?;
    require_raft(admin, "compact").await?;
    let status = current_status(admin).await?;
    let refuse = |why: String, hint| {
        Failure::text(Kind::Refused, format!("cannot compact: {why}")).hint(hint)
    };
    let count = status.servers.len();
    if count < LEAST_SERVERS {
        let why =
            format!("it requires at least {LEAST_SERVERS} servers, and the cluster has {count}");
        return Err(refuse(why, "raise spec.servers.replicas and run `vaultyard apply`"));
    }
    let (progress, verb) = match Unfinished::read(admin).await? {
        Some(Unfinished::Compact(progress)) => (progress, "resumes the compaction of"),
        _ if is_healthy(&status) => (Compaction::default(), "compacts"),
        _ => {
            let why = format!("the cluster is {}: {}", status.phase, status.reason);
            return Err(refuse(why, "all servers must be healthy; nothing was changed"));
        }
    };
    let warning = format!(
        "This {verb} the cluster \"{}\". Each of its {count} servers in turn deletes its data and receives a compact \
         copy from the leader. The leader changes twice, while the proxies hold requests. No data is lost, but the \
         cluster tolerates one failure fewer meanwhile.{}",
        status.name,
        sizes(&status).map(|sizes| format!("\nStorage: {sizes}.")).unwrap_or_default()
    );
    Ok(CompactionPlan { cluster: status.name, warning, progress })
}

/// Describes the storage of the servers that have been measured.
fn sizes(status: &Status) -> Option<String> {
    let size = |server: &Server| {
        let storage = server.storage?;
        let (size, reclaimable) =
            (Rounded(storage.size_bytes?), Rounded(storage.reclaimable_bytes?));
        Some(format!("{} has {size}, of which {reclaimable} is reclaimable", server.name))
    };
    let sizes: Vec<_> = status.servers.iter().filter_map(size).collect();
    (!sizes.is_empty()).then(|| sizes.join("; "))
}

fn is_healthy(status: &Status) -> bool {
    status.is_ready() && status.under_way().is_none()
}

/// Performs the compaction.
pub async fn run(admin: &dyn ServerAdmin, plan: CompactionPlan, progress: &Progress) -> Result<()> {
    perform(admin, Operation::Compact, compact(admin, plan, progress)).await
}

async fn compact(admin: &dyn ServerAdmin, plan: CompactionPlan, progress: &Progress) -> Result<()> {
    let mut compaction = plan.progress;
    Unfinished::Compact(compaction.clone()).write(admin).await?;
    let mut status = until(admin, progress, is_healthy).await?;
    loop {
        let servers: Vec<_> = status.servers.iter().map(|server| server.name.as_str()).collect();
        let next = status.leader().and_then(|leader| compaction.next(&servers, leader));
        let Some((next, server)) = next.map(|(step, server)| (step, server.to_owned())) else {
            break;
        };
        step(admin, next, &server, progress).await?;
        compaction.record(next, &server);
        Unfinished::Compact(compaction.clone()).write(admin).await?;
        status = until(admin, progress, is_healthy).await?;
        progress.done(match next {
            RepairStep::TrimLog => format!("trimmed the raft log of {server}"),
            RepairStep::HandOver => {
                format!("{server} has handed over to {}", status.leader().unwrap_or_default())
            }
            _ => format!("rebuilt {server}"),
        });
    }
    admin.set_journal(None).await?;
    progress.say(format!("{} is compacted", plan.cluster));
    Ok(())
}
