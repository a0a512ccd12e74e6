//! The reports that the loops publish: one watch channel per fact, each with one writer.

use std::collections::BTreeMap;

use tokio::sync::watch;
use vaultyard_model::ServerName;
use vaultyard_model::port::reconciler::Report;
use vaultyard_model::status::{CertificateStatus, ControllerStatus};
use vaultyard_plan::reconcilers::{self, Row};

/// The reports of one reconciler.
#[derive(Clone)]
pub struct ReportReceiver {
    /// The reconciler's row in the reconciler table.
    pub row: &'static Row,
    /// Its server, if one runs per server.
    pub server: Option<ServerName>,
    /// Its last report.
    pub report: watch::Receiver<Report>,
}

/// The reports from which a status is built.
#[derive(Clone)]
pub struct Reports {
    /// The reconcilers' reports.
    pub reconcilers: Vec<ReportReceiver>,
    /// The proxy's view of the leader; `None` if no proxy runs in this process.
    pub proxy_leader: Option<watch::Receiver<Option<ServerName>>>,
    /// A description of the live root token, if any.
    pub root_token: watch::Receiver<Option<String>>,
    /// The certificates seen in handshakes.
    pub served: watch::Receiver<BTreeMap<ServerName, CertificateStatus>>,
}

impl Reports {
    /// Returns the reconcilers' current reports.
    pub fn reconcilers(&self) -> reconcilers::Reports {
        let mut all = reconcilers::Reports::default();
        for ReportReceiver { row, server, report } in &self.reconcilers {
            all.add(row, server.clone(), report.borrow().clone());
        }
        all
    }

    /// Returns the proxy's line in `status`.
    pub fn proxy(&self) -> Option<ControllerStatus> {
        let ready = self.proxy_leader.as_ref()?.borrow().is_some();
        let last_error = (!ready).then(|| "it has not found the leader".to_owned());
        Some(ControllerStatus { name: "proxy", ready, last_success: None, last_error })
    }
}
