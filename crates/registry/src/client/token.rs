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
use super::ask::{Failed, answer_of};
use super::challenge::{Challenge, challenge};
use crate::logins::Login;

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
        let denied = |why: &str| Failed::Final(self.denied(LOG_IN, why.to_owned()));
        let challenge = challenge(answer.headers());
        let challenge = challenge.ok_or_else(|| denied("no supported authentication scheme"))?;
        let login = self.host.logins.login(&self.host.name, &self.name).await;
        let login = login.map_err(|error| denied(&error.to_string()))?;
        let token = match challenge {
            Challenge::Basic => match &login {
                Some(Login::Password { user, password }) => {
                    if !self.host.is_private(answer.url()) {
                        return Err(denied("refusing to send a password without TLS"));
                    }
                    basic(user, password)
                }
                _ => {
                    return Err(denied(
                        "no password is configured; run `docker login` or `podman login`",
                    ));
                }
            },
            Challenge::Bearer { realm, service, scope: asked } => {
                // Prefer our own scope, because mounting needs a second one that the challenge omits.
                let scopes =
                    if scope.is_empty() { asked.as_deref().unwrap_or(scope) } else { scope };
                let realm = answer
                    .url()
                    .join(&realm)
                    .map_err(|_| denied("the realm is not a valid URL"))?;
                self.token_from(realm, service.as_deref(), scopes, login.as_ref()).await?
            }
        };
        let value = HeaderValue::from_str(&token)
            .map_err(|_| denied("the token has invalid characters"))?;
        self.host.keep_token(scope, sensitive(value));
        Ok(())
    }

    async fn token_from(
        &self,
        realm: Url,
        service: Option<&str>,
        scopes: &str,
        login: Option<&Login>,
    ) -> Result<Zeroizing<String>, Failed> {
        let denied = |why: String| Failed::Final(self.denied(LOG_IN, why));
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
        if answer.status() != StatusCode::OK {
            return Err(Failed::Final(self.refused(LOG_IN, answer).await));
        }
        let body = self.whole(LOG_IN, answer, LARGEST_ANSWER).await?;
        let token: Token = serde_json::from_slice(&body)
            .map_err(|_| denied("the response contains no token".to_owned()))?;
        let token = token.token.or(token.access_token).map(Zeroizing::new);
        let token = token.ok_or_else(|| denied("the response contains no token".to_owned()))?;
        Ok(Zeroizing::new(format!("Bearer {}", *token)))
    }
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
