//! Tokens and their accessors.

use serde::{Deserialize, Serialize};
use serde_json::json;
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;

use super::Authorised;
use crate::Hidden;
use crate::call::Call;

/// The result of a token lookup.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct TokenSeen {
    /// The token's accessor.
    pub accessor: String,
    /// Its policies.
    pub policies: Vec<String>,
}

impl TokenSeen {
    /// Returns whether the token has the `root` policy.
    pub fn is_root(&self) -> bool {
        self.policies.iter().any(|policy| policy == "root")
    }
}

#[derive(Serialize)]
struct AccessorBody<'a> {
    accessor: &'a str,
}

#[derive(Deserialize)]
struct Keys {
    keys: Vec<String>,
}

/// A response that contains a new token.
#[derive(Deserialize)]
pub(crate) struct Issued {
    auth: Auth,
}

#[derive(Deserialize)]
struct Auth {
    client_token: Hidden,
}

impl Issued {
    pub(crate) fn token(self) -> Secret {
        self.auth.client_token.0
    }
}

impl Authorised<'_> {
    /// Creates an orphan token with exactly these policies and a TTL of one day.
    pub(crate) async fn create_token(
        &self,
        namespace: &str,
        policies: &[String],
    ) -> Result<Secret, CallError> {
        let has_default = policies.iter().any(|it| it == "default");
        let body = json!({"policies": policies, "no_default_policy": !has_default, "ttl": "24h"});
        let call = Call::put(format!("{namespace}auth/token/create-orphan")).json(&body)?;
        self.ask(call).await?.json().map(Issued::token)
    }

    /// Runs `work`, then revokes the token regardless of the outcome. If revocation fails, the token expires later.
    pub async fn revoke_after<T>(self, work: impl Future<Output = T>) -> T {
        let done = work.await;
        self.revoke_self().await.ok();
        done
    }

    /// Looks up the client's own token (`auth/token/lookup-self`).
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 403 when the token is invalid, expired or revoked.
    pub async fn look_up_self(&self) -> Result<TokenSeen, CallError> {
        self.ask(Call::get("auth/token/lookup-self")).await?.data()
    }

    /// Revokes the client's own token (`auth/token/revoke-self`).
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn revoke_self(&self) -> Result<(), CallError> {
        self.ask(Call::put("auth/token/revoke-self")).await.map(drop)
    }

    /// Calls `auth/token/lookup-accessor`. Returns `None` if no token has this accessor.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn look_up_accessor(&self, accessor: &str) -> Result<Option<TokenSeen>, CallError> {
        let call = Call::put("auth/token/lookup-accessor").json(&AccessorBody { accessor })?;
        match self.ask(call).await {
            Ok(answer) => answer.data().map(Some),
            Err(error) if names_no_token(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Revokes a token by its accessor (`auth/token/revoke-accessor`). An unknown accessor is not an error.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn revoke_accessor(&self, accessor: &str) -> Result<(), CallError> {
        let call = Call::put("auth/token/revoke-accessor").json(&AccessorBody { accessor })?;
        match self.ask(call).await {
            Err(error) if names_no_token(&error) => Ok(()),
            other => other.map(drop),
        }
    }

    /// Lists all token accessors.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn accessors(&self) -> Result<Vec<String>, CallError> {
        let answer = self.ask(Call::get("auth/token/accessors?list=true")).await?;
        answer.data::<Keys>().map(|data| data.keys)
    }
}

/// Returns whether the error means that the accessor has no token: 400 or 403 with `invalid accessor`.
fn names_no_token(error: &CallError) -> bool {
    match error {
        CallError::Refused { errors, .. } => errors.iter().any(|e| e.contains("invalid accessor")),
        _ => false,
    }
}
