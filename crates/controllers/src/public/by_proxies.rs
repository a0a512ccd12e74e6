//! Answers ACME HTTP-01 challenges. The Ingress or Gateway forwards port 80 to the proxies, which answer statelessly
//! for the account, so nothing is written per order.

use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, StatusCode, header};
use http_body_util::Empty;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsConnector;
use vaultyard_certificates::tls::client_config;
use vaultyard_model::chain;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};
use vaultyard_render::kubernetes::config_map::TRUST_KEY;
use vaultyard_runtime::http1;
use vaultyard_target_kubernetes::{Api, Reference};

use super::load_balancer::IN_A_ROW;

/// The port of the Service.
const PORT: u16 = 443;
/// The timeout for the proxies to answer. Kubelet takes up to two minutes to deliver the account to their pods.
const TIMEOUT: Duration = Duration::from_secs(180);
const PAUSE: Duration = Duration::from_millis(500);
const ANSWER: Duration = Duration::from_secs(5);

/// The HTTP-01 solver that relies on the proxies.
pub(super) struct ByProxies {
    pub(super) api: Api,
    /// The ConfigMap with the proxies' root certificate.
    pub(super) root: Reference,
    /// The name of their Service.
    pub(super) host: String,
    /// Receives the account thumbprint.
    pub(super) account: watch::Sender<Option<String>>,
}

#[async_trait]
impl Challenges for ByProxies {
    async fn present(&self, proofs: &[Proof]) -> Result<(), ChallengeError> {
        let Some(proof) = proofs.first() else { return Ok(()) };
        let account = proof.authorization.split_once('.').map(|(_, account)| account.to_owned());
        self.account.send_if_modified(|known| {
            let news = *known != account;
            *known = account;
            news
        });
        let until = Instant::now() + TIMEOUT;
        let mut right = 0;
        while right < IN_A_ROW {
            let answered = timeout(ANSWER, self.ask(&proof.token)).await;
            let answered = answered.unwrap_or_else(|_| Err("timed out".to_owned()));
            match answered {
                Ok(answer) if answer == proof.authorization => right += 1,
                said if Instant::now() > until => {
                    let why =
                        said.err().unwrap_or_else(|| "a proxy gave a wrong response".to_owned());
                    let what = format!("the proxies do not answer the ACME challenge yet: {why}");
                    return Err(ChallengeError::Retryable(what));
                }
                _ => {
                    right = 0;
                    sleep(PAUSE).await;
                }
            }
        }
        Ok(())
    }

    /// Does nothing, because the thumbprint is not specific to an order.
    async fn withdraw(&self, _: &[Proof]) -> Result<(), ChallengeError> {
        Ok(())
    }
}

impl ByProxies {
    /// Fetches the challenge response from a proxy over a new connection.
    async fn ask(&self, token: &str) -> Result<String, String> {
        let trust = self.api.get(&self.root).await.map_err(|error| error.to_string())?;
        let trust = trust.unwrap_or_default();
        let root = trust["data"][TRUST_KEY].as_str().unwrap_or_default();
        let tls = client_config(root.as_bytes(), None, &[]).map_err(|error| chain(&error))?;
        let name = ServerName::try_from(self.host.clone()).map_err(|error| chain(&error))?;
        let stream = TcpStream::connect((self.host.as_str(), PORT)).await;
        let stream = stream.map_err(|error| format!("{}: {error}", self.host))?;
        let stream = TlsConnector::from(tls).connect(name, stream).await;
        let stream = stream.map_err(|error| chain(&error))?;
        let request = Request::get(format!("/.well-known/acme-challenge/{token}"));
        let request = request.header(header::HOST, &self.host).body(Empty::<Bytes>::new());
        let asked = http1::ask(stream, request.map_err(|error| chain(&error))?).await;
        let (status, body) = asked.map_err(|error| chain(&error))?;
        match status {
            StatusCode::OK => Ok(String::from_utf8_lossy(&body).into_owned()),
            status => Err(format!("{} returned {status}", self.host)),
        }
    }
}
