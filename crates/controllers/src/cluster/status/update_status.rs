//! Writes the `VaultCluster` status when it changes.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::time::Instant;
use vaultyard_api as api;
use vaultyard_model::status::{Phase, Status};
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::event::Severity;

use crate::cluster::MANAGER;
use crate::declared::RESUMED;

/// The status field that records why a rollout is frozen, so that it stays frozen when the controller fails over.
const FROZEN: &str = "frozen";

/// How often the status is written if only counters and timestamps have changed.
const NUMBERS_EVERY: Duration = Duration::from_secs(120);

/// Returns why the rollout of this generation is frozen, unless the user has resumed it since.
pub(in crate::cluster) fn frozen(declared: &Value) -> Option<String> {
    let (metadata, status) = (&declared["metadata"], &declared["status"]);
    let of_this = status["observedGeneration"] == metadata["generation"]
        && status[FROZEN]["resumed"] == metadata["annotations"][RESUMED];
    status[FROZEN]["why"].as_str().filter(|_| of_this).map(str::to_owned)
}

/// The last written status.
pub(super) struct Written {
    status: Value,
    /// When it was written, or `None` if a previous controller wrote it.
    at: Option<Instant>,
    generation: Value,
    /// The value of the annotation that resumes a frozen rollout.
    resumed: Value,
}

impl Written {
    /// Starts from the status that a previous controller wrote.
    pub(super) fn new(declared: &Value) -> Self {
        let metadata = &declared["metadata"];
        let resumed = metadata["annotations"][RESUMED].clone();
        let generation = metadata["generation"].clone();
        Self { status: declared["status"].clone(), at: None, generation, resumed }
    }

    /// Writes the status if it has changed, and returns the event to record. Changes to counters alone are
    /// rate-limited. `frozen` is why the rollout is frozen; an outer `None` means unknown and leaves the field
    /// unchanged.
    pub(super) async fn write(
        &mut self,
        object: &ClusterObject,
        status: &Status,
        frozen: Option<Option<String>>,
        now: Timestamp,
    ) -> Option<News> {
        let mut status = whole(status, &self.generation, &self.status, now);
        match frozen {
            Some(Some(why)) => status[FROZEN] = json!({"why": why, "resumed": self.resumed}),
            Some(None) if self.status[FROZEN].is_object() => status[FROZEN] = Value::Null,
            None if self.status[FROZEN].is_object() => {
                status[FROZEN] = self.status[FROZEN].clone();
            }
            _ => {}
        }
        let recently = self.at.is_some_and(|at| at.elapsed() < NUMBERS_EVERY);
        if self.status == status
            || recently && without_numbers(&self.status) == without_numbers(&status)
        {
            return None;
        }
        if let Err(error) = object.patch_status(MANAGER, &status).await {
            tracing::warn!("{error}");
            return None;
        }
        let news = News::between(&self.status, &status);
        (self.status, self.at) = (status, Some(Instant::now()));
        news
    }
}

/// A status change that warrants an event.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct News {
    pub(super) severity: Severity,
    /// The phase.
    pub(super) reason: String,
    /// The human-readable reason for the phase.
    pub(super) message: String,
}

impl News {
    /// Returns an event if the phase has changed, or the reason of a phase other than `Ready`.
    fn between(before: &Value, after: &Value) -> Option<Self> {
        let text =
            |status: &Value, field: &str| status[field].as_str().unwrap_or_default().to_owned();
        let (phase, why) = (text(after, "phase"), text(after, "reason"));
        let ready = phase == Phase::Ready.as_str();
        if phase == text(before, "phase") && (ready || why == text(before, "reason")) {
            return None;
        }
        let expected = [Phase::Ready, Phase::Initialising, Phase::Pending, Phase::Upgrading];
        let expected = expected.iter().any(|it| it.as_str() == phase);
        let severity = if expected { Severity::Normal } else { Severity::Warning };
        Some(Self { severity, reason: phase, message: why })
    }
}

/// Returns the fields of `status --output json`, plus `observedGeneration` and each condition's `lastTransitionTime`.
fn whole(status: &Status, generation: &Value, before: &Value, now: Timestamp) -> Value {
    let mut json = serde_json::to_value(api::Status::from(status)).unwrap_or_default();
    json["observedGeneration"] = generation.clone();
    for condition in json["conditions"].as_array_mut().into_iter().flatten() {
        let all = before["conditions"].as_array().into_iter().flatten();
        let same = all
            .into_iter()
            .find(|old| old["type"] == condition["type"] && old["status"] == condition["status"]);
        let since = same.map(|old| old["lastTransitionTime"].clone()).filter(Value::is_string);
        condition["lastTransitionTime"] = since.unwrap_or_else(|| json!(format!("{now:.0}")));
    }
    json
}

/// Returns the status without the fields that change constantly.
fn without_numbers(status: &Value) -> Value {
    let mut status = status.clone();
    let servers = status["servers"].as_array_mut().into_iter().flatten();
    servers.for_each(|server| server["appliedIndex"] = Value::Null);
    let controllers = status["controllers"].as_array_mut().into_iter().flatten();
    controllers.for_each(|controller| controller["lastSuccess"] = Value::Null);
    status
}

#[cfg(test)]
mod tests {
    use vaultyard_model::ClusterName;
    use vaultyard_model::status::{Condition, ControllerStatus};

    use super::*;

    fn status(ready: bool, last_success: i64) -> Status {
        let phase = if ready { Phase::Ready } else { Phase::Degraded };
        Status {
            name: ClusterName::new("vault").unwrap(),
            target: "kubernetes",
            phase,
            reason: String::new(),
            address: String::new(),
            servers: Vec::new(),
            controllers: vec![ControllerStatus {
                name: "unsealer",
                ready: true,
                last_success: Timestamp::from_second(last_success).ok(),
                last_error: None,
            }],
            conditions: vec![Condition {
                kind: "Ready",
                holds: ready,
                reason: phase.as_str(),
                message: String::new(),
            }],
        }
    }

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn since(status: &Value) -> &str {
        status["conditions"][0]["lastTransitionTime"].as_str().unwrap()
    }

    #[test]
    fn another_phase_is_news_and_so_is_another_reason_of_a_trouble() {
        let status = |phase: &str, why: &str| json!({"phase": phase, "reason": why});
        let news = |before: &Value, after: &Value| {
            News::between(before, after).map(|news| (news.severity, news.reason, news.message))
        };
        let (ready, sealed) = (status("Ready", "0 leads"), status("Degraded", "1: it is sealed"));
        let warning = |why: &str| Some((Severity::Warning, "Degraded".into(), why.into()));
        assert_eq!(news(&ready, &sealed), warning("1: it is sealed"));
        assert_eq!(news(&sealed, &sealed), None);
        assert_eq!(news(&sealed, &status("Degraded", "no leader")), warning("no leader"));
        assert_eq!(news(&ready, &status("Ready", "2 leads")), None);
        let normal = Some((Severity::Normal, "Ready".into(), "0 leads".into()));
        assert_eq!(news(&Value::Null, &ready), normal);
    }

    #[test]
    fn a_condition_tells_since_when_it_is_as_it_is() {
        let first = whole(&status(true, 1), &json!(7), &Value::Null, at(60));
        assert_eq!(first["observedGeneration"], 7);
        assert_eq!(since(&first), "1970-01-01T00:01:00Z");
        let still = whole(&status(true, 2), &json!(7), &first, at(90));
        assert_eq!(since(&still), "1970-01-01T00:01:00Z");
        let other = whole(&status(false, 3), &json!(7), &still, at(120));
        assert_eq!(since(&other), "1970-01-01T00:02:00Z");
    }

    #[test]
    fn a_rollout_stays_frozen_until_something_else_is_declared_or_a_person_lets_it_go_on() {
        let declared = |generation: u8, resumed: Option<&str>, status: Value| {
            json!({"status": status, "metadata":
                {"generation": generation, "annotations": {RESUMED: resumed}}})
        };
        let frozen_when = |resumed: Option<&str>| {
            let frozen = json!({"why": "it is frozen", "resumed": resumed});
            json!({"observedGeneration": 7, FROZEN: frozen})
        };
        let why = Some("it is frozen".to_owned());
        assert_eq!(frozen(&declared(7, None, frozen_when(None))), why);
        assert_eq!(frozen(&declared(8, None, frozen_when(None))), None);
        assert_eq!(frozen(&declared(7, Some("now"), frozen_when(None))), None);
        assert_eq!(frozen(&declared(7, Some("now"), frozen_when(Some("now")))), why);
        assert_eq!(frozen(&declared(7, None, json!({"observedGeneration": 7}))), None);
    }

    #[test]
    fn the_time_of_the_last_success_alone_is_no_news() {
        let first = whole(&status(true, 1), &json!(1), &Value::Null, at(60));
        let later = whole(&status(true, 99), &json!(1), &first, at(90));
        assert_ne!(first, later);
        assert_eq!(without_numbers(&first), without_numbers(&later));
        let worse = whole(&status(false, 1), &json!(1), &first, at(90));
        assert_ne!(without_numbers(&first), without_numbers(&worse));
    }
}
