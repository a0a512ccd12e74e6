//! Information for approvers about a release, in addition to its changed fields.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::identity;
use vaultyard_delivery::log::{Entry, EnvironmentState, Event};
use vaultyard_delivery::release::Release;
use vaultyard_delivery::window::may_change;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Freeze;
use vaultyard_runtime::failure::Failure;

use super::{Risk, RiskKind};
use crate::Folder;
use crate::approvals::authors;

/// The origin and the side effects of a release.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Review {
    /// The commit that the release was created from.
    pub commit: Option<String>,
    /// Whether the files had uncommitted changes.
    pub uncommitted: bool,
    /// Everyone who changed the files since the last accepted release.
    pub authors: Vec<String>,
    /// Whether the Git history was too shallow to show all authors.
    pub authors_incomplete: bool,
    /// Effects that need attention: a lifted freeze, or a new, moved, renamed or removed environment.
    pub notes: Vec<String>,
    /// The notes that are also risks.
    #[serde(skip)]
    pub(super) risks: Vec<Risk>,
}

impl Folder {
    pub(super) fn review(
        &self,
        history: &[Entry],
        wanted: &(Digest, Release),
        environment: &ClusterName,
        now: Timestamp,
    ) -> Result<Review, Failure> {
        let ((digest, release), state) = (wanted, EnvironmentState::after(history));
        let proposal = state.change.proposal_of(digest);
        let (mut notes, mut risks) = (Vec::new(), Vec::new());
        let place =
            state.identity.as_ref().map(|it| format!(" in {}", it.place)).unwrap_or_default();
        if !release.environments.contains_key(environment.as_str()) {
            risks.push(
                RiskKind::Safeguard.risk(format!(
                    "{environment} is no longer checked, and its drift is not undone"
                )),
            );
            notes.push(format!(
                "removes {environment} from the pipeline; its cluster{place} keeps running"
            ));
        } else if let Some(to) = proposal.and_then(|it| it.destination.as_ref()) {
            risks.push(
                RiskKind::Data.risk(format!(
                    "{environment} gets another cluster, and no data is copied to it"
                )),
            );
            let leaves =
                format!("leaves the cluster {}{place}", identity::id(state.identity.as_ref()));
            notes.push(match to.exists() {
                true => format!(
                    "{leaves}, and adopts the cluster {} in {}",
                    identity::id(Some(to)),
                    to.place
                ),
                false => format!(
                    "{leaves}, and creates an EMPTY cluster in {}; no data is copied",
                    to.place
                ),
            });
        } else if state.running.is_none() {
            notes.push(format!("is the first one for {environment}{place}"));
        }
        let is_renamed = self.log(environment)?.environment_state().accepted.is_none();
        let former = self.renames.get(environment).filter(|_| is_renamed);
        notes.extend(former.map(|former| format!("renames {former} to {environment}")));
        if release.environments.contains_key(environment.as_str()) {
            let lifted = self.lifted_freezes(release, environment, history, now)?;
            risks.extend(lifted.iter().map(|it| RiskKind::Safeguard.risk(format!("it {it}"))));
            notes.extend(lifted);
        }
        for entry in
            history.iter().rev().take_while(|it| !matches!(it.event, Event::Accepted { .. }))
        {
            match (&entry.event, &entry.release) {
                (Event::Rejected(_), Some(other)) if other != digest => {
                    notes.push(format!(
                        "follows {}, which was {}",
                        other.release_name(&release.pipeline),
                        entry.event.describe()
                    ));
                }
                (Event::ApproversReset { .. }, _) => {
                    notes.push(format!("has {}", entry.event.describe()))
                }
                _ => {}
            }
        }
        let closed = self
            .declarations(release, environment)
            .into_iter()
            .find_map(|it| may_change(&it, now).err());
        notes.extend(closed.map(|why| format!("can be deployed now only with --exception: {why}")));
        let source = proposal.map(|proposal| &proposal.source);
        let commit = source.and_then(|source| source.commit.as_ref());
        Ok(Review {
            commit: commit.map(|commit| commit.id.clone()),
            uncommitted: commit.is_some() && source.is_some_and(|source| source.dirty),
            authors: authors(wanted, &state),
            authors_incomplete: source.is_some_and(|source| source.shallow),
            notes,
            risks,
        })
    }

    /// Describes the freezes of earlier releases that this one ends early. A release that adds a freeze is itself
    /// stopped by it, so a comparison with the running release would not show them.
    fn lifted_freezes(
        &self,
        release: &Release,
        environment: &ClusterName,
        history: &[Entry],
        now: Timestamp,
    ) -> Result<BTreeSet<String>, Failure> {
        let accepted = history.iter().rposition(|it| matches!(it.event, Event::Accepted { .. }));
        let since = history[accepted.unwrap_or_default()..].iter();
        let earlier: BTreeSet<_> = since.filter_map(|entry| entry.release.as_ref()).collect();
        let (kept, mut lifted) = (self.freezes(release, environment), BTreeSet::new());
        for digest in earlier {
            for Freeze { from, until, reason } in self.freezes(&self.release(digest)?, environment)
            {
                let covers = |it: &Freeze| it.from <= from.max(now) && it.until >= until;
                if until > now && !kept.iter().any(covers) {
                    lifted.insert(format!(
                        "lifts the freeze from {from:.0} until {until:.0} ({reason})"
                    ));
                }
            }
        }
        Ok(lifted)
    }

    fn freezes(&self, release: &Release, environment: &ClusterName) -> Vec<Freeze> {
        self.declarations(release, environment).into_iter().flat_map(|it| it.freezes).collect()
    }
}
