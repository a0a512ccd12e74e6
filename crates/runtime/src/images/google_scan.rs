//! Waits for Container Analysis to scan an image, and reads its findings.

#[cfg(test)]
mod tests;

use std::time::Duration;

use tokio::time::{Instant, sleep_until};
use vaultyard_google::{ContainerAnalysis, OccurrenceKind};
use vaultyard_images::Finding;
use vaultyard_images::container_analysis::{self, NoOccurrences, ScanGap, ScanState};
use vaultyard_model::chain;
use vaultyard_model::cluster::{ImagePolicy, IncompleteScan, is_registry_of_google};
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_registry::Digest;

use crate::key_store::google;
use crate::progress::Progress;

/// The variable with which Google's tools override the Container Analysis endpoint.
const ENDPOINT: &str = "CLOUDSDK_API_ENDPOINT_OVERRIDES_CONTAINERANALYSIS";
/// The page limit. A page holds up to 1000 vulnerabilities, so no image reaches it.
const MOST_PAGES: usize = 20;
/// The initial and maximum poll interval. The interval doubles after each poll.
const POLL: (Duration, Duration) = (Duration::from_millis(250), Duration::from_secs(10));
/// The timeout for an optional scan to start. No scan ever starts in a project that has scanning disabled.
const START: Duration = Duration::from_secs(30);

/// Google's findings for the image of one platform.
#[derive(Debug, Default)]
pub(super) struct Scan {
    pub(super) findings: Vec<Finding>,
    pub(super) gap: Option<ScanGap>,
}

impl Scan {
    fn missing(why: String) -> Self {
        Self { findings: Vec::new(), gap: Some(ScanGap::NoResult(why)) }
    }
}

/// The deadline for a scan, shared by all platforms of an image.
#[derive(Clone, Copy)]
pub(super) struct Deadline {
    start: Instant,
    finish: Instant,
}

impl Deadline {
    /// Returns the deadline at which the policy's scan timeout elapses, starting now.
    pub(super) fn for_policy(policy: &ImagePolicy) -> Self {
        let (now, timeout) = (Instant::now(), policy.scan_timeout);
        let start = match policy.incomplete_scan {
            IncompleteScan::Warn => timeout.min(START),
            IncompleteScan::Refuse => timeout,
        };
        Self { start: now + start, finish: now + timeout }
    }

    /// Returns a deadline that allows no waiting.
    pub(super) fn now() -> Self {
        Self { start: Instant::now(), finish: Instant::now() }
    }
}

/// A request for the findings of one platform's image.
#[derive(Clone, Copy)]
pub(super) struct Query<'a> {
    pub(super) image: Digest,
    /// Whether Google is expected to scan the image.
    pub(super) expected: bool,
    pub(super) deadline: Deadline,
    pub(super) progress: &'a Progress,
}

#[derive(Debug, thiserror::Error)]
enum ScanError {
    #[error(transparent)]
    Service(#[from] KeyStorageError),
    #[error(transparent)]
    Response(#[from] NoOccurrences),
    #[error("cannot read the Container Analysis findings for {0}: more than {MOST_PAGES} pages")]
    Pages(String),
}

impl Query<'_> {
    /// Queries those `places` (`HOST/REPOSITORY`) that are in Google's registries. Only the first of them must have a
    /// scan, because the origin of a mirrored image may be in another organisation's project.
    pub(super) async fn run(self, places: &[String]) -> Scan {
        let is_google = |place: &&String| {
            place.split_once('/').is_some_and(|(host, _)| is_registry_of_google(host))
        };
        let mut places = places.iter().filter(is_google);
        let Some(first) = places.next() else { return Scan::default() };
        let service = match client() {
            Ok(service) => service,
            Err(why) => return Scan::missing(why),
        };
        let mut scan = self.wait(&service, first).await;
        for origin in places {
            let query = Self { expected: false, deadline: Deadline::now(), ..self };
            scan.findings.extend(query.wait(&service, origin).await.findings);
        }
        scan
    }

    /// Waits for the scan in one repository, and retries transient errors until the deadline.
    async fn wait(&self, service: &ContainerAnalysis, place: &str) -> Scan {
        let name = format!("{place}@{}", self.image);
        let mut delay = POLL.0;
        let outcome = loop {
            let outcome = self.read(service, &name).await;
            let (what, until) = match &outcome {
                Ok((ScanState::Running, _)) => {
                    (format!("waiting for Google to finish scanning {name}"), self.deadline.finish)
                }
                Ok((ScanState::Absent, _)) if self.expected => {
                    (format!("waiting for Google to start scanning {name}"), self.deadline.start)
                }
                Err(ScanError::Service(KeyStorageError::Retryable(why))) => {
                    (why.clone(), self.deadline.finish)
                }
                _ => break outcome,
            };
            if Instant::now() >= until {
                break outcome;
            }
            self.progress.waiting(what);
            sleep_until(until.min(Instant::now() + delay)).await;
            delay = POLL.1.min(delay * 2);
        };
        match outcome {
            Ok((state, findings)) => Scan { findings, gap: self.gap(state, &name) },
            Err(error) => Scan::missing(chain(&error)),
        }
    }

    /// Reads the scan state and then the findings. This order ensures that a finished scan's findings are complete.
    async fn read(
        &self,
        service: &ContainerAnalysis,
        name: &str,
    ) -> Result<(ScanState, Vec<Finding>), ScanError> {
        let state = service.occurrences(OccurrenceKind::Discovery, name, None).await?;
        let state = ScanState::read(&state)?;
        let (mut findings, mut next) = (Vec::new(), None);
        for _ in 0..MOST_PAGES {
            let page = service.occurrences(OccurrenceKind::Vulnerability, name, next.as_deref());
            let page = container_analysis::read(&page.await?, self.image)?;
            findings.extend(page.findings);
            next = page.next;
            if next.is_none() {
                return Ok((state, findings));
            }
        }
        Err(ScanError::Pages(name.to_owned()))
    }

    fn gap(&self, state: ScanState, name: &str) -> Option<ScanGap> {
        Some(match state {
            ScanState::Finished => return None,
            ScanState::Stale => ScanGap::Limited(format!(
                "the scan of {name} is no longer updated; pull the image to renew it"
            )),
            ScanState::Unsupported => {
                ScanGap::Limited(format!("Container Analysis does not support {name}"))
            }
            ScanState::Running => ScanGap::NoResult(format!(
                "the scan of {name} has not finished; the policy's `scanTimeout` limits the wait"
            )),
            ScanState::Failed(why) => {
                ScanGap::NoResult(format!("the scan of {name} failed: {why}"))
            }
            ScanState::Absent if self.expected => ScanGap::NoResult(format!(
                "{name} has not been scanned; the API containerscanning.googleapis.com must be enabled \
                 when the image is pushed"
            )),
            ScanState::Absent => ScanGap::Limited(format!("{name} has not been scanned")),
        })
    }
}

pub(crate) fn client() -> Result<ContainerAnalysis, String> {
    let (account, endpoint) = google(ENDPOINT).map_err(|why| why.message().to_owned())?;
    ContainerAnalysis::new(account, endpoint.as_ref()).map_err(|why| chain(&why))
}
