//! Builds the cluster status from observations and reports. Pure, except for reading the time.

use std::collections::BTreeMap;

use tokio::time::Instant;
use vaultyard_api::report::Report;
use vaultyard_model::observed::Observed;
use vaultyard_model::port::reconciler;
use vaultyard_model::status::{Condition, ConditionType, Phase, Remedy, Status};
use vaultyard_model::{Cluster, ServerName};
use vaultyard_plan::history::History;
use vaultyard_plan::reconcilers::{self, ALL, ReportScope as Who, Reports, Row};
use vaultyard_plan::status;

use super::observe::Scene;
use super::reports::ServerReports;
use super::status::Beside;
use crate::sealing::SEALED;
use crate::volumes;

/// The inputs of the status.
pub(super) struct Sources<'a> {
    pub(super) cluster: &'a Cluster,
    /// The URL for clients.
    pub(super) url: String,
    pub(super) scene: &'a Scene<'a>,
    /// The report of each unsealer.
    pub(super) reported: &'a ServerReports,
    pub(super) seen: &'a Observed,
    pub(super) history: &'a History,
    /// The rollout progress, or `None` if the servers are stopped.
    pub(super) rollout: Option<reconciler::Report>,
    /// Why the objects cannot be reconciled.
    pub(super) blocking_error: Option<String>,
    pub(super) beside: Beside<'a>,
}

/// Builds the cluster status.
pub(super) fn status(sources: Sources<'_>) -> Status {
    let Sources { cluster, scene, reported, seen, history, beside, .. } = sources;
    let reports: BTreeMap<&ServerName, &Report> = reported
        .iter()
        .filter_map(|(server, reported)| Some((server, reported.as_ref().ok()?)))
        .collect();
    let mut reconcilers = merged_reports(cluster, reported, seen);
    // Add the issuing controller's error to the reports of the unsealers, which check the served certificates.
    if let Some(made) = scene.certificates.blocking_error(Instant::now()) {
        reconcilers.add(&reconcilers::CERTIFICATES, None, made);
    }
    let elsewhere = scene.certificates.reconcilers();
    for row in crate::public::ROWS {
        if (row.wanted)(cluster) {
            reconcilers.add(row, None, elsewhere.report_for(row));
        }
    }
    reconcilers.add(&reconcilers::EXPIRY, None, elsewhere.report_for(&reconcilers::EXPIRY));
    if cluster.images.watch.is_some() {
        let (row, controller) = (&reconcilers::IMAGE_POLICY, &scene.image_watch);
        let hindered = controller.blocking_error(Instant::now());
        reconcilers.add(
            row,
            None,
            hindered.unwrap_or_else(|| controller.reconcilers().report_for(row)),
        );
    }
    if let Some(mut rollout) = sources.rollout {
        if let Some(why) = beside.holds.why_paused(seen.at).filter(|_| beside.deferred) {
            let reason = format!("the new document is not applied yet: {why}");
            rollout.waiting = Some(reconciler::Waiting { reason, stuck: false });
        }
        reconcilers.add(&reconcilers::ROLLOUT, None, rollout);
    }
    let root_token = reports.values().find_map(|report| report.root_token.clone());
    let served =
        |(server, report): (&&ServerName, &&Report)| Some(((*server).clone(), report.served()?));
    let proxy = scene.proxy();
    let blocked = "clients are blocked until the restore is complete; `vaultyard unseal` lets them in without it";
    let unreachable =
        beside.clients_blocked.then(|| blocked.to_owned()).or(proxy.last_error.clone());
    let blocking_error = beside.refused.map(str::to_owned);
    let blocking_error = blocking_error.or(sources.blocking_error);
    let mut status = status::compose(status::Input {
        cluster,
        target: "kubernetes",
        url: sources.url,
        sites: &scene.sites,
        seen,
        history,
        stopped: beside.stopped,
        blocking_error: blocking_error.as_deref(),
        reconcilers: &reconcilers,
        root_token: root_token.as_deref(),
        certificates: &reports.iter().filter_map(served).collect(),
        key_beside_data: reports.values().any(|report| report.key_beside_data),
        unreachable: unreachable.as_deref(),
        proxy: Some(proxy),
    });
    for server in &mut status.servers {
        server.image = scene.images.get(&server.name).cloned();
    }
    if let Some(what) = beside.drift.borrow().clone() {
        let (kind, reason) = (ConditionType::DriftCorrected, "PutBack");
        status.conditions.push(Condition::new(kind, true, reason, what));
    }
    status.conditions.extend(beside.optional.borrow().as_deref().map(optional_objects));
    status.conditions.extend(scene.extra_containers(seen).condition());
    status.conditions.extend(volumes::condition(&scene.terminating_volumes, scene.sites.len()));
    let ready = status
        .conditions
        .iter_mut()
        .filter(|it| it.kind == ConditionType::Ready && beside.clients_blocked);
    ready.for_each(|it| it.remedy = it.remedy.take().or(Some(Remedy::Unseal)));
    // A pod without an address has no running container.
    let addresses = scene.addresses();
    beside.holds.show(&mut status, seen.at, |server| {
        let confirms =
            reported.get(server).is_some_and(|it| it.as_ref().is_err_and(|why| why == SEALED));
        confirms || addresses.get(server).is_some_and(Option::is_none)
    });
    status.conditions.extend(progress(&status, beside.refused));
    status
}

/// Returns the condition that reports whether all optional objects are applied, with the API server's errors if not.
fn optional_objects(refusals: &[String]) -> Condition {
    let (reason, message) = match refusals {
        [] => ("Applied", "every optional object is applied".to_owned()),
        some => ("Refused", format!("{}; the rest of the cluster is unaffected", some.join("; "))),
    };
    Condition::new(ConditionType::OptionalObjectsApplied, refusals.is_empty(), reason, message)
}

/// Collects the reports of the reconcilers in the server pods. Cluster-wide ones come from the leader's pod.
fn merged_reports(cluster: &Cluster, reported: &ServerReports, seen: &Observed) -> Reports {
    let mut reports = Reports::default();
    for row in ALL.into_iter().filter(|row| (row.wanted)(cluster)) {
        match row.report_scope {
            Who::Within | Who::OfCluster => {}
            Who::OfLeader => reports.add(row, None, leader_report(reported, seen, row)),
            Who::OfEveryServer => {
                for (server, report) in reported {
                    let Ok(report) = report else { continue };
                    reports.add(row, Some(server.clone()), report.reconcilers.report_for(row));
                }
                if reports.report_for(row).is_none() {
                    reports.add(row, None, reconciler::Report::default());
                }
            }
        }
    }
    reports
}

/// Returns the report of this reconciler in the leader's pod.
pub(super) fn leader_report(
    reported: &ServerReports,
    seen: &Observed,
    row: &Row,
) -> reconciler::Report {
    let leader = seen.leader().and_then(|leader| reported.get(leader)?.as_ref().ok());
    leader.map(|report| report.reconcilers.report_for(row)).unwrap_or_default()
}

/// Returns the kstatus condition that distinguishes work in progress (`Reconciling`) from a state that needs an
/// operator (`Stalled`). Each is present only while it is true.
fn progress(status: &Status, refused: Option<&str>) -> Option<Condition> {
    let condition =
        |kind, reason, message: &str| Some(Condition::new(kind, true, reason, message.to_owned()));
    match (refused, status.phase) {
        (Some(why), _) => condition(ConditionType::Stalled, "Refused", why),
        (None, Phase::Failed) => {
            condition(ConditionType::Stalled, Phase::Failed.as_str(), &status.reason)
        }
        (None, phase @ (Phase::Initialising | Phase::Upgrading)) => {
            condition(ConditionType::Reconciling, phase.as_str(), &status.reason)
        }
        (None, Phase::Pending | Phase::Ready | Phase::Degraded) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_optional_object_is_reported_with_the_refusal_message() {
        let refused =
            optional_objects(&["cannot apply the Rules vault: no label namespace".into()]);
        assert!(!refused.holds && refused.message.contains("no label namespace"), "{refused:?}");
        assert!(optional_objects(&[]).holds);
    }
}
