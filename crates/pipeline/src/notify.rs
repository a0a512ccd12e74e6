//! Sends each log entry to a webhook at least once, signed according to <https://www.standardwebhooks.com>.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use aws_lc_rs::hmac::{HMAC_SHA256, Key, sign};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use reqwest::redirect::Policy;
use serde_json::json;
use vaultyard_delivery::log::Entry;
use vaultyard_durable as durable;
use vaultyard_keys::encryption::read_private;
use vaultyard_model::pipeline::Webhook;
use vaultyard_model::{ClusterName, chain};
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};

use crate::{DeliveryContext, Folder};

/// The request timeout. It is short so that a webhook cannot stall a delivery.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Sends the pending entries. The next call retries any that fail.
pub(crate) async fn send_pending(context: &DeliveryContext<'_>) {
    let Some(webhook) = &context.pipeline.notifications else { return };
    if let Err(failure) = send_all(context, webhook).await {
        context.progress.say(format!("  cannot notify the webhook: {}", failure.message()));
    }
}

/// Returns how many entries of each log were sent.
fn sent_counts(folder: &Folder) -> Result<BTreeMap<String, usize>, Failure> {
    let file = folder.notified();
    let sent = durable::read(&file).map_err(cannot("read", &file))?;
    Ok(sent.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default())
}

/// Marks these zero-based entries as sent, unless an earlier one is still pending.
pub(crate) fn pass_over(
    folder: &Folder,
    environment: &ClusterName,
    lines: Range<usize>,
) -> Result<(), Failure> {
    let (mut sent, file) = (sent_counts(folder)?, folder.notified());
    let known = sent.entry(environment.to_string()).or_default();
    if *known == lines.start {
        *known = lines.end;
    }
    let text = serde_json::to_vec(&sent).map_err(failed)?;
    durable::replace(&file, &text, 0o600).map_err(cannot("write", &file))
}

async fn send_all(context: &DeliveryContext<'_>, webhook: &Webhook) -> Result<(), Failure> {
    let sent = sent_counts(context.folder)?;
    let secret = secret(&webhook.secret_file)?;
    let http = client()?;
    for environment in &context.folder.environments()? {
        let log = context.folder.log(environment)?;
        let known = sent.get(environment.as_str()).copied().unwrap_or_default();
        for (line, entry) in log.entries().iter().enumerate().skip(known) {
            let (name, now) = (context.pipeline.name.as_str(), context.clock.now());
            send(&http, webhook.url.as_str(), &secret, (name, entry), now).await?;
            pass_over(context.folder, environment, line..line + 1)?;
        }
    }
    Ok(())
}

/// Returns a client that follows only 307 and 308. Other redirects turn a POST into a GET without the entry.
fn client() -> Result<reqwest::Client, Failure> {
    let policy = Policy::custom(|attempt| match attempt.status().as_u16() {
        307 | 308 => Policy::default().redirect(attempt),
        _ => attempt.stop(),
    });
    vaultyard_http::builder().redirect(policy).timeout(TIMEOUT).build().map_err(failed)
}

/// Reads the secret: `whsec_` followed by base64, as Standard Webhooks specifies, or else raw bytes.
fn secret(file: &Path) -> Result<Key, Failure> {
    let read = read_private(file).map_err(failed)?;
    let text = read.trim_ascii();
    let decoded = text.strip_prefix(b"whsec_").and_then(|rest| STANDARD.decode(rest).ok());
    Ok(Key::new(HMAC_SHA256, decoded.as_deref().unwrap_or(text)))
}

async fn send(
    http: &reqwest::Client,
    url: &str,
    secret: &Key,
    (pipeline, entry): (&str, &Entry),
    now: Timestamp,
) -> Result<(), Failure> {
    let kind = entry.event.kind();
    let data = json!({"pipeline": pipeline, "entry": entry});
    let body = json!({"type": format!("release.{kind}"), "timestamp": entry.at, "data": data});
    // Receivers reject old signatures.
    let (body, time) = (body.to_string(), now.as_second().to_string());
    // A retried entry keeps its ID.
    let id = format!("{pipeline}-{}-{}", entry.environment, entry.sequence);
    let request = http
        .post(url)
        .header("content-type", "application/json")
        .header("webhook-signature", signature(secret, &id, &time, &body))
        .header("webhook-id", id)
        .header("webhook-timestamp", time)
        .body(body);
    // The URL may contain a secret.
    let unsent = |error: reqwest::Error| Failure::text(Kind::Failed, chain(&error.without_url()));
    let status = request.send().await.map_err(unsent)?.status();
    status
        .is_success()
        .then_some(())
        .ok_or_else(|| Failure::text(Kind::Failed, format!("it responded with {status}")))
}

fn signature(secret: &Key, id: &str, time: &str, body: &str) -> String {
    let signed = sign(secret, format!("{id}.{time}.{body}").as_bytes());
    format!("v1,{}", STANDARD.encode(signed.as_ref()))
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};

    use super::*;

    #[tokio::test]
    async fn only_a_redirect_that_keeps_the_body_is_followed() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for (status, mut stream) in
                [307, 302, 200].into_iter().zip(listener.incoming().flatten())
            {
                BufReader::new(&stream).lines().map(Result::unwrap).find(String::is_empty);
                write!(
                    stream,
                    "HTTP/1.1 {status} X\r\nlocation: /{status}\r\nconnection: close\r\n\r\n"
                )
                .unwrap();
            }
        });
        assert_eq!(client().unwrap().post(url).send().await.unwrap().status(), 302);
    }

    /// The example of the specification's own libraries.
    #[test]
    fn a_notification_is_signed_as_others_check_it() {
        let secret = STANDARD.decode("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
        let secret = Key::new(HMAC_SHA256, &secret);
        let body = r#"{"test": 2432232314}"#;
        assert_eq!(
            signature(&secret, "msg_p5jXN8AQM9LWM0D4loKWxJek", "1614265330", body),
            "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
        );
    }
}
