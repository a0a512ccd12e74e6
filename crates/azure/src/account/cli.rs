//! Requests tokens from the Azure CLI, for the user who ran `az login`.

use std::process::Stdio;
use std::time::Duration;

use serde::Deserialize;
use tokio::process::Command;
use tokio::time::timeout;
use vaultyard_http::{Hidden, json};
use zeroize::Zeroizing;

use super::{MARGIN, Token};
use crate::text::summary;

const TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CliToken {
    access_token: Hidden,
}

pub(super) async fn request(resource: &str) -> Result<Token, String> {
    let mut az = Command::new("az");
    az.args(["account", "get-access-token", "--output", "json", "--resource", resource]);
    run(az).await
}

async fn run(mut az: Command) -> Result<Token, String> {
    let output = timeout(TIMEOUT, az.stdin(Stdio::null()).kill_on_drop(true).output()).await;
    let output = output.map_err(|_| "az does not respond".to_owned())?;
    let output = output.map_err(|error| format!("cannot run az: {error}"))?;
    let printed = Zeroizing::new(output.stdout);
    if !output.status.success() {
        return Err(summary(&String::from_utf8_lossy(&output.stderr)).to_owned());
    }
    let CliToken { access_token } = json(&printed)?;
    // The CLI's tokens are valid for at least five minutes, and older versions print the expiry without a time zone.
    // So the token is cached for those five minutes, and the CLI's own cache does the rest.
    Token::new(&access_token.0, 2 * MARGIN.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn script(text: &str) -> Result<Token, String> {
        let mut sh = Command::new("sh");
        sh.args(["-c", text]);
        run(sh).await
    }

    #[tokio::test]
    async fn the_token_is_read_from_standard_output() {
        let token = script(r#"echo '{"accessToken": "abc", "tokenType": "Bearer"}'"#).await;
        assert_eq!(token.unwrap().value.expose(), b"abc");
    }

    #[tokio::test]
    async fn a_failure_reports_standard_error_only() {
        let failed = script("echo secret; echo 'ERROR: Please run az login.' >&2; exit 1").await;
        assert_eq!(failed.err().unwrap(), "ERROR: Please run az login");
    }
}
