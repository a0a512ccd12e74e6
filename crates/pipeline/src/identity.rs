//! Finds each environment's cluster, and refuses any other one.

use std::collections::BTreeMap;
use std::time::Duration;

use vaultyard_admin::Observation;
use vaultyard_delivery::identity::{self, Identity};
use vaultyard_delivery::log::{EnvironmentState, Event, Proposal};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure, Kind};

use crate::cluster::Cluster;
use crate::{DeliveryContext, PipelineError};

/// How long a cluster's API may take to answer.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The cluster at an environment's location.
pub(crate) struct Sighting {
    pub(crate) observation: Observation,
    /// Whether the pipeline replaces the environment's cluster with this one.
    pub(crate) moves: bool,
}

/// The cluster of each permanent environment, or why it cannot be reached.
pub(crate) type Sightings = BTreeMap<ClusterName, Result<Sighting, String>>;

impl Cluster<'_> {
    /// Observes whichever cluster is at the location.
    pub(crate) async fn observe(&self) -> Result<Observation, String> {
        let observed = self.admin.observe(&self.request.document.cluster);
        match tokio::time::timeout(TIMEOUT, observed).await {
            Ok(observed) => observed.map_err(|failure| failure.message().to_owned()),
            Err(_) => Err(format!("cannot reach the cluster: timed out after {TIMEOUT:?}")),
        }
    }
}

/// Observes all permanent environments, and fails if one is not the cluster in its log.
pub(crate) async fn find_all(context: &DeliveryContext<'_>) -> Result<Sightings, Failure> {
    let mut sightings = Sightings::new();
    let mut taken = Vec::new();
    for name in context.folder.undeclared(context.pipeline)? {
        let state = context.folder.state(&name)?;
        taken.extend(state.identity.filter(|_| !state.removed).map(|identity| (name, identity)));
    }
    for name in context.permanent() {
        let sighting = find(context, name).await?;
        if let Ok(Sighting { observation: Observation { identity, .. }, .. }) = &sighting {
            if let Some((other, _)) = taken.iter().find(|(_, it)| it.is_same_cluster(identity)) {
                return Err(PipelineError::SameCluster(other.clone(), name.clone()).bad_input());
            }
            taken.push((name.clone(), identity.clone()));
        }
        sightings.insert(name.clone(), sighting);
    }
    Ok(sightings)
}

/// Observes one environment. `Ok(Err)` means that it cannot be reached.
pub(crate) async fn find(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
) -> Result<Result<Sighting, String>, Failure> {
    let observation = match context.cluster(environment, &context.release.1)?.observe().await {
        Ok(observation) => observation,
        Err(unreachable) => return Ok(Err(unreachable)),
    };
    let (found, state) = (&observation.identity, context.folder.state(environment)?);
    refuse_foreign(context, environment, &state, &observation)?;
    if let Some(destination) = proposal(context, &state).and_then(|it| it.destination.as_ref()) {
        return match destination.place.is_same_site(&found.place) {
            true => Ok(Ok(Sighting { observation, moves: true })),
            false => Err(other_cluster(environment, Some(destination), found, false)),
        };
    }
    let moves = !is_expected(context, environment, &state, found);
    let replaces = context.declaration(environment).and_then(|it| it.replaces_cluster.as_ref());
    let is_replaced = replaces.is_some_and(|replaced| {
        replaced == identity::id(state.identity.as_ref())
            || state.identity.as_ref().is_some_and(|it| it.ids.contains(replaced))
    });
    if moves && !is_replaced {
        return Err(other_cluster(environment, state.identity.as_ref(), found, true));
    }
    Ok(Ok(Sighting { observation, moves }))
}

/// Refuses the cluster of another pipeline, unless the log already records it as this environment's.
pub(crate) fn refuse_foreign(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    state: &EnvironmentState,
    Observation { identity, pipeline, .. }: &Observation,
) -> Result<(), Failure> {
    let is_known =
        state.identity.as_ref().is_some_and(|it| it.exists() && it.is_same_cluster(identity));
    match pipeline.clone().filter(|it| !is_known && it != context.pipeline.name.as_str()) {
        Some(pipeline) => {
            let (environment, place) = (environment.clone(), identity.place.to_string());
            Err(PipelineError::OtherPipeline { environment, place, pipeline }.failed())
        }
        None => Ok(()),
    }
}

/// Fails unless the environment's own cluster can be reached.
pub(crate) async fn require(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
) -> Result<(), Failure> {
    let cluster = context.cluster(environment, &context.release.1)?;
    let found = cluster.observe().await.map_err(|why| Failure::text(Kind::Failed, why))?.identity;
    let state = context.folder.state(environment)?;
    match is_expected(context, environment, &state, &found) {
        true => Ok(()),
        false => Err(other_cluster(environment, state.identity.as_ref(), &found, false)),
    }
}

/// Returns the proposal of `context.release`, which may still lack its verdicts.
fn proposal<'a>(
    context: &DeliveryContext<'_>,
    state: &'a EnvironmentState,
) -> Option<&'a Proposal> {
    let (digest, proposal) = state.change.proposal.as_ref()?;
    [digest, &proposal.content].contains(&&context.release.0).then_some(proposal)
}

pub(crate) fn is_expected(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    state: &EnvironmentState,
    found: &Identity,
) -> bool {
    match &state.identity {
        Some(known) if known.exists() => known.is_same_cluster(found),
        _ if state.was_deployed() && !found.exists() => false,
        None => true,
        // There is no cluster yet. Only a place that depends on who runs the command must stay the same.
        Some(Identity { place, .. }) => {
            let declared = context.declaration(environment).and_then(|it| it.kubernetes.as_ref());
            let is_new = proposal(context, state).is_none();
            let is_declared = declared.is_some_and(|it| it.context.is_some() || is_new);
            let is_shared = context.folder.bucket.is_some() && found.place.is_local();
            is_declared || place.is_same_site(&found.place) || (place.is_local() && !is_shared)
        }
    }
}

pub(crate) fn other_cluster(
    environment: &ClusterName,
    known: Option<&Identity>,
    found: &Identity,
    is_delivery: bool,
) -> Failure {
    let expected = match known {
        Some(known) if known.exists() => {
            format!("is the cluster {} in {}", identity::id(Some(known)), known.place)
        }
        Some(known) => format!("belongs in {}", known.place),
        None => "was deployed before".to_owned(),
    };
    let here = match known {
        _ if found.exists() => format!("another cluster is in {}", found.place),
        Some(known) if known.place == found.place => "that cluster no longer exists".to_owned(),
        _ => format!("there is no cluster in {}", found.place),
    };
    // On another machine, the remedy is never to replace the cluster.
    let is_elsewhere = known.is_some_and(|it| {
        it.place.is_local() && found.place.is_local() && !it.place.is_same_site(&found.place)
    });
    let id = (is_delivery && !is_elsewhere).then(|| identity::id(known).to_owned());
    PipelineError::OtherCluster { environment: environment.clone(), expected, here, id }.failed()
}

/// Records the environment's cluster in the log (only its location until a release is accepted), if not yet recorded.
pub(crate) async fn record(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    found: &Identity,
) -> Result<(), Failure> {
    let (state, mut found) = (context.folder.state(environment)?, found.clone());
    if state.accepted.is_none() {
        found.ids.clear();
    }
    let is_new = state.identity.is_none_or(|known| match known.exists() {
        true => known.is_same_cluster(&found) && found.ids.iter().any(|id| !known.ids.contains(id)),
        false => found.exists() || !known.place.is_same_site(&found.place),
    });
    if is_new {
        context.note(environment, &context.release.0, Event::Located(found)).await?;
    }
    Ok(())
}
