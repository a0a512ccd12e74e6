//! Authenticates to a registry, with a password or a token from its token service
//! (<https://distribution.github.io/distribution/spec/auth/token/> and, for identity tokens, `spec/auth/oauth/`).

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderValue, StatusCode, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Response, Url};
use serde::Deserialize;
use vaultyard_model::Secret;
use zeroize::Zeroizing;

use super::Repository;
use super::ask::{Failed, answer_of, said};
use super::challenge::{Challenge, challenge};
use crate::logins::{Credentials, Login};

const LOG_IN: &str = "log in";
const LARGEST_ANSWER: usize = 256 * 1024;
/// The OAuth client id.
const CLIENT: &str = "vaultyard";

#[derive(Deserialize)]
struct Token {
    token: Option<String>,
    access_token: Option<String>,
}

impl Repository {
    /// Handles the challenge in a 401 response, and caches the credentials for later requests with this scope.
    pub(super) async fn log_in(&self, answer: &Response, scope: &str) -> Result<(), Failed> {
        let denied =
            |why: &str| Failed::Final(self.denied(LOG_IN, answer.status(), why.to_owned()));
        let challenge = challenge(answer.headers());
        let challenge = challenge.ok_or_else(|| denied("no supported authentication scheme"))?;
        let login = self.login().await;
        let token = match (challenge, &login) {
            (_, Some(Login::Token(_))) | (Challenge::Basic, Some(Login::Password { .. }))
                if !self.host.is_private(answer.url()) =>
            {
                return Err(denied("refusing to send credentials without TLS"));
            }
            (_, Some(Login::Token(token))) => {
                Zeroizing::new(format!("Bearer {}", token.expose_text().unwrap_or_default()))
            }
            (Challenge::Basic, Some(Login::Password { user, password })) => basic(user, password),
            (Challenge::Basic, _) => {
                return Err(denied("HTTP 401 Unauthorized: a password is required"));
            }
            (Challenge::Bearer { realm, service, scope: asked }, _) => {
                let scopes = scopes(scope, asked.as_deref().unwrap_or_default());
                let realm = answer
                    .url()
                    .join(&realm)
                    .map_err(|_| denied("the realm is not a valid URL"))?;
                self.token_from(realm, service.as_deref(), &scopes, login.as_ref()).await?
            }
        };
        let value = HeaderValue::from_str(&token)
            .map_err(|_| denied("the token has invalid characters"))?;
        self.host.keep_token(scope, sensitive(value));
        Ok(())
    }

    /// Looks up the credentials, and records their origin for error messages. If the lookup fails, the request is
    /// anonymous, because public images need no credentials.
    async fn login(&self) -> Option<Login> {
        let (host, logins) = (&self.host.name, &self.host.logins);
        let (login, origin) = match logins.login(host, &self.name).await {
            Ok(Some(Credentials { login, origin })) => {
                (Some(login), format!("the credentials came from {origin}"))
            }
            Ok(None) => {
                let places = logins.places().join(", ");
                let places = if places.is_empty() { places } else { format!(" in {places}") };
                let remedy = format!("run `docker login {host}` or `podman login {host}`");
                (None, format!("no credentials were found{places}; {remedy}"))
            }
            Err(error) => (None, format!("no credentials were sent: {error}")),
        };
        self.host.keep_origin(&self.name, origin);
        login
    }

    async fn token_from(
        &self,
        realm: Url,
        service: Option<&str>,
        scopes: &str,
        login: Option<&Login>,
    ) -> Result<Zeroizing<String>, Failed> {
        let denied =
            |why: String| Failed::Final(self.denied(LOG_IN, StatusCode::UNAUTHORIZED, why));
        if login.is_some() && !self.host.is_private(&realm) {
            return Err(denied(format!(
                "refusing to send credentials to {} without TLS",
                realm.authority()
            )));
        }
        let service = service.map(|service| ("service", service));
        let request = match login {
            Some(Login::IdentityToken(token)) => {
                let token = token.expose_text().unwrap_or_default();
                let fixed =
                    [("grant_type", "refresh_token"), ("client_id", CLIENT), ("scope", scopes)];
                let form = form(fixed.into_iter().chain(service).chain([("refresh_token", token)]));
                self.host
                    .http
                    .post(realm)
                    .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
                    .body(bytes::Bytes::from_owner(Zeroizing::new(form.as_bytes().to_vec())))
            }
            other => {
                let mut url = realm;
                let scopes = scopes.split(' ').filter(|it| !it.is_empty()).map(|it| ("scope", it));
                url.query_pairs_mut().extend_pairs(service.into_iter().chain(scopes));
                let request = self.host.http.get(url);
                match other {
                    Some(Login::Password { user, password }) => {
                        let value = HeaderValue::from_str(&basic(user, password));
                        let value =
                            value.map_err(|_| denied("cannot encode the password".to_owned()))?;
                        request.header(header::AUTHORIZATION, sensitive(value))
                    }
                    _ => request,
                }
            }
        };
        let answer = self.judged(LOG_IN, answer_of(request).await?).await?;
        // OAuth reports invalid credentials with 400 (RFC 6749, 5.2).
        if answer.status() == StatusCode::BAD_REQUEST {
            return Err(denied(said(answer).await));
        }
        if answer.status() != StatusCode::OK {
            return Err(Failed::Final(self.refused(LOG_IN, answer).await));
        }
        let body = self.whole(LOG_IN, answer, LARGEST_ANSWER).await?;
        let token: Token = serde_json::from_slice(&body)
            .map_err(|_| denied("the response contains no token".to_owned()))?;
        let token =
            token.token.filter(|it| !it.is_empty()).or(token.access_token).map(Zeroizing::new);
        let token = token.ok_or_else(|| denied("the response contains no token".to_owned()))?;
        Ok(Zeroizing::new(format!("Bearer {}", *token)))
    }
}

/// Returns our scopes, and those of the challenge for other resources. The challenge omits the second repository of a
/// mount, and a registry behind a rewriting proxy knows the repository under another name.
fn scopes(ours: &str, asked: &str) -> String {
    fn resource(scope: &str) -> &str {
        scope.rsplit_once(':').map_or(scope, |(resource, _)| resource)
    }
    let is_new = |it: &&str| !ours.split(' ').any(|our| resource(our) == resource(it));
    ours.split(' ').chain(asked.split_whitespace().filter(is_new)).collect::<Vec<_>>().join(" ")
}

fn basic(user: &str, password: &Secret) -> Zeroizing<String> {
    let mut both = Zeroizing::new(format!("{user}:").into_bytes());
    both.extend_from_slice(password.expose());
    Zeroizing::new(format!("Basic {}", *Zeroizing::new(STANDARD.encode(&*both))))
}

/// Marks a header as sensitive, so that the HTTP client never prints it.
fn sensitive(mut value: HeaderValue) -> HeaderValue {
    value.set_sensitive(true);
    value
}

fn form<'a>(pairs: impl Iterator<Item = (&'a str, &'a str)>) -> Zeroizing<String> {
    let mut whole = Zeroizing::new(String::new());
    for (name, value) in pairs {
        if !whole.is_empty() {
            whole.push('&');
        }
        whole.push_str(name);
        whole.push('=');
        whole.extend(utf8_percent_encode(value, NON_ALPHANUMERIC));
    }
    whole
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_challenge_adds_only_scopes_for_other_resources() {
        let found = scopes("repository:a:pull,push", "repository:a:pull repository:x/a:pull");
        assert_eq!(found, "repository:a:pull,push repository:x/a:pull");
    }
}
