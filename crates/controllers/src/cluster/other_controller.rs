//! Reads another controller's health from its Lease. Without this, a failed certificates controller would go unnoticed
//! until the certificates expire.

use jiff::Timestamp;
use serde_json::Value;
use tokio::time::Instant;
use vaultyard_api::report::ReconcilerReports;
use vaultyard_model::port::reconciler::{Report, Waiting};
use vaultyard_target_kubernetes::{ApiError, lease};

/// The last observed state of a controller's Lease.
pub(super) struct OtherController {
    /// The controller's subcommand name.
    name: &'static str,
    lease: Option<Value>,
    /// When the Lease last changed, or `None` if it was already stale when first observed.
    last_seen: Option<Instant>,
    /// The current error, and the error that was reported twice in a row. This hides transient failures, and the gap
    /// before a new leader knows whether it can work.
    says: Option<String>,
    reported: Option<String>,
    /// Why the Lease cannot be watched.
    unseen: Option<String>,
    /// The namespace of the controller's pods.
    operations: String,
}

impl OtherController {
    pub(super) fn new(name: &'static str, operations: &str, now: Instant) -> Self {
        Self {
            name,
            lease: None,
            last_seen: Some(now),
            says: None,
            reported: None,
            unseen: None,
            operations: operations.to_owned(),
        }
    }

    /// Records a watch event of the Lease. `now` is the monotonic time and `time` the wall-clock time.
    pub(super) fn take(
        &mut self,
        seen: Result<Option<Value>, ApiError>,
        now: Instant,
        time: Timestamp,
    ) {
        let lease = match seen {
            Ok(lease) => lease,
            Err(error) => {
                self.unseen = Some(error.to_string());
                return;
            }
        };
        self.unseen = None;
        if lease == self.lease {
            return;
        }
        let first = self.lease.is_none();
        let says = lease.as_ref().and_then(lease::blocking_error).map(str::to_owned);
        if first || says == self.says {
            self.reported = says.clone();
        }
        let old = first && lease.as_ref().is_some_and(|lease| lease::is_doubtful(lease, time));
        self.last_seen = (!old).then_some(now);
        (self.says, self.lease) = (says, lease);
    }

    /// Returns the state of the controller's reconcilers.
    pub(super) fn reconcilers(&self) -> ReconcilerReports {
        let reported = self.lease.as_ref().and_then(lease::reconcilers);
        reported.and_then(|reported| serde_json::from_str(reported).ok()).unwrap_or_default()
    }

    /// Returns the error that blocks the controller, if any.
    pub(super) fn blocking_error(&self, now: Instant) -> Option<Report> {
        let name = self.name;
        let silent =
            self.last_seen.is_none_or(|last_seen| now.duration_since(last_seen) > lease::DOUBTFUL);
        let reason = match (silent, &self.unseen) {
            (false, _) => self.reported.clone()?,
            (true, Some(why)) => {
                format!("cannot determine whether the {name} controller is running: {why}")
            }
            (true, None) => {
                let sign = self.lease.as_ref().and_then(lease::last_sign);
                let since = sign.map(|sign| format!(" since {sign}")).unwrap_or_default();
                format!(
                    "no {name} controller has run{since}: check its pods in the \
                     namespace {} and whether they can reach the API server",
                    self.operations
                )
            }
        };
        let waiting = Some(Waiting { reason, stuck: false });
        Some(Report { waiting, begun: true, ..Report::default() })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use jiff::SignedDuration;
    use serde_json::json;
    use vaultyard_target_kubernetes::Reason;

    use super::*;

    const SIGN: &str = "2026-11-29T04:00:00.000000Z";

    /// A controller whose Lease the test sets, at a given number of seconds after the start.
    struct Scene {
        began: Instant,
        controller: OtherController,
    }

    impl Scene {
        fn new() -> Self {
            let began = Instant::now();
            Self { began, controller: OtherController::new("certificates", "operations", began) }
        }

        fn at(&self, seconds: u64) -> Instant {
            self.began + Duration::from_secs(seconds)
        }

        fn take(&mut self, version: &str, why: Option<&str>, seconds: u64, age: i64) {
            let lease = json!({
                "metadata": {
                    "resourceVersion": version, "annotations": {"vaultyard.dev/hindrance": why},
                },
                "spec": {"renewTime": SIGN},
            });
            let time = SIGN.parse::<Timestamp>().unwrap() + SignedDuration::from_secs(age);
            let now = self.at(seconds);
            self.controller.take(Ok(Some(lease)), now, time);
        }

        fn reason(&self, seconds: u64) -> Option<String> {
            Some(self.controller.blocking_error(self.at(seconds))?.waiting?.reason)
        }
    }

    #[test]
    fn a_controller_is_reported_when_it_never_starts_or_stops_renewing() {
        let mut scene = Scene::new();
        assert_eq!(scene.reason(30), None);
        let silent = scene.reason(31).unwrap();
        assert!(silent.contains("has run: check") && silent.contains("operations"), "{silent}");
        scene.take("1", None, 40, 0);
        assert_eq!(scene.reason(70), None);
        scene.take("1", None, 69, 29);
        let silent = scene.reason(71).unwrap();
        assert!(silent.contains("since 2026-11-29T04:00:00"), "{silent}");
    }

    #[test]
    fn a_long_silent_controller_is_reported_at_the_first_observation() {
        let mut scene = Scene::new();
        scene.take("1", None, 0, 31);
        assert!(scene.reason(0).is_some());
        scene.take("2", None, 4, 60);
        assert_eq!(scene.reason(4), None, "it is alive, regardless of its clock");
    }

    #[test]
    fn an_error_is_reported_once_it_is_seen_twice() {
        let mut scene = Scene::new();
        let gone = Some("the authority is gone");
        scene.take("1", gone, 0, 0);
        assert_eq!(
            scene.reason(0).as_deref(),
            gone,
            "the first observation is reported immediately"
        );
        scene.take("2", None, 4, 4);
        assert_eq!(scene.reason(4).as_deref(), gone, "a new leader has no result yet");
        scene.take("3", gone, 8, 8);
        assert_eq!(scene.reason(8).as_deref(), gone);
        scene.take("4", None, 12, 12);
        scene.take("5", None, 16, 16);
        assert_eq!(scene.reason(16), None);
        scene.take("6", gone, 20, 20);
        assert_eq!(scene.reason(20), None, "the failure may be transient");
    }

    #[test]
    fn missing_read_permission_is_reported() {
        let mut scene = Scene::new();
        scene.take("1", None, 0, 0);
        let error = ApiError { act: "watch the Lease".to_owned(), reason: Reason::Expired };
        scene.controller.take(Err(error), scene.at(10), SIGN.parse().unwrap());
        assert_eq!(scene.reason(30), None);
        let unseen = scene.reason(31).unwrap();
        assert!(
            unseen.contains("cannot determine whether") && unseen.contains("watch the Lease"),
            "{unseen}"
        );
    }
}
