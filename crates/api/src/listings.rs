//! The output of `vaultyard certificates` and `vaultyard binaries` with `--output json`.

use serde::Serialize;

/// An entry in the output of `vaultyard certificates`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ListedCertificate {
    /// The component that holds it.
    pub holder: String,
    /// Its subject.
    pub subject: String,
    /// Its issuer.
    pub issuer: String,
    /// Its serial number.
    pub serial: String,
    /// Its expiry time.
    pub not_after: String,
    /// The number of days until it expires.
    pub days_left: i64,
    /// The names and addresses that it is valid for.
    pub sans: Vec<String>,
    /// Whether a handshake returned this certificate; `None` if it is not a serving certificate.
    pub served: Option<bool>,
    /// The error, if the handshake failed.
    pub error: Option<String>,
}

/// One version of a server binary.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ListedBinary {
    /// The product: OpenBao or Vault.
    pub software: String,
    /// The server version.
    pub version: String,
    /// Whether it can be fetched.
    pub fetchable: bool,
    /// Its path, if it has been fetched.
    pub path: Option<String>,
    /// Whether it is unmodified since it was fetched.
    pub intact: Option<bool>,
}
