//! Checks, logs, DNS records and images of a cluster on Kubernetes.

use std::collections::BTreeSet;

use async_trait::async_trait;
use vaultyard_api::Record;
use vaultyard_api::object::annotation::DNS_APPROVED;
use vaultyard_daemon::address::Address;
use vaultyard_model::cluster::DnsProvider;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::DEPLOYMENT;

use super::{Kubernetes, document_check, logs};
use crate::audit::MergedAudit;
use crate::images::ImageOptions;
use crate::kubernetes::connect::ClusterHandle;
use crate::{InspectionAdmin, LogRequest, Print, Result};

/// The length of the hash that identifies a set of deletions.
const HASH: usize = 12;

#[async_trait(?Send)]
impl InspectionAdmin for Kubernetes {
    async fn check(
        &self,
        document: &Document,
        _: Option<Address>,
        print: Print<'_>,
        progress: &Progress,
    ) -> Result<()> {
        document_check::run(self.api().await?, document, print, progress).await
    }

    async fn check_services(
        &self,
        document: &Document,
        images: &ImageOptions,
        progress: &Progress,
    ) -> Result<Vec<crate::inspection::IdentityChecks>> {
        super::services::run(self.api().await?, document, images, progress).await
    }

    async fn logs(
        &self,
        request: LogRequest<'_>,
        print: Print<'_>,
        progress: &Progress,
    ) -> Result<()> {
        logs::run(self.cluster().await?, request, print, progress).await
    }

    async fn audit_log(&self, request: LogRequest<'_>) -> Result<MergedAudit> {
        MergedAudit::kubernetes(self.cluster().await?.clone(), request.server, request.tail).await
    }

    async fn dns_records(&self) -> Result<Option<Vec<Record>>> {
        let cluster = self.cluster().await?;
        if cluster.document().await?.cluster.dns.provider == DnsProvider::Embedded {
            return Ok(None);
        }
        Ok(Some(cluster.written_status().await?.names))
    }

    async fn approve_dns_deletions(&self, hash: &str) -> Result<()> {
        if hash.len() != HASH || !hash.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            let message = format!("invalid hash {hash:?}: expected {HASH} hexadecimal digits");
            return Err(Failure::text(Kind::BadInput, message)
                .hint("run `vaultyard dns` to see the pending deletions and their hash"));
        }
        self.cluster().await?.annotate(DNS_APPROVED, Some(&hash.to_ascii_lowercase())).await
    }
}

impl ClusterHandle {
    /// Returns the images of the servers and of Vaultyard.
    pub async fn running_images(&self) -> Result<BTreeSet<String>> {
        let status = self.written_status().await?;
        let mut all: BTreeSet<_> = status.servers.into_iter().filter_map(|it| it.image).collect();
        let names = &self.names;
        let controller =
            Reference::within(DEPLOYMENT, names.operations(), &names.cluster_controller());
        let controller = self.api.get(&controller).await.map_err(failed)?.unwrap_or_default();
        let own = controller["spec"]["template"]["spec"]["containers"][0]["image"].as_str();
        all.extend(own.map(str::to_owned));
        Ok(all)
    }
}
