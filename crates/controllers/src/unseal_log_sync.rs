//! Shares between unsealers when the current keys last unsealed each server. A server that rejects the keys may be
//! wiped only if they are known to have unsealed another server.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use http::{Method, StatusCode};
use rustls::ClientConfig;
use tokio::time::sleep;
use vaultyard_keys::last_unsealed::{UnsealLog, Unsealing};
use vaultyard_model::ServerName;

use super::peer_api;

/// The poll interval.
const EVERY: Duration = Duration::from_secs(5);
/// The response timeout. An unsealer responds from a small file.
const ANSWER: Duration = Duration::from_secs(2);
/// The request path.
pub(crate) const QUESTION: &str = "/last-unsealed";

/// Returns the log's entry for this server as JSON.
pub fn answer(log: &UnsealLog, server: &ServerName) -> Vec<u8> {
    let own = log.unsealings().remove(server.as_str());
    serde_json::to_vec(&own).unwrap_or_default()
}

/// Polls the other unsealers forever, and adds their entries to the local log.
pub async fn ask(others: BTreeMap<ServerName, String>, tls: Arc<ClientConfig>, log: UnsealLog) {
    loop {
        for (server, host) in &others {
            let asked = peer_api::ask(host, &tls, Method::GET, QUESTION, ANSWER).await;
            let Ok((StatusCode::OK, bytes)) = asked else { continue };
            let reported: Option<Unsealing> = serde_json::from_slice(&bytes).unwrap_or_default();
            let Some(reported) = reported else { continue };
            if log.unsealings().get(server.as_str()) != Some(&reported)
                && let Err(error) = log.keep(reported, server)
            {
                tracing::warn!("cannot write the unseal log: {error}");
            }
        }
        sleep(EVERY).await;
    }
}
