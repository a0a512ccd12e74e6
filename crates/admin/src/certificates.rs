//! The operations on a cluster's certificates.

pub(crate) mod renewal;
pub(crate) mod rotation;

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_api::ListedCertificate;
use vaultyard_certificates::Certificate;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;

use crate::Result;

pub use self::renewal::renew;
pub use self::rotation::Goal;
pub use crate::kubernetes::restore_ca::CaRestorePlan;

/// The certificates of a cluster.
#[async_trait(?Send)]
pub trait CertificateAdmin {
    /// Lists all certificates.
    async fn list_certificates(&self) -> Result<Vec<ListedCertificate>>;

    /// Stores a request for a new ACME certificate. [`renew`] also waits for it.
    async fn request_renewal(&self, now: Timestamp) -> Result<()>;

    /// Advances a rotation of the private CA. Returns the location of the roots if clients have yet to receive them.
    async fn rotate_ca(&self, goal: Goal, progress: &Progress) -> Result<Option<String>>;

    /// Describes the restore of the CA from its backup or, with `new`, the replacement of a lost one.
    async fn plan_ca_restore(&self, _new: bool) -> Result<CaRestorePlan> {
        Err(only_on_kubernetes())
    }

    /// Installs the CA, and restarts the pods that trust another.
    async fn restore_ca(&self, _: &CaRestorePlan, _: &Progress) -> Result<()> {
        Err(only_on_kubernetes())
    }
}

fn only_on_kubernetes() -> Failure {
    Failure::text(
        Kind::BadInput,
        "cannot restore the CA of a local cluster: it is part of the state directory",
    )
    .hint("copy it from your backup of that directory")
}

/// The holder name of the publicly trusted certificate.
pub(crate) const PUBLIC: &str = "public";

pub(crate) fn read(pem: &str) -> Result<Certificate> {
    Certificate::from_pem(pem.as_bytes()).map_err(failed)
}

/// Builds a row of the list. `served` is whether a handshake returned this certificate, or the handshake error.
pub(crate) fn listed(
    holder: String,
    certificate: Certificate,
    served: Option<Result<bool, String>>,
    now: Timestamp,
) -> ListedCertificate {
    ListedCertificate {
        holder,
        subject: certificate.subject,
        issuer: certificate.issuer,
        days_left: certificate.not_after.duration_since(now).as_hours() / 24,
        not_after: certificate.not_after.to_string(),
        sans: certificate.sans.iter().map(ToString::to_string).collect(),
        served: served.as_ref().map(|served| served == &Ok(true)),
        error: served.and_then(Result::err),
        serial: certificate.serial,
    }
}
