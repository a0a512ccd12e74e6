//! The commands that use the unseal keys at the leader's unix socket, which only its own pod can
//! reach. The CLI runs them in the unsealer's container, with the user's own RBAC permissions.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use rustls::ClientConfig;
use vaultyard_api::keys::MadeRootToken;
use vaultyard_keys::access::Access;
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::generate_root::{self, RootTokenClients};
use vaultyard_keys::stored;
use vaultyard_model::access::Identity;
use vaultyard_model::address::Host;
use vaultyard_model::layout::API_PORT;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::reconcilers::access;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_runtime::{faults, identities};
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::pod::Paths;
use vaultyard_vault::Client;

use super::mounted::Mounted;
use super::pod::ServerPod;
use super::{key_store, sites};

/// Generates a root token at the server of this pod, and prints it.
pub async fn generate_root() -> Result<(), Failure> {
    let (pod, paths) = (ServerPod::this()?, Paths::default());
    let keys = keys(&pod).await?;
    let (socket, record) =
        (Client::unix(paths.admin_socket()), RootRecord::new(paths.root_tokens()));
    let root = system::read_text(&paths.certificates().join("ca.crt"))?;
    let tls = own_server(&pod, &identities::anonymous(&root)?)?;
    let server_clients = RootTokenClients { socket: &socket, tls: &tls };
    let made = generate_root::generate_root(server_clients, &keys, &record, SystemClock.now());
    let made = made.await.map_err(failed)?;
    let token = made.token.expose_text().unwrap_or_default().to_owned();
    let said = MadeRootToken { token, accessor: made.accessor.clone() };
    let sent = serde_json::to_string(&said).map_err(failed).and_then(system::print);
    if sent.is_err() {
        made.revoke(&tls, &record).await.map_err(failed)?;
    }
    sent
}

/// Restores Vaultyard's own logins at the server of this pod.
pub async fn repair_login() -> Result<(), Failure> {
    let (pod, paths) = (ServerPod::this()?, Paths::default());
    let root = system::read_text(&paths.certificates().join("ca.crt"))?;
    let client = |identity: Identity| {
        let login = Mounted::open(&paths.identities(), identity.as_str())?;
        own_server(&pod, &identities::tls_with(&root, login.shown)?).map(Arc::new)
    };
    let server_clients = access::ServerClients {
        vaultyard: client(Identity::Vaultyard)?,
        administrator: client(Identity::Administrator)?,
        socket: Client::unix(paths.admin_socket()),
    };
    let settings =
        pod.access_settings(&system::read_text(&paths.identities().join("clients.crt"))?);
    let (keys, record) = (Arc::new(keys(&pod).await?), RootRecord::new(paths.root_tokens()));
    let access = Access::new(settings, keys, record, faults::hook());
    access.repair(server_clients.leader(), SystemClock.now()).await.map_err(failed)
}

async fn keys(pod: &ServerPod) -> Result<Keys, Failure> {
    let api = Api::in_cluster().map_err(failed)?;
    let (store, encryption) = key_store::open(&api, &pod.cluster).await?;
    stored::load(&pod.cluster.name, &*store, &*encryption).await.map_err(failed)
}

fn own_server(pod: &ServerPod, tls: &Arc<ClientConfig>) -> Result<Client, Failure> {
    let name = identities::tls_name(&Host::Name(sites::host(&pod.names, &pod.server)?))?;
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, API_PORT));
    Ok(identities::client(address.into(), name, tls).for_software(pod.cluster.servers.software))
}
