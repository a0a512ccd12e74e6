//! Checks whether a Lease has a live holder, without joining the election.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;

use super::RENEW_EVERY;
use super::decide::Record;
use crate::client::Api;
use crate::error::ApiError;
use crate::reference::Reference;

/// The age at which a Lease looks stale. By then another candidate would have replaced a dead leader.
pub const DOUBTFUL: Duration = Duration::from_secs(30);
/// How long to wait for a renewal before checking again.
const TIMEOUT: Duration = RENEW_EVERY.saturating_add(Duration::from_secs(2));

/// Whether a Lease has a live holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pulse {
    /// There is a leader.
    Beats,
    /// There is no leader.
    Still {
        /// The last renewal by the holder's clock, or `None` if there never was one.
        since: Option<Timestamp>,
    },
}

/// Reads the Lease, and reads it again a few seconds later if it looks stale. Clocks may be skewed, so only a Lease
/// that does not change counts as abandoned.
///
/// Requires the `get` permission on the Lease.
///
/// # Errors
/// Fails if the Lease cannot be read.
pub async fn pulse(api: &Api, lease: &Reference, now: Timestamp) -> Result<Pulse, ApiError> {
    let first = Sign::from_lease(api.get(lease).await?.as_ref());
    if first.is_fresh(now) {
        return Ok(Pulse::Beats);
    }
    tokio::time::sleep(TIMEOUT).await;
    Ok(Sign::from_lease(api.get(lease).await?.as_ref()).judge(&first))
}

/// Returns the time of the last renewal, by the holder's clock.
pub fn last_sign(lease: &Value) -> Option<Timestamp> {
    lease["spec"]["renewTime"].as_str()?.parse().ok()
}

/// Returns whether the Lease looks stale at `now`.
pub fn is_doubtful(lease: &Value, now: Timestamp) -> bool {
    is_old(last_sign(lease), now)
}

fn is_old(sign: Option<Timestamp>, now: Timestamp) -> bool {
    // A clock that is ahead of ours gives a negative age, which counts as fresh.
    let age = |at| Duration::try_from(now.duration_since(at)).unwrap_or_default();
    sign.is_none_or(|at| age(at) >= DOUBTFUL)
}

/// One observation of the Lease.
#[derive(Debug, Default)]
struct Sign {
    record: Record,
    at: Option<Timestamp>,
}

impl Sign {
    fn from_lease(lease: Option<&Value>) -> Self {
        lease.map_or_else(Self::default, |lease| Self {
            record: Record::read(lease),
            at: last_sign(lease),
        })
    }

    fn is_fresh(&self, now: Timestamp) -> bool {
        !self.record.holder.is_empty() && !is_old(self.at, now)
    }

    /// Compares this observation with `before`, which is old enough that a live leader has renewed the Lease since.
    fn judge(&self, before: &Self) -> Pulse {
        if self.record.holder.is_empty() || self.record == before.record {
            Pulse::Still { since: self.at }
        } else {
            Pulse::Beats
        }
    }
}

#[cfg(test)]
mod tests {
    use jiff::SignedDuration;
    use serde_json::json;

    use super::*;

    const AT: &str = "2026-11-29T04:00:00.000000Z";

    fn sign(holder: &str, version: &str) -> Sign {
        Sign::from_lease(Some(&json!({
            "metadata": {"resourceVersion": version},
            "spec": {"holderIdentity": holder, "renewTime": AT},
        })))
    }

    fn after(seconds: i64) -> Timestamp {
        AT.parse::<Timestamp>().unwrap() + SignedDuration::from_secs(seconds)
    }

    #[test]
    fn a_recent_or_future_renewal_is_trusted_at_once() {
        assert!(sign("a", "1").is_fresh(after(29)));
        assert!(sign("a", "1").is_fresh(after(-3600)));
        assert!(!sign("a", "1").is_fresh(after(30)));
        assert!(!sign("", "1").is_fresh(after(1)), "released and not acquired again");
        assert!(!Sign::from_lease(None).is_fresh(after(1)));
    }

    #[test]
    fn only_a_lease_that_is_not_renewed_counts_as_silent() {
        let since = Some(AT.parse().unwrap());
        assert_eq!(sign("a", "1").judge(&sign("a", "1")), Pulse::Still { since });
        assert_eq!(sign("", "2").judge(&sign("a", "1")), Pulse::Still { since });
        assert_eq!(sign("a", "2").judge(&sign("a", "1")), Pulse::Beats);
        assert_eq!(sign("b", "2").judge(&Sign::from_lease(None)), Pulse::Beats);
        assert_eq!(
            Sign::from_lease(None).judge(&Sign::from_lease(None)),
            Pulse::Still { since: None }
        );
    }
}
