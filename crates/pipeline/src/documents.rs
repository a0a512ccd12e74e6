//! Resolves a release's document for each environment.

use serde_json::Value;
use vaultyard_delivery::release::Release;
use vaultyard_manifest::Target;
use vaultyard_model::pipeline::{Pipeline, Rehearsal};
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::rehearsal;

use crate::PipelineError;

/// Returns an environment's document. A rehearsal's is derived from the original's, with a namespace named after both.
pub(crate) fn document(
    pipeline: &Pipeline,
    release: &Release,
    environment: &ClusterName,
) -> Result<Value, Failure> {
    let Some(Rehearsal { of, .. }) = rehearsal_of(pipeline, environment) else {
        return written(release, environment).cloned();
    };
    Ok(copy(written(release, of)?, &declared(release, of)?, environment))
}

/// Returns the document of a rehearsal, given the original's as written and as parsed.
pub(crate) fn copy(written: &Value, original: &Cluster, rehearsal: &ClusterName) -> Value {
    let namespace = format!("{}-{rehearsal}", namespace(written));
    rehearsal::declared(written.clone(), &namespace, original.asked_seal())
}

/// Parses the document of a permanent environment.
pub(crate) fn declared(release: &Release, environment: &ClusterName) -> Result<Cluster, Failure> {
    let text = format!("{:#}", written(release, environment)?);
    let images = release.images_of(environment.as_str());
    let target = images.map_or(Target::Local, |_| Target::Kubernetes);
    let parsed = vaultyard_manifest::parse(environment.as_str(), text, target);
    parsed.map_err(|findings| RuntimeError::Document(findings).bad_input())
}

/// Returns an environment's rehearsal settings, if it is a rehearsal.
pub(crate) fn rehearsal_of<'a>(
    pipeline: &'a Pipeline,
    environment: &ClusterName,
) -> Option<&'a Rehearsal> {
    pipeline.environments.iter().find(|it| it.name == *environment)?.rehearsal.as_ref()
}

/// Returns the environment that this one rehearses, or else this one. It determines the location.
pub(crate) fn original<'a>(
    pipeline: &'a Pipeline,
    environment: &'a ClusterName,
) -> &'a ClusterName {
    rehearsal_of(pipeline, environment).map_or(environment, |rehearsal| &rehearsal.of)
}

/// Returns the Kubernetes namespace of a document's cluster.
pub(crate) fn namespace(document: &Value) -> &str {
    let metadata = &document["metadata"];
    metadata["namespace"].as_str().or_else(|| metadata["name"].as_str()).unwrap_or("vault")
}

fn written<'a>(release: &'a Release, environment: &ClusterName) -> Result<&'a Value, Failure> {
    let unknown = || PipelineError::NoEnvironment(environment.to_string()).failed();
    Ok(&release.environments.get(environment.as_str()).ok_or_else(unknown)?.document)
}
