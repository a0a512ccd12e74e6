//! The latest reports of a cluster's reconcilers, and the status derived from them.

use std::collections::BTreeMap;

use vaultyard_model::ServerName;
use vaultyard_model::port::reconciler::{Report, Waiting};
use vaultyard_model::status::{Condition, ControllerStatus};
use vaultyard_model::storage::StorageUsage;

use super::{ALL, ReportScope, Row, STORAGE};

/// One report per reconciler, or per reconciler and server.
#[derive(Debug, Clone, Default)]
pub struct Reports(BTreeMap<&'static str, Vec<(Option<ServerName>, Report)>>);

impl Reports {
    /// Adds a report. `server` is set for reconcilers that run per server.
    pub fn add(&mut self, row: &'static Row, server: Option<ServerName>, report: Report) {
        if row.quiet
            && report.waiting.is_none()
            && report.found.is_none()
            && report.storage.is_none()
        {
            return;
        }
        self.0.entry(row.name).or_default().push((server, report));
    }

    /// Returns the first report with a problem, or else the latest successful one. `None` if the row has no reports.
    pub fn report_for(&self, row: &Row) -> Option<&Report> {
        let all = || self.0.get(row.name).into_iter().flatten().map(|(_, report)| report);
        let lacking = all().find(|report| report.lacks().is_some());
        lacking.or_else(|| all().max_by_key(|report| report.last_success))
    }

    /// Returns the reconciler's outstanding problem. `None` if it has none or does not run.
    pub fn lacks(&self, row: &Row) -> Option<Waiting> {
        let report = self.report_for(row)?;
        if row.trusted { report.waiting.clone() } else { report.lacks() }
    }

    /// Returns what each server's reconciler is waiting for.
    pub fn waiting(&self, row: &Row) -> BTreeMap<ServerName, Waiting> {
        let all = self.0.get(row.name).into_iter().flatten();
        let waits = |(server, report): &(Option<ServerName>, Report)| {
            Some((server.clone()?, report.waiting.clone()?))
        };
        all.filter_map(waits).collect()
    }

    /// Returns the details that the instances of a reconciler have found.
    pub(crate) fn found(&self, row: &Row) -> impl Iterator<Item = &str> {
        self.0.get(row.name).into_iter().flatten().filter_map(|(_, report)| report.found.as_deref())
    }

    /// Returns the latest measurements of a server.
    pub fn storage(&self, server: &ServerName) -> Option<StorageUsage> {
        let mut all = self.0.get(STORAGE.name)?.iter();
        all.find(|(of, _)| of.as_ref() == Some(server))?.1.storage
    }

    /// Returns the reconciler lines of `status`.
    pub fn controllers(&self) -> Vec<ControllerStatus> {
        let report_scope = ALL.iter().filter(|row| row.report_scope != ReportScope::Within);
        report_scope.filter_map(|row| Some(self.report_for(row)?.status(row.name))).collect()
    }

    /// Returns the conditions of all reconcilers that have one.
    pub fn conditions(&self) -> Vec<Condition> {
        ALL.iter().filter_map(|row| self.condition(row)).collect()
    }

    fn condition(&self, row: &Row) -> Option<Condition> {
        let (shown, report) = (row.condition.as_ref()?, self.report_for(row)?);
        let kind = shown.kind;
        Some(match self.lacks(row) {
            Some(waiting) => {
                let (reason, remedy) = (shown.reason(&waiting), shown.remedy(&waiting));
                Condition::new(kind, false, reason, waiting.reason).with_remedy(remedy)
            }
            None => {
                let (reason, message) = shown.holds;
                let message = report.found.clone().unwrap_or_else(|| message.to_owned());
                Condition::new(kind, true, reason, message)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::ClusterName;

    use super::*;
    use crate::reconcilers::{CONFIGURATION, KEY_CHECK, OPERATIONS, ROLLOUT};

    fn report(waiting: Option<(&str, bool)>) -> Report {
        let waiting = waiting.map(|(reason, stuck)| Waiting { reason: reason.to_owned(), stuck });
        Report { waiting, begun: true, ..Report::default() }
    }

    #[test]
    fn the_report_of_a_waiting_server_represents_all_servers() {
        let (name, mut reports) = (ClusterName::new("vault").unwrap(), Reports::default());
        for (number, waiting) in [None, Some(("it waits", false)), None].into_iter().enumerate() {
            let server = name.server(u8::try_from(number).unwrap());
            reports.add(&CONFIGURATION, Some(server), report(waiting));
        }
        let lines = reports.controllers();
        assert_eq!(lines.len(), 1);
        assert_eq!(lines[0].last_error.as_deref(), Some("it waits"));
        let waiting = reports.waiting(&CONFIGURATION);
        assert_eq!(waiting.keys().collect::<Vec<_>>(), [&name.server(1)]);
    }

    #[test]
    fn a_condition_shows_whether_its_reconciler_is_waiting_or_needs_an_operator() {
        let condition_for = |row: &'static Row, report: Report| {
            let mut reports = Reports::default();
            reports.add(row, None, report);
            reports.conditions().pop().map(|condition| (condition.holds, condition.reason))
        };
        assert_eq!(condition_for(&ROLLOUT, report(None)), Some((true, "Complete")));
        assert_eq!(
            condition_for(&ROLLOUT, report(Some(("", false)))),
            Some((false, "Progressing"))
        );
        assert_eq!(condition_for(&ROLLOUT, report(Some(("", true)))), Some((false, "Frozen")));
        assert_eq!(condition_for(&ROLLOUT, Report::default()), Some((false, "Progressing")));
        assert_eq!(condition_for(&KEY_CHECK, Report::default()), Some((true, "Readable")));
        assert_eq!(condition_for(&OPERATIONS, report(None)), None);
    }
}
