//! Decides whether and why a leaf must be reissued. No I/O.

use std::fmt;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use crate::inspect::Certificate;
use crate::sign::backdating;
use crate::wanted::Wanted;

/// Whether a certificate is due for renewal by age.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Due {
    /// It is not due yet.
    Not {
        /// The renewal time, at two thirds of the lifetime.
        at: Timestamp,
    },
    /// Two thirds of its lifetime have passed, or it is not yet valid.
    Now,
    /// It has expired.
    Expired,
}

/// Returns whether a certificate is due for renewal at `now`.
///
/// The clock may have jumped. Before `not_before`, peers with the same clock reject the certificate, so it is due
/// immediately. After a forward jump, the new time decides. A certificate with an inverted validity period is expired.
pub fn due(not_before: Timestamp, not_after: Timestamp, now: Timestamp) -> Due {
    let at = renewal(not_before, not_after);
    if now >= not_after {
        Due::Expired
    } else if now < not_before || now >= at {
        Due::Now
    } else {
        Due::Not { at }
    }
}

/// Returns the time at which two thirds of the lifetime have passed.
pub fn renewal(not_before: Timestamp, not_after: Timestamp) -> Timestamp {
    let two_thirds = not_after.duration_since(not_before) / 3 * 2;
    not_before.checked_add(two_thirds).unwrap_or(not_after)
}

/// Returns when [`reason`] will require a new leaf because of its age. A leaf that expires with its issuer is not
/// renewed before it expires.
pub fn next(leaf: &Certificate, issuer_not_after: Timestamp) -> Timestamp {
    if leaf.not_after < issuer_not_after {
        renewal(leaf.not_before, leaf.not_after)
    } else {
        leaf.not_after
    }
}

/// The reason for issuing a leaf.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    /// No leaf exists.
    Missing,
    /// The stored leaf cannot be parsed, or its key does not match.
    Damaged,
    /// The desired host names or IP addresses changed.
    Names,
    /// The desired common name changed.
    CommonName,
    /// The desired usage changed.
    Usage,
    /// Another CA issued it.
    Issuer,
    /// Its lifetime is longer than desired.
    Lifetime,
    /// Two thirds of its lifetime have passed.
    Age,
    /// It has expired.
    Expired,
    /// It is not yet valid.
    NotYetValid,
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Missing => "no certificate existed",
            Self::Damaged => "the certificate and key were damaged or did not match",
            Self::Names => "the host names or IP addresses changed",
            Self::CommonName => "the common name changed",
            Self::Usage => "the key usage changed",
            Self::Issuer => "another CA had issued it",
            Self::Lifetime => "the lifetime was shortened",
            Self::Age => "two thirds of its lifetime have passed",
            Self::Expired => "it has expired",
            Self::NotYetValid => "it is not yet valid",
        })
    }
}

/// The CA that would issue the next leaf.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Issuer {
    /// Whether it also issued the current leaf.
    pub same: bool,
    /// When it expires. No leaf outlives it.
    pub not_after: Timestamp,
}

/// Returns why `leaf` must be replaced at `now`, or `None` if it is up to date.
///
/// A leaf that expires with its issuer is not renewed for age, because its replacement would expire at the same time.
pub fn reason(
    leaf: &Certificate,
    wanted: &Wanted,
    issuer: Issuer,
    now: Timestamp,
) -> Option<Reason> {
    if !issuer.same {
        return Some(Reason::Issuer);
    }
    if leaf.usages != [wanted.usage.as_str()] {
        return Some(Reason::Usage);
    }
    if leaf.common_name.as_deref() != Some(wanted.common_name.as_str()) {
        return Some(Reason::CommonName);
    }
    if leaf.sans != wanted.sans() {
        return Some(Reason::Names);
    }
    if leaf.not_after.duration_since(leaf.not_before) > longest(wanted.lifetime) {
        return Some(Reason::Lifetime);
    }
    match due(leaf.not_before, leaf.not_after, now) {
        Due::Expired => Some(Reason::Expired),
        Due::Now if now < leaf.not_before => Some(Reason::NotYetValid),
        Due::Now if leaf.not_after < issuer.not_after => Some(Reason::Age),
        Due::Now | Due::Not { .. } => None,
    }
}

/// Returns the longest validity period of a leaf with this lifetime. The extra second allows for certificates dropping
/// fractions of a second.
fn longest(lifetime: Duration) -> SignedDuration {
    let whole =
        lifetime.saturating_add(backdating(lifetime)).saturating_add(Duration::from_secs(1));
    SignedDuration::try_from(whole).unwrap_or(SignedDuration::MAX)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use vaultyard_model::DnsName;

    use super::*;
    use crate::Usage;

    const BEGIN: i64 = 1_800_000_000;
    const MONTH: i64 = 30 * 86_400;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn wanted() -> Wanted {
        Wanted {
            usage: Usage::Server,
            common_name: "vault-0".to_owned(),
            dns_names: vec![DnsName::new("vault-0").unwrap()],
            addresses: vec!["127.0.0.11".parse().unwrap()],
            lifetime: Duration::from_secs(MONTH.unsigned_abs()),
        }
    }

    fn leaf() -> Certificate {
        Certificate {
            subject: "CN=vault-0".to_owned(),
            common_name: Some("vault-0".to_owned()),
            issuer: "CN=servers".to_owned(),
            sans: wanted().sans(),
            serial: "01".to_owned(),
            not_before: at(BEGIN),
            not_after: at(BEGIN + MONTH),
            is_ca: false,
            usages: vec!["serverAuth".to_owned()],
            fingerprint: String::new(),
        }
    }

    fn same() -> Issuer {
        Issuer { same: true, not_after: at(BEGIN + 100 * MONTH) }
    }

    #[test]
    fn a_leaf_is_due_at_two_thirds_of_its_lifetime() {
        let when = |now| due(at(BEGIN), at(BEGIN + MONTH), at(now));
        let two_thirds = BEGIN + MONTH / 3 * 2;
        assert_eq!(when(BEGIN), Due::Not { at: at(two_thirds) });
        assert_eq!(when(two_thirds - 1), Due::Not { at: at(two_thirds) });
        assert_eq!(when(two_thirds), Due::Now);
        assert_eq!(when(BEGIN + MONTH - 1), Due::Now);
        assert_eq!(when(BEGIN + MONTH), Due::Expired);
        assert_eq!(when(BEGIN - 1), Due::Now);
    }

    #[test]
    fn a_matching_leaf_is_not_renewed() {
        assert_eq!(reason(&leaf(), &wanted(), same(), at(BEGIN + 10)), None);
    }

    #[test]
    fn each_difference_has_its_reason() {
        let now = at(BEGIN + 10);
        let changed = |change: fn(&mut Wanted)| {
            let mut wanted = wanted();
            change(&mut wanted);
            reason(&leaf(), &wanted, same(), now)
        };
        assert_eq!(changed(|w| w.usage = Usage::Client), Some(Reason::Usage));
        assert_eq!(changed(|w| w.common_name = "vault-1".to_owned()), Some(Reason::CommonName));
        assert_eq!(changed(|w| w.addresses.clear()), Some(Reason::Names));
        assert_eq!(changed(|w| w.dns_names.clear()), Some(Reason::Names));
        assert_eq!(changed(|w| w.lifetime /= 2), Some(Reason::Lifetime));
        assert_eq!(changed(|w| w.lifetime *= 2), None);
        let other = Issuer { same: false, ..same() };
        assert_eq!(reason(&leaf(), &wanted(), other, now), Some(Reason::Issuer));
    }

    #[test]
    fn time_based_renewals_have_their_reasons() {
        let when = |now| reason(&leaf(), &wanted(), same(), at(now));
        assert_eq!(when(BEGIN + MONTH / 3 * 2), Some(Reason::Age));
        assert_eq!(when(BEGIN + MONTH), Some(Reason::Expired));
        assert_eq!(when(BEGIN - 1), Some(Reason::NotYetValid));
    }

    #[test]
    fn a_leaf_that_expires_with_its_issuer_is_not_renewed_early() {
        let ending = Issuer { same: true, not_after: leaf().not_after };
        let when = |now| reason(&leaf(), &wanted(), ending, at(now));
        assert_eq!(when(BEGIN + MONTH - 1), None);
        assert_eq!(when(BEGIN + MONTH), Some(Reason::Expired));
    }

    #[test]
    fn renewal_is_due_exactly_at_the_next_check_time() {
        for issuer in [same(), Issuer { same: true, not_after: leaf().not_after }] {
            let next = next(&leaf(), issuer.not_after);
            let second = SignedDuration::from_secs(1);
            assert_eq!(reason(&leaf(), &wanted(), issuer, next - second), None);
            assert!(reason(&leaf(), &wanted(), issuer, next).is_some());
        }
    }

    fn moments() -> impl Strategy<Value = Timestamp> {
        let whole = Timestamp::MIN.as_second()..=Timestamp::MAX.as_second();
        let near = BEGIN - MONTH..=BEGIN + 3 * MONTH;
        prop_oneof![whole.prop_map(at), near.prop_map(at)]
    }

    proptest! {
        #[test]
        fn the_decision_follows_any_clock_jump(
            not_before in moments(), not_after in moments(), now in moments(),
        ) {
            match due(not_before, not_after, now) {
                Due::Not { at } => {
                    prop_assert!(not_before <= now && now < at && at <= not_after);
                    prop_assert_ne!(due(not_before, not_after, at), Due::Not { at });
                }
                Due::Now => {
                    let late = now >= renewal(not_before, not_after);
                    prop_assert!(now < not_after && (now < not_before || late));
                }
                Due::Expired => prop_assert!(now >= not_after),
            }
        }

        #[test]
        fn urgency_only_increases_during_the_validity_period(
            not_before in moments(), not_after in moments(), one in moments(), two in moments(),
        ) {
            let urgency = |now| match due(not_before, not_after, now) {
                Due::Not { .. } => 0,
                Due::Now => 1,
                Due::Expired => 2,
            };
            let (early, late) = (one.min(two).max(not_before), one.max(two).max(not_before));
            prop_assert!(urgency(early) <= urgency(late));
        }
    }
}
