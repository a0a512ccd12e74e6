//! Decides when an expiring certificate needs an operator. No I/O.

use jiff::{SignedDuration, Timestamp};
use vaultyard_model::port::reconciler::Waiting;

use crate::inspect::Certificate;
use crate::{renew, supplied};

/// The time that a renewed certificate may take to be served. Kubelet needs up to two minutes.
const DELIVERY: SignedDuration = SignedDuration::from_mins(3);
/// The least and the most notice for a certificate that only the user can replace, and for a CA.
const LEAF_NOTICE: (SignedDuration, SignedDuration) = (days(3), days(30));
const CA_NOTICE: (SignedDuration, SignedDuration) = (days(30), days(90));
/// The number of certificates that a warning names.
const MOST_NAMED: usize = 3;

const fn days(count: i64) -> SignedDuration {
    SignedDuration::from_hours(24 * count)
}

/// How a certificate is replaced, from the most to the least laborious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Replacement {
    /// An operator rotates the cluster's CA.
    Rotation,
    /// The user supplies a new one.
    Supplied,
    /// Vaultyard renews it.
    Automatic,
}

/// The expiry of a certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expiry {
    /// The certificate's holder, or the document field that refers to it.
    pub name: String,
    /// When it expires.
    pub not_after: Timestamp,
    /// How long before that it needs an operator.
    notice: SignedDuration,
    replacement: Replacement,
}

impl Expiry {
    /// Evaluates a certificate. The notice is a sixth of its lifetime, which is half of what a renewal on schedule
    /// leaves, within limits that depend on the work that a replacement requires.
    pub fn new(name: &str, replacement: Replacement, certificate: &Certificate) -> Self {
        let Certificate { not_before, not_after, is_ca, .. } = *certificate;
        let sixth = not_after.duration_since(not_before) / 6;
        let notice = match replacement {
            Replacement::Automatic => {
                let left = not_after.duration_since(renew::renewal(not_before, not_after));
                sixth.min(left - DELIVERY).max(SignedDuration::ZERO)
            }
            Replacement::Rotation | Replacement::Supplied => {
                let (least, most) = if is_ca { CA_NOTICE } else { LEAF_NOTICE };
                sixth.clamp(least, most)
            }
        };
        Self { name: name.to_owned(), not_after, notice, replacement }
    }

    /// Evaluates a PEM text; `None` if it has no certificate. A chain or bundle that the user supplied counts as its
    /// certificate that expires first. In Vaultyard's own files, only the first certificate is in use under this name.
    pub fn from_pem(name: &str, replacement: Replacement, pem: &[u8]) -> Option<Self> {
        let count = if replacement == Replacement::Supplied { usize::MAX } else { 1 };
        let all = certificates(pem).take(count).map(|it| Self::new(name, replacement, &it));
        all.min_by_key(|it| it.not_after)
    }

    /// Accounts for a holder that still serves an older certificate, which expires at `not_after`.
    #[must_use]
    pub fn served_until(self, not_after: Timestamp) -> Self {
        Self { not_after: not_after.min(self.not_after), ..self }
    }

    /// Returns the time from which it needs an operator.
    pub fn warning(&self) -> Timestamp {
        self.not_after.checked_sub(self.notice).unwrap_or(Timestamp::MIN)
    }
}

/// Parses the certificates of a PEM text. An invalid text has none.
pub fn certificates(pem: &[u8]) -> impl Iterator<Item = Certificate> {
    let all = supplied::certificates(pem).unwrap_or_default();
    all.into_iter().filter_map(|der| Certificate::from_der(&der).ok())
}

/// Describes the certificates that need an operator at `now`, if any. It is `stuck` once one has expired.
pub fn warning(all: &[Expiry], now: Timestamp) -> Option<Waiting> {
    let mut due: Vec<&Expiry> = all.iter().filter(|it| it.warning() < now).collect();
    // No certificate outlives its CA, so a CA that expires explains the rest.
    due.sort_by_key(|it| (it.replacement, it.not_after));
    let groups = due.chunk_by(|one, other| one.replacement == other.replacement);
    let mut groups: Vec<&[&Expiry]> = groups.collect();
    if let Some(ca) = due.first().filter(|it| it.replacement == Replacement::Rotation) {
        let is_separate =
            |it: &&Expiry| it.replacement != Replacement::Automatic || it.not_after < ca.not_after;
        groups.retain(|group| group.iter().any(is_separate));
    }
    let parts: Vec<String> = groups.into_iter().filter_map(|group| describe(group, now)).collect();
    let stuck = due.iter().any(|it| it.not_after <= now);
    (!parts.is_empty()).then(|| Waiting { reason: parts.join("; "), stuck })
}

/// Describes certificates that have the same remedy. The one that expires first comes first.
fn describe(group: &[&Expiry], now: Timestamp) -> Option<String> {
    let (first, others) = group.split_first()?;
    let verb = if first.not_after <= now { "expired" } else { "expires" };
    let mut names: Vec<&str> =
        others.iter().take(MOST_NAMED - 1).map(|it| it.name.as_str()).collect();
    names.extend((group.len() > MOST_NAMED).then_some("others"));
    let also =
        if names.is_empty() { String::new() } else { format!(" (also due: {})", names.join(", ")) };
    let remedy = match first.replacement {
        Replacement::Rotation => "run `vaultyard certificates rotate-ca`",
        Replacement::Supplied => "replace it",
        Replacement::Automatic => "its renewal is overdue",
    };
    Some(format!("the certificate {:?} {verb} at {}{also}: {remedy}", first.name, first.not_after))
}

#[cfg(test)]
mod tests;
