//! Checks that a request for the cluster's host name passes the Ingress or Gateway and reaches the leader.

use std::net::SocketAddr;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, StatusCode, header};
use http_body_util::Empty;
use jiff::Timestamp;
use rustls::pki_types::ServerName;
use serde::Deserialize;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use vaultyard_certificates::tls::unverified_client_config;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::{DnsName, chain};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::http1;

use super::addresses::{HostRecords, https_address};

/// The interval between checks while the leader is reached, and while it is not.
const IDLE_INTERVAL: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_secs(3);
/// The request timeout. It allows for a proxy holding the request during an election.
const TIMEOUT: Duration = Duration::from_secs(15);

/// The reconciler for the `Reachable` condition.
pub(super) struct Reachability {
    host: DnsName,
    addresses: HostRecords,
    /// The TLS connector. It skips verification: the request carries no secret, and the clients' CAs are unknown.
    tls: TlsConnector,
}

/// The `sys/health` fields that distinguish a server from a default backend.
#[derive(Deserialize)]
struct Health {
    standby: bool,
}

#[async_trait]
impl Reconciler for Reachability {
    async fn reconcile(&mut self, _: Timestamp) -> ReconcileOutcome {
        let waiting = self.check().await.err().map(|Waiting { reason, stuck }| Waiting {
            reason: format!("https://{} does not reach the leader: {reason}", self.host),
            stuck,
        });
        let next = if waiting.is_some() { RETRY_INTERVAL } else { IDLE_INTERVAL };
        ReconcileOutcome { did: None, waiting, next }
    }
}

impl Reachability {
    pub(super) fn new(host: DnsName, addresses: HostRecords) -> Result<Self, Failure> {
        Ok(Self { host, addresses, tls: unverified_client_config().map_err(failed)?.into() })
    }

    async fn check(&self) -> Result<(), Waiting> {
        let unreachable = |reason| Waiting { reason, stuck: false };
        let address = https_address(&self.addresses).await.map_err(unreachable)?;
        let response = timeout(TIMEOUT, self.health(address)).await;
        let response = response.unwrap_or_else(|_| Err("timed out".to_owned()));
        let (status, body) = response.map_err(|why| unreachable(format!("{address}: {why}")))?;
        evaluate(status, &body)
    }

    async fn health(&self, address: SocketAddr) -> Result<(StatusCode, Bytes), String> {
        let name = ServerName::try_from(self.host.to_string()).map_err(|error| chain(&error))?;
        let stream = TcpStream::connect(address).await.map_err(|error| chain(&error))?;
        let stream = self.tls.connect(name, stream).await.map_err(|error| chain(&error))?;
        let request = Request::get("/v1/sys/health").header(header::HOST, self.host.as_str());
        let request = request.body(Empty::<Bytes>::new()).map_err(|error| chain(&error))?;
        http1::ask(stream, request).await.map_err(|error| chain(&error))
    }
}

fn evaluate(status: StatusCode, body: &[u8]) -> Result<(), Waiting> {
    let is_leader = serde_json::from_slice(body).is_ok_and(|health: Health| !health.standby);
    let cause = match status.as_u16() {
        200 if is_leader => return Ok(()),
        200..=399 | 404 => "the request is not routed to the proxies",
        401 | 403 => "a firewall or security policy does not admit the cluster's own requests",
        503 => "no proxy is ready, or there is no leader",
        _ => {
            "check that the Ingress or Gateway connects to the proxies with TLS and trusts their CA"
        }
    };
    let stuck = matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN);
    Err(Waiting { reason: format!("the response is {status}; {cause}"), stuck })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_leaders_own_response_counts() {
        let evaluate = |status, body: &str| {
            evaluate(StatusCode::from_u16(status).unwrap(), body.as_bytes()).map_err(|it| it.stuck)
        };
        assert_eq!(evaluate(200, r#"{"initialized":true,"standby":false}"#), Ok(()));
        assert_eq!(evaluate(200, "<html>default backend</html>"), Err(false));
        assert_eq!(evaluate(500, "Internal Server Error"), Err(false));
        assert_eq!(evaluate(403, "Forbidden"), Err(true));
    }
}
