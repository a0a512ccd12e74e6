//! Requests credentials from the AWS CLI (`aws configure export-credentials`, format `process`).

use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use object_store::aws::AwsCredential;
use serde::Deserialize;
use tokio::process::Command;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};
use vaultyard_model::port::key_storage::KeyStorageError;
use zeroize::Zeroizing;

const TIMEOUT: Duration = Duration::from_secs(20);
/// The CLI refreshes credentials that have less than ten minutes left.
const CACHE_TIME: Duration = Duration::from_mins(5);

#[derive(Default)]
pub(super) struct AwsCli(Mutex<Option<(Arc<AwsCredential>, Instant)>>);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ProcessCredentials {
    access_key_id: String,
    secret_access_key: String,
    session_token: Option<String>,
}

impl AwsCli {
    pub(super) async fn credential(&self) -> Result<Arc<AwsCredential>, KeyStorageError> {
        let mut cached = self.0.lock().await;
        if let Some((credential, _)) = cached.as_ref().filter(|(_, at)| at.elapsed() < CACHE_TIME) {
            return Ok(credential.clone());
        }
        let credential = run(Command::new("aws").args([
            "configure",
            "export-credentials",
            "--format",
            "process",
        ]))
        .await;
        let credential = credential.map_err(|it| {
            KeyStorageError::Fatal(format!("cannot get AWS credentials for AWS_PROFILE: {it}"))
        })?;
        Ok(cached.insert((Arc::new(credential), Instant::now())).0.clone())
    }
}

async fn run(aws: &mut Command) -> Result<AwsCredential, String> {
    let output = timeout(TIMEOUT, aws.stdin(Stdio::null()).kill_on_drop(true).output()).await;
    let output = output
        .map_err(|_| "aws does not respond")?
        .map_err(|error| format!("cannot run aws: {error}"))?;
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).trim().to_owned());
    }
    let it: ProcessCredentials = vaultyard_http::json(&Zeroizing::new(output.stdout))?;
    Ok(AwsCredential {
        key_id: it.access_key_id,
        secret_key: it.secret_access_key,
        token: it.session_token,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn credentials_come_from_standard_output_and_errors_from_standard_error() {
        let script =
            async |text: &str| run(Command::new("sh").args(["-c", text])).await.map(|it| it.token);
        let print = r#"echo '{"Version": 1, "AccessKeyId": "a", "SecretAccessKey": "b", "SessionToken": "c"}'"#;
        assert_eq!(script(print).await, Ok(Some("c".to_owned())));
        assert_eq!(
            script(&format!("{print}; echo expired >&2; exit 253")).await,
            Err("expired".to_owned())
        );
    }
}
