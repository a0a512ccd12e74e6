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

/// The reason why there is no suggestion (RFC 9773, section 4.3.3).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NoSuggestion {
    /// The server did not respond, or returned a 5xx status, possibly with a `Retry-After` delay.
    Temporary(Option<Duration>),
    /// The server does not support ARI, does not know the certificate, or returned an invalid response.
    LongTerm,
}

impl Acme {
    /// Returns the suggestion for the first certificate in this chain (PEM).
    ///
    /// # Errors
    /// Returns [`NoSuggestion`], which determines when to ask again.
    pub async fn suggested(
        &self,
        chain: &str,
        memory: &dyn Memory,
    ) -> Result<Suggested, NoSuggestion> {
        let record = Record::load(memory).await.map_err(|_| NoSuggestion::Temporary(None))?;
        // Without an account, this server has not issued the certificate.
        let stored = record.account_at(&self.directory).ok_or(NoSuggestion::LongTerm)?;
        let identifier = identifier(chain).ok_or(NoSuggestion::LongTerm)?;
        let failed = |retry_after| match self.transport.is_unavailable() {
            true => NoSuggestion::Temporary(retry_after),
            false => NoSuggestion::LongTerm,
        };
        let account = self.open(stored).await.map_err(|error| failed(error.retry_after))?;
        let answer = account.renewal_info(&identifier).await;
        let (info, holds) = answer.map_err(|_| failed(self.transport.asked_to_wait()))?;
        let window = info.suggested_window;
        let at = |seconds| Timestamp::from_second(seconds).ok();
        let window = at(window.start.unix_timestamp()).zip(at(window.end.unix_timestamp()));
        let window = window.filter(|(from, to)| from <= to).ok_or(NoSuggestion::LongTerm)?;
        Ok(Suggested { window, holds })
    }
}

/// Returns the leaf's RFC 9773 identifier.
pub(super) fn identifier(chain: &str) -> Option<CertificateIdentifier<'static>> {
    let leaf = tls::certificates(chain.as_bytes()).ok()?.into_iter().next()?;
    CertificateIdentifier::try_from(&leaf).ok()
}
