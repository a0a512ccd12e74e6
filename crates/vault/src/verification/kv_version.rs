//! Detects the version of a KV engine, as `vault kv` and `bao kv` do.

use http::Method;
use serde_json::Value;
use vaultyard_model::verification::KvVersion;

use super::reason::Reason;
use super::requests::{Ask, Requests};

/// Returns the version of the engine at `mount`, or version 2 if the server does not report a KV engine there. Any
/// token with a capability below the mount may make this request.
pub(super) async fn detect(requests: &Requests<'_>, mount: &str) -> Result<KvVersion, Reason> {
    let ask = Ask::new(Method::GET, format!("sys/internal/ui/mounts/{mount}"));
    let engine = match requests.succeed(&ask).await {
        Ok(answer) => answer.data::<Value>().unwrap_or_default(),
        Err(Reason::Answer(_)) => Value::Null,
        Err(reason) => return Err(reason),
    };
    // In another engine, a write to the path of a version 1 secret could change its configuration.
    let is_kv = matches!(engine["type"].as_str(), Some("kv" | "generic"));
    let is_versioned = engine["options"]["version"].as_str() == Some("2");
    Ok(if is_kv && !is_versioned { KvVersion::V1 } else { KvVersion::V2 })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::scripted::{Act, server};
    use crate::verification::requests::tests::asking;

    /// Sources: `kvPreflightVersionRequest` in OpenBao's `command/kv_helpers.go` (commit 03792a4d), and
    /// <https://openbao.org/api-docs/system/internal-ui-mounts>. Unlike the CLI, a check falls back to version 2.
    #[tokio::test]
    async fn a_kv_engine_has_version_1_unless_its_options_specify_2() {
        for (status, body, expected) in [
            (200, r#"{"data":{"type":"kv","options":{"version":"2"}}}"#, KvVersion::V2),
            (200, r#"{"data":{"type":"kv","options":{"version":"1"}}}"#, KvVersion::V1),
            (200, r#"{"data":{"type":"kv","options":null}}"#, KvVersion::V1),
            (200, r#"{"data":{"type":"transit","options":null}}"#, KvVersion::V2),
            (200, "not JSON", KvVersion::V2),
            (403, r#"{"errors":["permission denied"]}"#, KvVersion::V2),
            (404, r#"{"errors":[]}"#, KvVersion::V2),
        ] {
            let length = body.len();
            let text =
                format!("HTTP/1.1 {status} Status\r\ncontent-length: {length}\r\n\r\n{body}");
            let (_directory, client, serving) = server(vec![Act::Answer(text.leak())]).await;
            let requests = asking(client, Duration::from_secs(60));
            assert_eq!(detect(&requests, "team/kv").await, Ok(expected), "{body}");
            assert!(serving.await.unwrap()[0].contains("/v1/sys/internal/ui/mounts/team/kv "));
        }
    }
}
