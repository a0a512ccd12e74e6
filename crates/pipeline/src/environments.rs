//! Compares the environments in the pipeline with those that have a log.

use std::collections::BTreeSet;

use vaultyard_delivery::log::Event;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::{Failure, bad_input};

use crate::{Folder, PipelineError};

impl Folder {
    /// Returns the environment with this name. It may have been removed from the pipeline.
    ///
    /// # Errors
    /// There is none.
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
            bad_input(PipelineError::UnknownEnvironment(name.to_owned(), names.join(", ")))
        })
    }

    /// Returns the environments that run on Kubernetes. `by_default` is whether `--target` says so.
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
            let accepted = state.accepted.map(|digest| self.release(&digest)).transpose()?;
            let before = state.identity.map(|identity| !identity.place.is_local());
            let before = before.or(accepted.map(|it| it.images_of(name.as_str()).is_some()));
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

    /// Refuses a pipeline that drops an environment without saying so, or reuses the previous name of one.
    pub(crate) fn refuse_abandoned(&self, pipeline: &Pipeline) -> Result<(), Failure> {
        for name in self.deployed()? {
            let former = self.lineage(&name).into_iter().skip(1);
            let mut reused =
                former.filter(|it| pipeline.environments.iter().any(|e| e.name == **it));
            if let Some(former) = reused.next() {
                return Err(bad_input(PipelineError::NameReused(former.clone(), name.clone())));
            }
        }
        for name in self.undeclared(pipeline)? {
            if !pipeline.removed.contains(&name) && !self.state(&name)?.removed {
                return Err(bad_input(PipelineError::Abandoned(name)));
            }
        }
        Ok(())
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
