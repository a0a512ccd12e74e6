//! Separates evidence against a release from trouble around it, which makes a delivery wait and resume.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use vaultyard_admin::Activity;
use vaultyard_delivery::log::EnvironmentState;
use vaultyard_plan::change;
use vaultyard_runtime::failure::{Failure, Kind};

use crate::cluster::Cluster;
use crate::{executables, verify};

/// How long a cluster may make no progress. GKE's readiness gate can hold a pod for 10 minutes and then pause 100 s.
const STALL_TIMEOUT: Duration = Duration::from_mins(15);
/// An attempt that took this long has waited for the cluster. A shorter one has met an error.
const LONG_ATTEMPT: Duration = Duration::from_mins(4);
/// The delays before the retries after an error, in seconds.
const RETRY_DELAYS: [u64; 3] = [1, 4, 10];

/// The distinct states that a cluster has reported, and when the last new one appeared.
#[derive(Default)]
pub(crate) struct Milestones(Mutex<(BTreeSet<String>, Option<Instant>)>);

impl Milestones {
    /// Records a message. Counts of servers have one digit; times and other numbers change without progress.
    pub(crate) fn note(&self, message: &str) {
        let words =
            message.split(' ').filter(|it| it.bytes().filter(u8::is_ascii_digit).count() <= 1);
        let (seen, last) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if seen.insert(words.collect()) {
            *last = Some(Instant::now());
        }
    }

    fn is_advancing(&self) -> bool {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .1
            .is_some_and(|it| it.elapsed() < STALL_TIMEOUT)
    }
}

impl Cluster<'_> {
    /// Repeats an idempotent operation after an error that may pass, and for as long as the cluster makes progress.
    pub(crate) async fn with_retries(
        &self,
        attempt: impl AsyncFn() -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let mut delays = RETRY_DELAYS.into_iter();
        loop {
            let started = Instant::now();
            let failure = match Box::pin(attempt()).await {
                Err(it)
                    if matches!(it.kind(), Kind::Failed | Kind::NotInTime)
                        && !it.is_caused_by_change() =>
                {
                    it
                }
                result => return result,
            };
            let delay = if started.elapsed() < LONG_ATTEMPT {
                delays.next()
            } else {
                self.milestones.is_advancing().then_some(0)
            };
            let Some(delay) = delay else { return Err(failure) };
            self.context.progress.waiting(format!("{}: trying again: {failure}", self.environment));
            sleep(Duration::from_secs(delay)).await;
            // Another attempt would start a cluster that an operator has stopped.
            if self
                .observe()
                .await
                .is_ok_and(|it| it.identity.exists() && outage(&it.activity).is_some())
            {
                return Err(failure);
            }
        }
    }

    /// Fails if a deployment could not finish, so that it does not start.
    pub(crate) async fn check_prerequisites(
        &self,
        state: &EnvironmentState,
    ) -> Result<(), Failure> {
        executables::verify(&self.files)?;
        verify::check_files(self)?;
        if let Some(digest) = self.release.settings_of(self.environment.as_str()) {
            self.admin
                .settings_secrets(
                    &self.request.document.cluster,
                    &self.context.folder.settings(digest)?,
                )
                .await?;
        }
        // A release may repair what an unverified one has broken.
        let is_verified = state.verified_since.is_some()
            && state.interrupted.is_none()
            && state.change.destination().is_none();
        match self.observe().await.as_ref().ok().and_then(|it| it.activity.disaster()) {
            Some(reason) if is_verified => Err(Failure::text(Kind::Failed, reason)),
            _ => Ok(()),
        }
    }

    /// Returns whether a failure to apply the release is its own fault.
    pub(crate) async fn is_at_fault(&self, failure: &Failure) -> bool {
        let Ok(observation) = self.observe().await else { return false };
        let wanted = &self.request.document.cluster;
        let is_refused =
            |old| !change::refuse(old, wanted).is_empty() || change::shrunk(old, wanted).is_some();
        let is_refusal = matches!(failure.kind(), Kind::BadInput | Kind::Refused);
        !matches!(observation.activity, Activity::Held(_))
            && (failure.is_caused_by_change()
                || is_refusal
                    && observation.document.as_ref().is_some_and(|it| is_refused(&it.cluster)))
    }
}

/// Returns why a cluster cannot serve requests, whichever release it runs.
pub(crate) fn outage(activity: &Activity) -> Option<&str> {
    match activity {
        Activity::Held(reason) => Some(reason),
        Activity::Stopped => Some("it was stopped"),
        _ => activity.disaster(),
    }
}
