//! Advances a release through the pipeline as far as it is allowed to.

use std::collections::BTreeMap;

use vaultyard_delivery::course::{Situation, Stage, first_step, has_arrived, next_steps};
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_runtime::images::gate::Inventories;

use crate::context::name;
use crate::rehearsal::clear_away;
use crate::steps::take;
use crate::{
    DeliveryContext, PipelineError, Plan, Subject, failed_release, metrics, notify, plan, verdicts,
    vulnerabilities,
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
pub async fn deliver_written(context: &DeliveryContext<'_>) -> Result<Ending, Failure> {
    let (_lock, mut inventories) = (context.folder.lock()?, Inventories::default());
    // Destroying a leftover copy of production must not wait for a registry.
    clear_away(context).await?;
    let release = verdicts::add(context, &mut inventories).await?;
    context.folder.keep(&release).await?;
    go(&DeliveryContext { release, ..*context }, inventories).await
}

/// Advances an existing release as far as possible.
///
/// # Errors
/// A problem that no step can resolve. The next call resumes any step that was started.
pub async fn deliver(context: &DeliveryContext<'_>) -> Result<Ending, Failure> {
    let _lock = context.folder.lock()?;
    go(context, Inventories::default()).await
}

async fn go(
    context: &DeliveryContext<'_>,
    mut inventories: Inventories,
) -> Result<Ending, Failure> {
    let mut failed = Vec::new();
    loop {
        notify::send_pending(context).await;
        clear_away(context).await?;
        failed.extend(failed_release::decide(context).await?);
        let stages = look(context)?;
        let Some(stage) = first_step(&stages) else {
            let arrived = has_arrived(context.pipeline, &stages);
            metrics::write(context, &stages)?;
            notify::send_pending(context).await;
            let mut planned = Vec::new();
            for stage in stages {
                let plan = plan::for_stage(context, &stage, &mut inventories).await?;
                planned.push((stage, plan));
            }
            return Ok(Ending {
                release: name(context, &context.release.0),
                stages: planned,
                arrived,
                failed,
            });
        };
        if !stage.goes_on {
            vulnerabilities::refuse(context, &stage.environment, &mut inventories).await?;
        }
        if let Err(why) = take(context, stage).await? {
            failed.push(format!(
                "{} in {}: {why}",
                name(context, &stage.release),
                stage.environment
            ));
        }
    }
}

/// Returns the next step for each environment. Changes nothing.
fn look(context: &DeliveryContext<'_>) -> Result<Vec<Stage>, Failure> {
    let now = context.clock.now();
    let (digest, subject) = (&context.release.0, Subject::release(&context.release));
    let mut situations = BTreeMap::new();
    for environment in &context.pipeline.environments {
        let log = context.folder.history(&environment.name)?;
        let approvals = context.folder.approved(&environment.name, &subject, &log, now)?;
        let (env_state, approvals) = (log.environment_state(), approvals.map(drop));
        let promoted = env_state.promoted.get(digest).copied();
        let situation = Situation { env_state, approvals, promoted };
        situations.insert(environment.name.clone(), situation);
    }
    Ok(next_steps(context.pipeline, digest, &situations, now))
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
