//! Checks, logs and DNS records.

use async_trait::async_trait;
use vaultyard_api::Record;
use vaultyard_daemon::address::Address;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::progress::Progress;

use crate::Result;
use crate::audit::MergedAudit;
use crate::images::ImageOptions;

/// Receives each line of output as soon as it is known.
pub type Print<'a> = &'a dyn Fn(String) -> Result<()>;

/// A selection of log lines.
#[derive(Clone, Copy)]
pub struct LogRequest<'a> {
    /// The server; `None` for all.
    pub server: Option<&'a str>,
    /// Whether to wait for new lines.
    pub follow: bool,
    /// The number of past lines.
    pub tail: usize,
}

/// An identity, and the results of its checks.
pub type IdentityChecks = (String, Vec<vaultyard_runtime::services::ServiceCheck>);

/// The information about a cluster that is not part of its status.
#[async_trait(?Send)]
pub trait InspectionAdmin {
    /// Checks whether the document could be applied, and changes nothing. `address` is that of a local cluster.
    async fn check(
        &self,
        document: &Document,
        address: Option<Address>,
        print: Print<'_>,
        progress: &Progress,
    ) -> Result<()>;

    /// Tests the external services of the cluster's own processes, with their identities.
    async fn check_services(
        &self,
        document: &Document,
        images: &ImageOptions,
        progress: &Progress,
    ) -> Result<Vec<IdentityChecks>>;

    /// Prints the servers' logs.
    async fn logs(
        &self,
        request: LogRequest<'_>,
        print: Print<'_>,
        progress: &Progress,
    ) -> Result<()>;

    /// Opens the servers' audit logs.
    async fn audit_log(&self, request: LogRequest<'_>) -> Result<MergedAudit>;

    /// Returns the DNS records, or `None` if the document has none published.
    async fn dns_records(&self) -> Result<Option<Vec<Record>>>;

    /// Approves the pending deletions of DNS records that have this hash.
    async fn approve_dns_deletions(&self, hash: &str) -> Result<()>;
}
