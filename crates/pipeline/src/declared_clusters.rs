//! Reads the clusters that a pipeline's files declare on Kubernetes. Unlike a release, this needs no images, approvers,
//! state or bucket, so it works before any of them exists.

use std::collections::BTreeMap;
use std::path::Path;

use vaultyard_manifest::Target;
use vaultyard_model::pipeline::{Environment, Pipeline};
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_runtime::failure::{Advice, Failure};

use crate::PipelineError;
use crate::documents::{copy, original};
use crate::files::{merged, wrong};

/// The clusters of a permanent environment.
pub struct DeclaredClusters {
    /// The environment's own cluster.
    pub cluster: Cluster,
    /// The copies that rehearse it, by the name of their environment.
    pub rehearsals: BTreeMap<ClusterName, Cluster>,
}

impl DeclaredClusters {
    /// Reads the clusters of the environment with this name, in the pipeline from `file`. For a rehearsal, returns only
    /// its copy.
    ///
    /// # Errors
    /// There is no such environment, or a document is missing or invalid.
    pub fn for_environment(file: &Path, pipeline: &Pipeline, name: &str) -> Result<Self, Failure> {
        let find = |name: &str| {
            pipeline.environments.iter().find(|it| it.name.as_str() == name).ok_or_else(|| {
                let all = Vec::from_iter(pipeline.environments.iter().map(|it| it.name.as_str()));
                PipelineError::UnknownEnvironment(name.to_owned(), all.join(", ")).bad_input()
            })
        };
        let name = &find(name)?.name;
        let mut declared = Self::read(file, pipeline, find(original(pipeline, name).as_str())?)?;
        Ok(match declared.rehearsals.remove(name) {
            Some(cluster) => Self { cluster, rehearsals: BTreeMap::new() },
            None => declared,
        })
    }

    /// Reads the clusters of these permanent environments, which share a Kubernetes cluster.
    ///
    /// # Errors
    /// A document is missing or invalid, or two clusters have the same namespace.
    pub fn for_pipeline(
        file: &Path,
        pipeline: &Pipeline,
        environments: &[&Environment],
    ) -> Result<Vec<Self>, Failure> {
        let (mut all, mut namespaces) = (Vec::new(), BTreeMap::new());
        for environment in environments {
            let declared = Self::read(file, pipeline, environment)?;
            let own = (&environment.name, &declared.cluster);
            for (name, cluster) in [own].into_iter().chain(&declared.rehearsals) {
                let (namespace, other) = (cluster.namespace.to_string(), name.to_string());
                if let Some(one) = namespaces.insert(namespace.clone(), other.clone()) {
                    return Err(PipelineError::SameNamespace { one, other, namespace }.bad_input());
                }
            }
            all.push(declared);
        }
        Ok(all)
    }

    fn read(file: &Path, pipeline: &Pipeline, environment: &Environment) -> Result<Self, Failure> {
        let (written, cluster) = merged(file, pipeline, environment, Target::Kubernetes)?;
        let rehearses =
            |it: &&Environment| it.rehearsal.as_ref().is_some_and(|it| it.of == environment.name);
        let mut rehearsals = BTreeMap::new();
        for Environment { name, .. } in pipeline.environments.iter().filter(rehearses) {
            if cluster.servers.bucket.is_some() {
                return Err(PipelineError::NoCopy(environment.name.clone()).bad_input());
            }
            let text = format!("{:#}", copy(&written, &cluster, name));
            let parsed = vaultyard_manifest::parse(name.as_str(), text, Target::Kubernetes);
            rehearsals.insert(name.clone(), parsed.map_err(wrong)?);
        }
        Ok(Self { cluster, rehearsals })
    }
}
