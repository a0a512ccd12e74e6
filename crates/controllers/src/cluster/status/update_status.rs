//! Writes the `VaultCluster` status when it changes.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;
use tokio::time::Instant;
use vaultyard_api as api;
use vaultyard_api::object::Field::{self, Valid};
use vaultyard_api::object::{ClusterStatus, Frozen, TimedCondition, VaultCluster};
use vaultyard_model::status::{Phase, Status};
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::event::Severity;

use crate::cluster::MANAGER;

/// How often the status is written if only counters and timestamps have changed.
const NUMBERS_EVERY: Duration = Duration::from_secs(120);

/// Returns why the rollout of this generation is frozen, unless the user has resumed it since.
pub(in crate::cluster) fn frozen(declared: &Value) -> Option<String> {
    let cluster = VaultCluster::new(declared);
    let Frozen { why, resumed } = cluster.status().frozen.into_option()?;
    let is_resumed = resumed.get().map(String::as_str) != cluster.annotations.resumed;
    (cluster.is_observed() && !is_resumed).then_some(why)
}

/// The last written status.
pub(super) struct LastStatus {
    status: ClusterStatus,
    /// When it was written, or `None` if a previous controller wrote it.
    at: Option<Instant>,
    generation: Option<u64>,
    /// The value of the annotation that resumes a frozen rollout.
    resumed: Option<String>,
}

impl LastStatus {
    /// Starts from the status that a previous controller wrote.
    pub(super) fn new(declared: &Value) -> Self {
        let cluster = VaultCluster::new(declared);
        let resumed = cluster.annotations.resumed.map(str::to_owned);
        Self { status: cluster.status(), at: None, generation: cluster.generation, resumed }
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
        let mut status = whole(status, self.generation, &self.status, now);
        status.frozen = match frozen {
            Some(Some(why)) => Valid(Frozen { why, resumed: self.resumed.clone().into() }),
            _ if !self.status.frozen.is_set() => Field::Absent,
            Some(None) => Field::Null,
            None => self.status.frozen.clone(),
        };
        let recently = self.at.is_some_and(|at| at.elapsed() < NUMBERS_EVERY);
        if self.status == status
            || recently && without_numbers(&self.status) == without_numbers(&status)
        {
            return None;
        }
        if let Err(error) = object.patch_status(MANAGER, &status.to_patch()).await {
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
    fn between(before: &ClusterStatus, after: &ClusterStatus) -> Option<Self> {
        let phase = after.phase()?;
        let same_reason = after.reason == before.reason;
        if before.phase() == Some(phase) && (phase == Phase::Ready || same_reason) {
            return None;
        }
        let severity = match phase {
            Phase::Ready | Phase::Initialising | Phase::Pending | Phase::Upgrading => {
                Severity::Normal
            }
            Phase::Degraded | Phase::Failed => Severity::Warning,
        };
        let message = after.reason.get().cloned().unwrap_or_default();
        Some(Self { severity, reason: phase.as_str().to_owned(), message })
    }
}

/// Returns the fields of `status --output json`, plus `observedGeneration` and each condition's `lastTransitionTime`.
fn whole(
    status: &Status,
    generation: Option<u64>,
    before: &ClusterStatus,
    now: Timestamp,
) -> ClusterStatus {
    let timed = |condition: api::Condition| {
        let mut all = before.conditions.get().into_iter().flatten().filter_map(Field::get);
        let same = all.find(|old| {
            old.condition.kind == condition.kind && old.condition.status == condition.status
        });
        let since = same.and_then(|old| old.last_transition_time.get().cloned());
        let last_transition_time = Valid(since.unwrap_or_else(|| format!("{now:.0}")));
        Valid(TimedCondition { condition, last_transition_time })
    };
    let summary = api::Status::from(status);
    ClusterStatus {
        name: Valid(summary.name),
        target: Valid(summary.target),
        phase: Valid(status.phase.as_str().to_owned()),
        reason: Valid(summary.reason),
        address: Valid(summary.address),
        servers: Valid(summary.servers),
        controllers: Valid(summary.controllers),
        conditions: Valid(summary.conditions.into_iter().map(timed).collect()),
        observed_generation: generation.into(),
        ..Default::default()
    }
}

/// Returns the status without the fields that change constantly.
fn without_numbers(status: &ClusterStatus) -> ClusterStatus {
    let mut status = status.clone();
    if let Valid(servers) = &mut status.servers {
        // Without a leader, `recover` chooses the survivor by its last index.
        let has_leader = servers.iter().any(|server| server.role == api::Role::Leader);
        for server in servers {
            server.applied_index = None;
            server.last_index.take_if(|_| has_leader);
            // A value that becomes known or unknown is written at once.
            if let Some(api::Storage { size_bytes, reclaimable_bytes, leases, tokens }) =
                &mut server.storage
            {
                for number in [size_bytes, reclaimable_bytes, leases, tokens] {
                    *number = number.and(Some(0));
                }
            }
        }
    }
    if let Valid(controllers) = &mut status.controllers {
        controllers.iter_mut().for_each(|controller| controller.last_success = None);
    }
    status
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_api::object::annotation::RESUMED;
    use vaultyard_model::ClusterName;
    use vaultyard_model::status::ConditionType;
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
            conditions: vec![Condition::new(
                ConditionType::Ready,
                ready,
                phase.as_str(),
                String::new(),
            )],
        }
    }

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn since(status: &ClusterStatus) -> Value {
        status.to_patch()["conditions"][0]["lastTransitionTime"].take()
    }

    #[test]
    fn a_new_phase_or_failure_reason_triggers_an_update() {
        let status = |phase: &str, why: &str| ClusterStatus {
            phase: Valid(phase.into()),
            reason: Valid(why.into()),
            ..Default::default()
        };
        let news = |before: &ClusterStatus, after: &ClusterStatus| {
            News::between(before, after).map(|news| (news.severity, news.reason, news.message))
        };
        let (ready, sealed) = (status("Ready", "0 leads"), status("Degraded", "1: it is sealed"));
        let warning = |why: &str| Some((Severity::Warning, "Degraded".into(), why.into()));
        assert_eq!(news(&ready, &sealed), warning("1: it is sealed"));
        assert_eq!(news(&sealed, &sealed), None);
        assert_eq!(news(&sealed, &status("Degraded", "no leader")), warning("no leader"));
        assert_eq!(news(&ready, &status("Ready", "2 leads")), None);
        let normal = Some((Severity::Normal, "Ready".into(), "0 leads".into()));
        assert_eq!(news(&ClusterStatus::default(), &ready), normal);
    }

    #[test]
    fn the_patch_is_the_json_status_with_the_generation_and_transition_times() {
        let mut expected = json!(api::Status::from(&status(true, 1)));
        expected["observedGeneration"] = 7.into();
        expected["conditions"][0]["lastTransitionTime"] = "1970-01-01T00:01:00Z".into();
        let written = whole(&status(true, 1), Some(7), &ClusterStatus::default(), at(60));
        assert_eq!(written.to_patch().to_string(), expected.to_string());
    }

    #[test]
    fn a_condition_records_its_last_transition_time() {
        let first = whole(&status(true, 1), Some(7), &ClusterStatus::default(), at(60));
        assert_eq!(first.observed_generation, Valid(7));
        assert_eq!(since(&first), "1970-01-01T00:01:00Z");
        let still = whole(&status(true, 2), Some(7), &first, at(90));
        assert_eq!(since(&still), "1970-01-01T00:01:00Z");
        let other = whole(&status(false, 3), Some(7), &still, at(120));
        assert_eq!(since(&other), "1970-01-01T00:02:00Z");
    }

    #[test]
    fn a_rollout_stays_frozen_until_the_document_changes_or_an_operator_resumes_it() {
        let declared = |generation: u8, resumed: Option<&str>, status: Value| {
            json!({"status": status, "metadata":
                {"generation": generation, "annotations": {RESUMED: resumed}}})
        };
        let frozen_when = |resumed: Option<&str>| {
            let frozen = json!({"why": "it is frozen", "resumed": resumed});
            json!({"observedGeneration": 7, "frozen": frozen})
        };
        let why = Some("it is frozen".to_owned());
        assert_eq!(frozen(&declared(7, None, frozen_when(None))), why);
        assert_eq!(frozen(&declared(8, None, frozen_when(None))), None);
        assert_eq!(frozen(&declared(7, Some("now"), frozen_when(None))), None);
        assert_eq!(frozen(&declared(7, Some("now"), frozen_when(Some("now")))), why);
        assert_eq!(frozen(&declared(7, None, json!({"observedGeneration": 7}))), None);
    }

    #[test]
    fn the_last_success_time_alone_triggers_no_update() {
        let first = whole(&status(true, 1), Some(1), &ClusterStatus::default(), at(60));
        let later = whole(&status(true, 99), Some(1), &first, at(90));
        assert_ne!(first, later);
        assert_eq!(without_numbers(&first), without_numbers(&later));
        let worse = whole(&status(false, 1), Some(1), &first, at(90));
        assert_ne!(without_numbers(&first), without_numbers(&worse));
    }
}
