//! Looks up a repository in a credentials file, by the rules of docker/cli (`cli/config/configfile/file.go`) and
//! containers-auth.json(5).

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use serde_json::Value;
use vaultyard_model::Secret;
use zeroize::{Zeroize, Zeroizing};

use super::Login;
use crate::name::canonical_host;

/// The key for Docker Hub in Docker's own file.
const DOCKER: &str = "https://index.docker.io/v1/";

/// The sources of credentials that a file has for a repository.
pub(super) struct Sources {
    pub(super) helper: Option<Helper>,
    /// The key in `auths`, and its credentials or the reason why they are invalid.
    pub(super) entry: Option<(String, Result<Login, String>)>,
}

/// A credential helper invocation.
pub(super) struct Helper {
    /// The helper executable, `docker-credential-NAME`.
    pub(super) program: String,
    /// The server to look up.
    pub(super) server: String,
    /// The field that names the helper.
    pub(super) field: &'static str,
}

/// A parsed file, whose strings are zeroized on drop.
struct Parsed(Value);

impl Drop for Parsed {
    fn drop(&mut self) {
        fn wipe(value: &mut Value) {
            match value {
                Value::String(text) => text.zeroize(),
                Value::Object(fields) => fields.values_mut().for_each(wipe),
                _ => {}
            }
        }
        wipe(&mut self.0);
    }
}

/// Finds the helper and the most specific entry for a repository. Unless `is_scoped`, an entry for another path of the
/// host is the last resort, as in Docker. Errors never quote the file.
pub(super) fn find(
    text: &[u8],
    host: &str,
    repository: &str,
    is_scoped: bool,
) -> Result<Sources, String> {
    let file = parse(text)?;
    let server = if host == "docker.io" { DOCKER } else { host };
    let place = format!("{host}/{repository}/");
    let entries = members(&file.0, "auths").filter_map(|(key, entry)| {
        let (key_host, path) = split_key(key);
        let covers = !path.is_empty() && place.starts_with(&format!("{key_host}/{path}/"));
        if key_host != host || (is_scoped && !covers && !path.is_empty()) {
            return None;
        }
        let rank = (if covers { path.len() } else { 0 }, key == server, path.is_empty());
        Some((rank, key, login(entry).transpose()?))
    });
    let entry = entries.max_by_key(|(rank, ..)| *rank);
    let is_for_path = entry.as_ref().is_some_and(|(rank, ..)| rank.0 > 0);
    let helpers = members(&file.0, "credHelpers").filter(|(key, _)| split_key(key) == (host, ""));
    let (field, name) = match helpers.max_by_key(|(key, _)| *key == server) {
        // An empty name exempts the host from `credsStore`.
        Some((_, name)) => ("credHelpers", name.as_str()),
        None => ("credsStore", text_of(&file.0, "credsStore").filter(|_| !is_for_path)),
    };
    let name = name.filter(|it| !it.is_empty());
    // The name becomes part of an executable's name, so it must not be a path.
    if name.is_some_and(|it| it.contains(['/', '\\']) || it.contains(char::is_control)) {
        return Err(format!("{field} must name a credential helper, not a path"));
    }
    let program = name.map(|name| format!("docker-credential-{name}"));
    Ok(Sources {
        helper: program.map(|program| Helper { program, server: server.to_owned(), field }),
        entry: entry.map(|(_, key, login)| (key.clone(), login)),
    })
}

/// Parses the first JSON value, if there is one. Like Docker, ignores any text after it.
fn parse(text: &[u8]) -> Result<Parsed, String> {
    if matches!(text, [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [0, ..] | [_, 0, ..]) {
        return Err("the file is encoded as UTF-16, but must be UTF-8".to_owned());
    }
    let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text);
    match serde_json::Deserializer::from_slice(text).into_iter().next().unwrap_or(Ok(Value::Null)) {
        Ok(value @ (Value::Object(_) | Value::Null)) => Ok(Parsed(value)),
        Ok(_) => Err("expected a JSON object".to_owned()),
        Err(wrong) => {
            Err(format!("parse error at line {} column {}", wrong.line(), wrong.column()))
        }
    }
}

/// Returns a field. Go's JSON decoder ignores the case of field names.
fn field<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    object
        .as_object()?
        .iter()
        .find(|(key, _)| key.eq_ignore_ascii_case(name))
        .map(|(_, value)| value)
}

fn text_of<'a>(object: &'a Value, name: &str) -> Option<&'a str> {
    field(object, name)?.as_str().filter(|it| !it.is_empty())
}

fn members<'a>(object: &'a Value, name: &str) -> impl Iterator<Item = (&'a String, &'a Value)> {
    field(object, name).and_then(Value::as_object).into_iter().flatten()
}

/// Splits a key into its host and repository path. The path of a URL, or an API version, is not a repository.
fn split_key(key: &str) -> (&str, &str) {
    let url = key.strip_prefix("https://").or_else(|| key.strip_prefix("http://"));
    let rest = url.unwrap_or(key).trim_end_matches('/');
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    (canonical_host(host), if url.is_some() || matches!(path, "v1" | "v2") { "" } else { path })
}

/// Returns an entry's credentials, or `None` if it is a placeholder for a credential helper.
fn login(entry: &Value) -> Result<Option<Login>, String> {
    let secret = |name| text_of(entry, name).map(|it| Secret::new(it.as_bytes().to_vec()));
    let token = secret("registrytoken").map(Login::Token);
    if let Some(token) = token.or_else(|| secret("identitytoken").map(Login::IdentityToken)) {
        return Ok(Some(token));
    }
    let Some(auth) = text_of(entry, "auth") else {
        let password = secret("password").unwrap_or_else(|| Secret::new(Vec::new()));
        return Ok(text_of(entry, "username")
            .map(|user| Login::Password { user: user.to_owned(), password }));
    };
    let wrong = || "an `auth` entry is not USER:PASSWORD in Base64".to_owned();
    // `base64` wraps long lines.
    let auth = Zeroizing::new(auth.replace(['\r', '\n', '='], ""));
    let both = Zeroizing::new(STANDARD_NO_PAD.decode(auth.as_bytes()).map_err(|_| wrong())?);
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
    use serde_json::json;

    use super::*;

    fn auth(text: &str) -> Value {
        json!({"auth": base64::engine::general_purpose::STANDARD.encode(text)})
    }

    /// Describes the sources that Docker's file has for an image.
    fn sources(file: &str, image: &str) -> String {
        let (host, repository) = image.split_once('/').unwrap();
        let Sources { helper, entry } = match find(file.as_bytes(), host, repository, false) {
            Ok(found) => found,
            Err(why) => return why,
        };
        let text = |secret: Secret| secret.expose_text().unwrap().to_owned();
        let entry = entry.map(|(_, login)| match login {
            Ok(Login::Password { user, password }) => format!("{user} {}", text(password)),
            Ok(Login::IdentityToken(token)) => format!("refresh {}", text(token)),
            Ok(Login::Token(token)) => format!("bearer {}", text(token)),
            Err(why) => why,
        });
        let helper = helper.map(|it| format!("{} {}", it.program, it.server));
        helper.into_iter().chain(entry).collect::<Vec<_>>().join(", then ")
    }

    #[test]
    fn the_most_specific_entry_is_used() {
        let file = json!({"auths": {"r.example": auth("a:1"), "https://r.example/v1/": auth("old:0"),
            "r.example/x/y": auth("b:2:3"), DOCKER: auth("c:4\0\0"), "s.example/team": auth("d:5")}});
        let file = file.to_string();
        assert_eq!(sources(&file, "r.example/x/y/z"), "b 2:3");
        assert_eq!(sources(&file, "r.example/x/yy"), "a 1");
        assert_eq!(sources(&file, "docker.io/library/vault"), "c 4");
        assert_eq!(sources(&file, "other.example/x"), "");
        assert_eq!(sources(&file, "s.example/x"), "d 5");
        assert!(find(file.as_bytes(), "s.example", "x", true).unwrap().entry.is_none());
    }

    #[test]
    fn credential_helpers_come_before_entries() {
        let file = r#"{"auths": {"a": {}, "t": {"identitytoken": "t"}}, "credsStore": "pass",
                       "credHelpers": {"g": "gcloud", "e": "../sh", "n": ""}}"#;
        assert_eq!(sources(file, "a/x"), "docker-credential-pass a");
        assert_eq!(sources(file, "docker.io/x"), format!("docker-credential-pass {DOCKER}"));
        assert_eq!(sources(file, "g/x"), "docker-credential-gcloud g");
        assert_eq!(sources(file, "t/x"), "docker-credential-pass t, then refresh t");
        assert_eq!(sources(file, "n/x"), "");
        assert!(sources(file, "e/x").contains("not a path"));
    }

    #[test]
    fn every_form_that_docker_reads_is_read() {
        for (file, expected) in [
            (" \n", ""),
            (r#"{"auths": null, "credHelpers": null, "credsStore": null}"#, ""),
            (r#"{"auths": {"r": null}} trailing"#, ""),
            (r#"{"auths": {"r": {"registrytoken": "t"}}}"#, "bearer t"),
            (r#"{"Auths": {"r": {"Username": "a", "Password": "b", "auth": null}}}"#, "a b"),
            (r#"{"auths": {"r": {"auth": "YTpi\nYw==\n"}}}"#, "a bc"),
            ("\u{feff}{\"auths\": {\"r\": {\"auth\": \"YTpi\"}}}", "a b"),
        ] {
            assert_eq!(sources(file, "r/x"), expected, "{file}");
        }
    }

    #[test]
    fn an_invalid_file_is_reported_without_its_content() {
        assert_eq!(sources(r#"{"auths": secret}"#, "a/b"), "parse error at line 1 column 11");
        assert!(sources("{\0}\0", "a/b").contains("UTF-16"));
        let wrong = sources(r#"{"auths": {"a": {"auth": "c2VjcmV0"}}}"#, "a/b");
        assert!(!wrong.contains("c2VjcmV0") && wrong.contains("Base64"), "{wrong}");
    }
}
