//! Compares the environments in the pipeline with those that have a log.

use std::collections::BTreeSet;

use vaultyard_delivery::log::Event;
use vaultyard_delivery::release::Release;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::{Environment, Pipeline};
use vaultyard_runtime::failure::{Advice, Failure};

use crate::{Folder, PipelineError};

impl Folder {
    /// Returns the environment with this name. It may have been removed from the pipeline.
    ///
    /// # Errors
    /// Fails if no current or removed environment has this name.
    pub fn environment_named(
        &self,
        pipeline: &Pipeline,
        name: &str,
    ) -> Result<ClusterName, Failure> {
        let declared = pipeline.environments.iter().map(|it| it.name.clone());
        let mut all: Vec<_> = declared.collect();
        if !all.iter().any(|it| it.as_str() == name) {
            all.extend(self.undeclared(pipeline)?);
        }
        all.iter().find(|it| it.as_str() == name).cloned().ok_or_else(|| {
            let names: Vec<_> = all.iter().map(ClusterName::as_str).collect();
            PipelineError::UnknownEnvironment(name.to_owned(), names.join(", ")).bad_input()
        })
    }

    /// Returns the environments that run on Kubernetes. `by_default` is whether `--target` selects Kubernetes.
    ///
    /// # Errors
    /// A log is unreadable.
    pub fn on_kubernetes(
        &self,
        pipeline: &Pipeline,
        mut by_default: bool,
    ) -> Result<BTreeSet<ClusterName>, Failure> {
        let is_mixed = pipeline.environments.iter().any(|it| it.kubernetes.is_some());
        let mut all = Vec::new();
        for environment in pipeline.environments.iter().filter(|it| it.rehearsal.is_none()) {
            let (name, state) = (&environment.name, self.state(&environment.name)?);
            let last = state.accepted.or(state.change.proposal.map(|(digest, _)| digest));
            let last = last.map(|digest| self.release(&digest)).transpose()?;
            // A location that was declared and no longer is has been given up.
            let declarations = last.iter().flat_map(|release| self.declarations(release, name));
            let was_declared = declarations.into_iter().any(|it| it.kubernetes.is_some());
            let before =
                last.map(|it| it.images_of(name.as_str()).is_some()).filter(|_| !was_declared);
            by_default |= environment.kubernetes.is_none() && before == Some(true) && !is_mixed;
            all.push((
                name,
                environment.kubernetes.as_ref().map(|_| true).or(before.filter(|_| is_mixed)),
            ));
        }
        let selected = all.into_iter().filter(|(_, known)| known.unwrap_or(by_default));
        Ok(selected.map(|(name, _)| name.clone()).collect())
    }

    /// Returns the environments that are listed in `removed` and still managed.
    ///
    /// # Errors
    /// A log is unreadable.
    pub fn to_remove(&self, pipeline: &Pipeline) -> Result<Vec<ClusterName>, Failure> {
        let mut pending = Vec::new();
        for name in
            self.undeclared(pipeline)?.into_iter().filter(|it| pipeline.removed.contains(it))
        {
            pending.extend((!self.state(&name)?.removed).then_some(name));
        }
        Ok(pending)
    }

    /// Refuses a pipeline that omits an environment without listing it in `removed`, or reuses a previous name.
    pub(crate) fn refuse_abandoned(&self, pipeline: &Pipeline) -> Result<(), Failure> {
        for name in self.deployed()? {
            let former = self.lineage(&name).into_iter().skip(1);
            let mut reused =
                former.filter(|it| pipeline.environments.iter().any(|e| e.name == **it));
            if let Some(former) = reused.next() {
                return Err(PipelineError::NameReused(former.clone(), name.clone()).bad_input());
            }
        }
        for name in self.undeclared(pipeline)? {
            let state = self.state(&name)?;
            // An earlier version let the pipeline drop an environment without a word.
            let is_in = |release: &Release| {
                let mut all = release.environments.iter();
                all.any(|(own, it)| {
                    own == name.as_str() || it.renamed_from.as_deref() == Some(name.as_str())
                })
            };
            let was_dropped = state.change.proposal.is_none()
                && self.newest(pipeline)?.is_some_and(|(_, newest)| !is_in(&newest));
            if !pipeline.removed.contains(&name) && !state.removed && !was_dropped {
                return Err(PipelineError::Abandoned(name).bad_input());
            }
        }
        Ok(())
    }

    /// Returns what a release's pipeline declares for an environment, under any of its names.
    pub(crate) fn declarations(
        &self,
        release: &Release,
        environment: &ClusterName,
    ) -> Vec<Environment> {
        let definition = crate::signers::definition(release).unwrap_or_default();
        let (pipeline, names) =
            (vaultyard_manifest::pipeline("the release", definition), self.lineage(environment));
        pipeline
            .into_iter()
            .flat_map(|it| it.environments)
            .filter(|it| names.contains(&&it.name))
            .collect()
    }

    /// Returns the names under which a release was accepted.
    fn deployed(&self) -> Result<Vec<ClusterName>, Failure> {
        let mut deployed = Vec::new();
        for name in self.environments()? {
            let log = self.log(&name)?;
            let accepted =
                log.entries().iter().any(|it| matches!(it.event, Event::Accepted { .. }));
            deployed.extend(accepted.then_some(name));
        }
        Ok(deployed)
    }

    /// Returns the deployed environments that the pipeline does not have under any name.
    pub(crate) fn undeclared(&self, pipeline: &Pipeline) -> Result<Vec<ClusterName>, Failure> {
        let deployed = self.deployed()?;
        let permanent = pipeline.environments.iter().filter(|it| it.rehearsal.is_none());
        let mut covered: BTreeSet<_> = permanent.flat_map(|it| self.lineage(&it.name)).collect();
        covered.extend(deployed.iter().flat_map(|name| self.lineage(name).into_iter().skip(1)));
        Ok(deployed.iter().filter(|name| !covered.contains(name)).cloned().collect())
    }
}
