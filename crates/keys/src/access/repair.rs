//! Detects and repairs deleted or changed auth methods, roles, policies and mounts that Vaultyard needs.

use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::Secret;
use vaultyard_model::access::{
    Identity, OWN_MOUNT, PROBE_PATH, REKEY_FIELD, REKEY_PATH, SERVICE_ACCOUNT_MOUNT,
};
use vaultyard_model::port::server::CallError;
use vaultyard_vault::{Authorised, Client};

use super::execute::{Failure, LOGIN, log_in};
use super::step::Step;
use super::{Access, Leader, Settings};
use crate::generate_root::{RootTokenClients, generate_root};

/// The repair steps. `Sweep` is excluded, because a repair must not revoke users' root tokens.
const STEPS: [Step; 8] = [
    Step::EnableLogin,
    Step::WritePolicies,
    Step::WriteRoles,
    Step::MountOwn,
    Step::WriteProbe,
    Step::VerifyLogins,
    Step::AllowServiceAccounts,
    Step::Mark,
];
/// The number of attempts per step. A new KV mount briefly rejects requests.
const TRIES: u32 = 25;
const PAUSE: Duration = Duration::from_millis(200);

/// A required part of the cluster's configuration that is missing or was changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Missing {
    /// The auth method at this path.
    #[error("the auth method at auth/{0} is missing or was changed")]
    AuthMethod(&'static str),
    /// A role of the `cert` auth method.
    #[error("the role auth/cert/certs/{} is missing or refuses its certificate", .0.as_str())]
    Role(Identity),
    /// A policy.
    #[error("the policy {} is missing or was changed", .0.as_str())]
    Policy(Identity),
    /// The KV mount.
    #[error("the KV mount {OWN_MOUNT}/ is missing")]
    Mount,
    /// The secret that the watchdog reads.
    #[error("the secret {OWN_MOUNT}/{PROBE_PATH} is missing")]
    Probe,
}

/// Why the repair failed.
#[derive(Debug, thiserror::Error)]
#[error("cannot restore Vaultyard's auth methods and policies: {0}")]
pub struct RepairError(String);

/// Logs in as both identities and returns the first missing item, if any.
///
/// # Errors
/// [`CallError`] if the leader's response is inconclusive.
pub async fn diagnose(
    leader: Leader<'_>,
    settings: &Settings,
) -> Result<Option<Missing>, CallError> {
    for (identity, client) in
        [(Identity::Vaultyard, leader.vaultyard), (Identity::Administrator, leader.administrator)]
    {
        let token = match log_in(client, identity).await {
            Ok(token) => token,
            Err(error) => return refused_login(identity, &error).map(Some).ok_or(error),
        };
        match check(client, &token, identity, settings).await {
            Err(CallError::Refused { status: 403, .. }) => {
                return Ok(Some(Missing::Policy(identity)));
            }
            Ok(None) => {}
            found => return found,
        }
    }
    Ok(None)
}

/// Returns the missing item that a rejected login indicates.
pub fn refused_login(identity: Identity, error: &CallError) -> Option<Missing> {
    let CallError::Refused { status, errors } = error else { return None };
    if errors.iter().any(|error| error.contains("certificate")) {
        return Some(Missing::Role(identity));
    }
    // Without the mount the path is no login path, and so the server asks for a token.
    matches!(status, 400 | 403 | 404).then_some(Missing::AuthMethod("cert"))
}

async fn check(
    client: &Client,
    token: &Secret,
    identity: Identity,
    settings: &Settings,
) -> Result<Option<Missing>, CallError> {
    let by = client.with_token(token);
    match identity {
        Identity::Vaultyard => by.revoke_after(check_own(by, settings.raft)).await,
        Identity::Administrator => {
            let methods = by.revoke_after(by.login_methods()).await?;
            let lost =
                settings.service_accounts.is_some() && !methods.contains(SERVICE_ACCOUNT_MOUNT);
            Ok(lost.then_some(Missing::AuthMethod(SERVICE_ACCOUNT_MOUNT)))
        }
    }
}

async fn check_own(by: Authorised<'_>, raft: bool) -> Result<Option<Missing>, CallError> {
    match by.probe_kv(OWN_MOUNT, PROBE_PATH, LOGIN).await {
        Err(CallError::Refused { status: 404, errors }) => {
            let no_mount = errors.iter().any(|error| error.contains("no handler for route"));
            return Ok(Some(if no_mount { Missing::Mount } else { Missing::Probe }));
        }
        other => other?,
    }
    if raft { by.check_raft().await } else { by.check_nodes().await }.map(|()| None)
}

fn in_the_way(command: &'static str, path: String, error: &Failure) -> Failure {
    let why = error.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
    Failure::UnusableMount { command, path, why }
}

impl Access {
    /// Writes the auth method, roles, policies and mount again, with a root token that it generates
    /// from the stored keys and revokes afterwards.
    ///
    /// # Errors
    /// [`RepairError`]. The call can be repeated.
    pub async fn repair(mut self, leader: Leader<'_>, now: Timestamp) -> Result<(), RepairError> {
        let failed = |error: Failure| RepairError(error.to_string());
        let server_clients = RootTokenClients { socket: leader.socket, tls: leader.vaultyard };
        let root = generate_root(server_clients, &self.keys, &self.record, now).await;
        let root = root.map_err(|error| failed(error.into()))?;
        let restored = self.restore(leader, &root.token, now).await;
        let revoked = root.revoke(leader.vaultyard, &self.record).await;
        revoked.map_err(Failure::from).and(restored).map_err(failed)
    }

    async fn restore(
        &mut self,
        leader: Leader<'_>,
        root: &Secret,
        now: Timestamp,
    ) -> Result<(), Failure> {
        for step in STEPS {
            let mut tries = 1;
            while let Err(error) = self.execute(step, leader, root, now).await {
                if tries == TRIES {
                    return Err(match step {
                        Step::WriteProbe => in_the_way("secrets", format!("{OWN_MOUNT}/"), &error),
                        Step::WriteRoles => in_the_way("auth", "auth/cert/".to_owned(), &error),
                        _ => error,
                    });
                }
                tries += 1;
                tokio::time::sleep(PAUSE).await;
            }
        }
        // The root token proves that these are the keys of the data.
        let Some(rekey) = self.keys.header.rekey else { return Ok(()) };
        let fields = [(REKEY_FIELD.to_owned(), rekey.to_string())].into();
        Ok(leader.vaultyard.with_token(root).write_kv(OWN_MOUNT, REKEY_PATH, &fields).await?)
    }
}
