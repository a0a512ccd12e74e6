//! Logs the administrator in to a local cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use vaultyard_certificates::{Authority, Folder, Leaf};
use vaultyard_keys::access::repair::refused_login;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_model::ServerName;
use vaultyard_model::access::Identity;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Advice, Failure, bad_input, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::restore_test::AdminLogin;
use vaultyard_runtime::system::{self, SystemClock, SystemRandom};
use vaultyard_vault::{Client, Login, Session};

use super::state::LocalState;
use crate::error::DaemonError;

const DEADLINE: Duration = Duration::from_secs(10);
/// The time to wait for an election.
const ELECTION: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(100);

/// An administrator's login on the leader.
pub struct LoggedIn {
    /// The token and its TTL.
    pub login: Login,
    /// The name of the leader.
    pub server: ServerName,
    /// The client for the leader.
    pub client: Arc<Client>,
}

/// Logs in as the administrator directly on the leader: the proxy terminates TLS, so it cannot pass a client
/// certificate on.
pub async fn log_in(known: &LocalState) -> Result<LoggedIn, Failure> {
    let (server, client) = leader(known).await?;
    let identity = Identity::Administrator;
    let login = client.log_in(identity.as_str(), DEADLINE).await.map_err(|error| {
        match refused_login(identity, &error) {
            Some(missing) => DaemonError::LoginDamaged(missing).failed(),
            None => failed(error),
        }
    })?;
    Ok(LoggedIn { login, server, client })
}

/// Returns access to a server with older data through its unix socket. Generated root tokens are recorded in `record`.
pub fn admin_login(
    known: &LocalState,
    socket: PathBuf,
    record: PathBuf,
) -> Result<AdminLogin, Failure> {
    Ok(AdminLogin {
        socket: Client::unix(socket),
        record: RootRecord::new(record),
        client_authorities: client_authorities(known)?,
    })
}

/// Returns the CAs of the client certificates, as PEM.
pub(crate) fn client_authorities(known: &LocalState) -> Result<String, Failure> {
    let mut folder = Folder::new(known.state.paths().pki().join("ca"));
    let (name, now) = (&known.document.cluster.name, SystemClock.now());
    let authority = Authority::open(&mut folder, name, &SystemRandom, now).map_err(failed)?;
    Ok(authority.clients_pem().to_owned())
}

/// Returns a client for each server that presents the administrator's certificate.
pub fn clients(known: &LocalState) -> Result<BTreeMap<ServerName, Arc<Client>>, Failure> {
    clients_of(known, Identity::Administrator)
}

/// Returns a client for each server that presents this identity's certificate.
pub(crate) fn clients_of(
    known: &LocalState,
    identity: Identity,
) -> Result<BTreeMap<ServerName, Arc<Client>>, Failure> {
    let pki = known.state.paths().pki();
    let leaf = Leaf::load(&identities::folder(&pki, identity)).map_err(bad_input)?;
    let root = system::read_text(&pki.join("ca/root.crt"))?;
    let tls = identities::tls(&root, &leaf)?;
    let software = known.document.cluster.servers.software;
    identities::clients(&known.layout.sites(), software, &tls)
}

/// Returns the leader and the administrator's client for it. Waits for an election.
pub(crate) async fn leader(known: &LocalState) -> Result<(ServerName, Arc<Client>), Failure> {
    let clients = clients(known)?;
    let session = Session::new(clients.clone(), Identity::Administrator);
    let began = Instant::now();
    let client = loop {
        match session.leader().await {
            Ok(leader) => break leader,
            Err(_) if began.elapsed() < ELECTION => tokio::time::sleep(PAUSE).await,
            Err(error) => return Err(DaemonError::NobodyLeads(error).failed()),
        }
    };
    let at = |(name, other): (&ServerName, _)| Arc::ptr_eq(other, &client).then(|| name.clone());
    let server = clients.iter().find_map(at);
    Ok((server.unwrap_or_else(|| known.layout.servers[0].name.clone()), client))
}
