//! Caches the ACME server's renewal information, and decides when to fetch it again (RFC 9773, section 4.3).

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use vaultyard_certificates::acme::{NoSuggestion, Suggested};

/// The limits for the delay that the ACME server requests.
const SOONEST: Duration = Duration::from_secs(60);
const LATEST: Duration = Duration::from_secs(24 * 3_600);
/// The delay after a long-term error, and the longest one after temporary errors.
const LONG_TERM: Duration = Duration::from_secs(6 * 3_600);
/// The delay after the first temporary error. It doubles with each further one.
const FIRST_RETRY: Duration = Duration::from_secs(15);

/// The renewal information for one certificate.
#[derive(Default)]
pub(super) struct RenewalWindow {
    serial: String,
    window: Option<(Timestamp, Timestamp)>,
    /// When to fetch it again.
    until: Timestamp,
    /// The number of consecutive temporary errors.
    errors: u32,
}

impl RenewalWindow {
    /// Returns the window for the certificate with this serial number. Awaits `fetch` only if the cache has expired.
    /// After an error, the last window still applies.
    pub(super) async fn get(
        &mut self,
        serial: &str,
        fetch: impl Future<Output = Result<Suggested, NoSuggestion>>,
        now: Timestamp,
    ) -> Option<(Timestamp, Timestamp)> {
        if self.serial != serial {
            *self = Self { serial: serial.to_owned(), ..Self::default() };
        }
        if now < self.until {
            return self.window;
        }
        let errors = std::mem::take(&mut self.errors);
        let pause = match fetch.await {
            Ok(Suggested { window, holds }) => {
                self.window = Some(window);
                holds.clamp(SOONEST, LATEST)
            }
            Err(NoSuggestion::Temporary(retry_after)) => {
                self.errors = errors + 1;
                let backoff = FIRST_RETRY.saturating_mul(2_u32.saturating_pow(errors));
                backoff.max(retry_after.unwrap_or_default()).min(LONG_TERM)
            }
            Err(NoSuggestion::LongTerm) => LONG_TERM,
        };
        self.until = now + SignedDuration::try_from(pause).unwrap_or_default();
        self.window
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    #[tokio::test]
    async fn temporary_errors_are_retried_with_backoff_and_keep_the_window() {
        let window = (Timestamp::MIN, Timestamp::MAX);
        let suggested = Ok(Suggested { window, holds: Duration::from_secs(3_600) });
        let temporary = Err(NoSuggestion::Temporary(None));
        let mut cache = RenewalWindow::default();
        for (answer, seconds) in [
            (suggested, 3_600),
            (temporary, 15),
            (temporary, 30),
            (Err(NoSuggestion::Temporary(Some(Duration::from_secs(900)))), 900),
            (Err(NoSuggestion::LongTerm), 6 * 3_600),
            (temporary, 15),
        ] {
            let now = cache.until;
            assert_eq!(cache.get("01", ready(answer), now).await, Some(window));
            assert_eq!(cache.until.duration_since(now).as_secs(), seconds, "{answer:?}");
        }
        assert_eq!(cache.get("02", ready(temporary), Timestamp::UNIX_EPOCH).await, None);
    }
}
