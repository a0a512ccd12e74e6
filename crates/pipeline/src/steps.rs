//! The steps of a delivery. Each is logged before and after it runs.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Approved, EnvironmentState, Event};
use vaultyard_delivery::next_steps::{Next, Stage};
use vaultyard_model::ClusterName;
use vaultyard_model::status::map_commands;
use vaultyard_runtime::failure::{Advice, Failure, Kind};
use vaultyard_runtime::faults;
use vaultyard_settings::Options;

use crate::context::{DeliveryContext, name};
use crate::plan::Scope;
use crate::protection::protect;
use crate::rehearsal::rehearse;
use crate::{PipelineError, failed_release, identity, settings, verify};

/// Runs one step. `Ok(Err)` means that the release failed, which is logged. After `Err`, the step can be resumed.
pub(crate) async fn take(
    context: &DeliveryContext<'_>,
    stage: &Stage,
) -> Result<Result<(), String>, Failure> {
    let environment = &stage.environment;
    let release = name(context, &stage.release);
    match stage.next {
        Next::Apply => {
            context.progress.waiting(format!("deploying {release} to {environment}"));
            if is_rollback(context, environment, &stage.release)? {
                return apply(context, environment, &stage.release, settings::ROLLBACK, None).await;
            }
            let cluster = context.cluster(environment, &context.folder.release(&stage.release)?)?;
            cluster.check_prerequisites(&context.folder.state(environment)?).await?;
            accept(context, environment, &stage.release).await?;
            let limit = context.folder.limit(environment)?;
            apply(context, environment, &stage.release, Options::default(), limit.as_ref()).await
        }
        Next::Verify => {
            context.progress.waiting(format!("verifying {release} in {environment}"));
            check(context, environment, &stage.release).await
        }
        Next::Rehearse => {
            context.progress.waiting(format!("rehearsing {release} in {environment}"));
            rehearse(context, environment, &stage.release).await
        }
        Next::Remove => remove(context, environment).await.map(Ok),
        Next::Done | Next::Wait(_) | Next::Recheck(_) => Ok(Ok(())),
    }
}

impl DeliveryContext<'_> {
    /// Appends an event for a release to an environment's log.
    pub(crate) async fn note(
        &self,
        environment: &ClusterName,
        release: &Digest,
        event: Event,
    ) -> Result<(), Failure> {
        let point = format!("{environment}/{}", event.kind());
        let noted = self.folder.note(environment, Some(release), event, self.clock.now());
        faults::around(&*faults::hook(), "delivery", &point, noted).await
    }

    /// Shows the details and the hint of a failure, and returns one line for the log.
    pub(crate) fn report(&self, environment: &ClusterName, failure: &Failure) -> String {
        let (summary, table) =
            failure.message().split_once("\n\n").unwrap_or((failure.message(), ""));
        let hint = failure.what_to_do().map(|hint| format!("Hint: {hint}")).unwrap_or_default();
        let hint = map_commands(&hint, |it| format!("vaultyard --environment {environment} {it}"));
        for line in table.lines().chain(hint.lines()) {
            self.progress.say(format!("  {environment}: {line}"));
        }
        summary.lines().map(str::trim_start).collect::<Vec<_>>().join("; ")
    }
}

/// Returns the approvals of `context.release` and whether it has an exception, or fails if any are missing.
fn approvals(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
) -> Result<(Vec<Approved>, bool), Failure> {
    let tally = context.folder.tally(environment, &context.release, context.clock.now())?;
    let approvals = match tally.rejections.first() {
        Some(rejection) => Err(format!("{} has rejected the release", rejection.principal)),
        None => tally.approvals.map_err(|it| it.to_string()),
    };
    let approvals = approvals.map_err(|missing| PipelineError::Command(missing).refused())?;
    Ok((approvals.into_iter().map(Approved::from).collect(), tally.exception))
}

/// Returns whether applying this release continues a rollback.
pub(crate) fn is_rollback(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<bool, Failure> {
    let history = context.folder.history(environment)?;
    let state = EnvironmentState::after(&history);
    let is_resumed = state.change.destination().is_none()
        && state.interrupted.is_some_and(|it| it.release == *digest);
    Ok(is_resumed
        && (state.accepted.as_ref() != Some(digest)
            || failed_release::under_way(&history).is_some()))
}

/// Logs that the release may be applied, unless an interrupted step is resumed under the same plan.
async fn accept(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<(), Failure> {
    let state = context.folder.state(environment)?;
    let destination = state.change.destination().cloned();
    if destination.is_none()
        && !state.change.is_replanned
        && state.interrupted.is_some_and(|it| it.release == *digest)
    {
        return Ok(());
    }
    let (approvals, exception) = approvals(context, environment)?;
    if !state.change.is_accepted || state.accepted.as_ref() != Some(digest) {
        let exception = exception || state.change.promoted.get(digest) == Some(&true);
        context.note(environment, digest, Event::Accepted { approvals, exception }).await?;
    }
    if let Some(destination) = destination {
        context.note(environment, digest, Event::Moved(destination)).await?;
    }
    Ok(())
}

async fn remove(context: &DeliveryContext<'_>, environment: &ClusterName) -> Result<(), Failure> {
    let (approvals, _) = approvals(context, environment)?;
    context.note(environment, &context.release.0, Event::Removed { approvals }).await?;
    context.progress.done(format!(
        "{environment} is removed from the pipeline; its cluster keeps running, and commands reach it with \
         --environment {environment}"
    ));
    Ok(())
}

/// Deploys a release that was accepted now or earlier.
pub(crate) async fn apply(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
    options: Options,
    limit: Option<&Scope>,
) -> Result<Result<(), String>, Failure> {
    let cluster = context.cluster(environment, &context.folder.release(digest)?)?;
    // A step that is postponed again and again must not fill the log.
    if context.folder.history(environment)?.last().is_none_or(|it| it.event != Event::Began) {
        context.note(environment, digest, Event::Began).await?;
    }
    cluster.with_retries(async || protect(context, environment, digest).await).await?;
    if let Some(running) = &context.folder.state(environment)?.running {
        cluster.stop_if_replaced(&context.folder.release(running)?).await?;
    }
    let mut applied = cluster.apply().await;
    // If this fails, the next delivery records the cluster.
    if let Ok(observation) = cluster.observe().await {
        identity::record(context, environment, &observation.identity).await?;
    }
    // The cluster may be new. It is protected even if it is not ready, as while it waits for a restore.
    applied = applied.and(protect(context, environment, digest).await);
    if applied.is_ok() {
        applied = cluster.apply_settings(options, limit).await;
    }
    match applied {
        Ok(()) => {
            context.note(environment, digest, Event::Applied).await?;
            context.progress.done(format!("{environment} runs {}", name(context, digest)));
            Ok(Ok(()))
        }
        Err(failure) if cluster.is_at_fault(&failure).await => {
            let reason = context.report(environment, &failure.after_changes());
            context
                .note(environment, digest, Event::VerificationFailed { reason: reason.clone() })
                .await?;
            Ok(Err(reason))
        }
        Err(failure) => Err(failure),
    }
}

/// Runs the checks of the release that was just applied.
pub(crate) async fn check(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let release = context.folder.release(digest)?;
    let cluster = context.cluster(environment, &release)?;
    let verified = match cluster.until_usable(digest).await {
        Ok(()) => verify::verdict(&cluster).await?,
        Err(failure) if failure.kind() == Kind::NotInTime => {
            Err(context.report(environment, &failure))
        }
        Err(failure) => return Err(failure),
    };
    match verified {
        Ok(checks) => {
            context.note(environment, digest, Event::Verified { checks }).await?;
            let name = name(context, digest);
            let all = if checks == 1 { "1 check".to_owned() } else { format!("{checks} checks") };
            context.progress.done(format!("{name} passed {all} in {environment}"));
            Ok(Ok(()))
        }
        Err(reason) => {
            context
                .note(environment, digest, Event::VerificationFailed { reason: reason.clone() })
                .await?;
            Ok(Err(reason))
        }
    }
}
