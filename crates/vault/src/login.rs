//! Logs in with a client certificate or a service account token.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;

use crate::Client;
use crate::call::Call;
use crate::json::{Exposed, Hidden};

/// The delay after a 429.
const THROTTLED: Duration = Duration::from_millis(500);

/// The result of a login.
pub struct Login {
    /// The issued client token.
    pub token: Secret,
    /// The token's TTL.
    pub lease: Duration,
}

#[derive(Serialize)]
struct LoginBody<'a> {
    name: &'a str,
}

#[derive(Serialize)]
struct RoleBody<'a> {
    role: &'a str,
    jwt: Exposed<'a>,
}

#[derive(Deserialize)]
struct Answered {
    auth: Auth,
}

#[derive(Deserialize)]
struct Auth {
    client_token: Hidden,
    lease_duration: u64,
}

impl Client {
    /// Calls `PUT auth/cert/login` for `role`. A standby forwards it to the leader. The server uses the certificate
    /// from the TLS handshake, so each login opens a new connection to present the current one.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 when the certificate is not one that the role
    /// accepts.
    pub async fn log_in(&self, role: &str, deadline: Duration) -> Result<Login, CallError> {
        self.hang_up().await;
        let call =
            || Call::put("auth/cert/login").fresh_connection().json(&LoginBody { name: role });
        self.log_in_with(call, deadline).await
    }

    /// Calls `PUT auth/MOUNT/login` for `role` with a Kubernetes service account token.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 or 403 when the token is not one that the role
    /// accepts.
    pub async fn log_in_as_service_account(
        &self,
        mount: &str,
        role: &str,
        token: &Secret,
        deadline: Duration,
    ) -> Result<Login, CallError> {
        let body = RoleBody { role, jwt: Exposed(token) };
        self.log_in_with(|| Call::put(format!("auth/{mount}/login")).json(&body), deadline).await
    }

    /// Retries a rate-limited login, so that the limit cannot lock out the user who needs to raise it.
    async fn log_in_with(
        &self,
        call: impl Fn() -> Result<Call<'static>, CallError>,
        deadline: Duration,
    ) -> Result<Login, CallError> {
        let end = Instant::now() + deadline;
        loop {
            match self.ask(call()?.within(deadline)).await {
                Err(CallError::Refused { status: 429, .. }) if Instant::now() + THROTTLED < end => {
                    sleep(THROTTLED).await
                }
                response => {
                    let Answered { auth } = response?.json()?;
                    return Ok(Login {
                        token: auth.client_token.0,
                        lease: Duration::from_secs(auth.lease_duration),
                    });
                }
            }
        }
    }
}
