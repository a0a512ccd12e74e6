//! Decides when an order is allowed and when to renew a certificate. No I/O.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use super::record::{Outcome, Past, Record};
use super::{Failed, Terms};
use crate::inspect::Certificate;
use crate::renew::renewal;

/// Let's Encrypt allows 5 certificates a week for the same names, and 5 failed validations an hour (see its "Rate
/// Limits"). One of each is reserved for manual use.
const LIMITS: [(Counted, usize, SignedDuration); 2] = [
    (Counted::Issued, 4, SignedDuration::from_hours(168)),
    (Counted::Unverified, 4, SignedDuration::from_hours(1)),
];
/// Host name suffixes of the ACME servers with these limits.
const LIMITED: [&str; 1] = ["letsencrypt.org"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Counted {
    Issued,
    Unverified,
}

/// A delay before the next order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    /// The end of the delay.
    pub until: Timestamp,
    /// The reason, for display.
    pub why: &'static str,
    /// The error message of the last order, if it failed.
    pub failure: Option<String>,
    /// Whether that order was refused, so that an operator must intervene.
    pub is_refused: bool,
}

/// Returns the delay that prevents an order on these terms at `now`, if any. Only orders for the same names at the
/// same ACME server count.
pub fn hold(record: &Record, terms: &Terms, now: Timestamp) -> Option<Hold> {
    let same =
        |it: &&Past| it.directory.as_ref() == Some(&terms.directory) && it.names == terms.names;
    let orders: Vec<_> = record.orders.iter().filter(same).collect();
    let last = orders.last()?;
    let backoff = backoff(&orders, terms).filter(|(until, _)| *until > now);
    let (until, why) = backoff.or_else(|| rate_limit(&orders, &terms.directory, now))?;
    let is_refused = matches!(last.outcome, Outcome::Failed { of: Failed::Refused, .. });
    Some(Hold { until, why, failure: last.failure.clone(), is_refused })
}

/// Returns the end of the delay after the last order, if it failed.
fn backoff(orders: &[&Past], terms: &Terms) -> Option<(Timestamp, &'static str)> {
    let last = orders.last()?;
    let Outcome::Failed { of, not_before } = last.outcome else { return None };
    let is_repeated = |past: &Past| past.terms.as_ref().is_none_or(|it| it == terms);
    let is_alike = |past: &Past| {
        matches!(past.outcome, Outcome::Failed { of: other, .. } if other == of)
            && (of == Failed::RateLimited || is_repeated(past))
    };
    let own = match orders.iter().rev().take_while(|past| is_alike(past)).count() {
        // An operator has changed the document or requested a renewal since, which may have fixed the cause.
        0 if of == Failed::Refused => return None,
        0 => Timestamp::MIN,
        count => last.at + pause(of, count),
    };
    Some(match not_before.filter(|requested| *requested >= own) {
        Some(requested) => (requested, "the ACME server requested a delay"),
        None => (own, "the last attempt failed"),
    })
}

/// Returns when the next order no longer exceeds a known rate limit of the ACME server.
fn rate_limit(
    orders: &[&Past],
    directory: &str,
    now: Timestamp,
) -> Option<(Timestamp, &'static str)> {
    let host = directory.split('/').nth(2).unwrap_or_default();
    if !LIMITED.iter().any(|limited| host.ends_with(limited)) {
        return None;
    }
    LIMITS.iter().find_map(|(counted, most, within)| {
        let counts = |past: &&Past| match past.outcome {
            Outcome::Issued => *counted == Counted::Issued,
            Outcome::Failed { of, .. } => *counted == Counted::Unverified && of == Failed::Proof,
        };
        let recent = orders.iter().copied().filter(counts);
        let recent: Vec<_> = recent.filter(|past| now.duration_since(past.at) < *within).collect();
        let oldest = recent.len().checked_sub(*most).and_then(|beyond| recent.get(beyond))?;
        let why = match counted {
            Counted::Issued => "the CA issues only 5 certificates a week for the same host names",
            Counted::Unverified => "the CA allows only 5 failed validations an hour",
        };
        Some((oldest.at + *within, why))
    })
}

/// Returns the backoff after `count` consecutive failures of one kind.
fn pause(kind: Failed, count: usize) -> SignedDuration {
    let (first, most): (i64, i64) = match kind {
        // Usually transient.
        Failed::Service | Failed::Own => (5, 600),
        Failed::Proof => (30, 3_600),
        Failed::RateLimited => (600, 6 * 3_600),
        // Needs a fix by an operator, which should be noticed quickly.
        Failed::Refused => (60, 3_600),
    };
    let doubled = 1_i64.checked_shl(u32::try_from(count.saturating_sub(1)).unwrap_or(u32::MAX));
    let seconds = doubled.and_then(|times| first.checked_mul(times)).unwrap_or(most);
    SignedDuration::from_secs(seconds.clamp(first, most))
}

/// Returns when to renew a certificate: at a random time in the server's suggested window (RFC 9773), or else shortly
/// before two thirds of its lifetime, with jitter to spread the load. It is never after three quarters of the lifetime.
/// `random` is between 0 and 1.
pub fn renewed_at(
    certificate: &Certificate,
    window: Option<(Timestamp, Timestamp)>,
    random: f64,
) -> Timestamp {
    let part = |from: Timestamp, to: Timestamp| {
        let whole = Duration::try_from(to.duration_since(from)).unwrap_or_default();
        from + SignedDuration::try_from(whole.mul_f64(random.clamp(0.0, 1.0))).unwrap_or_default()
    };
    let (begin, end) = (certificate.not_before, certificate.not_after);
    let two_thirds = renewal(begin, end);
    match window {
        // A later renewal would be reported as overdue.
        Some((from, to)) if from < end => {
            part(from, to.min(end)).min(end - end.duration_since(begin) / 4)
        }
        _ => part(two_thirds - two_thirds.duration_since(begin) / 20, two_thirds),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";

    const OTHER: &str = "https://acme.example/directory";

    fn terms(directory: &str) -> Terms {
        let names = ["vault.example.com", "example.com"].map(str::to_owned).into();
        Terms { directory: directory.to_owned(), names, ..Terms::default() }
    }

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + seconds).unwrap()
    }

    fn record(outcomes: &[(i64, Outcome)]) -> Record {
        let mut record = Record::default();
        for (seconds, outcome) in outcomes {
            for directory in [LETS_ENCRYPT, OTHER] {
                record.note(&terms(directory), at(*seconds), *outcome, None);
            }
        }
        record
    }

    fn failed(of: Failed) -> Outcome {
        Outcome::Failed { of, not_before: None }
    }

    fn until(record: &Record, directory: &str, now: i64) -> Option<i64> {
        let hold = hold(record, &terms(directory), at(now));
        hold.map(|hold| hold.until.duration_since(at(0)).as_secs())
    }

    #[test]
    fn failures_back_off_by_their_kind() {
        let here = OTHER;
        assert_eq!(until(&record(&[]), here, 0), None);
        assert_eq!(until(&record(&[(0, failed(Failed::Service))]), here, 1), Some(5));
        assert_eq!(until(&record(&[(0, failed(Failed::Service))]), here, 5), None);
        let twice = [(0, failed(Failed::Proof)), (40, failed(Failed::Proof))];
        assert_eq!(until(&record(&twice), here, 41), Some(100));
        let other = [(0, failed(Failed::Proof)), (40, failed(Failed::Service))];
        assert_eq!(until(&record(&other), here, 41), Some(45));
        let since = [(0, failed(Failed::Proof)), (40, Outcome::Issued)];
        assert_eq!(until(&record(&since), here, 41), None);
        let many = vec![(0, failed(Failed::Refused)); 80];
        assert_eq!(until(&record(&many), here, 1), Some(3_600));
    }

    #[test]
    fn the_delay_that_the_acme_server_requests_is_respected() {
        let not_before = Some(at(7_200));
        let rate_limited = Outcome::Failed { of: Failed::RateLimited, not_before };
        assert_eq!(until(&record(&[(0, rate_limited)]), OTHER, 700), Some(7_200));
    }

    #[test]
    fn a_failure_at_one_ca_does_not_delay_another() {
        let limited = Outcome::Failed { of: Failed::RateLimited, not_before: Some(at(7_200)) };
        let mut record = Record::default();
        record.note(&terms(LETS_ENCRYPT), at(0), limited, None);
        assert_eq!(until(&record, OTHER, 1), None);
        record.note(&terms(OTHER), at(1), Outcome::Issued, None);
        assert_eq!(until(&record, LETS_ENCRYPT, 2), Some(7_200));
    }

    #[test]
    fn a_renewal_request_skips_the_backoff_but_no_rate_limit() {
        let requested = Terms { renewal: Some(at(1)), ..terms(OTHER) };
        let busy = Outcome::Failed { of: Failed::Service, not_before: Some(at(60)) };
        for (outcome, until) in [
            (failed(Failed::Proof), None),
            (failed(Failed::Refused), None),
            (failed(Failed::RateLimited), Some(at(600))),
            (busy, Some(at(60))),
        ] {
            let held = hold(&record(&[(0, outcome)]), &requested, at(1));
            assert_eq!(held.map(|it| it.until), until, "{outcome:?}");
        }
    }

    #[test]
    fn the_last_order_within_the_rate_limit_is_reserved_for_an_operator() {
        let day = 86_400;
        let issued: Vec<_> = (0..4).map(|it| (it * day, Outcome::Issued)).collect();
        assert_eq!(until(&record(&issued), LETS_ENCRYPT, 4 * day), Some(7 * day));
        assert_eq!(until(&record(&issued[1..]), LETS_ENCRYPT, 4 * day), None);
        assert_eq!(until(&record(&issued), OTHER, 4 * day), None);
    }
}
