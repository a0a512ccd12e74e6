//! Records a release as the newest one, with its authors. That starts a change in every environment.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{EnvironmentState, Event, Proposal};
use vaultyard_delivery::source::{Ancestry, Source};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure};

use crate::identity::Sightings;
use crate::{Checkout, DeliveryContext, Folder, PipelineError, Since};

/// Proposes `context.release`, which was built from files with the digest `content`, unless it is the newest already.
pub(crate) async fn propose(
    context: &DeliveryContext<'_>,
    content: &Digest,
    checkout: &dyn Checkout,
    sightings: &Sightings,
) -> Result<(), Failure> {
    let DeliveryContext { folder, pipeline, release: (digest, _), .. } = context;
    let number = match folder.last_proposal()? {
        Some((newest, proposal)) => proposal.number + u64::from(newest != *digest),
        None => 1,
    };
    let declared = pipeline.environments.iter().map(|it| it.name.clone());
    // Nothing is written until the release is valid for all environments.
    let mut events = Vec::new();
    for name in declared.chain(folder.to_remove(pipeline)?) {
        let state = folder.state(&name)?;
        folder.refuse_unattainable(&name, &context.release, &state, context.clock.now())?;
        let sighting = sightings.get(&name).and_then(|it| it.as_ref().ok()).filter(|it| it.moves);
        let destination = sighting.map(|it| it.observation.identity.clone());
        let proposed = state.change.proposal_of(digest).filter(|it| it.number == number);
        // Approvers must see that the environment moves, even if that becomes necessary after they have approved.
        let event = match proposed.filter(|it| it.destination.is_some() || destination.is_none()) {
            Some(proposed) => update(context, checkout, &state, &proposed.source)?,
            None => Some(Event::Proposed(Box::new(Proposal {
                number,
                content: content.clone(),
                source: source(context, checkout, &name, &state)?,
                void: folder.approvals_to_void(&name, digest)?,
                renamed_from: folder.renames.get(&name).map(ToString::to_string),
                destination,
            }))),
        };
        events.extend(event.map(|event| (name, event)));
    }
    folder.keep(&context.release).await?;
    for (name, event) in events {
        context.note(&name, digest, event).await?;
    }
    Ok(())
}

/// Describes the checkout, with the authors that the environment's log does not have yet.
fn source(
    context: &DeliveryContext<'_>,
    checkout: &dyn Checkout,
    environment: &ClusterName,
    state: &EnvironmentState,
) -> Result<Source, Failure> {
    let (digest, release) = &context.release;
    let previous = state.change.proposal.as_ref().map(|(_, proposal)| &proposal.source);
    let base = previous.filter(|it| !it.shallow).or(state.change.next_base());
    let (committers, is_complete) = checkout.authors(context.folder.since(state, base)?.as_ref());
    let mut source = Source { shallow: !is_complete, ..checkout.source() };
    // The release predates this version of Vaultyard, so the user who runs it did not necessarily write it.
    if let Some(author) = release.author.as_ref().filter(|_| previous.is_none()) {
        source.authors = [author.clone()].into();
    }
    source.authors.extend(committers);
    if source.authors.is_empty() {
        source.authors.extend(checkout.last_author());
    }
    let needs_author = context.folder.policy(environment, state, Some(release))?.is_some()
        && state.running.as_ref() != Some(digest)
        && context.folder.preview.borrow().is_none();
    if needs_author && source.authors.is_empty() {
        return Err(PipelineError::NoAuthor.bad_input());
    }
    Ok(source)
}

/// Returns the event that updates the newest release's source, if this checkout has a more complete history.
fn update(
    context: &DeliveryContext<'_>,
    checkout: &dyn Checkout,
    state: &EnvironmentState,
    recorded: &Source,
) -> Result<Option<Event>, Failure> {
    let source = checkout.source();
    let ancestry = recorded.commit.as_ref().map_or(Ancestry::Unknown, |it| checkout.ancestry(it));
    if !source.improves_on(recorded, ancestry) {
        return Ok(None);
    }
    // `--author` is ignored: the user who runs a job again has changed nothing.
    let (authors, is_complete) =
        checkout.authors(context.folder.since(state, state.change.base.as_ref())?.as_ref());
    let is_new = is_complete || ancestry != Ancestry::Same;
    Ok(is_new.then_some(Event::SourceUpdated {
        source: Source { authors, shallow: !is_complete, ..source },
    }))
}

impl Folder {
    /// Returns where the search for authors ends: at `base`, or at the date of a release of an earlier version.
    ///
    /// # Errors
    /// A log is unreadable.
    pub fn since(
        &self,
        state: &EnvironmentState,
        base: Option<&Source>,
    ) -> Result<Option<Since>, Failure> {
        Ok(match (base, &state.accepted) {
            (Some(base), _) => Some(base.into()),
            (None, Some(accepted)) => {
                self.first_seen(accepted)?.map(|at| Since { commit: None, at })
            }
            (None, None) => None,
        })
    }
}
