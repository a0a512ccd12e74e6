//! The steps of a delivery. Each is logged before and after it runs.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::course::{Next, Stage};
use vaultyard_delivery::log::{Approved, Event};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, Kind, refused};
use vaultyard_runtime::faults;

use crate::context::{DeliveryContext, name};
use crate::manual::protect;
use crate::rehearsal::rehearse;
use crate::verify::Client;
use crate::{PipelineError, Subject};

/// Runs one step. `Ok(Err)` means that the release failed, which is logged.
pub(crate) async fn take(
    context: &DeliveryContext<'_>,
    stage: &Stage,
) -> Result<Result<(), String>, Failure> {
    let environment = &stage.environment;
    let release = name(context, &stage.release);
    match stage.next {
        Next::Apply => {
            context.progress.waiting(format!("deploying {release} to {environment}"));
            apply(context, environment, &stage.release).await
        }
        Next::Verify => {
            context.progress.waiting(format!("verifying {release} in {environment}"));
            check(context, environment, &stage.release).await
        }
        Next::Rehearse => {
            context.progress.waiting(format!("rehearsing {release} in {environment}"));
            rehearse(context, environment, &stage.release).await
        }
        Next::Done | Next::Wait(_) => Ok(Ok(())),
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
        for line in table.lines().chain(hint.lines()) {
            self.progress.say(format!("  {environment}: {line}"));
        }
        summary.lines().map(str::trim_start).collect::<Vec<_>>().join("; ")
    }
}

async fn apply(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let log = context.folder.history(environment)?;
    let env_state = log.environment_state();
    // The target of a rollback was accepted before, and its policy is not reinstated.
    if *digest == context.release.0 && env_state.accepted.as_ref() != Some(digest) {
        match context.folder.approved(
            environment,
            &Subject::release(&context.release),
            &log,
            context.clock.now(),
        )? {
            Ok(approvals) => {
                let approvals = approvals.into_iter().map(Approved::from).collect();
                context.note(environment, digest, Event::Accepted { approvals }).await?;
            }
            Err(_) if env_state.interrupted.is_some() => {}
            Err(missing) => return Err(refused(PipelineError::Command(missing))),
        }
    }
    let release = context.folder.release(digest)?;
    let cluster = context.cluster(environment, &release)?;
    context.note(environment, digest, Event::Began).await?;
    protect(context, environment, digest).await?;
    match cluster.apply().await {
        Ok(()) => {
            // The cluster may not have existed before.
            protect(context, environment, digest).await?;
            context.note(environment, digest, Event::Applied).await?;
            context.progress.done(format!("{environment} runs {}", name(context, digest)));
            Ok(Ok(()))
        }
        // The next call resumes.
        Err(failure) if failure.kind() == Kind::Interrupted => Err(failure),
        Err(failure) => {
            let reason = context.report(environment, &failure);
            context
                .note(environment, digest, Event::VerificationFailed { reason: reason.clone() })
                .await?;
            Ok(Err(reason))
        }
    }
}

async fn check(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let release = context.folder.release(digest)?;
    match Client::for_release(&context.cluster(environment, &release)?, &release)
        .await?
        .verify()
        .await
    {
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
