//! Gives new storage to a server whose data, disk, node or zone is lost. It receives all data from the leader.

use vaultyard_api::{Server, Status};
use vaultyard_model::status::ConditionType;
use vaultyard_plan::operation::Operation;
use vaultyard_plan::repair::RepairStep;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::repair::COPY;

use super::{ServerAdmin, current_status, step, until};
use crate::guard::perform;
use crate::snapshot_admin::deletion_warning;
use crate::{Result, refuse_unknown_server};

/// A description of a replacement, for confirmation.
pub struct ReplacePlan {
    /// The cluster's name.
    pub cluster: String,
    /// Describes what is deleted.
    pub warning: String,
}

/// Describes the replacement of `server`, or refuses it unless the other servers have quorum.
pub async fn plan(admin: &dyn ServerAdmin, server: &str) -> Result<ReplacePlan> {
    admin.permit(Operation::Replace).await?;
    let status = current_status(admin).await?;
    refuse_unless_others_suffice(&status, server)?;
    let storage = match status.target.as_str() {
        "kubernetes" => {
            format!(
                "the volume of {server}, including its audit log and any snapshots or {COPY} on it"
            )
        }
        _ => format!("the data of {server}"),
    };
    let warning = format!(
        "This deletes {storage}. No secret is lost: {server} receives all data of the cluster \"{}\" from the leader.",
        status.name
    );
    let warning = warning + &last_copies(&status, server);
    Ok(ReplacePlan { cluster: status.name, warning })
}

/// Replaces the server's storage, and waits until it has rejoined.
pub async fn run(admin: &dyn ServerAdmin, server: &str, progress: &Progress) -> Result<()> {
    perform(admin, Operation::Replace, replace(admin, server, progress)).await
}

async fn replace(admin: &dyn ServerAdmin, server: &str, progress: &Progress) -> Result<()> {
    let status = current_status(admin).await?;
    refuse_unless_others_suffice(&status, server)?;
    if status.leader() == Some(server) {
        step(admin, RepairStep::HandOver, server, progress).await?;
        let has_successor = |it: &Status| {
            it.leader() != Some(server) && refuse_unless_others_suffice(it, server).is_ok()
        };
        until(admin, progress, has_successor).await?;
        progress.done(format!("{server} has handed over leadership"));
    }
    admin.replace_storage(server, progress).await?;
    let has_joined = |it: &Server| it.name == server && is_voter(it) && it.why.is_empty();
    until(admin, progress, |status| status.servers.iter().any(has_joined)).await?;
    progress.say(format!("{server} has rejoined with new storage"));
    Ok(())
}

/// Names what only the server's volume has. On one machine, these files are kept.
fn last_copies(status: &Status, server: &str) -> String {
    let all = status.snapshots.as_deref().unwrap_or_default();
    let lost = all.iter().filter(|it| it.bucket.is_none() && it.server.as_deref() == Some(server));
    let mut lines = Vec::from_iter(lost.map(|it| deletion_warning(all, &it.name)));
    let audit = status.condition(ConditionType::AuditDelivered).filter(|it| it.needs_attention());
    lines
        .extend(audit.map(|it| {
            format!("Audit entries that are not delivered yet are lost: {}", it.message)
        }));
    lines.iter().filter(|_| status.target == "kubernetes").flat_map(|it| ["\n", it]).collect()
}

fn is_voter(server: &Server) -> bool {
    server.sealed == Some(false) && server.voter == Some(true)
}

fn refuse_unless_others_suffice(status: &Status, server: &str) -> Result<()> {
    let servers = &status.servers;
    let known: Vec<_> = servers.iter().map(|it| it.name.as_str()).collect();
    refuse_unknown_server(&known, Some(server))?;
    let others: Vec<_> = servers.iter().filter(|it| it.name != server && is_voter(it)).collect();
    if others.len() > servers.len() / 2 && status.leader().is_some() {
        return Ok(());
    }
    let what = format!(
        "cannot replace {server}: the other servers must have quorum (other unsealed voters: {} of {} servers)",
        others.len(),
        servers.len()
    );
    let census = status.census();
    let hint = match (status.leader(), census.survivor()) {
        (Some(leader), _) if leader == server => "it is the leader, so its storage works",
        (None, Some(_)) if census.is_lost() => {
            "quorum is lost, and `vaultyard recover` rebuilds it"
        }
        (None, None) if census.is_lost() => {
            "run `vaultyard snapshot restore NAME` to restore the cluster"
        }
        _ => "run `vaultyard why` to see what the others are waiting for",
    };
    Err(Failure::text(Kind::Refused, what).hint(format!("{hint}; nothing was changed")))
}
