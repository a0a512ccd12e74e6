//! Errors from loading a CA and issuing certificates.

use jiff::Timestamp;

use crate::store::{FileError, Location};

/// An error loading or rotating the CA. Existing entries are unchanged.
#[derive(Debug, thiserror::Error)]
pub enum AuthorityError {
    /// A file could not be read or written.
    #[error("cannot access the CA's files")]
    File(#[from] FileError),
    /// An entry has invalid content.
    #[error("{file} {what}; {}", file.remedy())]
    Damaged {
        /// The location of the invalid entry.
        file: Location,
        /// A description of the problem.
        what: String,
    },
    /// A certificate exists without its key.
    #[error("{key} is missing, so {certificate} cannot sign; {}", key.remedy())]
    KeyMissing {
        /// The expected location of the key.
        key: Location,
        /// The certificate's location.
        certificate: Location,
    },
    /// The key does not match the certificate.
    #[error("{key} does not match {certificate}; {}", key.remedy())]
    KeyMismatch {
        /// The key's location.
        key: Location,
        /// The certificate's location.
        certificate: Location,
    },
    /// The root is missing, but one of its intermediates exists.
    #[error("{root} is missing, but {found}, which depends on it, exists; {}", root.remedy())]
    RootMissing {
        /// The root's certificate.
        root: Location,
        /// The entry that exists.
        found: Location,
    },
    /// A CA was signed by another root.
    #[error("{file} is not signed by {root}; {}", file.remedy())]
    ForeignIssuer {
        /// The CA's certificate.
        file: Location,
        /// The root's certificate.
        root: Location,
    },
    /// The replacement CA is the current one.
    #[error(
        "cannot rotate the CA: the provided CA is already in use; put the new CA in its files first"
    )]
    InUse,
    /// The CA cannot issue working certificates.
    #[error("cannot use the certificate authority {subject}; nothing was changed")]
    Unusable {
        /// The subject of the CA's root.
        subject: String,
        /// The error for the first certificate that failed verification.
        source: Box<IssueError>,
    },
    /// The old CA's keys have been deleted.
    #[error(
        "cannot abort the rotation: an earlier version of Vaultyard has already deleted the old keys; \
         finish it with `vaultyard certificates rotate-ca --finish`"
    )]
    Irreversible,
    /// Random number generation, key generation or signing failed.
    #[error("cannot create the CA: {0}")]
    Crypto(String),
}

/// An error issuing a leaf certificate.
#[derive(Debug, thiserror::Error)]
pub enum IssueError {
    /// The current time is outside the CA's validity period.
    #[error(
        "the current time is {now}, but {subject} is valid from {not_before} to {not_after}; \
         correct the clock or create a new CA"
    )]
    NotValid {
        /// The CA's subject.
        subject: String,
        /// The start of its validity period.
        not_before: Timestamp,
        /// The end of its validity period.
        not_after: Timestamp,
        /// The current time.
        now: Timestamp,
    },
    /// A TLS handshake with the new certificate fails.
    #[error("a test TLS handshake with the certificate for {common_name} failed: {why}")]
    Handshake {
        /// The leaf's common name.
        common_name: String,
        /// The handshake error.
        why: String,
    },
    /// Random number or key generation failed, or a name is not valid in a certificate.
    #[error("cannot create the certificate for {common_name}: {what}")]
    Crypto {
        /// The leaf's common name.
        common_name: String,
        /// A description of the failure.
        what: String,
    },
}
