//! The cluster's private CA: a root with one intermediate for servers and one for clients, each with its own key.
//!
//! They are stored as `root.crt`, `servers.crt` and `clients.crt`, each with a matching `.key`. A key is written before
//! its certificate, so a crash in between leaves nothing trusted, and the next run creates the certificate for the
//! existing key. Existing keys are never overwritten.
//!
//! If a path length constraint allows no CA below a user-provided root, that root is also the server CA, and the client
//! CA is self-signed. Only the cluster verifies client certificates, and it trusts the client CA directly.

mod ca;
mod error;
mod forwarding;
pub mod given;
pub mod rotation;
mod secret;
mod slots;
mod verify;

use std::time::Duration;

use jiff::Timestamp;
use rustls_pki_types::CertificateDer;
use vaultyard_model::port::clock::Random;
use vaultyard_model::{ClusterName, Secret};
use zeroize::Zeroizing;

use self::ca::{Ca, Plan};
pub use self::error::{AuthorityError, IssueError};
use crate::inspect::{self, Certificate};
use crate::store::{Access, FileError, PemStore, certificate_name};
use crate::tls;
use crate::wanted::{Usage, Wanted};

/// The names of the three CAs in the store.
const ROOT: &str = "root";
const SERVERS: &str = "servers";
const CLIENTS: &str = "clients";
const DAY: Duration = Duration::from_secs(86_400);
/// The lifetime of the root CA: ten years.
const ROOT_LIFETIME: Duration = DAY.saturating_mul(3_653);
/// The lifetime of an intermediate CA: five years.
const CA_LIFETIME: Duration = DAY.saturating_mul(1_827);

/// A certificate and its key, in stored form.
pub struct Issued {
    /// The leaf followed by its intermediates, in PEM.
    pub chain: String,
    /// The leaf's private key, PKCS #8 in PEM.
    pub key: Secret,
}

/// The cluster's certificate authority, ready to sign.
pub struct Authority {
    root: Ca,
    servers: Ca,
    clients: Ca,
    /// All trusted roots and all trusted client CAs, in PEM.
    believed: [String; 2],
    /// The secret from which shared secrets and keys are derived.
    secret: Zeroizing<Vec<u8>>,
}

impl Authority {
    /// Loads the CA from its store, creating any missing parts. Idempotent.
    ///
    /// If the store is [`crate::Entries`], save them before using the CA. Certificates from a CA that was never saved
    /// will not be trusted later.
    ///
    /// # Errors
    /// Returns an [`AuthorityError`] with the location and a remedy. Parts created before the error stay in the store;
    /// in-memory entries should be discarded.
    pub fn open(
        store: &mut dyn PemStore,
        cluster: &ClusterName,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<Self, AuthorityError> {
        store.prepare()?;
        refuse_a_second_root(store)?;
        slots::complete_move(store)?;
        let [root, servers, clients] = open_all(store, cluster, ("", ""), random, now)?;
        let roots = rotation::believed(store, ROOT, &root.pem)?;
        let of_clients = rotation::believed(store, CLIENTS, &clients.pem)?;
        let published = certificate_name(ROOT);
        if store.read(&published)?.is_none_or(|it| it.as_slice() != roots.as_bytes()) {
            store.write(&published, roots.as_bytes(), Access::Public)?;
        }
        let of_root = || Zeroizing::new(root.issuer.key().serialize_der());
        let (believed, secret) =
            ([roots, of_clients], secret::read(store)?.unwrap_or_else(of_root));
        Ok(Self { root, servers, clients, believed, secret })
    }

    /// Returns whether the store has a root, in which case [`open`](Self::open) does not create one.
    ///
    /// # Errors
    /// Returns [`FileError`] if the store cannot be read.
    pub fn has_root(store: &dyn PemStore) -> Result<bool, FileError> {
        Ok(store.read(&certificate_name(ROOT))?.is_some())
    }

    /// Returns the root certificate that the cluster's clients trust, in PEM. There are two during a [`rotation`].
    pub fn root_pem(&self) -> &str {
        &self.believed[0]
    }

    /// Returns the client CA that certificate auth trusts, in PEM. There are two during a [`rotation`].
    pub fn clients_pem(&self) -> &str {
        &self.believed[1]
    }

    /// Returns the root, server CA and client CA, for display.
    pub fn certificates(&self) -> [&Certificate; 3] {
        [&self.root.certificate, &self.servers.certificate, &self.clients.certificate]
    }

    /// Issues a leaf with a new key, and verifies it with a TLS handshake for every name.
    ///
    /// # Errors
    /// Returns [`IssueError`], including when `now` is outside the CA's validity period.
    pub fn issue(
        &self,
        wanted: &Wanted,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<Issued, IssueError> {
        verify::issue([&self.root, self.ca(wanted.usage)], &[], wanted, random, now)
    }

    /// Returns when the CA for this usage expires.
    pub(crate) fn not_after(&self, usage: Usage) -> Timestamp {
        self.ca(usage).certificate.not_after
    }

    /// Returns whether the CA for this usage issued the leaf that starts the chain, and the rest is up to date.
    pub(crate) fn issued(&self, chain: &[CertificateDer<'_>], usage: Usage) -> bool {
        let ca = self.ca(usage);
        let [leaf, issuers @ ..] = chain else { return false };
        tls::certificates(ca.chain.as_bytes()).is_ok_and(|expected| expected == issuers)
            && inspect::signed_by(leaf, &ca.der).unwrap_or(false)
    }

    fn ca(&self, usage: Usage) -> &Ca {
        match usage {
            Usage::Server => &self.servers,
            Usage::Client => &self.clients,
        }
    }
}

/// Opens the root, server CA and client CA stored under `prefix`. New ones get `which` appended to their common name.
fn open_all(
    store: &mut dyn PemStore,
    cluster: &ClusterName,
    (prefix, which): (&str, &str),
    random: &dyn Random,
    now: Timestamp,
) -> Result<[Ca; 3], AuthorityError> {
    let plan = |name, lifetime, usage: Option<Usage>, parent| Plan {
        name: format!("{prefix}{name}"),
        root: format!("{prefix}{ROOT}"),
        common_name: format!("{cluster} {name} CA{which}"),
        lifetime,
        below: u8::from(usage.is_none()),
        usage,
        parent,
    };
    let root = plan(ROOT, ROOT_LIFETIME, None, None).open(store, random, now)?;
    let servers = plan(SERVERS, CA_LIFETIME, Some(Usage::Server), Some(&root));
    if !root.allows_intermediate() && store.read(&certificate_name(&servers.name))?.is_none() {
        root.copy_to(store, &servers.name)?;
    }
    let servers = servers.open(store, random, now)?;
    let parent = (servers.der != root.der).then_some(&root);
    let clients =
        plan(CLIENTS, CA_LIFETIME, Some(Usage::Client), parent).open(store, random, now)?;
    Ok([root, servers, clients])
}

/// Fails if the root is missing but its intermediates exist, because no client would trust a new root.
fn refuse_a_second_root(store: &dyn PemStore) -> Result<(), AuthorityError> {
    if Authority::has_root(store)? {
        return Ok(());
    }
    for name in ["servers.crt", "servers.key", "clients.crt", "clients.key"] {
        if store.read(name)?.is_some() {
            let root = store.location(&certificate_name(ROOT));
            let found = store.location(name);
            return Err(AuthorityError::RootMissing { root, found });
        }
    }
    Ok(())
}
