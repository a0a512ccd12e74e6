//! Sets up logins with the first root token and revokes it. Afterwards it reports whether the logins
//! still work, and whether a root token that was generated from the stored keys is still valid.

mod damage;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_keys::access::decide::Reason;
use vaultyard_keys::access::roots::{BEING_MADE, living_roots, root_accessors};
use vaultyard_keys::access::step::Step;
use vaultyard_keys::access::{Access, Leader, Settings};
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::stored::{self, LoadError};
use vaultyard_model::observed::{Observed, Probe};
use vaultyard_model::port::custody::{KeyEncryption, KeyStore};
use vaultyard_model::port::keeper::{Keeper, Round, Waiting};
use vaultyard_model::{Cluster, ClusterName, Secret, ServerName, Software};
use vaultyard_render::server_configuration::AUDIT_FILE;
use vaultyard_vault::{Client, Session};

use self::damage::Damage;
use crate::faults;

/// Between two looks, which cost next to nothing, while somebody else has to do something first.
const SOON: Duration = Duration::from_millis(5);
/// Between two looks while a server leads that somebody else takes care of.
const ELSEWHERE: Duration = Duration::from_millis(200);
/// Between two looks whether a root token lives.
const CALM: Duration = Duration::from_secs(2);
/// A server that joined becomes a voter this soon, instead of after ten seconds.
const STABILIZATION_TIME: &str = "1s";

/// Returns what is set up in a cluster on one machine. `built_in` is whether no file declares it.
pub fn settings(cluster: &Cluster, built_in: bool, client_authorities: &str) -> Settings {
    Settings {
        audit_file: (!cluster.servers.software.declares_audit()).then(|| AUDIT_FILE.to_owned()),
        client_authorities: client_authorities.to_owned(),
        raft: cluster.servers.bucket.is_none(),
        secret_mount: built_in,
        stabilization_time: STABILIZATION_TIME.to_owned(),
        service_accounts: None,
    }
}

/// One server, asked in every way that setting up access needs.
pub struct Ways {
    /// With Vaultyard's certificate.
    pub vaultyard: Arc<Client>,
    /// With the administrator's certificate.
    pub administrator: Arc<Client>,
    /// Over its unix socket.
    pub socket: Client,
}

impl Ways {
    /// Returns this server as the leader that access is set up at.
    pub fn leader(&self) -> Leader<'_> {
        Leader {
            vaultyard: &self.vaultyard,
            administrator: &self.administrator,
            socket: &self.socket,
        }
    }
}

/// What access to a cluster is kept with.
pub struct Parts {
    /// The cluster.
    pub cluster: ClusterName,
    /// What its servers are.
    pub software: Software,
    /// What is set up.
    pub settings: Settings,
    /// Where the keys are.
    pub store: Arc<dyn KeyStore>,
    /// What opens them.
    pub encryption: Arc<dyn KeyEncryption>,
    /// Which root tokens were made.
    pub record: RootRecord,
    /// The servers that can be asked. While another one leads, nothing is done.
    pub ways: watch::Receiver<Arc<BTreeMap<ServerName, Ways>>>,
    /// Vaultyard's own login.
    pub session: Arc<Session>,
    /// Who leads.
    pub observed: watch::Receiver<Option<Observed>>,
    /// Says that a root token lives, for `status`.
    pub root_token: watch::Sender<Option<String>>,
}

/// The keeper of access to a cluster.
pub struct AccessKeeper {
    parts: Parts,
    /// What is set up, once the keys are there.
    access: Option<Access>,
    established: bool,
    damage: Damage,
}

impl AccessKeeper {
    /// A keeper that has done nothing yet.
    pub fn new(parts: Parts) -> Self {
        Self { parts, access: None, established: false, damage: Damage::default() }
    }

    /// Sets up, or goes on setting up.
    async fn set_up(&mut self, now: Timestamp) -> Round {
        let leader = self.parts.observed.borrow().as_ref().and_then(Observed::leader).cloned();
        let Some(leader) = leader else {
            return waits("logins are set up as soon as a server leads", SOON);
        };
        let all = self.parts.ways.borrow().clone();
        let Some(ways) = all.get(&leader) else {
            return Round { did: None, waiting: None, next: ELSEWHERE };
        };
        if self.access.is_none() {
            let Parts { store, encryption, .. } = &self.parts;
            match stored::load(&self.parts.cluster, &**store, &**encryption).await {
                Ok(keys) => {
                    let record = self.parts.record.clone();
                    let settings = self.parts.settings.clone();
                    let access = Access::new(settings, Arc::new(keys), record, faults::hook());
                    self.access = Some(access);
                }
                Err(LoadError::NoKeys { .. }) => {
                    return waits("logins are set up as soon as the cluster is initialised", SOON);
                }
                Err(LoadError::Store { error, .. }) if error.is_retryable() => {
                    return waits(&error.to_string(), CALM);
                }
                Err(error) => {
                    let waiting = Waiting { reason: error.to_string(), stuck: true };
                    return Round { did: None, waiting: Some(waiting), next: CALM };
                }
            }
        }
        let Some(access) = self.access.as_mut() else { return waits("it begins anew", SOON) };
        let round = access.round(ways.leader(), now).await;
        self.established = round.established.is_some();
        // Without the first root token, a step cannot create what an earlier one left missing.
        let needs_logins =
            matches!(&round.held, Some(Reason::Failed { step, .. }) if !step.needs_root());
        let damage = match needs_logins {
            true => self.damage.check(ways, &self.parts.settings, true, now).await,
            false => None,
        };
        if let Some(Reason::Failed { step: Step::ProveLogins | Step::Sweep, .. }) = &round.held {
            // The root token was refused, and so were the logins: were these the right keys?
            self.access = None;
        }
        let reason = match (self.established, round.held) {
            (true, _) => None,
            (false, Some(reason)) => Some(reason.to_string()),
            (false, None) => Some("logins are being set up and tested".to_owned()),
        };
        let next = match (self.established, &damage) {
            (true, _) => Duration::ZERO,
            (false, Some(_)) => CALM,
            (false, None) => round.next,
        };
        if self.established {
            self.damage = Damage::none_at(now);
        }
        let waiting = damage.or(reason.map(|reason| Waiting { reason, stuck: false }));
        Round { did: round.did.map(|step| step.name()), waiting, next }
    }

    /// Returns what the logins lack, if the leader is a server that this keeper can ask.
    async fn look_for_damage(&mut self, now: Timestamp) -> Option<Waiting> {
        let (leader, refused) = {
            let observed = self.parts.observed.borrow();
            let seen = observed.as_ref()?;
            (seen.leader()?.clone(), matches!(seen.probe, Probe::Answered(_)))
        };
        let all = self.parts.ways.borrow().clone();
        self.damage.check(all.get(&leader)?, &self.parts.settings, refused, now).await
    }

    /// Whether a root token lives that was made from the shares, or by one of those.
    async fn look_for_root(&self) -> Result<Option<String>, String> {
        let tokens = self.parts.record.tokens().map_err(|error| error.to_string())?;
        if tokens.is_empty() {
            return Ok(None);
        }
        let made: Vec<_> = tokens.made.iter().map(|made| made.accessor.clone()).collect();
        let client = &self.parts.session.leader().await.map_err(|error| error.to_string())?;
        let look = |token: Arc<Secret>| {
            let made = made.clone();
            async move {
                let by = client.with_token(&token);
                let living = living_roots(by, made).await?;
                if living.is_empty() { root_accessors(by, BEING_MADE).await } else { Ok(living) }
            }
        };
        let living =
            self.parts.session.run(client, look).await.map_err(|error| error.to_string())?;
        if living.is_empty() {
            self.parts.record.swept(&tokens).map_err(|error| error.to_string())?;
            return Ok(None);
        }
        let count = living.len();
        let (what, them) = if count == 1 {
            ("1 root token is valid".to_owned(), "it")
        } else {
            (format!("{count} root tokens are valid"), "them")
        };
        Ok(Some(format!(
            "{what} that was made by generate-root (accessor {}); revoke {them} with \
             `{} token revoke -accessor ACCESSOR`",
            living.join(", "),
            self.parts.software.program()
        )))
    }
}

fn waits(reason: &str, next: Duration) -> Round {
    let waiting = Waiting { reason: reason.to_owned(), stuck: false };
    Round { did: None, waiting: Some(waiting), next }
}

#[async_trait]
impl Keeper for AccessKeeper {
    async fn round(&mut self, now: Timestamp) -> Round {
        if !self.established {
            return self.set_up(now).await;
        }
        // While nobody can be asked, what was known before stands.
        if let Ok(found) = self.look_for_root().await {
            self.parts.root_token.send_if_modified(|known| {
                let changed = *known != found;
                *known = found;
                changed
            });
        }
        Round { did: None, waiting: self.look_for_damage(now).await, next: CALM }
    }
}
