//! The status of an unsealer's reconcilers. Each is a field of the report, keyed by its reported name.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use vaultyard_model::port::reconciler::{Report, Waiting};
use vaultyard_plan::reconcilers::{ALL, Reports, Row};

use crate::Storage;

/// The status of each reconciler, by its reported name.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
#[serde(transparent)]
pub struct ReconcilerReports(BTreeMap<String, ReconcilerReport>);

/// The serialised form of a reconciler's [`Report`].
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct ReconcilerReport {
    last_success: Option<Timestamp>,
    waiting: Option<String>,
    stuck: bool,
    begun: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    found: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    storage: Option<Storage>,
}

impl ReconcilerReports {
    /// Returns a reconciler's status. One that an unsealer of another version omits counts as not started.
    pub fn report_for(&self, row: &Row) -> Report {
        self.0.get(row.reported_as).map(Report::from).unwrap_or_default()
    }
}

/// Ignores fields that are not a reconciler's status, which a newer version may add.
impl<'de> Deserialize<'de> for ReconcilerReports {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let all = BTreeMap::<String, Value>::deserialize(deserializer)?.into_iter();
        let reconciler = |(name, reported)| Some((name, serde_json::from_value(reported).ok()?));
        Ok(Self(all.filter_map(reconciler).collect()))
    }
}

impl FromIterator<(&'static Row, Report)> for ReconcilerReports {
    fn from_iter<T: IntoIterator<Item = (&'static Row, Report)>>(reports: T) -> Self {
        let reported = |(row, report): (&Row, Report)| (row.reported_as.to_owned(), report.into());
        Self(reports.into_iter().map(reported).collect())
    }
}

impl From<&Reports> for ReconcilerReports {
    fn from(reports: &Reports) -> Self {
        let reported = |row: &&Row| {
            let report = reports.report_for(row).cloned().unwrap_or_default();
            (row.reported_as.to_owned(), ReconcilerReport::from(report))
        };
        Self(ALL.iter().map(reported).collect())
    }
}

impl From<Report> for ReconcilerReport {
    fn from(Report { last_success, waiting, begun, found, storage }: Report) -> Self {
        let stuck = waiting.as_ref().is_some_and(|waiting| waiting.stuck);
        let waiting = waiting.map(|waiting| waiting.reason);
        Self { last_success, waiting, stuck, begun, found, storage: storage.map(Into::into) }
    }
}

impl From<&ReconcilerReport> for Report {
    fn from(reported: &ReconcilerReport) -> Self {
        let ReconcilerReport { last_success, waiting, stuck, begun, found, storage } =
            reported.clone();
        let waiting = waiting.map(|reason| Waiting { reason, stuck });
        Self { last_success, waiting, begun, found, storage: storage.map(Into::into) }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_plan::reconcilers::{ACCESS, RESTORE_TEST, SNAPSHOTS};

    use super::*;

    /// Uses the format of unsealers at commit 6dde5c0.
    #[test]
    fn known_fields_of_another_versions_report_are_read() {
        let reconciler = |waiting: Option<&str>| json!({"lastSuccess": null, "waiting": waiting, "stuck": false, "begun": true});
        let reported = json!({"access": reconciler(None), "schedule": reconciler(Some("no room")), "later": 1});
        let reported: ReconcilerReports = serde_json::from_value(reported).unwrap();
        assert!(reported.report_for(&ACCESS).begun);
        let waiting = reported.report_for(&SNAPSHOTS).waiting.map(|waiting| waiting.reason);
        assert_eq!(waiting.as_deref(), Some("no room"));
        assert_eq!(reported.report_for(&RESTORE_TEST), Report::default());
    }

    #[test]
    fn a_report_has_every_field_that_an_older_controller_needs() {
        let reported = serde_json::to_value(ReconcilerReports::from(&Reports::default())).unwrap();
        for field in ["unsealer", "access", "logins", "custody", "certificates"] {
            assert_eq!(reported[field]["begun"], false, "{field}");
        }
    }
}
