//! Compares a document with the one that a local cluster currently runs.

use std::path::Path;

use serde_json::json;
use vaultyard_api::Status;
use vaultyard_api::plan::{self as api, LocalPlan, VersionMove};
use vaultyard_daemon::control::client::AskError;
use vaultyard_daemon::program::{self, Program};
use vaultyard_daemon::state::LocalState;
use vaultyard_daemon::{change, plugins, removed, settings};
use vaultyard_delivery::canonical::Digest;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::ConfigurationChange;
use vaultyard_plan::proposal::{Before, Expected, Proposal};
use vaultyard_plan::versions::{self, UpgradePath, Vulnerable};
use vaultyard_runtime::failure::{Failure, failed};

use super::Local;
use crate::{ApplyRequest, Plan, Result};

pub(super) async fn plan(local: &Local, request: &ApplyRequest) -> Result<Plan> {
    let (known, cluster) = (local.known()?, &request.document.cluster);
    let binaries = known.state.paths().binaries();
    let mut proposal = propose(&known, cluster)?;
    let status = local.control()?.status().await;
    if status.is_ok() {
        refuse_removed(&known, cluster).await?;
    }
    let program = program::look(cluster, &binaries).await;
    if let Ok(Program::Here(program)) = &program {
        refuse_unreadable(&known, cluster, program).await?;
    }
    plugins::check(cluster, &binaries).await?;
    proposal.kept = Before::new(cluster, request.snapshot);
    proposal.expected = status.as_ref().ok().map(|status| status.expected(Expected::HERE));

    let changes = describe(&proposal, cluster, status.as_ref().ok());
    let notes = changes.under_way.iter().chain(&changes.notes);
    let notes: String = notes.map(|note| format!("Note: {note}\n")).collect();
    Ok(Plan {
        text: format!("{notes}{proposal}"),
        has_changes: !proposal.is_empty(),
        text_differs: request.document.text != known.document.text,
        rollout_pending: changes.under_way.is_some(),
        changes_version: proposal.version.is_some(),
        // The address may be the only difference between two environments.
        fingerprint: json!({
            "cluster": known.document.cluster.name.as_str(),
            "address": known.layout.proxy.to_string(),
            "document": Digest::compute(known.document.text.as_bytes()),
            "servers": proposal.servers.0,
        }),
        obstacle: status.err().map(not_running).or(program.err().filter(|_| !proposal.is_empty())),
        changes: api::Plan::Local(changes),
    })
}

fn describe(proposal: &Proposal, cluster: &Cluster, status: Option<&Status>) -> LocalPlan {
    let Proposal { version, configuration, servers, expected, .. } = proposal;
    let expected = expected.as_ref().filter(|_| proposal.replaces());
    let vulnerable = versions::vulnerable(cluster.servers.software, &cluster.servers.version);
    LocalPlan {
        version: version.as_ref().map(|(from, to, upgrade_path)| VersionMove {
            from: from.to_string(),
            to: to.to_string(),
            reversible: *upgrade_path == UpgradePath::BothWays,
        }),
        configuration: *configuration != ConfigurationChange::None,
        audit: proposal.audit.clone(),
        replaces: proposal.replaces(),
        order: expected.map(|expected| expected.order.clone()),
        expected_seconds: expected.map(|expected| expected.takes.as_secs()),
        servers: servers.1,
        servers_before: servers.0,
        under_way: status.and_then(Status::under_way).map(|condition| condition.message.clone()),
        notes: vulnerable.iter().map(Vulnerable::to_string).collect(),
    }
}

/// Returns the differences, or an error if they cannot be applied to a running cluster.
pub(super) fn propose(known: &LocalState, cluster: &Cluster) -> Result<Proposal> {
    known.state.refuse_other(&cluster.name).map_err(failed)?;
    Ok(Proposal::between(&known.document.cluster, cluster, change::refuse(known, cluster)?))
}

/// Refuses a version that has removed a feature that the cluster uses.
pub(super) async fn refuse_removed(known: &LocalState, cluster: &Cluster) -> Result<()> {
    removed::refuse(known, &known.document.cluster.servers, &cluster.servers).await
}

/// Refuses settings that the servers could not read.
pub(super) async fn refuse_unreadable(
    known: &LocalState,
    cluster: &Cluster,
    program: &Path,
) -> Result<()> {
    settings::refuse_unreadable(cluster, program, known.state.paths().root()).await.map(drop)
}

pub(super) fn not_running(error: AskError) -> Failure {
    failed(error).hint("run `vaultyard up -f FILE` to start the cluster with this document")
}
