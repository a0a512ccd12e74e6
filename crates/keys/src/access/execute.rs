//! Executes the steps of the access setup. Makes no decisions.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::Secret;
use vaultyard_model::access::{Identity, OWN_MOUNT, PROBE_PATH, SERVICE_ACCOUNT_MOUNT};
use vaultyard_model::port::server::CallError;
use vaultyard_vault::{Authorised, Client};

use super::decide::Marker;
use super::policy::{policy, role, service_policies, service_roles};
use super::roots::{BEING_MADE, root_accessors};
use super::step::Step;
use super::{Access, Leader, MARKER_PATH, ServiceAccounts};
use crate::generate_root::{GenerateRootError, RootTokenClients, generate_root};

pub(super) const LOGIN: Duration = Duration::from_secs(5);
/// The audit device's path, which matches the device that the server configuration declares.
const AUDIT_DEVICE: &str = "file";
const SECRET_MOUNT: &str = "secret";
const CERTIFICATES: &str = "cert";
const KUBERNETES: &str = "kubernetes";

/// Why a step failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error("the server {0}")]
    Call(#[from] CallError),
    #[error("{}: the server {error}", identity.as_str())]
    As { identity: Identity, error: CallError },
    #[error(
        "the initial root token is revoked and the administrator cannot log in: the server {0}"
    )]
    NoAdminLogin(CallError),
    #[error("cannot generate a root token from the stored shares: {0}")]
    GenerateRoot(#[from] GenerateRootError),
    #[error(
        "cannot write to {path}: {why}. If that mount was replaced or reconfigured, move it away with \
         `bao {command} move {path} {}-old/`, and run the command again; `vaultyard keys generate-root` gives you a token",
        path.trim_end_matches('/')
    )]
    UnusableMount { command: &'static str, path: String, why: String },
    #[error("cannot access the record of root tokens: {0}")]
    Record(#[from] std::io::Error),
    #[error("the root token is still accepted after it was revoked")]
    RootLives,
    #[error("the token generated from the stored shares is not a root token")]
    NotRoot,
    #[error("{0} root tokens remain after all were revoked")]
    RootsLeft(usize),
}

pub(super) async fn log_in(client: &Client, identity: Identity) -> Result<Secret, CallError> {
    client.log_in(identity.as_str(), LOGIN).await.map(|login| login.token)
}

impl Access {
    pub(super) async fn execute(
        &mut self,
        step: Step,
        leader: Leader<'_>,
        root: &Secret,
        now: Timestamp,
    ) -> Result<(), Failure> {
        let root = leader.vaultyard.with_token(root);
        match step {
            Step::SetAutopilot => {
                Ok(root.set_stabilization_time(&self.settings.stabilization_time).await?)
            }
            Step::EnableAudit => match &self.settings.audit_file {
                Some(file) => enable_audit(root, file).await,
                None => Ok(()),
            },
            Step::EnableLogin => enable_login(root, CERTIFICATES, CERTIFICATES).await,
            Step::WritePolicies => write_policies(root).await,
            Step::WriteRoles => Ok(believe(root, &self.settings.client_authorities).await?),
            Step::MountOwn => mount(root, OWN_MOUNT).await,
            Step::WriteProbe => write_probe(root, now).await,
            Step::MountSecret => mount(root, SECRET_MOUNT).await,
            Step::VerifyLogins => verify_logins(leader, self.settings.raft).await,
            Step::VerifyRollbackPath => self.verify_rollback_path(leader, now).await,
            Step::RevokeRoot => self.revoke_root(leader).await,
            Step::Sweep => self.sweep(leader).await,
            Step::RenewRoles => renew_roles(leader, &self.settings.client_authorities).await,
            Step::AllowServiceAccounts => match &self.settings.service_accounts {
                Some(accounts) => allow_service_accounts(leader, accounts).await,
                None => Ok(()),
            },
            Step::Mark => self.mark(leader, now).await,
        }
    }

    async fn verify_rollback_path(
        &self,
        leader: Leader<'_>,
        now: Timestamp,
    ) -> Result<(), Failure> {
        let server_clients = RootTokenClients { socket: leader.socket, tls: leader.vaultyard };
        let made = generate_root(server_clients, &self.keys, &self.record, now).await?;
        made.revoke(leader.vaultyard, &self.record).await?;
        if made.is_root { Ok(()) } else { Err(Failure::NotRoot) }
    }

    async fn revoke_root(&self, leader: Leader<'_>) -> Result<(), Failure> {
        let root = leader.vaultyard.with_token(&self.keys.root_token);
        root.revoke_self().await?;
        match root.look_up_self().await {
            Err(CallError::Refused { status: 403, .. }) => Ok(()),
            Err(error) => Err(error.into()),
            Ok(_) => Err(Failure::RootLives),
        }
    }

    async fn sweep(&mut self, leader: Leader<'_>) -> Result<(), Failure> {
        let client = leader.administrator;
        let known = self.record.tokens()?;
        let token = log_in(client, Identity::Administrator).await.map_err(Failure::NoAdminLogin)?;
        let administrator = client.with_token(&token);
        let swept = self.sweep_as(administrator).await;
        // Revoke even after a failure, because each retry logs in again.
        administrator.revoke_self().await?;
        swept?;
        self.memory.root_accessor = None;
        Ok(self.record.swept(&known)?)
    }

    async fn sweep_as(&self, administrator: Authorised<'_>) -> Result<(), Failure> {
        // No client can be logging in yet if this process has just revoked the initial root token.
        let new = self.memory.done.contains(&Step::RevokeRoot);
        let being_made = if new { Duration::ZERO } else { BEING_MADE };
        let roots = root_accessors(administrator, being_made).await?;
        for accessor in &roots {
            administrator.revoke_accessor(accessor).await?;
        }
        if !roots.is_empty() {
            let left = root_accessors(administrator, being_made).await?.len();
            if left > 0 {
                return Err(Failure::RootsLeft(left));
            }
        }
        // The list may be truncated, so look up the initial root token's accessor directly.
        let Some(first) = &self.memory.root_accessor else { return Ok(()) };
        match administrator.look_up_accessor(first).await {
            Ok(Some(_)) => Err(Failure::RootLives),
            // Other lookups succeeded, so a 403 does not mean missing permissions.
            Ok(None) | Err(CallError::Refused { status: 403, .. }) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    async fn mark(&mut self, leader: Leader<'_>, now: Timestamp) -> Result<(), Failure> {
        let token = as_identity(leader.vaultyard, Identity::Vaultyard).await?;
        let since = self.memory.marked.unwrap_or(now);
        let fields = Marker::fields(
            &self.keys.header.generation,
            since,
            self.service_accounts(),
            self.client_authorities(),
        );
        leader.vaultyard.with_token(&token).write_kv(OWN_MOUNT, MARKER_PATH, &fields).await?;
        self.memory.established = Some(since);
        Ok(())
    }
}

async fn as_identity(client: &Client, identity: Identity) -> Result<Secret, Failure> {
    log_in(client, identity).await.map_err(|error| Failure::As { identity, error })
}

async fn enable_login(by: Authorised<'_>, kind: &str, path: &str) -> Result<(), Failure> {
    if by.login_methods().await?.contains(path) {
        return Ok(());
    }
    Ok(by.enable_login(kind, path).await?)
}

async fn enable_audit(root: Authorised<'_>, file: &str) -> Result<(), Failure> {
    if root.audit_devices().await?.contains(AUDIT_DEVICE) {
        return Ok(());
    }
    Ok(root.enable_audit_file(AUDIT_DEVICE, file).await?)
}

/// Rewrites the roles as the administrator, because the root token may already be revoked.
async fn renew_roles(leader: Leader<'_>, client_authorities: &str) -> Result<(), Failure> {
    let token = as_identity(leader.administrator, Identity::Administrator).await?;
    let administrator = leader.administrator.with_token(&token);
    let written = believe(administrator, client_authorities).await;
    administrator.revoke_self().await?;
    Ok(written?)
}

/// Sets up Kubernetes auth as the administrator, because the root token may already be revoked.
async fn allow_service_accounts(
    leader: Leader<'_>,
    accounts: &ServiceAccounts,
) -> Result<(), Failure> {
    let token = as_identity(leader.administrator, Identity::Administrator).await?;
    let administrator = leader.administrator.with_token(&token);
    let allowed = allow_as(administrator, accounts).await;
    // Revoke even after a failure, because each retry logs in again.
    administrator.revoke_self().await?;
    allowed
}

async fn allow_as(by: Authorised<'_>, accounts: &ServiceAccounts) -> Result<(), Failure> {
    enable_login(by, KUBERNETES, SERVICE_ACCOUNT_MOUNT).await?;
    for (name, text) in service_policies(accounts) {
        by.write_policy(name, text).await?;
    }
    for role in service_roles(accounts) {
        by.write_service_account_role(SERVICE_ACCOUNT_MOUNT, &role).await?;
    }
    Ok(())
}

async fn write_policies(root: Authorised<'_>) -> Result<(), Failure> {
    for identity in Identity::ALL {
        root.write_policy(identity.as_str(), policy(identity)).await?;
    }
    Ok(())
}

/// Writes the certificate roles of both identities so that they trust only these CAs (PEM).
///
/// # Errors
/// [`CallError`]; the call can be repeated.
pub async fn believe(root: Authorised<'_>, client_authorities: &str) -> Result<(), CallError> {
    for identity in Identity::ALL {
        root.write_certificate_role(&role(identity, client_authorities)).await?;
    }
    Ok(())
}

async fn mount(root: Authorised<'_>, path: &str) -> Result<(), Failure> {
    if root.mounts().await?.contains(path) {
        return Ok(());
    }
    Ok(root.mount_kv(path).await?)
}

async fn write_probe(root: Authorised<'_>, now: Timestamp) -> Result<(), Failure> {
    let fields = BTreeMap::from([("written".to_owned(), now.to_string())]);
    Ok(root.write_kv(OWN_MOUNT, PROBE_PATH, &fields).await?)
}

/// Verifies the essential permissions of each identity: Vaultyard reads the probe and the cluster members, and the
/// administrator lists token accessors for the sweep.
async fn verify_logins(leader: Leader<'_>, raft: bool) -> Result<(), Failure> {
    let failed = |identity| move |error| Failure::As { identity, error };

    let token = as_identity(leader.vaultyard, Identity::Vaultyard).await?;
    let vaultyard = leader.vaultyard.with_token(&token);
    let read = vaultyard.probe_kv(OWN_MOUNT, PROBE_PATH, LOGIN).await;
    read.map_err(failed(Identity::Vaultyard))?;
    let members = if raft { vaultyard.check_raft().await } else { vaultyard.check_nodes().await };
    members.map_err(failed(Identity::Vaultyard))?;
    vaultyard.revoke_self().await.map_err(failed(Identity::Vaultyard))?;

    let token = as_identity(leader.administrator, Identity::Administrator).await?;
    let administrator = leader.administrator.with_token(&token);
    administrator.accessors().await.map_err(failed(Identity::Administrator))?;
    Ok(administrator.revoke_self().await?)
}
