//! ACME Renewal Information (RFC 9773). A CA suggests early renewal if it has to revoke a certificate.

use std::time::Duration;

use instant_acme::CertificateIdentifier;
use jiff::Timestamp;

use super::{Acme, Memory, Record};
use crate::tls;

/// The server's renewal suggestion for a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Suggested {
    /// The renewal window.
    pub window: (Timestamp, Timestamp),
    /// How long to wait before polling again.
    pub holds: Duration,
}

impl Acme {
    /// Returns the suggestion for the first certificate in this chain (PEM), if the server has one.
    pub async fn suggested(&self, chain: &str, memory: &dyn Memory) -> Option<Suggested> {
        let mut record = Record::load(memory).await.ok()?;
        // Without an account, this server has not issued the certificate.
        record.account_at(&self.directory)?;
        let account = self.account(&mut record, memory).await.ok()?;
        let (info, holds) = account.renewal_info(&identifier(chain)?).await.ok()?;
        let window = info.suggested_window;
        let at = |seconds| Timestamp::from_second(seconds).ok();
        let window = (at(window.start.unix_timestamp())?, at(window.end.unix_timestamp())?);
        (window.0 <= window.1).then_some(Suggested { window, holds })
    }
}

/// Returns the leaf's RFC 9773 identifier.
pub(super) fn identifier(chain: &str) -> Option<CertificateIdentifier<'static>> {
    let leaf = tls::certificates(chain.as_bytes()).ok()?.into_iter().next()?;
    CertificateIdentifier::try_from(&leaf).ok()
}
