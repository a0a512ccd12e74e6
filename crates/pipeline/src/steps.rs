//! The steps of a delivery. Each is logged before and after it runs.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::course::{Next, Stage};
use vaultyard_delivery::log::{Approved, Event};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, Kind, refused};
use vaultyard_runtime::faults;

use crate::by_hand::protect;
use crate::rehearsal::rehearse;
use crate::verify::Client;
use crate::way::{Way, name};
use crate::{PipelineError, Subject};

/// Runs one step. `Ok(Err)` means that the release failed, which is logged.
pub(crate) async fn take(way: &Way<'_>, stage: &Stage) -> Result<Result<(), String>, Failure> {
    let environment = &stage.environment;
    let release = name(way, &stage.release);
    match stage.next {
        Next::Apply => {
            way.progress.waiting(format!("deploying {release} to {environment}"));
            apply(way, environment, &stage.release).await
        }
        Next::Verify => {
            way.progress.waiting(format!("verifying {release} in {environment}"));
            check(way, environment, &stage.release).await
        }
        Next::Rehearse => {
            way.progress.waiting(format!("rehearsing {release} in {environment}"));
            rehearse(way, environment, &stage.release).await
        }
        Next::Done | Next::Wait(_) => Ok(Ok(())),
    }
}

impl Way<'_> {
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
    way: &Way<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let log = way.folder.history(environment)?;
    let standing = log.standing();
    // The target of a rollback was accepted before, and its policy is not reinstated.
    if *digest == way.release.0 && standing.accepted.as_ref() != Some(digest) {
        match way.folder.approved(
            environment,
            &Subject::release(&way.release),
            &log,
            way.clock.now(),
        )? {
            Ok(approvals) => {
                let approvals = approvals.into_iter().map(Approved::from).collect();
                way.note(environment, digest, Event::Accepted { approvals }).await?;
            }
            Err(_) if standing.interrupted.is_some() => {}
            Err(missing) => return Err(refused(PipelineError::Command(missing))),
        }
    }
    let release = way.folder.release(digest)?;
    let cluster = way.cluster(environment, &release)?;
    way.note(environment, digest, Event::Began).await?;
    protect(way, environment, digest).await?;
    match cluster.apply().await {
        Ok(()) => {
            // The cluster may not have existed before.
            protect(way, environment, digest).await?;
            way.note(environment, digest, Event::Applied).await?;
            way.progress.done(format!("{environment} runs {}", name(way, digest)));
            Ok(Ok(()))
        }
        // The next call resumes.
        Err(failure) if failure.kind() == Kind::Interrupted => Err(failure),
        Err(failure) => {
            let reason = way.report(environment, &failure);
            way.note(environment, digest, Event::VerificationFailed { reason: reason.clone() })
                .await?;
            Ok(Err(reason))
        }
    }
}

async fn check(
    way: &Way<'_>,
    environment: &ClusterName,
    digest: &Digest,
) -> Result<Result<(), String>, Failure> {
    let release = way.folder.release(digest)?;
    match Client::of(&way.cluster(environment, &release)?, &release).await?.verify().await {
        Ok(checks) => {
            way.note(environment, digest, Event::Verified { checks }).await?;
            let name = name(way, digest);
            let all = if checks == 1 { "1 check".to_owned() } else { format!("{checks} checks") };
            way.progress.done(format!("{name} passed {all} in {environment}"));
            Ok(Ok(()))
        }
        Err(reason) => {
            way.note(environment, digest, Event::VerificationFailed { reason: reason.clone() })
                .await?;
            Ok(Err(reason))
        }
    }
}
