//! The result of evaluating approvals: which count, why the others do not, and how many are missing.

use jiff::Timestamp;

use super::signed::NAMESPACE;
use super::statement::StatementError;
use crate::approvers::ApproversError;
use crate::canonical::Digest;

/// The result of evaluating a release's approvals.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Judgement {
    /// The approvals that count: one per person, sorted by name.
    pub accepted: Vec<Accepted>,
    /// The approvals that do not count.
    pub refused: Vec<Refused>,
    /// The number of approvals still required.
    pub missing: u8,
    /// Why the policy can never be satisfied, if so. The policy must then be changed.
    pub obstacle: Option<Obstacle>,
}

/// An approval that counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Accepted {
    /// The approver's name in the approvers file.
    pub principal: String,
    /// The SHA-256 fingerprint of their key, as ssh-keygen shows it.
    pub fingerprint: String,
    /// The approver's reason.
    pub reason: String,
    /// The expiry: the earliest limit of the statement, the policy and the key.
    pub until: Timestamp,
}

/// An approval that was not accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused {
    /// The owner of the claimed key, or its fingerprint if it is not listed. The signer's identity is not verified.
    pub who: String,
    /// The reason why it was not accepted.
    pub why: Refusal,
}

/// The reason why an approval is not accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The statement is invalid or was edited.
    #[error(transparent)]
    Statement(#[from] StatementError),
    /// The signature is malformed or does not match.
    #[error("the signature is not valid for this statement and key")]
    Signature,
    /// The signature was made for another purpose.
    #[error(
        "it was signed for the namespace {found:?}; sign with ssh-keygen -Y sign -n {NAMESPACE}"
    )]
    SignedForNamespace {
        /// The signature's namespace.
        found: String,
    },
    /// The key is not listed.
    #[error("it is signed with a key that is not in the approvers file")]
    UnknownKey,
    /// It approves another release.
    #[error("it is for another release, {release}")]
    OtherRelease {
        /// The approved release.
        release: Digest,
    },
    /// It approves the release for another environment.
    #[error("it is for another environment, {environment}")]
    OtherEnvironment {
        /// The approved environment.
        environment: String,
    },
    /// The approval has expired.
    #[error("it expired at {at}")]
    Expired {
        /// The expiry time.
        at: Timestamp,
    },
    /// The creation time is further ahead than clock skew can explain.
    #[error(
        "it is dated in the future, at {made}; correct the clock of the machine that signed it"
    )]
    Future {
        /// The creation time.
        made: Timestamp,
    },
    /// The key was not valid when it signed, or is not valid now.
    #[error("its key is not valid at this time (line {line} of the approvers file)")]
    KeyNotValid {
        /// The key's line number in the approvers file.
        line: usize,
    },
    /// The key is restricted to other namespaces.
    #[error(
        "its key may not sign for the namespace {NAMESPACE} (line {line} of the approvers file)"
    )]
    KeyNotForApprovals {
        /// The key's line number in the approvers file.
        line: usize,
    },
    /// The statement names a person to whom the key does not belong.
    #[error("its key does not belong to {principal} (line {line} of the approvers file)")]
    OtherPrincipal {
        /// The claimed principal.
        principal: String,
        /// The key's line number in the approvers file.
        line: usize,
    },
    /// The key's line has only wildcard principals.
    #[error(
        "line {line} of the approvers file has only name patterns, so its key identifies no approver"
    )]
    NobodyNamed {
        /// The key's line number in the approvers file.
        line: usize,
    },
    /// Self-approval is not allowed.
    #[error("the author of a release cannot approve it")]
    Author,
    /// The person has another approval, with a different key or validity period.
    #[error("the same person has already approved")]
    SamePerson,
}

/// Why a policy can never be satisfied.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    /// The approvers file is invalid.
    #[error(transparent)]
    Approvers(#[from] ApproversError),
    /// The policy requires more approvers than exist.
    #[error(
        "the policy requires more approvals ({required}) than the approvers file has eligible \
         approvers ({persons}); authors do not count"
    )]
    TooFewPersons {
        /// The number of approvals required.
        required: u8,
        /// The number of named approvers, excluding the author, with an unexpired key that may sign approvals.
        persons: usize,
    },
}

/// Why a release is not approved.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MissingApprovals {
    /// More approvals can change that.
    #[error("{0}")]
    Pending(String),
    /// No approval can.
    #[error(transparent)]
    Unattainable(#[from] Obstacle),
}
