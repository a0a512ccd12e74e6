//! The two identities that log in with a client certificate, and the clients that present it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use vaultyard_certificates::authority::given::{self, Given};
use vaultyard_certificates::tls::{Swappable, client_config};
use vaultyard_certificates::{Authority, Ensured, Leaf, PemStore, Wanted};
use vaultyard_model::access::Identity;
use vaultyard_model::address::Host;
use vaultyard_model::cluster::GivenCa;
use vaultyard_model::layout::Site;
use vaultyard_model::port::clock::Random;
use vaultyard_model::{Address, Cluster, ClusterName, ServerName, Software};
use vaultyard_vault::{Client, Endpoint, Session};

use crate::failure::{Failure, bad_input, failed};
use crate::files;

/// The lifetime of a client certificate. It is renewed after two thirds of this.
const LIFETIME: Duration = Duration::from_secs(30 * 24 * 3600);

/// Loads the parent of the cluster's CA, if the document specifies one.
pub fn given_authority(cluster: &Cluster, now: Timestamp) -> Result<Option<Given>, Failure> {
    let Some(GivenCa { certificate, key }) = &cluster.certificates.given else { return Ok(None) };
    let (certificate, key) = (files::read(certificate)?, files::read_secret(key)?);
    Given::new(&certificate, &key, now).map(Some).map_err(bad_input)
}

/// Updates the issuers that are sent above the document's CA. Its file may be deleted once the cluster exists.
pub fn update_issuers(cluster: &Cluster, store: &mut dyn PemStore) -> Result<(), Failure> {
    let file = cluster.certificates.given.as_ref().and_then(|it| files::read(&it.certificate).ok());
    file.map_or(Ok(()), |file| given::update_issuers(store, &file).map_err(failed))
}

/// Returns the directory of an identity's certificate.
pub fn folder(pki: &Path, identity: Identity) -> PathBuf {
    pki.join("leaves").join(identity.as_str())
}

/// Returns the specification of an identity's certificate.
pub fn wanted(identity: Identity) -> Wanted {
    Wanted::client(identity, LIFETIME)
}

/// Returns the name by which unsealers identify the cluster's proxies.
pub fn proxies(cluster: &ClusterName) -> String {
    format!("{cluster}-proxy")
}

/// Returns the specification of the certificate that proxies present to unsealers. No auth method accepts it.
pub fn wanted_of_proxies(cluster: &ClusterName) -> Wanted {
    Wanted::client_named(&proxies(cluster), LIFETIME)
}

/// Ensures that an identity has a certificate.
pub fn ensure(
    pki: &Path,
    identity: Identity,
    authority: &Authority,
    random: &dyn Random,
    now: Timestamp,
) -> Result<(Leaf, Ensured), vaultyard_certificates::leaf::LeafError> {
    Leaf::ensure(&folder(pki, identity), &wanted(identity), authority, random, now)
}

/// Returns TLS settings that trust the cluster's root CA and present the identity's certificate.
pub fn tls(root_pem: &str, leaf: &Leaf) -> Result<Arc<ClientConfig>, Failure> {
    let shown = Arc::new(shown(leaf)?);
    tls_with(root_pem, shown)
}

/// Wraps a leaf certificate so that it can be replaced while in use.
pub fn shown(leaf: &Leaf) -> Result<Swappable, Failure> {
    Swappable::new(&leaf.pair().map_err(failed)?).map_err(failed)
}

/// Returns TLS settings that trust the cluster's root CA and present the current certificate in `shown`.
pub fn tls_with(root_pem: &str, shown: Arc<Swappable>) -> Result<Arc<ClientConfig>, Failure> {
    client_config(root_pem.as_bytes(), Some(shown), &["http/1.1"]).map_err(failed)
}

/// Returns TLS settings that trust the cluster's root CA and present no certificate.
pub fn anonymous(root_pem: &str) -> Result<Arc<ClientConfig>, Failure> {
    client_config(root_pem.as_bytes(), None, &["http/1.1"]).map_err(failed)
}

/// Returns a client for each server.
pub fn clients(
    sites: &[Site],
    software: Software,
    tls: &Arc<ClientConfig>,
) -> Result<BTreeMap<ServerName, Arc<Client>>, Failure> {
    let client = |site: &Site| {
        let name = tls_name(&site.address.host)?;
        let client = client(site.address.clone(), name, tls).for_software(software);
        Ok((site.name.clone(), Arc::new(client)))
    };
    sites.iter().map(client).collect()
}

/// Returns Vaultyard's own session with the servers at these sites.
pub fn session(
    cluster: &Cluster,
    sites: &[Site],
    clients: BTreeMap<ServerName, Arc<Client>>,
) -> Session {
    let session = Session::new(clients, Identity::Vaultyard);
    if cluster.servers.bucket.is_none() {
        return session;
    }
    let url = |site: &Site| (format!("https://{}", site.address), site.name.clone());
    session.sharing_storage(sites.iter().map(url).collect())
}

/// Returns a client for `address` that expects a certificate for `tls_name`.
pub fn client(address: Address, tls_name: TlsName<'static>, tls: &Arc<ClientConfig>) -> Client {
    Client::new(Endpoint { address, tls_name, tls: tls.clone() })
}

/// Returns the name that a host's certificate must be valid for.
pub fn tls_name(host: &Host) -> Result<TlsName<'static>, Failure> {
    match host {
        Host::Ip(ip) => Ok(TlsName::from(*ip)),
        Host::Name(name) => TlsName::try_from(name.as_str().to_owned()).map_err(bad_input),
    }
}
