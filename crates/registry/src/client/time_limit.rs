//! The retry policy: exponential backoff within a timeout.

use std::time::Duration;

use http::{HeaderMap, StatusCode, header};
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use tokio::time::Instant;

const FIRST: Duration = Duration::from_millis(200);
const LONGEST: Duration = Duration::from_secs(10);

/// The retry state of one operation.
pub(super) struct Patience {
    /// The timeout, counted from the last progress.
    pub(super) whole: Duration,
    since: Instant,
    next: Duration,
}

impl Patience {
    pub(super) fn new(whole: Duration) -> Self {
        Self { whole, since: Instant::now(), next: FIRST }
    }

    /// Resets the timeout and the backoff after progress.
    pub(super) fn renew(&mut self) {
        *self = Self::new(self.whole);
    }

    /// Waits before the next attempt, or returns `false` to give up. `asked` is the registry's `Retry-After`.
    pub(super) async fn wait(&mut self, asked: Option<Duration>) -> bool {
        let pause = asked.unwrap_or(self.next).max(self.next);
        self.next = (self.next * 2).min(LONGEST);
        if pause > self.whole.saturating_sub(self.since.elapsed()) {
            return false;
        }
        tokio::time::sleep(pause).await;
        true
    }
}

/// Returns whether a status is transient.
pub(super) fn is_passing(status: StatusCode) -> bool {
    matches!(status.as_u16(), 408 | 425 | 429 | 500..=599) && status.as_u16() != 501
}

/// Parses `Retry-After`: seconds or a date (RFC 9110, 10.2.3).
pub(super) fn retry_after(headers: &HeaderMap, now: Timestamp) -> Option<Duration> {
    let text = headers.get(header::RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = text.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let date = DateTimeParser::new().parse_timestamp(text).ok()?;
    Some(Duration::try_from(date.duration_since(now)).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let now = "2026-12-01T10:00:00Z".parse().unwrap();
        for (text, seconds) in [
            ("7", Some(7)),
            ("Tue, 01 Dec 2026 10:01:00 GMT", Some(60)),
            ("Tue, 01 Dec 2026 09:00:00 GMT", Some(0)),
            ("soon", None),
        ] {
            let headers = HeaderMap::from_iter([(header::RETRY_AFTER, text.parse().unwrap())]);
            assert_eq!(retry_after(&headers, now), seconds.map(Duration::from_secs), "{text}");
        }
    }
}
