//! Why a CA cannot be used, or issues no certificate.

use jiff::Timestamp;

use crate::store::{FileError, Location};

/// Why the authority cannot be used. Nothing that was there was changed.
#[derive(Debug, thiserror::Error)]
pub enum AuthorityError {
    /// A file could not be read or written.
    #[error("the certificate authority's files cannot be used")]
    File(#[from] FileError),
    /// A text holds something else than it should.
    #[error("{file} {what}; {}", file.remedy())]
    Damaged {
        /// Which one.
        file: Location,
        /// What is wrong with it.
        what: String,
    },
    /// A certificate is there without its key.
    #[error("{key} is missing, without which {certificate} signs nothing; {}", key.remedy())]
    KeyMissing {
        /// Where the key should lie.
        key: Location,
        /// Where the certificate lies.
        certificate: Location,
    },
    /// Key and certificate are not of one pair.
    #[error("{key} is not the key of {certificate}; {}", key.remedy())]
    KeyMismatch {
        /// Where the key lies.
        key: Location,
        /// Where the certificate lies.
        certificate: Location,
    },
    /// The root is missing, and another CA, which it signed, is there.
    #[error("{root} is missing, but not {found}, which it signed; {}", root.remedy())]
    RootMissing {
        /// The root's certificate.
        root: Location,
        /// The text that is there.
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
    /// It is to be replaced by itself.
    #[error(
        "the certificate authority that is given is in use already; put the next one into its files first"
    )]
    InUse,
    /// Its certificates would not work.
    #[error("cannot use the certificate authority {subject}; nothing was changed")]
    Unusable {
        /// Its root.
        subject: String,
        /// The first certificate that would not work.
        source: Box<IssueError>,
    },
    /// The keys of the former CA are gone.
    #[error(
        "cannot abort the rotation: an earlier version of Vaultyard has already deleted the old keys; \
         finish it with `vaultyard certificates rotate-ca --finish`"
    )]
    Irreversible,
    /// No random number or key could be made, or nothing signed.
    #[error("the certificate authority cannot be made: {0}")]
    Crypto(String),
}

/// Why no leaf can be issued.
#[derive(Debug, thiserror::Error)]
pub enum IssueError {
    /// The clock stands outside the authority's validity.
    #[error(
        "the clock says {now}, and {subject} is valid from {not_before} to {not_after}: set the \
         clock right, or start a new authority"
    )]
    NotValid {
        /// The CA.
        subject: String,
        /// The first moment of its validity.
        not_before: Timestamp,
        /// The last moment of its validity.
        not_after: Timestamp,
        /// What the clock says.
        now: Timestamp,
    },
    /// A TLS handshake with the new certificate fails.
    #[error("a TLS handshake with the certificate of {common_name} fails: {why}")]
    Handshake {
        /// For whom.
        common_name: String,
        /// Why.
        why: String,
    },
    /// No random number or key could be made, or a name does not fit into a certificate.
    #[error("the certificate of {common_name} cannot be made: {what}")]
    Crypto {
        /// For whom.
        common_name: String,
        /// What failed.
        what: String,
    },
}
