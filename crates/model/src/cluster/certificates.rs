//! Certificate settings (`spec.certificates`).

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{Cluster, Front, FrontTls, ObjectName, Page, RouteKind};

/// The certificate issuers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certificates {
    /// The issuer for traffic between servers, proxy and controllers.
    pub servers: PrivateCa,
    /// The user-provided CA that signs the cluster's own, if any.
    pub given: Option<GivenCa>,
    /// The issuer of the certificate for the cluster's host name.
    pub public: Issuer,
    /// The CAs that clients trust for the host name, instead of the system's.
    pub ca_bundle: Option<CaBundle>,
    /// Whether the private CA is backed up in the key store.
    pub backup: bool,
}

/// CA certificates in PEM format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CaBundle(String);

impl CaBundle {
    /// Returns the bundle if it has at least one certificate and no other kind of PEM block.
    pub fn new(text: &str) -> Option<Self> {
        let is_certificate = |block: &str| {
            let content = block.strip_prefix("CERTIFICATE-----");
            let content = content.and_then(|it| it.split_once("-----END CERTIFICATE-----"));
            let is_base64 = |c: char| c.is_ascii_alphanumeric() || "+/=\r\n".contains(c);
            content.is_some_and(|(it, _)| it.starts_with(['\r', '\n']) && it.chars().all(is_base64))
        };
        let mut blocks = text.split("-----BEGIN ").skip(1).peekable();
        (blocks.peek().is_some() && blocks.all(is_certificate)).then(|| Self(text.to_owned()))
    }

    /// Returns the PEM text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// An issuer of certificates for clients.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Issuer {
    /// The cluster's own certificate authority.
    PrivateCa(PrivateCa),
    /// An ACME server.
    Acme(Acme),
    /// A certificate that is issued and renewed externally.
    Existing(Existing),
}

/// The location of an externally managed certificate and its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Existing {
    /// A pair of PEM files.
    Files {
        /// The path of the certificate chain.
        certificate: PathBuf,
        /// The path of the private key.
        key: PathBuf,
    },
    /// A Secret in the servers' namespace.
    Secret(ObjectName),
}

/// The cluster's own certificate authority.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PrivateCa {
    /// How long a leaf is valid; it is renewed after two thirds of this.
    pub lifetime: Duration,
}

/// A user-provided CA that may sign intermediate CAs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GivenCa {
    /// The path of the CA certificate (PEM).
    pub certificate: PathBuf,
    /// The path of the CA's private key (PEM).
    pub key: PathBuf,
}

/// Returns the path of a file with the same name in this directory.
pub(super) fn moved(path: &Path, folder: &Path) -> PathBuf {
    path.file_name().map_or_else(|| path.to_owned(), |name| folder.join(name))
}

impl Acme {
    /// Returns the referenced files.
    fn files(&self) -> impl Iterator<Item = &PathBuf> {
        let account = self.external_account.as_ref().map(|account| &account.key_file);
        self.authority_file.iter().chain(account)
    }

    /// Returns a copy with the files relocated to this directory.
    fn with_files_in(&self, folder: &Path) -> Self {
        let moved = |path: &PathBuf| moved(path, folder);
        Self {
            authority_file: self.authority_file.as_ref().map(moved),
            external_account: self.external_account.as_ref().map(|account| ExternalAccount {
                key_file: moved(&account.key_file),
                ..account.clone()
            }),
            ..self.clone()
        }
    }
}

impl Cluster {
    /// Returns the ACME settings, if public certificates use ACME.
    pub fn acme(&self) -> Option<&Acme> {
        match &self.certificates.public {
            Issuer::Acme(acme) => Some(acme),
            Issuer::PrivateCa(_) | Issuer::Existing(_) => None,
        }
    }

    /// Returns the externally managed certificate, if any.
    pub fn existing_certificate(&self) -> Option<&Existing> {
        match &self.certificates.public {
            Issuer::Existing(existing) => Some(existing),
            Issuer::PrivateCa(_) | Issuer::Acme(_) => None,
        }
    }

    /// Returns the credential and CA files for certificate issuers and DNS providers.
    pub fn provider_files(&self) -> Vec<&PathBuf> {
        let acme = self.acme().into_iter().flat_map(Acme::files);
        let given =
            self.certificates.given.iter().flat_map(|given| [&given.certificate, &given.key]);
        let dns = self.dns.provider.key_file().into_iter();
        let dns = dns.chain(&self.dns.ownership.encryption_key_file);
        acme.chain(given).chain(dns).collect()
    }

    /// Returns a copy with the provider files relocated to this directory.
    #[must_use]
    pub fn with_provider_files_in(&self, folder: &Path) -> Self {
        let mut cluster = self.clone();
        if let Some(acme) = self.acme() {
            cluster.certificates.public = Issuer::Acme(acme.with_files_in(folder));
        }
        if let Some(GivenCa { certificate, key }) = &mut cluster.certificates.given {
            (*certificate, *key) = (moved(certificate, folder), moved(key, folder));
        }
        cluster.dns.provider.move_key_file(folder);
        if let Some(file) = &mut cluster.dns.ownership.encryption_key_file {
            *file = moved(file, folder);
        }
        cluster
    }

    /// Returns whether clients that connect to the host name get a certificate from the cluster's own CA.
    pub fn serves_private_certificate(&self) -> bool {
        let is_ours = |front: &Front| match (&front.way, &front.tls) {
            (_, FrontTls::Passthrough) => true,
            (RouteKind::SharedGateway { .. }, _) => false,
            (_, tls) => *tls == FrontTls::OwnCertificate,
        };
        matches!(self.certificates.public, Issuer::PrivateCa(_))
            && self.ingress.front.as_ref().is_none_or(is_ours)
    }

    /// Returns whether an Ingress or Gateway terminates TLS in front of the proxies.
    pub fn front_ends_tls(&self) -> bool {
        self.ingress.front.as_ref().is_some_and(|front| front.tls != FrontTls::Passthrough)
    }
}

impl Certificates {
    /// Returns the lifetime of the proxy's certificate from the private CA. The proxy always has one, for clients that
    /// use a name other than the cluster's host name.
    pub fn private_lifetime(&self) -> Duration {
        match &self.public {
            Issuer::PrivateCa(PrivateCa { lifetime }) => *lifetime,
            Issuer::Acme(_) | Issuer::Existing(_) => self.servers.lifetime,
        }
    }
}

/// ACME (RFC 8555) client settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acme {
    /// The directory URL.
    pub directory: Page,
    /// The contact address.
    pub email: Option<String>,
    /// The challenge type.
    pub challenge: Challenge,
    /// The port that serves HTTP-01 challenges.
    pub http_port: u16,
    /// CA certificates (PEM) to trust for the directory URL, in addition to the system's.
    pub authority_file: Option<PathBuf>,
    /// The external account binding.
    pub external_account: Option<ExternalAccount>,
    /// The certificate profile to request.
    pub profile: Option<String>,
    /// The common name of the preferred root, if the server offers several chains.
    pub preferred_chain: Option<String>,
    /// The type of the certificate's key. With `None`, new keys have the default type, and an imported certificate
    /// may have any.
    pub key_type: Option<KeyType>,
}

/// The algorithm and size of a private key.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum KeyType {
    /// ECDSA on the curve P-256.
    #[default]
    EcdsaP256,
    /// ECDSA on the curve P-384.
    EcdsaP384,
    /// RSA with 2048 bits.
    Rsa2048,
    /// RSA with 3072 bits.
    Rsa3072,
    /// RSA with 4096 bits.
    Rsa4096,
}

impl KeyType {
    /// Returns the name that the document uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::EcdsaP256 => "ecdsa-p256",
            Self::EcdsaP384 => "ecdsa-p384",
            Self::Rsa2048 => "rsa-2048",
            Self::Rsa3072 => "rsa-3072",
            Self::Rsa4096 => "rsa-4096",
        }
    }
}

/// An ACME challenge type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Challenge {
    /// A TXT record in the zone.
    Dns01,
    /// A permanent TXT record that the user creates.
    DnsPersist01,
    /// An HTTP response on port 80.
    Http01,
}

/// External account binding credentials (RFC 8555, section 7.3.4).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExternalAccount {
    /// The key ID.
    pub key_id: String,
    /// The path of the base64url-encoded HMAC key.
    pub key_file: PathBuf,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ca_bundle_has_certificates_and_nothing_secret() {
        let one = "-----BEGIN CERTIFICATE-----\r\nMIIB+/==\r\n-----END CERTIFICATE-----\r\n";
        assert!(CaBundle::new(&format!("# Staging\n{one}{one}")).is_some());
        let with_key = format!("{one}{}", one.replace("CERTIFICATE", "PRIVATE KEY"));
        for wrong in ["", "/etc/ssl/staging.pem", &one[..40], &one.replace("\r\n", " "), &with_key]
        {
            assert_eq!(CaBundle::new(wrong), None, "{wrong}");
        }
    }
}
