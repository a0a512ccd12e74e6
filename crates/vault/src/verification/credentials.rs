//! Reads a check's login credentials from files.

use std::path::Path;

use http::Method;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::sign::CertifiedKey;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use serde::Serialize;
use vaultyard_model::Secret;
use vaultyard_model::verification::CheckLogin;

use super::reason::Reason;
use super::requests::{Ask, encoded};
use crate::Exposed;

/// How a check obtains its token.
pub(super) enum Credentials {
    /// The token is given.
    Token(Secret),
    /// This request returns a token.
    Login(Ask),
    /// This request returns a token when sent with this client certificate.
    Certificate(Ask, CertifiedKey),
}

#[derive(Serialize)]
struct Userpass<'a> {
    password: Exposed<'a>,
}

#[derive(Serialize)]
struct AppRole<'a> {
    role_id: Exposed<'a>,
    secret_id: Exposed<'a>,
}

#[derive(Serialize)]
struct Certificate<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
}

#[derive(Serialize)]
struct Jwt<'a> {
    role: &'a str,
    jwt: Exposed<'a>,
}

type Read<'a> = &'a (dyn Fn(&Path) -> Result<Secret, String> + Send + Sync);

impl Credentials {
    /// Loads the credentials from the login's files.
    pub(super) fn from_login(login: &CheckLogin, read: Read<'_>) -> Result<Self, Reason> {
        match login {
            CheckLogin::Token { file } => {
                let token = text(file, read)?;
                if !token.expose().iter().all(u8::is_ascii_graphic) {
                    return Err(wrong(file, "does not contain a valid token"));
                }
                Ok(Self::Token(token))
            }
            CheckLogin::Userpass { mount, user, password_file } => {
                let password = text(password_file, read)?;
                let ask = put(format!("auth/{}/login/{}", mount.as_str(), encoded(user)));
                Ok(Self::Login(ask.json(&Userpass { password: Exposed(&password) })?))
            }
            CheckLogin::AppRole { mount, role_id_file, secret_id_file } => {
                let (role, secret) = (text(role_id_file, read)?, text(secret_id_file, read)?);
                let body = AppRole { role_id: Exposed(&role), secret_id: Exposed(&secret) };
                Ok(Self::Login(put(format!("auth/{}/login", mount.as_str())).json(&body)?))
            }
            CheckLogin::Jwt { mount, role, token_file } => {
                let token = text(token_file, read)?;
                let body = Jwt { role, jwt: Exposed(&token) };
                Ok(Self::Login(put(format!("auth/{}/login", mount.as_str())).json(&body)?))
            }
            CheckLogin::Certificate { mount, role, certificate_file, key_file } => {
                let body = Certificate { name: role.as_deref() };
                let ask = put(format!("auth/{}/login", mount.as_str())).json(&body)?;
                Ok(Self::Certificate(ask, identity(certificate_file, key_file, read)?))
            }
        }
    }
}

fn put(path: String) -> Ask {
    Ask::new(Method::PUT, path)
}

/// Reads the text of a file, without the trailing newline that editors add.
fn text(file: &Path, read: Read<'_>) -> Result<Secret, Reason> {
    let secret = read(file).map_err(Reason::Credentials)?;
    let text = secret.expose_text().ok_or_else(|| wrong(file, "is not valid UTF-8"))?;
    let line = text.strip_suffix('\n').map(|line| line.strip_suffix('\r').unwrap_or(line));
    match line.unwrap_or(text) {
        "" => Err(wrong(file, "is empty")),
        text => Ok(Secret::new(text.as_bytes().to_vec())),
    }
}

/// Loads a client certificate and its key. Only the key file must be private.
fn identity(certificate: &Path, key: &Path, read: Read<'_>) -> Result<CertifiedKey, Reason> {
    let pem = std::fs::read(certificate).map_err(|error| wrong(certificate, &error.to_string()))?;
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let chain = chain.ok().filter(|chain| !chain.is_empty());
    let chain = chain.ok_or_else(|| wrong(certificate, "contains no PEM certificate"))?;
    let secret = read(key).map_err(Reason::Credentials)?;
    let der = PrivateKeyDer::from_pem_slice(secret.expose())
        .map_err(|_| wrong(key, "contains no PEM private key"))?;
    CertifiedKey::from_der(chain, der, &default_provider())
        .map_err(|_| wrong(certificate, &format!("does not match the key in {}", key.display())))
}

fn wrong(file: &Path, what: &str) -> Reason {
    Reason::Credentials(format!("{}: {what}", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(content: &[u8], expected: Result<&str, &str>) {
        let read = |_: &Path| Ok(Secret::new(content.to_vec()));
        let seen = text(Path::new("/f"), &read);
        let seen = seen.map(|text| text.expose_text().unwrap().to_owned());
        let expected = expected.map(str::to_owned);
        assert_eq!(seen, expected.map_err(|why| Reason::Credentials(why.to_owned())));
    }

    #[test]
    fn the_end_of_the_last_line_is_no_part_of_a_secret() {
        check(b"word", Ok("word"));
        check(b"word\n", Ok("word"));
        check(b"word\r\n", Ok("word"));
        check(b" two \n\n", Ok(" two \n"));
        check(b"\n", Err("/f: is empty"));
        check(&[0xff], Err("/f: is not valid UTF-8"));
    }

    #[test]
    fn what_cannot_be_a_token_is_not_sent() {
        let read = |_: &Path| Ok(Secret::from("two words".to_owned()));
        let login = CheckLogin::Token { file: "/f".into() };
        let refused = Credentials::from_login(&login, &read).err();
        assert_eq!(
            refused,
            Some(Reason::Credentials("/f: does not contain a valid token".to_owned()))
        );
    }
}
