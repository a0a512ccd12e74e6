//! Checks, logs and DNS records of a local cluster.

use async_trait::async_trait;
use vaultyard_api::Record;
use vaultyard_daemon::address::Address;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::services;

use super::{Local, check, logs};
use crate::audit::MergedAudit;
use crate::images::ImageOptions;
use crate::{InspectionAdmin, LogRequest, Print, Result};

#[async_trait(?Send)]
impl InspectionAdmin for Local {
    async fn check(
        &self,
        document: &Document,
        address: Option<Address>,
        print: Print<'_>,
        _: &Progress,
    ) -> Result<()> {
        check::run(self, document, address, print).await
    }

    async fn check_services(
        &self,
        Document { cluster, .. }: &Document,
        _: &ImageOptions,
        _: &Progress,
    ) -> Result<Vec<crate::inspection::IdentityChecks>> {
        let all =
            services::of_servers(cluster).await.into_iter().chain(services::of_dns(cluster).await);
        Ok(vec![("The cluster, with your credentials".to_owned(), all.collect())])
    }

    async fn logs(&self, request: LogRequest<'_>, print: Print<'_>, _: &Progress) -> Result<()> {
        logs::run(&self.known()?, request, print).await
    }

    async fn audit_log(&self, request: LogRequest<'_>) -> Result<MergedAudit> {
        MergedAudit::local(self.state.as_deref(), request.server, request.tail)
    }

    async fn dns_records(&self) -> Result<Option<Vec<Record>>> {
        self.control()?.records().await.map(Some).map_err(failed)
    }

    async fn approve_dns_deletions(&self, _: &str) -> Result<()> {
        let message = "no deletion is pending: on one machine, only the cluster's own host names are published";
        Err(Failure::text(Kind::BadInput, message))
    }
}
