//! Requests service account tokens on demand (`TokenRequest`).

use std::time::Duration;

use http::Method;
use jiff::Timestamp;
use serde_json::{Value, json};
use vaultyard_model::Secret;

use crate::client::Api;
use crate::error::{ApiError, Reason};
use crate::kind::SERVICE_ACCOUNT;
use crate::object::call;
use crate::reference::Reference;

/// The shortest token lifetime that Kubernetes allows.
pub const SHORTEST: Duration = Duration::from_secs(600);

/// A token of a service account.
pub struct AccountToken {
    /// The token, a JSON Web Token.
    pub token: Secret,
    /// When it expires, which may differ from the requested lifetime.
    pub until: Timestamp,
}

impl Api {
    /// Requests a service account token that is valid for at most `lifetime`, and only while the account exists. Only
    /// `audience` accepts it, which defaults to the API server.
    ///
    /// # Errors
    /// Fails if the request fails, with [`Reason::NotFound`] if the account does not exist.
    pub async fn request_token(
        &self,
        namespace: &str,
        account: &str,
        audience: Option<&str>,
        lifetime: Duration,
    ) -> Result<AccountToken, ApiError> {
        let object = Reference::within(SERVICE_ACCOUNT, namespace, account);
        let request = json!({
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "spec": {
                "audiences": audience.into_iter().collect::<Vec<_>>(),
                "expirationSeconds": lifetime.as_secs(),
            },
        });
        let body = Some(("application/json", &request));
        let call = call("request a token for", &object, Method::POST, "/token", body);
        let act = call.act.clone();
        let answer = self.call(call).await?.body;
        token(answer).ok_or_else(|| {
            let reason = Reason::Strange { what: "it contains no token".to_owned() };
            ApiError { act, reason }
        })
    }
}

fn token(mut answer: Value) -> Option<AccountToken> {
    let until = answer["status"]["expirationTimestamp"].as_str()?.parse().ok()?;
    match answer["status"]["token"].take() {
        Value::String(token) => Some(AccountToken { token: Secret::from(token), until }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_without_a_token_or_expiry_is_invalid() {
        let answer = |status: Value| token(json!({"status": status}));
        let end = "2026-11-28T12:00:00Z";
        let made = answer(json!({"token": "a.b.c", "expirationTimestamp": end})).unwrap();
        assert_eq!(made.token.expose_text(), Some("a.b.c"));
        assert_eq!(made.until.to_string(), end);
        assert!(answer(json!({"token": "a.b.c"})).is_none());
        assert!(answer(json!({"expirationTimestamp": end})).is_none());
    }
}
