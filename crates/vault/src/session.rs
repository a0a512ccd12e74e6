//! Vaultyard's own session, which obtains short-lived tokens on demand.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use async_trait::async_trait;
use futures_util::future::select_ok;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};
use vaultyard_model::access::{ADVANCE_PATH, Identity, OWN_MOUNT, PROBE_PATH};
use vaultyard_model::observed::{Health, Peer, State};
use vaultyard_model::port::server::{CallError, Operator, Server};
use vaultyard_model::{Secret, ServerName};

use crate::authorised::node::Node;
use crate::authorised::raft::MemberSeen;
use crate::{Client, Login};

/// The time after which a leader counts as hung. Reads take milliseconds.
const PROBE: Duration = Duration::from_millis(1_500);
/// The login timeout. A login writes a token, so it may have to wait for the disk.
const LOGIN: Duration = Duration::from_secs(5);

/// The minimum token age at which a 403 is treated as expiry. For a younger token it means missing permissions, and
/// logging in again would only write another token to the server.
const YOUNG: Duration = Duration::from_secs(10);
/// How long to wait for the last known leader before asking all servers. A healthy one responds in milliseconds.
const ALONE: Duration = Duration::from_millis(250);

/// A session that renews its token by logging in again at any available server.
pub struct Session {
    servers: RwLock<Arc<Servers>>,
    identity: Identity,
    held: Mutex<Option<CurrentLogin>>,
    led_last: std::sync::Mutex<Option<ServerName>>,
}

/// The servers of a session.
struct Servers {
    clients: BTreeMap<ServerName, Arc<Client>>,
    /// The API URLs of servers with shared storage. `None` with raft.
    sharing: Option<BTreeMap<String, ServerName>>,
}

struct CurrentLogin {
    token: Arc<Secret>,
    since: Instant,
    until: Instant,
}

impl Session {
    /// Creates a session for `identity`, whose certificate the clients present.
    pub fn new(clients: BTreeMap<ServerName, Arc<Client>>, identity: Identity) -> Self {
        let (held, led_last) = Default::default();
        let servers = RwLock::new(Arc::new(Servers { clients, sharing: None }));
        Self { servers, identity, held, led_last }
    }

    /// Configures the session for servers with shared storage, identified by their API URLs. There is no raft
    /// configuration then, so every server known to the leader can succeed it and counts as a peer.
    #[must_use]
    pub fn sharing_storage(self, urls: BTreeMap<String, ServerName>) -> Self {
        let clients = self.servers().clients.clone();
        let servers = RwLock::new(Arc::new(Servers { clients, sharing: Some(urls) }));
        Self { servers, ..self }
    }

    /// Switches to the servers of `other`, after the cluster was scaled.
    pub fn ask_servers_of(&self, other: &Self) {
        *self.servers.write().unwrap_or_else(PoisonError::into_inner) = other.servers();
    }

    fn servers(&self) -> Arc<Servers> {
        self.servers.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns the client of the server that reports being active. Tries the last known leader first, then all servers
    /// concurrently, so that a hung server causes no delay.
    ///
    /// # Errors
    /// [`CallError::Unreachable`] if no server is active.
    pub async fn leader(&self) -> Result<Arc<Client>, CallError> {
        let servers = self.servers();
        let last = self.led_last.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some(client) = last.and_then(|name| servers.clients.get(&name))
            && let Ok(Ok(Health { state: State::Active, .. })) =
                timeout(ALONE, client.health()).await
        {
            return Ok(client.clone());
        }
        let (name, client) = servers.ask_all_who_leads().await?;
        *self.led_last.lock().unwrap_or_else(PoisonError::into_inner) = Some(name.clone());
        Ok(client.clone())
    }

    /// Runs a call on `client` with the session's token. Logs in first if there is no token, and again if the token has
    /// become invalid.
    ///
    /// # Errors
    /// [`CallError`] of the login or the call, including a 403 for a fresh token.
    pub async fn run<T, F>(
        &self,
        client: &Client,
        call: impl Fn(Arc<Secret>) -> F,
    ) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        let token = self.token(client, LOGIN).await?;
        match call(Arc::clone(&token)).await {
            Err(refusal @ CallError::Refused { status: 403, .. }) => {
                if !self.give_up(&token).await {
                    return Err(refusal);
                }
                call(self.token(client, LOGIN).await?).await
            }
            other => other,
        }
    }

    async fn token(&self, client: &Client, deadline: Duration) -> Result<Arc<Secret>, CallError> {
        let mut held = self.held.lock().await;
        if let Some(held) = held.as_ref().filter(|held| Instant::now() < held.until) {
            return Ok(Arc::clone(&held.token));
        }
        let Login { token, lease, .. } = client.log_in(self.identity.as_str(), deadline).await?;
        let (token, since) = (Arc::new(token), Instant::now());
        // Cache for half the TTL, which leaves enough time for calls in progress.
        *held = Some(CurrentLogin { token: Arc::clone(&token), since, until: since + lease / 2 });
        Ok(token)
    }

    /// Discards a rejected token unless it is fresh. Returns whether a new token might be accepted.
    async fn give_up(&self, refused: &Arc<Secret>) -> bool {
        let mut held = self.held.lock().await;
        match held.as_ref().filter(|held| Arc::ptr_eq(&held.token, refused)) {
            Some(held) if held.since.elapsed() < YOUNG => return false,
            Some(_) => *held = None,
            // Another task has already discarded it.
            None => {}
        }
        true
    }

    fn client(&self, server: &ServerName) -> Result<Arc<Client>, CallError> {
        let unknown =
            || CallError::Unreachable(format!("{server} is not a server of this cluster"));
        self.servers().clients.get(server).cloned().ok_or_else(unknown)
    }

    async fn members(&self) -> Result<Vec<MemberSeen>, CallError> {
        let client = &self.leader().await?;
        self.run(client, |token| async move { client.with_token(&token).raft_members().await })
            .await
    }

    async fn ha_peers(&self, urls: &BTreeMap<String, ServerName>) -> Result<Vec<Peer>, CallError> {
        let client = &self.leader().await?;
        let nodes = self
            .run(client, |token| async move { client.with_token(&token).nodes().await })
            .await?;
        let peer = |Node { api_address, leader }| {
            Some(Peer { server: urls.get(&api_address)?.clone(), voter: true, leader })
        };
        Ok(nodes.into_iter().filter_map(peer).collect())
    }
}

impl Servers {
    async fn ask_all_who_leads(&self) -> Result<(&ServerName, &Arc<Client>), CallError> {
        let nobody = || CallError::Unreachable("no server is active".to_owned());
        let asked = self.clients.iter().map(|(name, client)| {
            Box::pin(async move {
                match client.health().await?.state {
                    State::Active => Ok((name, client)),
                    _ => Err(nobody()),
                }
            })
        });
        let asked: Vec<_> = asked.collect();
        if asked.is_empty() {
            return Err(CallError::Unreachable("there are no servers".to_owned()));
        }
        select_ok(asked).await.map(|(leader, _)| leader).map_err(|_| nobody())
    }
}

#[async_trait]
impl Operator for Session {
    async fn peers(&self) -> Result<Vec<Peer>, CallError> {
        let servers = self.servers();
        if let Some(urls) = &servers.sharing {
            return self.ha_peers(urls).await;
        }
        let name = |id: &str| servers.clients.keys().find(|name| name.as_str() == id).cloned();
        // Skip members that are not servers of this cluster.
        let peer = |server, voter, leader| Peer { server, voter, leader };
        let members = self.members().await?.into_iter();
        Ok(members
            .filter_map(|seen| Some(peer(name(&seen.node_id)?, seen.voter, seen.leader)))
            .collect())
    }

    async fn voters(&self) -> Result<usize, CallError> {
        if let Some(urls) = &self.servers().sharing {
            return Ok(self.ha_peers(urls).await?.len());
        }
        Ok(self.members().await?.iter().filter(|member| member.voter).count())
    }

    async fn probe(&self, leader: &ServerName) -> Result<(), CallError> {
        let client = &self.client(leader)?;
        let read = async {
            let token = self.token(client, PROBE).await?;
            let read = client.with_token(&token).probe_kv(OWN_MOUNT, PROBE_PATH, PROBE).await;
            if let Err(CallError::Refused { status: 403, .. }) = &read {
                // The next probe logs in again, if that may help.
                self.give_up(&token).await;
            }
            read
        };
        // The timeout includes the login: a leader that cannot issue a token in time is hung.
        let late = || CallError::NoAnswer(format!("timed out after {} ms", PROBE.as_millis()));
        timeout(PROBE, read).await.unwrap_or_else(|_| Err(late()))
    }

    async fn advance(&self) -> Result<(), CallError> {
        let client = &self.leader().await?;
        let nothing = BTreeMap::new();
        self.run(client, |token| {
            let nothing = &nothing;
            async move { client.with_token(&token).write_kv(OWN_MOUNT, ADVANCE_PATH, nothing).await }
        })
        .await
    }

    async fn read_own(&self, path: &str) -> Result<Option<BTreeMap<String, String>>, CallError> {
        let client = &self.leader().await?;
        self.run(
            client,
            |token| async move { client.with_token(&token).read_kv(OWN_MOUNT, path).await },
        )
        .await
    }

    async fn remove_peer(&self, server: &ServerName) -> Result<(), CallError> {
        if self.servers().sharing.is_some() {
            // With shared storage, a server stops being a peer when the leader loses contact with it.
            return Ok(());
        }
        let client = &self.leader().await?;
        self.run(client, |token| async move {
            client.with_token(&token).remove_peer(server.as_str()).await
        })
        .await
    }
}

#[cfg(test)]
mod tests;
