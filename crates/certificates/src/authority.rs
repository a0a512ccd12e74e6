//! The cluster's own certificate authority: a root, and below it one CA for servers and one for
//! clients, each with a key of its own.
//!
//! In their store they are `root.crt`, `servers.crt`, `clients.crt`, and a `.key` beside each. A
//! key is stored before its certificate is, so that a crash in between leaves nothing that
//! anybody trusts: the next run makes the certificate for the key that is there. Nothing that
//! exists is ever overwritten.

mod ca;
mod error;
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
use crate::wanted::{Usage, Wanted};

/// The names of the three in their store.
const ROOT: &str = "root";
const SERVERS: &str = "servers";
const CLIENTS: &str = "clients";
const DAY: Duration = Duration::from_secs(86_400);
/// Ten years.
const ROOT_LIFETIME: Duration = DAY.saturating_mul(3_653);
/// Five years.
const CA_LIFETIME: Duration = DAY.saturating_mul(1_827);

/// A certificate with its key, as it is stored.
pub struct Issued {
    /// The leaf, then what leads from it to the root, in PEM.
    pub chain: String,
    /// The leaf's private key, PKCS #8 in PEM.
    pub key: Secret,
}

/// The cluster's certificate authority, ready to sign.
pub struct Authority {
    root: Ca,
    servers: Ca,
    clients: Ca,
    /// All roots and all client CAs that are believed, PEM.
    believed: [String; 2],
    /// What words and keys are derived from.
    secret: Zeroizing<Vec<u8>>,
}

impl Authority {
    /// Loads the authority from its store, and makes what is not there yet. The second call with
    /// the same store changes nothing.
    ///
    /// A caller whose store is [`crate::Entries`] stores them before it uses the authority: what
    /// one that was never stored has signed, the next one does not know.
    ///
    /// # Errors
    /// [`AuthorityError`] says what is wrong, where, and what helps. What was made until then is
    /// in the store; entries are better dropped.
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

    /// Whether the store holds a root, so that [`open`](Self::open) makes no new one.
    ///
    /// # Errors
    /// [`FileError`] when that cannot be read.
    pub fn has_root(store: &dyn PemStore) -> Result<bool, FileError> {
        Ok(store.read(&certificate_name(ROOT))?.is_some())
    }

    /// The root's certificate in PEM: what everybody trusts who talks to the cluster. During a [`rotation`] it is two.
    pub fn root_pem(&self) -> &str {
        &self.believed[0]
    }

    /// The client CA's certificate in PEM: what logins by certificate are bound to. During a [`rotation`] it is two.
    pub fn clients_pem(&self) -> &str {
        &self.believed[1]
    }

    /// Root, server CA and client CA, for people.
    pub fn certificates(&self) -> [&Certificate; 3] {
        [&self.root.certificate, &self.servers.certificate, &self.clients.certificate]
    }

    /// Makes a key and a leaf for it, and verifies them with a TLS handshake for every name.
    ///
    /// # Errors
    /// [`IssueError`], also when the time is outside the CA's own validity.
    pub fn issue(
        &self,
        wanted: &Wanted,
        random: &dyn Random,
        now: Timestamp,
    ) -> Result<Issued, IssueError> {
        verify::issue([&self.root, self.ca(wanted.usage)], &[], wanted, random, now)
    }

    /// The end of the validity of the CA that signs for this usage.
    pub(crate) fn not_after(&self, usage: Usage) -> Timestamp {
        self.ca(usage).certificate.not_after
    }

    /// Whether the chain, leaf first, is what this authority issues for the usage.
    pub(crate) fn issued(&self, chain: &[CertificateDer<'_>], usage: Usage) -> bool {
        let ca = self.ca(usage);
        match chain {
            [leaf, issuer, ..] => {
                *issuer == ca.der && inspect::signed_by(leaf, &ca.der).unwrap_or(false)
            }
            _ => false,
        }
    }

    fn ca(&self, usage: Usage) -> &Ca {
        match usage {
            Usage::Server => &self.servers,
            Usage::Client => &self.clients,
        }
    }
}

/// Root, server CA and client CA whose names begin with `prefix`; new ones are called by `which`, too.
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
    let below = |name, usage| plan(name, CA_LIFETIME, Some(usage), Some(&root));
    let servers = below(SERVERS, Usage::Server).open(store, random, now)?;
    let clients = below(CLIENTS, Usage::Client).open(store, random, now)?;
    Ok([root, servers, clients])
}

/// A new root beside CAs that an older one signed would be trusted by nobody.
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
