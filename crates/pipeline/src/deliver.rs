//! Advances a release through the pipeline as far as it is allowed to.

use std::collections::BTreeMap;

use vaultyard_delivery::course::{Situation, Stage, course, first_step, has_arrived};
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_runtime::images::gate::Inventories;

use crate::rehearsal::clear_away;
use crate::steps::take;
use crate::way::name;
use crate::{
    PipelineError, Plan, Subject, Way, metrics, notify, plan, verdicts, vulnerabilities, way_back,
};

/// The outcome of a delivery.
pub struct Ending {
    /// The name of the release.
    pub release: String,
    /// The state of each environment, and the release's plan for it.
    pub stages: Vec<(Stage, Plan)>,
    /// Whether all permanent environments run the release.
    pub arrived: bool,
    /// The failures, and the actions taken in response.
    pub failed: Vec<String>,
}

/// Creates a release from the [`Written`](crate::Written) files, and advances it as far as possible.
///
/// # Errors
/// As [`deliver`].
pub async fn deliver_written(way: &Way<'_>) -> Result<Ending, Failure> {
    let (_lock, mut inventories) = (way.folder.lock()?, Inventories::default());
    // Destroying a leftover copy of production must not wait for a registry.
    clear_away(way).await?;
    let release = verdicts::add(way, &mut inventories).await?;
    way.folder.keep(&release).await?;
    go(&Way { release, ..*way }, inventories).await
}

/// Advances an existing release as far as possible.
///
/// # Errors
/// A problem that no step can resolve. The next call resumes any step that was started.
pub async fn deliver(way: &Way<'_>) -> Result<Ending, Failure> {
    let _lock = way.folder.lock()?;
    go(way, Inventories::default()).await
}

async fn go(way: &Way<'_>, mut inventories: Inventories) -> Result<Ending, Failure> {
    let mut failed = Vec::new();
    loop {
        notify::tell(way).await;
        clear_away(way).await?;
        failed.extend(way_back::decide(way).await?);
        let stages = look(way)?;
        let Some(stage) = first_step(&stages) else {
            let arrived = has_arrived(way.pipeline, &stages);
            metrics::write(way, &stages)?;
            notify::tell(way).await;
            let mut planned = Vec::new();
            for stage in stages {
                let plan = plan::of(way, &stage, &mut inventories).await?;
                planned.push((stage, plan));
            }
            return Ok(Ending {
                release: name(way, &way.release.0),
                stages: planned,
                arrived,
                failed,
            });
        };
        if !stage.goes_on {
            vulnerabilities::refuse(way, &stage.environment, &mut inventories).await?;
        }
        if let Err(why) = take(way, stage).await? {
            failed.push(format!("{} in {}: {why}", name(way, &stage.release), stage.environment));
        }
    }
}

/// Returns the next step for each environment. Changes nothing.
fn look(way: &Way<'_>) -> Result<Vec<Stage>, Failure> {
    let now = way.clock.now();
    let (digest, subject) = (&way.release.0, Subject::release(&way.release));
    let mut situations = BTreeMap::new();
    for environment in &way.pipeline.environments {
        let log = way.folder.history(&environment.name)?;
        let approvals = way.folder.approved(&environment.name, &subject, &log, now)?;
        let (standing, approvals) = (log.standing(), approvals.map(drop));
        let promoted = standing.promoted.get(digest).copied();
        let situation = Situation { standing, approvals, promoted };
        situations.insert(environment.name.clone(), situation);
    }
    Ok(course(way.pipeline, digest, &situations, now))
}

/// Returns the environment with this name.
///
/// # Errors
/// There is none.
pub fn environment_of<'a>(pipeline: &'a Pipeline, name: &str) -> Result<&'a ClusterName, Failure> {
    let named = pipeline.environments.iter().find(|it| it.name.as_str() == name);
    let unknown = || bad_input(PipelineError::NoEnvironment(name.to_owned()));
    named.map(|it| &it.name).ok_or_else(unknown)
}
