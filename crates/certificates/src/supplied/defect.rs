//! The reasons why a supplied certificate or key cannot be used, with their remedies.

use jiff::Timestamp;

use super::LARGEST_FILE;
use crate::inspect::InspectError;

/// A defect, and the file that has it.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the {role} in {file}: {defect}")]
pub struct SuppliedError {
    pub(super) role: &'static str,
    pub(super) file: String,
    pub(super) defect: Defect,
}

/// The reason why a certificate or key cannot be used. It never includes key material.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Defect {
    /// The file exceeds [`LARGEST_FILE`].
    #[error("the file is larger than the limit of {} MiB", LARGEST_FILE >> 20)]
    TooLarge,
    /// The chain exceeds this number of certificates.
    #[error("the file has more than {0} certificates; keep only the certificate and its issuers")]
    TooMany(usize),
    /// The file is a PKCS #12 archive.
    #[error(
        "the file is a PKCS #12 archive (.p12, .pfx), not PEM; extract the certificates with \
         `openssl pkcs12 -in FILE -nokeys` and the key with `openssl pkcs12 -in FILE -nocerts -nodes`"
    )]
    Pkcs12,
    /// The file is a PKCS #7 bundle, in this encoding.
    #[error(
        "the file is a PKCS #7 bundle (.p7b); extract its certificates with \
         `openssl pkcs7 -inform {0} -in FILE -print_certs`"
    )]
    Pkcs7(&'static str),
    /// The file is in DER. The field is the `openssl` command that converts it.
    #[error("the file is DER, not PEM; convert it with `openssl {0} -inform DER -in FILE`")]
    Der(&'static str),
    /// The file holds a certificate signing request.
    #[error(
        "the file is a certificate signing request (CSR); have your CA sign it, and use the certificate that it returns"
    )]
    Request,
    /// A file for certificates holds only a key.
    #[error("the file has a private key but no certificate")]
    OnlyKey,
    /// A file for a key holds only certificates.
    #[error("the file has a certificate but no private key")]
    OnlyCertificate,
    /// The file has no PEM block with this label.
    #[error("the file has no PEM {0} block")]
    Missing(&'static str),
    /// A PEM block is truncated, or is not base64.
    #[error("a PEM {0} block in the file is incomplete or damaged")]
    Damaged(&'static str),
    /// A certificate cannot be parsed.
    #[error("a certificate in the file {0}")]
    Invalid(InspectError),
    /// The key needs a password.
    #[error("the key is encrypted; decrypt it with `openssl pkey -in FILE`")]
    EncryptedKey,
    /// The key is damaged, too short or of an unsupported type.
    #[error(
        "the key is damaged or not supported; use RSA with at least 2048 bits, P-256, P-384, P-521 or Ed25519"
    )]
    UnsupportedKey,
    /// The key does not belong to the certificate with this subject.
    #[error("the key does not match the certificate {0}; it belongs to another certificate")]
    KeyMismatch(String),
    /// The certificate names its host only in the subject.
    #[error(
        "the certificate has no subject alternative name, and clients ignore the common name; request one for {0}"
    )]
    NoNames(String),
    /// The certificate is for other hosts.
    #[error("the certificate is for {names}, not for {host}")]
    OtherNames {
        /// Its subject alternative names.
        names: String,
        /// The required host name.
        host: String,
    },
    /// The certificate has expired.
    #[error("the certificate expired at {0}; renew it")]
    Expired(Timestamp),
    /// The certificate is not valid yet.
    #[error("the certificate is not valid before {0}")]
    NotYetValid(Timestamp),
    /// The extended key usage allows only these other purposes.
    #[error(
        "the certificate is not for TLS servers: its extended key usage has {0} but not serverAuth; \
         request a server certificate"
    )]
    NotForServers(String),
    /// The file has further certificates, but not the issuer with this subject.
    #[error(
        "the other certificates in the chain did not issue the certificate; add its issuer, {0}"
    )]
    IssuerMissing(String),
    /// Clients would reject the certificate or CA for this other reason.
    #[error("{0}")]
    Rejected(String),
}
