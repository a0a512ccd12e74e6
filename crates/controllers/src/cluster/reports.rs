//! Fetches the unsealers' reports on their servers.
//!
//! Uses pod IP addresses from the API server. A DNS query for a pod that has no address yet would be cached as a
//! negative answer for several seconds.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures_util::future::join_all;
use http::header::HOST;
use http::{Request, StatusCode};
use http_body_util::Empty;
use serde::de::DeserializeOwned;
use tokio::net::TcpStream;
use tokio::time::timeout;
use vaultyard_api::keys::{KEY_CHECK, KeyProblem};
use vaultyard_api::report::Report;
use vaultyard_model::ServerName;
use vaultyard_runtime::http1;

use crate::leaving::LEFT;
use crate::probes;
use crate::sealing::SEALED;

/// The report timeout. An unsealer responds from memory, so a slower one counts as down.
const DEADLINE: Duration = Duration::from_millis(800);
const KEY_CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// The report of every server, or why there is none.
pub(super) type ServerReports = BTreeMap<ServerName, Result<Report, String>>;

/// Fetches every server's report from its pod's address.
pub(super) async fn all(addresses: BTreeMap<ServerName, Option<IpAddr>>) -> ServerReports {
    let each = addresses.into_iter().map(|(server, address)| async move {
        let Some(address) = address else {
            return (server, Err("its pod has no address".to_owned()));
        };
        let answer = timeout(DEADLINE, get(address, "/report")).await;
        let late = |_| Err(format!("its unsealer did not respond within {DEADLINE:?}"));
        (server, answer.unwrap_or_else(late))
    });
    join_all(each).await.into_iter().collect()
}

/// Has an unsealer check the stored keys now. One of an earlier version cannot, and reports its periodic check.
pub(super) async fn key_problem(address: IpAddr) -> Option<KeyProblem> {
    timeout(KEY_CHECK_TIMEOUT, get(address, KEY_CHECK)).await.ok()?.ok()?
}

async fn get<T: DeserializeOwned>(address: IpAddr, path: &str) -> Result<T, String> {
    let silent = |error: &dyn std::fmt::Display| format!("cannot query its unsealer: {error}");
    let address = SocketAddr::new(address, probes::PORT);
    let stream = TcpStream::connect(address).await.map_err(|error| silent(&error))?;
    let request = Request::get(path).header(HOST, address.to_string()).body(Empty::new());
    let request = request.map_err(|error| silent(&error))?;
    let (status, bytes) = http1::ask(stream, request).await.map_err(|error| silent(&error))?;
    if status == StatusCode::GONE {
        return Err(LEFT.to_owned());
    }
    if status == StatusCode::LOCKED {
        return Err(SEALED.to_owned());
    }
    if status != StatusCode::OK {
        let why = String::from_utf8_lossy(&bytes).trim().to_owned();
        return Err(format!("its unsealer is waiting: {why}"));
    }
    serde_json::from_slice(&bytes).map_err(|error| silent(&error))
}
