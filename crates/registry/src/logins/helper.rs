//! Runs credential helpers, which read a server name and print its credentials
//! (<https://github.com/docker/docker-credential-helpers>, "Usage").

use std::ffi::OsStr;
use std::process::Stdio;
use std::time::Duration;

use serde::Deserialize;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;
use vaultyard_model::Secret;
use zeroize::Zeroizing;

use super::{Login, LoginError};

/// The timeout, so that a helper that prompts for input cannot block forever.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The output size limit, in bytes.
const LARGEST: u64 = 256 * 1024;
/// The user name that marks an identity token.
const TOKEN: &str = "<token>";
/// The output of a helper that has no credentials (`credentials/error.go` in that repository).
const NONE: &str = "credentials not found in native keychain";

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct HelperCredentials {
    #[serde(alias = "username")]
    username: Option<String>,
    #[serde(alias = "secret")]
    secret: Option<String>,
}

/// Gets a server's credentials from a helper. `path` is the search path for the executable.
pub(super) async fn get(
    program: &str,
    server: &str,
    path: Option<&OsStr>,
) -> Result<Option<Login>, LoginError> {
    let failed = |why: String| LoginError::Helper { program: program.to_owned(), why };
    let asked = tokio::time::timeout(TIMEOUT, ask(program, server, path)).await;
    let asked = asked.map_err(|_| failed(format!("no response within {TIMEOUT:?}")))?;
    let (succeeded, text) = asked.map_err(|why| failed(why.to_string()))?;
    if !succeeded {
        let said = String::from_utf8_lossy(&text);
        let said: String = said.trim().chars().take(200).collect();
        return if said == NONE { Ok(None) } else { Err(failed(said)) };
    }
    let found: HelperCredentials =
        serde_json::from_slice(&text).map_err(|_| failed("invalid output".to_owned()))?;
    let user = found.username.unwrap_or_default();
    // Some helpers report a missing entry with empty fields.
    let secret = found.secret.filter(|it| !it.is_empty()).map(Secret::from);
    Ok(secret.map(|secret| match user.as_str() {
        TOKEN => Login::IdentityToken(secret),
        _ => Login::Password { user, password: secret },
    }))
}

async fn ask(
    program: &str,
    server: &str,
    path: Option<&OsStr>,
) -> std::io::Result<(bool, Zeroizing<Vec<u8>>)> {
    let mut child = Command::new(program)
        .envs(path.map(|path| ("PATH", path)))
        .arg("get")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()?;
    if let Some(mut input) = child.stdin.take() {
        // A helper that does not read its input reports its own error.
        drop(input.write_all(server.as_bytes()).await);
    }
    let mut text = Zeroizing::new(Vec::with_capacity(16 * 1024));
    if let Some(output) = child.stdout.take() {
        output.take(LARGEST).read_to_end(&mut text).await?;
    }
    Ok((child.wait().await?.success(), text))
}
