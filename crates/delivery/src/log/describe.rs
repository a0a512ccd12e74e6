//! Describes log events for users.

use super::{Approved, Event};
use crate::source::Source;

impl Event {
    /// Describes the event. The text follows the names of the environment and the release.
    #[must_use]
    pub fn describe(&self) -> String {
        let approved = |all: &[Approved]| {
            let by = all.iter().map(|it| format!("{} ({})", it.principal, it.reason));
            format!("approved by {}", by.collect::<Vec<_>>().join(", "))
        };
        let by =
            |name: &Option<String>| name.as_ref().map(|it| format!(" by {it}")).unwrap_or_default();
        let with = |exception: &bool| {
            if *exception { ", with an exception from freezes and windows" } else { "" }
        };
        match self {
            Self::Proposed(proposal) => format!("proposed{}", origin(&proposal.source)),
            Self::SourceUpdated { source } => format!("seen again{}", origin(source)),
            Self::ApprovalRequested { missing } => format!("approvals requested: {missing}"),
            Self::Accepted { approvals, exception } if approvals.is_empty() => {
                format!("accepted{}", with(exception))
            }
            Self::Accepted { approvals, exception } => approved(approvals) + with(exception),
            Self::Located(identity) => match identity.ids.first() {
                Some(id) => format!("is the cluster {id} in {}", identity.place),
                None => format!("belongs in {}", identity.place),
            },
            Self::Moved(destination) => format!("moved to {}", destination.place),
            Self::Removed { approvals } if approvals.is_empty() => "removed".to_owned(),
            Self::Removed { approvals } => format!("removed, {}", approved(approvals)),
            Self::Unhealthy { reason } => format!("not healthy: {reason}"),
            Self::Restored => "restored".to_owned(),
            Self::Maintenance { approvals, until } => {
                format!("maintenance until {until:.0}, {}", approved(approvals))
            }
            Self::MaintenanceEnded { by, .. } => format!("maintenance ended by {by}"),
            Self::ApproversReset { by, reason, .. } => {
                format!("approvers reset by {by}, without an approval: {reason}")
            }
            Self::Planned { plan } => format!("plan {} stored", plan.short()),
            Self::Rejected(it) => format!("rejected by {} ({})", it.principal, it.reason),
            Self::Signed => "existing entries signed".to_owned(),
            Self::Began => "started".to_owned(),
            Self::Applied => "applied".to_owned(),
            Self::Verified { checks: 1 } => "verified by 1 check".to_owned(),
            Self::Verified { checks } => format!("verified by {checks} checks"),
            Self::VerificationFailed { reason } => format!("failed: {reason}"),
            Self::RolledBack { to, reason, by: name, .. } => {
                format!("rolled back to {}{}: {reason}", to.short(), by(name))
            }
            Self::Frozen { reason } => format!("stopped: {reason}"),
            Self::Resumed { reason } => format!("resumed: {reason}"),
            Self::Promoted { reason, by: name, exception } => {
                format!("promoted{}{}: {reason}", by(name), with(exception))
            }
            Self::Rehearsed { .. } => "rehearsed".to_owned(),
            Self::RehearsalFailed { reason } => format!("rehearsal failed: {reason}"),
            Self::Destroyed => "destroyed".to_owned(),
        }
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
