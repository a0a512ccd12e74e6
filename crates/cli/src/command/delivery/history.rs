//! `vaultyard history`

use std::process::ExitCode;

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Approved, Entry, Event, Log};
use vaultyard_delivery::source::Source;
use vaultyard_model::ClusterName;
use vaultyard_model::port::clock::Clock;
use vaultyard_pipeline::Folder;
use vaultyard_runtime::failure::{Failure, Kind, bad_input};
use vaultyard_runtime::system::SystemClock;

use super::known;
use super::plan::printable;
use crate::arguments::{Common, History, HistoryCommand};
use crate::output;

pub(crate) async fn run(common: &Common, arguments: &History) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common).await?;
    let mut named: Vec<_> = pipeline.environments.iter().map(|it| it.name.clone()).collect();
    let earlier: Vec<_> =
        folder.environments()?.into_iter().filter(|it| !named.contains(it)).collect();
    named.extend(earlier);
    if let Some(name) = &common.environment {
        named.retain(|it| it.as_str() == name);
        if named.is_empty() {
            named.push(folder.environment_named(&pipeline, name)?);
        }
    }
    let named = named.iter();
    if let Some(HistoryCommand::Sign) = arguments.command {
        for name in named {
            let signed = folder.sign(name, SystemClock.now()).await?;
            output::data(format!("{name}: {}", if signed { "signed" } else { "nothing to sign" }))?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    let logs = named.map(|name| Ok((name, folder.log(name)?)));
    let logs: Vec<(&ClusterName, Log)> = logs.collect::<Result<_, Failure>>()?;
    if let Some(HistoryCommand::Verify { expect }) = &arguments.command {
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
        printable(&words(&entry.event)),
    ]
}

fn words(event: &Event) -> String {
    let approved = |all: &[Approved]| {
        let by = all.iter().map(|it| format!("{} ({})", it.principal, it.reason));
        format!("approved by {}", by.collect::<Vec<_>>().join(", "))
    };
    let by =
        |name: &Option<String>| name.as_ref().map(|it| format!(" by {it}")).unwrap_or_default();
    let with = |exception: &bool| {
        if *exception { ", with an exception from freezes and windows" } else { "" }
    };
    match event {
        Event::Proposed(proposal) => format!("proposed{}", origin(&proposal.source)),
        Event::SourceUpdated { source } => format!("seen again{}", origin(source)),
        Event::ApprovalRequested { missing } => format!("approvals requested: {missing}"),
        Event::Accepted { approvals, exception } if approvals.is_empty() => {
            format!("accepted{}", with(exception))
        }
        Event::Accepted { approvals, exception } => approved(approvals) + with(exception),
        Event::Located(identity) => match identity.ids.first() {
            Some(id) => format!("is the cluster {id} in {}", identity.place),
            None => format!("belongs in {}", identity.place),
        },
        Event::Moved(destination) => format!("moved to {}", destination.place),
        Event::Removed { approvals } if approvals.is_empty() => "removed".to_owned(),
        Event::Removed { approvals } => format!("removed, {}", approved(approvals)),
        Event::Unhealthy { reason } => format!("not healthy: {reason}"),
        Event::Restored => "restored".to_owned(),
        Event::Maintenance { approvals, until } => {
            format!("maintenance until {until:.0}, {}", approved(approvals))
        }
        Event::Signed => "existing entries signed".to_owned(),
        Event::Began => "started".to_owned(),
        Event::Applied => "applied".to_owned(),
        Event::Verified { checks: 1 } => "verified by 1 check".to_owned(),
        Event::Verified { checks } => format!("verified by {checks} checks"),
        Event::VerificationFailed { reason } => format!("failed: {reason}"),
        Event::RolledBack { to, reason, by: name, .. } => {
            format!("rolled back to {}{}: {reason}", to.short(), by(name))
        }
        Event::Frozen { reason } => format!("stopped: {reason}"),
        Event::Resumed { reason } => format!("resumed: {reason}"),
        Event::Promoted { reason, by: name, exception } => {
            format!("promoted{}{}: {reason}", by(name), with(exception))
        }
        Event::Rehearsed { .. } => "rehearsed".to_owned(),
        Event::RehearsalFailed { reason } => format!("rehearsal failed: {reason}"),
        Event::Destroyed => "destroyed".to_owned(),
    }
}

fn origin(Source { commit, dirty, authors, shallow, .. }: &Source) -> String {
    let uncommitted = if *dirty { " with uncommitted changes" } else { "" };
    let commit = commit.as_ref().map(|it| format!(" from commit {:.12}{uncommitted}", it.id));
    let authors = Vec::from_iter(authors.iter().map(String::as_str)).join(", ");
    let authors = Some(authors).filter(|it| !it.is_empty()).map(|it| format!(", written by {it}"));
    let shallow = if *shallow { " (shallow history)" } else { "" };
    format!("{}{}{shallow}", commit.unwrap_or_default(), authors.unwrap_or_default())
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
