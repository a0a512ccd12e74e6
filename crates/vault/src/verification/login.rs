//! Logs in as a check specifies, and revokes the token at the end.

use std::time::Duration;

use http::Method;
use vaultyard_model::verification::CheckLogin;

use super::Means;
use super::credentials::Credentials;
use super::limit::Limit;
use super::reason::Reason;
use super::requests::{Ask, Requests};
use super::target::Target;
use crate::authorised::token::Issued;

/// The timeout for revoking the token. It does not count towards the check's time limit.
const END: Duration = Duration::from_secs(5);

/// The client of one check.
pub(super) struct LoggedIn<'a> {
    pub(super) requests: Requests<'a>,
    /// Whether the token was issued for this check.
    own: bool,
}

/// Reads the login's files and logs in. Without a login, the client has no token.
pub(super) async fn log_in<'a>(
    login: Option<&CheckLogin>,
    target: &'a Target,
    with: Means<'_>,
    limit: Limit,
) -> Result<LoggedIn<'a>, Reason> {
    let credentials =
        login.map(|login| Credentials::from_login(login, with.read_secret)).transpose()?;
    let (token, ask, identity) = match credentials {
        None => (None, None, None),
        Some(Credentials::Token(token)) => (Some(token), None, None),
        Some(Credentials::Login(ask)) => (None, Some(ask), None),
        Some(Credentials::Certificate(ask, identity)) => (None, Some(ask), Some(identity)),
    };
    let mut requests =
        Requests { token, ..Requests::new(target, identity, limit, with.clock.now())? };
    let own = ask.is_some();
    if let Some(ask) = ask {
        let answer = requests.succeed(&ask).await?.json::<Issued>().ok();
        let token = answer.map(Issued::token);
        // The token is empty when MFA is required.
        let token = token.filter(|token| !token.expose().is_empty());
        requests.token = Some(token.ok_or_else(|| ask.without("a token"))?);
    }
    Ok(LoggedIn { requests, own })
}

impl LoggedIn<'_> {
    /// Verifies that the cluster accepts the token, unless a login has just issued it.
    pub(super) async fn verify_token(&self) -> Result<(), Reason> {
        if self.own {
            return Ok(());
        }
        self.requests.succeed(&Ask::new(Method::GET, "auth/token/lookup-self")).await.map(drop)
    }

    /// Revokes the token if it was issued for this check.
    pub(super) async fn end(self) {
        if self.own {
            let requests = Requests { limit: Limit::begin(END), ..self.requests };
            // Errors do not affect the outcome. A token that cannot be revoked, such as a batch token, expires later.
            drop(requests.succeed(&Ask::new(Method::PUT, "auth/token/revoke-self")).await);
        }
    }
}
