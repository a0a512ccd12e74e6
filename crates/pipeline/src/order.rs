//! Orders releases, so that an outdated checkout cannot undo a later one.

use std::collections::BTreeSet;

use jiff::Timestamp;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Event, Proposal};
use vaultyard_delivery::release::Release;
use vaultyard_delivery::source::{Ancestry, Commit, Source};
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::{Advice, Failure};

use crate::context::name;
use crate::{DeliveryContext, Folder, PipelineError, verdicts};

/// The directory that the files of a release were read from.
pub trait Checkout {
    /// Describes the checkout. Its authors are only those outside the history: explicit, or of uncommitted changes.
    fn source(&self) -> Source;

    /// Returns how the checkout relates to the commit of an earlier release.
    fn ancestry(&self, commit: &Commit) -> Ancestry;

    /// Returns the authors of the changes after `since`, and whether the history is complete.
    fn authors(&self, since: Option<&Since>) -> (BTreeSet<String>, bool);

    /// Returns the author of the last commit that changed the files.
    fn last_author(&self) -> Option<String>;
}

/// A point in the history of a checkout.
#[derive(Clone)]
pub struct Since {
    /// The commit, if it is known.
    pub commit: Option<String>,
    /// The time, for a history that lacks the commit.
    pub at: Timestamp,
}

impl From<&Source> for Since {
    fn from(source: &Source) -> Self {
        let commit = source.commit.as_ref();
        Self {
            commit: commit.map(|it| it.id.clone()),
            at: commit.map_or(source.modified, |it| it.at),
        }
    }
}

impl Folder {
    /// Returns the last proposal of any environment.
    pub(crate) fn last_proposal(&self) -> Result<Option<(Digest, Proposal)>, Failure> {
        let mut all = Vec::new();
        for environment in self.environments()? {
            all.extend(self.log(&environment)?.environment_state().change.proposal);
        }
        Ok(all.into_iter().max_by_key(|(_, proposal)| proposal.number))
    }

    /// Returns the newest release, if there is one.
    ///
    /// # Errors
    /// A log or the release is unreadable.
    pub fn newest(&self, pipeline: &Pipeline) -> Result<Option<(Digest, Release)>, Failure> {
        let digest = match (
            self.last_proposal()?,
            pipeline.environments.iter().find(|it| it.rehearsal.is_none()),
        ) {
            (Some((digest, _)), _) => Some(digest),
            // Earlier versions did not log proposals.
            (None, Some(first)) => self.state(&first.name)?.accepted,
            (None, None) => None,
        };
        digest.map(|digest| self.release(&digest).map(|release| (digest, release))).transpose()
    }

    /// Refuses a release after which another one was proposed.
    ///
    /// # Errors
    /// Fails if a newer release has been proposed.
    pub fn refuse_superseded(&self, (digest, release): &(Digest, Release)) -> Result<(), Failure> {
        let name = |digest: &Digest| digest.release_name(&release.pipeline);
        match self.last_proposal()?.filter(|(newest, _)| newest != digest) {
            Some((newest, _)) => {
                Err(PipelineError::Superseded(name(digest), name(&newest)).refused())
            }
            None => Ok(()),
        }
    }

    /// Returns when a release first appeared in a log.
    pub(crate) fn first_seen(&self, release: &Digest) -> Result<Option<Timestamp>, Failure> {
        let entries = self.all_entries()?.into_iter();
        let about = entries.filter(|entry| entry.release.as_ref() == Some(release));
        Ok(about.filter(|it| !matches!(it.event, Event::Proposed(_))).map(|it| it.at).min())
    }
}

/// Refuses the files of `context.release` if they are older than those of the newest release, unless the user has
/// named that release in `supersedes`.
pub(crate) fn refuse_outdated(
    context: &DeliveryContext<'_>,
    checkout: &dyn Checkout,
    supersedes: Option<&str>,
) -> Result<(), Failure> {
    let DeliveryContext { folder, pipeline, .. } = context;
    let Some((newest, _)) = folder.newest(pipeline)? else { return Ok(()) };
    let (known, source) = (verdicts::stored(context)?, checkout.source());
    let recorded = folder.last_proposal()?.map(|(_, proposal)| proposal.source);
    let is_current = match &recorded {
        _ if known.iter().any(|(digest, _)| *digest == newest) => true,
        Some(recorded) => {
            let ancestry = recorded.commit.as_ref().map(|commit| checkout.ancestry(commit));
            source.supersedes(recorded, ancestry.unwrap_or(Ancestry::Unknown), !known.is_empty())
        }
        // An earlier version delivered the newest release, so only dates are known.
        None => {
            let changed = if source.dirty { source.modified } else { Since::from(&source).at };
            let was_delivered =
                known.first().map(|(digest, _)| folder.first_seen(digest)).transpose()?;
            was_delivered.flatten().is_none() || folder.first_seen(&newest)? <= Some(changed)
        }
    };
    if is_current
        || supersedes.is_some_and(|named| folder.named(named).is_ok_and(|it| it.0 == newest))
    {
        return Ok(());
    }
    let origin = recorded.map(|source| match source.commit {
        Some(commit) => format!(", from commit {:.12}", commit.id),
        None => format!(", from {}", source.path),
    });
    Err(PipelineError::Outdated(name(context, &newest), origin.unwrap_or_default()).refused())
}
