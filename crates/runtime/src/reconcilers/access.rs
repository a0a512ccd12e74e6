//! Sets up auth methods with the first root token and revokes it. Afterwards it reports whether logins still work,
//! and whether a root token that was generated from the stored keys is still valid.

mod damage;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_keys::access::decide::Reason;
use vaultyard_keys::access::roots::{BEING_MADE, living_roots, root_accessors};
use vaultyard_keys::access::step::Step;
use vaultyard_keys::access::{Access, Leader, Settings};
use vaultyard_keys::stored::{self, LoadError};
use vaultyard_model::observed::{Observed, Probe};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::{Cluster, Secret};
use vaultyard_render::server_configuration::AUDIT_FILE;
use vaultyard_vault::Client;

use self::damage::Damage;
use super::{Ports, never};
use crate::faults;

/// The poll interval while waiting for another component. These polls are very cheap.
const SOON: Duration = Duration::from_millis(5);
/// The poll interval while another instance is responsible for the leader.
const ELSEWHERE: Duration = Duration::from_millis(200);
/// The interval between checks for a live root token.
const IDLE_INTERVAL: Duration = Duration::from_secs(2);
/// The Raft autopilot stabilisation time before a new server becomes a voter. The default is ten seconds.
const STABILIZATION_TIME: &str = "1s";

/// Returns the access settings of a local cluster. `built_in` is whether it uses the built-in document.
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

/// The API clients used to set up auth methods on one server.
pub struct ServerClients {
    /// A client with Vaultyard's certificate.
    pub vaultyard: Arc<Client>,
    /// A client with the administrator's certificate.
    pub administrator: Arc<Client>,
    /// A client for the server's unix socket.
    pub socket: Client,
}

impl ServerClients {
    /// Returns these clients as the leader on which to set up access.
    pub fn leader(&self) -> Leader<'_> {
        Leader {
            vaultyard: &self.vaultyard,
            administrator: &self.administrator,
            socket: &self.socket,
        }
    }
}

/// The reconciler for access to a cluster.
pub(super) struct AccessReconciler {
    ports: Ports,
    /// The setup state, once the keys are loaded.
    access: Option<Access>,
    established: bool,
    damage: Damage,
}

pub(super) fn build(ports: &Ports) -> (AccessReconciler, watch::Receiver<()>) {
    let (ports, damage) = (ports.clone(), Damage::default());
    (AccessReconciler { ports, access: None, established: false, damage }, never())
}

impl AccessReconciler {
    /// Starts or resumes the setup.
    async fn set_up(&mut self, now: Timestamp) -> ReconcileOutcome {
        let leader = self.ports.observed.borrow().as_ref().and_then(Observed::leader).cloned();
        let Some(leader) = leader else {
            return waits("waiting for a leader before setting up auth methods", SOON);
        };
        let all = self.ports.server_clients.borrow().clone();
        let Some(server_clients) = all.get(&leader) else {
            return ReconcileOutcome { did: None, waiting: None, next: ELSEWHERE };
        };
        if self.access.is_none() {
            let Ports { cluster, store, encryption, .. } = &self.ports;
            match stored::load(&cluster.name, &**store, &**encryption).await {
                Ok(keys) => {
                    let record = self.ports.record.clone();
                    let settings = self.ports.settings.clone();
                    let access = Access::new(settings, Arc::new(keys), record, faults::hook());
                    self.access = Some(access);
                }
                Err(LoadError::NoKeys { .. }) => {
                    return waits(
                        "waiting for initialisation before setting up auth methods",
                        SOON,
                    );
                }
                Err(LoadError::Store { error, .. }) if error.is_retryable() => {
                    return waits(&error.to_string(), IDLE_INTERVAL);
                }
                Err(error) => {
                    let waiting = Waiting { reason: error.to_string(), stuck: true };
                    return ReconcileOutcome {
                        did: None,
                        waiting: Some(waiting),
                        next: IDLE_INTERVAL,
                    };
                }
            }
        }
        let Some(access) = self.access.as_mut() else { return waits("restarting the setup", SOON) };
        let round = access.reconcile(server_clients.leader(), now).await;
        self.established = round.established.is_some();
        // Without the first root token, a step cannot create what an earlier one left missing.
        let needs_logins =
            matches!(&round.held, Some(Reason::Failed { step, .. }) if !step.needs_root());
        let damage = match needs_logins {
            true => self.damage.check(server_clients, &self.ports.settings, true, now).await,
            false => None,
        };
        if let Some(Reason::Failed { step: Step::VerifyLogins | Step::Sweep, .. }) = &round.held {
            // Both the root token and the logins were rejected, so reload the keys.
            self.access = None;
        }
        let reason = match (self.established, round.held) {
            (true, _) => None,
            (false, Some(reason)) => Some(reason.to_string()),
            (false, None) => Some("setting up and testing auth methods".to_owned()),
        };
        let next = match (self.established, &damage) {
            (true, _) => Duration::ZERO,
            (false, Some(_)) => IDLE_INTERVAL,
            (false, None) => round.next,
        };
        if self.established {
            self.damage = Damage::none_at(now);
        }
        let waiting = damage.or(reason.map(|reason| Waiting { reason, stuck: false }));
        ReconcileOutcome { did: round.did.map(|step| step.name()), waiting, next }
    }

    /// Returns what the auth methods are missing, if this reconciler can reach the leader.
    async fn look_for_damage(&mut self, now: Timestamp) -> Option<Waiting> {
        let (leader, refused) = {
            let observed = self.ports.observed.borrow();
            let seen = observed.as_ref()?;
            (seen.leader()?.clone(), matches!(seen.probe, Probe::Answered(_)))
        };
        let all = self.ports.server_clients.borrow().clone();
        self.damage.check(all.get(&leader)?, &self.ports.settings, refused, now).await
    }

    /// Describes the live root tokens that were generated from the shares or created by such a token.
    async fn look_for_root(&self) -> Result<Option<String>, String> {
        let tokens = self.ports.record.tokens().map_err(|error| error.to_string())?;
        if tokens.is_empty() {
            return Ok(None);
        }
        let made: Vec<_> = tokens.made.iter().map(|made| made.accessor.clone()).collect();
        let client = &self.ports.session.leader().await.map_err(|error| error.to_string())?;
        let look = |token: Arc<Secret>| {
            let made = made.clone();
            async move {
                let by = client.with_token(&token);
                let living = living_roots(by, made).await?;
                if living.is_empty() { root_accessors(by, BEING_MADE).await } else { Ok(living) }
            }
        };
        let living =
            self.ports.session.run(client, look).await.map_err(|error| error.to_string())?;
        if living.is_empty() {
            self.ports.record.swept(&tokens).map_err(|error| error.to_string())?;
            return Ok(None);
        }
        let count = living.len();
        let (what, them) = if count == 1 {
            ("1 root token is valid".to_owned(), "it")
        } else {
            (format!("{count} root tokens are valid"), "them")
        };
        Ok(Some(format!(
            "{what}, created by generate-root (accessor {}); revoke {them} with \
             `{} token revoke -accessor ACCESSOR`",
            living.join(", "),
            self.ports.cluster.servers.software.program()
        )))
    }
}

fn waits(reason: &str, next: Duration) -> ReconcileOutcome {
    let waiting = Waiting { reason: reason.to_owned(), stuck: false };
    ReconcileOutcome { did: None, waiting: Some(waiting), next }
}

#[async_trait]
impl Reconciler for AccessReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        if !self.established {
            return self.set_up(now).await;
        }
        // Keep the previous result if the leader cannot be reached.
        if let Ok(found) = self.look_for_root().await {
            self.ports.root_token.send_if_modified(|known| {
                let changed = *known != found;
                *known = found;
                changed
            });
        }
        ReconcileOutcome {
            did: None,
            waiting: self.look_for_damage(now).await,
            next: IDLE_INTERVAL,
        }
    }
}
