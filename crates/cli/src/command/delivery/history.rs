//! `vaultyard history`

use std::process::ExitCode;

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Approved, Entry, Event, Log};
use vaultyard_model::ClusterName;
use vaultyard_model::port::clock::Clock;
use vaultyard_pipeline::{Folder, environment_of};
use vaultyard_runtime::failure::{Failure, Kind, bad_input};
use vaultyard_runtime::system::SystemClock;

use super::known;
use crate::arguments::{Common, History, HistoryCommand};
use crate::output;

pub(crate) async fn run(common: &Common, arguments: &History) -> Result<ExitCode, Failure> {
    let of = match &arguments.command {
        Some(HistoryCommand::Verify { logs, .. } | HistoryCommand::Sign(logs)) => logs,
        None => &arguments.logs,
    };
    let (pipeline, folder) = known(common, &of.pipeline).await?;
    let all = || pipeline.environments.iter().map(|it| &it.name).collect();
    let named = of.environment.as_deref().map(|name| environment_of(&pipeline, name));
    let named: Vec<&ClusterName> = named.transpose()?.map_or_else(all, |name| vec![name]);
    if let Some(HistoryCommand::Sign(_)) = arguments.command {
        for name in named {
            let signed = folder.sign(name, SystemClock.now()).await?;
            output::data(format!("{name}: {}", if signed { "signed" } else { "nothing to sign" }))?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    let logs = named.into_iter().map(|name| Ok((name, folder.history(name)?)));
    let logs: Vec<(&ClusterName, Log)> = logs.collect::<Result<_, Failure>>()?;
    if let Some(HistoryCommand::Verify { expect, .. }) = &arguments.command {
        return verify(&folder, &logs, expect.as_deref());
    }
    let mut entries: Vec<&Entry> = logs.iter().flat_map(|(_, log)| log.entries()).collect();
    entries.sort_by_key(|entry| entry.at);
    output::print(arguments.output.output, &entries, |entries| {
        output::table(
            &["TIME", "ENVIRONMENT", "RELEASE", "EVENT"],
            entries.iter().map(row).collect(),
        )
    })?;
    Ok(ExitCode::SUCCESS)
}

fn row(entry: &&Entry) -> Vec<String> {
    let release = entry.release.as_ref().map(|it| it.short().to_owned());
    vec![
        entry.at.strftime("%Y-%m-%d %H:%M:%S").to_string(),
        entry.environment.clone(),
        output::or_dash(release.as_ref()),
        words(&entry.event),
    ]
}

fn words(event: &Event) -> String {
    let approved = |all: &[Approved]| {
        let by = all.iter().map(|it| format!("{} ({})", it.principal, it.reason));
        format!("approved by {}", by.collect::<Vec<_>>().join(", "))
    };
    match event {
        Event::Accepted { approvals } if approvals.is_empty() => "accepted".to_owned(),
        Event::Accepted { approvals } => approved(approvals),
        Event::Maintenance { approvals, until } => {
            format!("maintenance until {until:.0}, {}", approved(approvals))
        }
        Event::Signed => "existing entries signed".to_owned(),
        Event::Began => "started".to_owned(),
        Event::Applied => "applied".to_owned(),
        Event::Verified { checks: 1 } => "verified by 1 check".to_owned(),
        Event::Verified { checks } => format!("verified by {checks} checks"),
        Event::VerificationFailed { reason } => format!("failed: {reason}"),
        Event::RolledBack { to, reason } => format!("rolled back to {}: {reason}", to.short()),
        Event::Frozen { reason } => format!("stopped: {reason}"),
        Event::Resumed { reason } => format!("resumed: {reason}"),
        Event::Promoted { reason } => format!("promoted: {reason}"),
        Event::Rehearsed => "rehearsed".to_owned(),
        Event::RehearsalFailed { reason } => format!("rehearsal failed: {reason}"),
        Event::Destroyed => "destroyed".to_owned(),
    }
}

/// Checks the expected head and prints the heads. The hash chains were verified when the logs were read.
fn verify(
    folder: &Folder,
    logs: &[(&ClusterName, Log)],
    expect: Option<&str>,
) -> Result<ExitCode, Failure> {
    if let (Some(expect), [(name, log)]) = (expect, logs) {
        let head: Digest = expect.parse().map_err(bad_input)?;
        if !log.holds(&head) {
            let what =
                format!("the log of {name} has no entry {head}: it was truncated or rewritten");
            return Err(Failure::text(Kind::Failed, what));
        }
    }
    let row = |(name, log): &(&ClusterName, Log)| {
        let head = log.head().map(|head| head.to_string());
        let signer = output::or_dash(folder.signer(name, log).ok().flatten());
        vec![
            name.to_string(),
            log.entries().len().to_string(),
            signer,
            output::or_dash(head.as_ref()),
        ]
    };
    let table = output::table(
        &["ENVIRONMENT", "ENTRIES", "SIGNED BY", "HEAD"],
        logs.iter().map(row).collect(),
    );
    output::data(table)?;
    Ok(ExitCode::SUCCESS)
}
