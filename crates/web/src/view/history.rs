//! The release log, newest first, with the result of verifying it.

use std::cmp::Reverse;

use askama::Template;
use vaultyard_delivery::log::{Entry, Event};
use vaultyard_pipeline::{PipelineState, VerifiedLog};

use super::parts::{Badge, Link, Tone, utc};
use super::{Body, Context, Selection, empty};

/// The number of entries on one page.
const PAGE: usize = 100;

#[derive(Template)]
#[template(path = "history.html")]
struct HistoryPage {
    summary: Badge,
    /// Whether any log is not known to be intact.
    has_doubt: bool,
    logs: Vec<LogRow>,
    tabs: Vec<Link>,
    entries: Vec<EntryRow>,
    range: String,
    pages: Vec<Link>,
}

struct LogRow {
    name: String,
    result: Badge,
    entries: usize,
    signer: String,
    head: String,
}

struct EntryRow {
    time: String,
    environment: String,
    release: Option<String>,
    tone: Tone,
    text: String,
}

pub(super) fn page(
    context: &Context<'_>,
    state: &PipelineState,
    selection: &Selection,
) -> askama::Result<Body> {
    if state.logs.is_empty() {
        return empty(
            context,
            "No history yet",
            "Run `vaultyard deliver` to create the first release.",
        );
    }
    let only = selection.environment.as_deref();
    let shown = state.logs.iter().filter(|(name, _)| only.is_none_or(|only| only == name.as_str()));
    let mut entries = Vec::from_iter(shown.flat_map(|(_, it)| it.log.entries()));
    entries.sort_by_key(|entry| Reverse((entry.at, entry.sequence)));
    let (total, skip) = (entries.len(), selection.skip.min(entries.len()));
    let link = |label: &str, environment: Option<&str>, skip: usize, is_current| {
        let environment = environment.map(|it| format!("&environment={it}")).unwrap_or_default();
        Link {
            label: label.to_owned(),
            to: format!("/history?skip={skip}{environment}"),
            is_current,
        }
    };
    let names = state.logs.keys().map(|name| Some(name.as_str()));
    let tabs = [None]
        .into_iter()
        .chain(names)
        .map(|name| link(name.unwrap_or("All"), name, 0, name == only));
    let pages = [
        ("Newer", skip.saturating_sub(PAGE), skip > 0),
        ("Older", skip + PAGE, skip + PAGE < total),
    ];
    let logs =
        Vec::from_iter(state.logs.iter().map(|(name, log)| log_row(context, name.as_str(), log)));
    let worst = logs
        .iter()
        .map(|it| &it.result)
        .min_by_key(|it| it.tone)
        .filter(|it| it.tone != Tone::Good);
    let signed = state.logs.values().all(|it| it.signer.is_some());
    let intact = if signed {
        "Hash chains and signatures verified"
    } else {
        "Hash chains verified; the logs are not signed"
    };
    let page = HistoryPage {
        summary: worst.cloned().unwrap_or_else(|| Tone::Good.badge(intact)),
        has_doubt: worst.is_some(),
        tabs: tabs.collect(),
        entries: entries[skip..].iter().take(PAGE).map(|entry| entry_row(context, entry)).collect(),
        range: format!("{} to {} of {total}", total.min(skip + 1), total.min(skip + PAGE)),
        pages: pages
            .into_iter()
            .filter(|it| it.2)
            .map(|(label, skip, _)| link(label, only, skip, false))
            .collect(),
        logs,
    };
    Body::new("History", context.pipeline_read(), &page)
}

fn log_row(
    context: &Context<'_>,
    name: &str,
    VerifiedLog { log, signer, lost_head }: &VerifiedLog,
) -> LogRow {
    LogRow {
        name: name.to_owned(),
        result: match (lost_head, context.pipeline_problem()) {
            (Some(_), _) => Tone::Bad.badge("Truncated or rewritten"),
            (None, Some(_)) => Tone::Unknown.badge("Not verified"),
            (None, None) => Tone::Good.badge("Verified"),
        },
        entries: log.entries().len(),
        signer: signer.as_ref().map_or("not signed".to_owned(), |it| context.name(it)),
        head: log.head().map(|it| it.to_string()).unwrap_or_default(),
    }
}

fn entry_row(context: &Context<'_>, entry: &Entry) -> EntryRow {
    let tone = match &entry.event {
        Event::VerificationFailed { .. } | Event::RehearsalFailed { .. } | Event::Frozen { .. } => {
            Tone::Bad
        }
        Event::Rejected(_)
        | Event::ApproversReset { .. }
        | Event::Unhealthy { .. }
        | Event::RolledBack { .. } => Tone::Warning,
        Event::ApprovalRequested { .. } => Tone::Waiting,
        Event::Verified { .. } | Event::Rehearsed { .. } => Tone::Good,
        Event::Accepted { approvals, .. } if !approvals.is_empty() => Tone::Good,
        _ => Tone::Idle,
    };
    // A cluster's ID has the form of a secret.
    let text = match &entry.event {
        Event::Located(it) => context.name(format!(
            "{} in {}",
            it.ids.first().map_or("belongs".to_owned(), |id| format!("is the cluster {id}")),
            context.place(&it.place)
        )),
        event => context.text(event.describe()),
    };
    let release = entry.release.as_ref().map(|it| it.short().to_owned());
    EntryRow { time: utc(entry.at), environment: entry.environment.clone(), release, tone, text }
}
