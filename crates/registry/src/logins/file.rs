//! Looks up a repository in a credentials file.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Deserializer};
use vaultyard_model::Secret;
use zeroize::Zeroizing;

use super::Login;

/// The key for Docker Hub in Docker's own file.
const DOCKER: &str = "https://index.docker.io/v1/";

/// The result of a lookup.
pub(super) enum Answer {
    Nothing,
    Login(Login),
    Ask(Reconciler),
}

/// A credential helper invocation.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Reconciler {
    /// The helper executable, `docker-credential-NAME`.
    pub(super) program: String,
    /// The server to look up.
    pub(super) server: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct File {
    #[serde(default)]
    auths: BTreeMap<String, Entry>,
    #[serde(default)]
    cred_helpers: BTreeMap<String, String>,
    #[serde(default)]
    creds_store: String,
}

#[derive(Deserialize, Default)]
struct Entry {
    #[serde(default)]
    auth: Hidden,
    #[serde(default)]
    username: String,
    #[serde(default)]
    password: Hidden,
    #[serde(default)]
    identitytoken: Hidden,
}

/// A string that is zeroized on drop.
#[derive(Default)]
struct Hidden(Zeroizing<String>);

impl<'de> Deserialize<'de> for Hidden {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Option::<String>::deserialize(deserializer)?;
        Ok(Self(Zeroizing::new(text.unwrap_or_default())))
    }
}

impl Hidden {
    fn secret(&self) -> Secret {
        Secret::new(self.0.as_bytes().to_vec())
    }
}

/// Finds the most specific entry for a repository. Errors never quote the file.
pub(super) fn find(text: &[u8], host: &str, repository: &str) -> Result<Answer, String> {
    let file: File = serde_json::from_slice(text).map_err(|wrong| {
        format!("parse error at line {} column {}", wrong.line(), wrong.column())
    })?;
    let server = if host == "docker.io" { DOCKER } else { host };
    let ask = |name: &str| {
        // The name becomes part of an executable's name, so it must not contain a path.
        let is_name = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
        if !name.chars().all(is_name) {
            return Err("a credential helper's name may contain only A-Z a-z 0-9 . _ -".to_owned());
        }
        let program = format!("docker-credential-{name}");
        Ok(Answer::Ask(Reconciler { program, server: server.to_owned() }))
    };
    let helper = file.cred_helpers.iter().find(|(key, _)| plain(key) == host);
    if let Some((_, helper)) = helper.filter(|(_, helper)| !helper.is_empty()) {
        return ask(helper);
    }
    let mut place = format!("{host}/{repository}");
    loop {
        let entry = file.auths.iter().find(|(key, _)| plain(key) == place);
        if let Some(login) = entry.map(|(_, entry)| login(entry)).transpose()?.flatten() {
            return Ok(Answer::Login(login));
        }
        match place.rsplit_once('/') {
            Some((shorter, _)) => place.truncate(shorter.len()),
            None => break,
        }
    }
    if file.creds_store.is_empty() { Ok(Answer::Nothing) } else { ask(&file.creds_store) }
}

/// Normalizes a key. Docker writes some registries as URLs of a retired API.
fn plain(key: &str) -> &str {
    let url = key.strip_prefix("https://").or_else(|| key.strip_prefix("http://"));
    let key = url.map_or(key, |url| url.split('/').next().unwrap_or(url)).trim_end_matches('/');
    match key {
        "index.docker.io" | "registry-1.docker.io" => "docker.io",
        key => key,
    }
}

/// Returns an entry's credentials, or `None` if it is a placeholder for a credential helper.
fn login(entry: &Entry) -> Result<Option<Login>, String> {
    if !entry.identitytoken.0.is_empty() {
        return Ok(Some(Login::IdentityToken(entry.identitytoken.secret())));
    }
    if entry.auth.0.is_empty() {
        let password = entry.password.secret();
        let user = entry.username.clone();
        return Ok((!user.is_empty()).then_some(Login::Password { user, password }));
    }
    let wrong = || "an `auth` entry is not USER:PASSWORD in Base64".to_owned();
    let both = Zeroizing::new(STANDARD.decode(entry.auth.0.as_bytes()).map_err(|_| wrong())?);
    let colon = both.iter().position(|it| *it == b':').ok_or_else(wrong)?;
    let (user, password) = both.split_at(colon);
    let user = String::from_utf8(user.to_vec()).map_err(|_| wrong())?;
    // Old files have trailing NUL bytes.
    let password = password.get(1..).unwrap_or_default();
    let end = password.iter().rposition(|it| *it != 0).map_or(0, |last| last + 1);
    let password = Secret::new(password.get(..end).unwrap_or_default().to_vec());
    Ok(Some(Login::Password { user, password }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn auth(text: &str) -> String {
        format!("{{\"auth\": \"{}\"}}", STANDARD.encode(text))
    }

    fn said(file: &str, host: &str, repository: &str) -> String {
        match find(file.as_bytes(), host, repository) {
            Ok(Answer::Nothing) => "nothing".to_owned(),
            Ok(Answer::Login(Login::Password { user, password })) => {
                format!("{user} {}", password.expose_text().unwrap())
            }
            Ok(Answer::Login(Login::IdentityToken(token))) => {
                token.expose_text().unwrap().to_owned()
            }
            Ok(Answer::Ask(Reconciler { program, server })) => format!("{program} {server}"),
            Err(why) => why,
        }
    }

    #[test]
    fn the_most_specific_entry_is_used() {
        let (a, b, c) = (auth("a:1"), auth("b:2:3"), auth("c:4\0\0"));
        let file = format!(
            "{{\"auths\": {{\"r.example\": {a}, \"r.example/x/y\": {b}, \"{DOCKER}\": {c}}}}}"
        );
        assert_eq!(said(&file, "r.example", "x/y/z"), "b 2:3");
        assert_eq!(said(&file, "r.example", "x/yy"), "a 1");
        assert_eq!(said(&file, "docker.io", "library/vault"), "c 4");
        assert_eq!(said(&file, "other.example", "x"), "nothing");
    }

    #[test]
    fn credential_helpers_are_queried() {
        let file = r#"{"auths": {"a.example": {}, "t.example": {"identitytoken": "t"}}, "credsStore": "pass",
                       "credHelpers": {"g.example": "gcloud", "e.example": "../sh"}}"#;
        assert_eq!(said(file, "a.example", "x"), "docker-credential-pass a.example");
        assert_eq!(said(file, "docker.io", "x"), format!("docker-credential-pass {DOCKER}"));
        assert_eq!(said(file, "g.example", "x"), "docker-credential-gcloud g.example");
        assert_eq!(said(file, "t.example", "x"), "t");
        assert!(said(file, "e.example", "x").contains("may contain only"));
    }

    #[test]
    fn an_invalid_file_is_reported_without_its_content() {
        let wrong = said(r#"{"auths": {"a": {"auth": 17}}}"#, "a", "b");
        assert!(wrong.starts_with("parse error at line 1 column"), "{wrong}");
        let wrong = said(r#"{"auths": {"a": {"auth": "c2VjcmV0"}}}"#, "a", "b");
        assert!(!wrong.contains("c2VjcmV0") && wrong.contains("Base64"), "{wrong}");
    }
}
