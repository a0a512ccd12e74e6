//! Resolves `--environment` for a command that works on one cluster.

use vaultyard_admin::Location;
use vaultyard_delivery::identity;
use vaultyard_delivery::release::Images;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure, Kind};

use crate::documents::original;
use crate::identity::{is_expected, other_cluster, refuse_foreign};
use crate::{DeliveryContext, PipelineError};

/// An environment, for a command that works on one cluster.
pub struct Selected {
    /// The location of the environment's cluster.
    pub location: Location,
    /// Its merged document in the release.
    pub document: String,
    /// Its images.
    pub images: Option<Images>,
}

/// What a command does with the cluster that it selects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// It does not contact the cluster.
    Offline,
    /// It reads or changes the cluster.
    Use,
    /// It creates the cluster if there is none.
    Create,
}

/// Resolves an environment. Fails if another cluster is there, or if its own is missing and would be
/// somewhere else. A missing cluster in its own place can be created again, unless it is protected.
///
/// # Errors
/// Fails if that verification fails, or the release does not contain the environment.
pub async fn select(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    access: Access,
) -> Result<Selected, Failure> {
    let (release, original) = (&context.release.1, original(context.pipeline, environment));
    let cluster = context.cluster(environment, release)?;
    if access != Access::Offline && original == environment {
        let observation =
            cluster.observe().await.map_err(|why| Failure::text(Kind::Failed, why))?;
        let state = context.folder.state(environment)?;
        refuse_foreign(context, environment, &state, &observation)?;
        let found = observation.identity.clone();
        let is_lost = !found.exists() && !is_expected(context, environment, &state, &found);
        if is_lost
            && access == Access::Create
            && context.folder.policy(environment, &state, None)?.is_some()
        {
            let id = identity::id(state.identity.as_ref()).to_owned();
            return Err(PipelineError::RebuildNeedsApprovals(environment.clone(), id).refused());
        }
        let is_vacant = !found.exists()
            && state.identity.as_ref().is_some_and(|it| it.place.is_same_site(&found.place));
        if !is_vacant && !is_expected(context, environment, &state, &found) {
            return Err(other_cluster(environment, state.identity.as_ref(), &found, false));
        }
        if let Err(failure) = crate::protection::ensure(context, environment, &observation).await {
            context.progress.warn(format!("Warning: {environment} has lost its protection, and cannot be protected again: {failure}"));
        }
    }
    let images = release.images_of(original.as_str()).cloned();
    Ok(Selected { location: cluster.location, document: cluster.request.document.text, images })
}
