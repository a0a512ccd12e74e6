//! Document types for `spec.certificates`.

use std::path::PathBuf;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{CaBundle, ObjectName, Page};

use crate::scalar::FormattedString;

/// The certificate issuers.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Certificates {
    /// Certificates used between servers, proxy and controllers.
    pub(crate) servers: OwnIssuer,
    /// The certificate served to clients that connect to `spec.dns.host`.
    pub(crate) public: Issuer,
    /// The CA certificates (PEM) that `vaultyard env` and a pipeline's checks trust for `spec.dns.host` when its
    /// certificate is not from the cluster's own CA. Set it for a staging or company CA.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system's CAs"))]
    pub(crate) ca_bundle: Option<FormattedString<CaBundle>>,
    /// Whether to back up the private CA in `spec.keys.store`, encrypted with `spec.keys.encryption`, for `vaultyard
    /// certificates restore-ca`. It has no effect on one machine, where the CA is in the state directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "false"))]
    pub(crate) backup: Option<bool>,
}

/// The issuer of certificates that only the cluster's components need to trust.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct OwnIssuer {
    /// The cluster's own certificate authority.
    pub(crate) private_ca: PrivateCa,
    /// A CA that issues the cluster's certificates; `vaultyard certificates csr` requests one from your company's CA.
    /// It takes effect when the cluster is created and with `vaultyard certificates rotate-ca`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "a root CA that Vaultyard generates"))]
    pub(crate) existing_ca: Option<CertificateFiles>,
}

/// An issuer of certificates.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct Issuer {
    /// The cluster's own certificate authority. Clients must trust its certificate; `vaultyard
    /// env` sets that up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) private_ca: Option<PrivateCa>,
    /// An ACME server (RFC 8555), such as Let's Encrypt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) acme: Option<Acme>,
    /// A certificate that is issued and renewed outside Vaultyard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) existing: Option<Existing>,
}

/// An externally renewed certificate and its key. Vaultyard picks up renewals without a restart.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct Existing {
    /// A certificate file and a key file.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-support" = "local"))]
    pub(crate) files: Option<CertificateFiles>,
    /// A `kubernetes.io/tls` Secret in the servers' namespace, for example from cert-manager.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-support" = "kubernetes"))]
    pub(crate) secret_name: Option<FormattedString<ObjectName>>,
}

/// A certificate and its key.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct CertificateFiles {
    /// A file with the certificate and its issuers, in any order (PEM).
    #[schemars(extend("x-vaultyard-stand-in" = "/tls.crt"))]
    pub(crate) certificate: FormattedString<PathBuf>,
    /// A file with the unencrypted private key (PEM).
    #[schemars(extend("x-vaultyard-stand-in" = "/tls.key"))]
    pub(crate) key: FormattedString<PathBuf>,
}

impl Default for Issuer {
    fn default() -> Self {
        Self { private_ca: Some(PrivateCa::default()), acme: None, existing: None }
    }
}

/// ACME client settings.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Acme {
    /// The ACME directory URL.
    pub(crate) directory: FormattedString<Page>,
    /// The contact address of the ACME account. Do not rely on it for expiry warnings: Let's Encrypt sends none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) email: Option<String>,
    /// The challenge type that validates control of the domain.
    pub(crate) challenge: Challenge,
    /// The port that serves `http-01` challenges during an order. The ACME server connects to port 80; change this
    /// only if port 80 is forwarded to another port.
    #[schemars(range(min = 1, max = 65_535))]
    pub(crate) http_port: u16,
    /// A file with CA certificates (PEM) to trust for the directory URL, in addition to the system's. Use it for an
    /// internal ACME server.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) authority_file: Option<FormattedString<PathBuf>>,
    /// External account binding (EAB) credentials, if the ACME server requires them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) external_account: Option<ExternalAccount>,
    /// The certificate profile to request, for example `shortlived`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the ACME server's default"))]
    pub(crate) profile: Option<String>,
    /// The common name of the preferred root CA, if the ACME server offers several chains.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the first chain offered"))]
    pub(crate) preferred_chain: Option<String>,
    /// The type of the certificate's private key. The roles of an OpenBao or Vault ACME server require RSA by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "ecdsa-p256"))]
    pub(crate) key_type: Option<KeyType>,
}

/// The algorithm and size of a private key.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, JsonSchema)]
pub(crate) enum KeyType {
    /// ECDSA on the curve P-256.
    #[serde(rename = "ecdsa-p256")]
    EcdsaP256,
    /// ECDSA on the curve P-384.
    #[serde(rename = "ecdsa-p384")]
    EcdsaP384,
    /// RSA with 2048 bits.
    #[serde(rename = "rsa-2048")]
    Rsa2048,
    /// RSA with 3072 bits.
    #[serde(rename = "rsa-3072")]
    Rsa3072,
    /// RSA with 4096 bits.
    #[serde(rename = "rsa-4096")]
    Rsa4096,
}

impl Default for Acme {
    fn default() -> Self {
        Self {
            directory: FormattedString::new("https://acme-v02.api.letsencrypt.org/directory"),
            email: None,
            challenge: Challenge::Http01,
            http_port: 80,
            authority_file: None,
            external_account: None,
            profile: None,
            preferred_chain: None,
            key_type: None,
        }
    }
}

/// An ACME challenge type.
#[derive(Debug, Clone, Copy, Deserialize, Serialize, JsonSchema)]
pub(crate) enum Challenge {
    /// An HTTP response on port 80, which the ACME server must be able to reach.
    #[serde(rename = "http-01")]
    Http01,
    /// A TXT record, created through `spec.dns.provider`.
    #[serde(rename = "dns-01")]
    Dns01,
    /// A TXT record that you create once for all renewals. Vaultyard needs no access to the zone; the
    /// `PublicCertificate` condition shows the record.
    #[serde(rename = "dns-persist-01")]
    DnsPersist01,
}

/// External account binding (EAB) credentials.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct ExternalAccount {
    /// The key ID.
    pub(crate) key_id: String,
    /// A file with the HMAC key (base64url), as provided by the CA.
    pub(crate) key_file: FormattedString<PathBuf>,
}

/// The cluster's own certificate authority.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct PrivateCa {
    /// How long a certificate is valid; on Kubernetes at least 10m. It is renewed after two
    /// thirds of this time, without a restart.
    #[schemars(extend("x-vaultyard-least" = "30s", "x-vaultyard-most" = "8760h"))]
    pub(crate) lifetime: FormattedString<Duration>,
}

impl Default for PrivateCa {
    fn default() -> Self {
        Self { lifetime: FormattedString::new("720h") }
    }
}
