//! The proxy's side of draining a leader: it polls every unsealer, holds requests when asked to, and confirms when
//! none is in flight.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use http::{Method, StatusCode};
use rustls::ClientConfig;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};
use tracing::{info, warn};
use vaultyard_model::ServerName;
use vaultyard_proxy::Handle;
use vaultyard_runtime::reconcilers::plugins;

use super::draining::Instruction;
use super::peer_api;

/// The response timeout. An unsealer keeps a poll open for ten seconds.
const ANSWER: Duration = Duration::from_secs(15);
/// The delay before polling an unresponsive unsealer again.
const TRY_AGAIN: Duration = Duration::from_secs(1);
/// How long in-flight requests at the leader may take to finish. Held requests are not affected.
const IN_FLIGHT: Duration = Duration::from_secs(8);
/// The maximum time that a terminating server is excluded as leader. It slightly exceeds the pod's shutdown time.
const GOES: Duration = Duration::from_secs(90);

/// The path of the poll, followed by the proxy's name.
pub(crate) const QUESTION: &str = "/hold/";
/// The path that confirms that no request is in flight, followed by the proxy's name.
pub(crate) const HELD: &str = "/held/";
/// The path that confirms a pause, followed by the proxy's name. The response ends the pause.
pub(crate) const PAUSED: &str = "/paused/";

/// The poll loop between one proxy and one server's unsealer.
pub(crate) struct Holding {
    /// This proxy's name.
    pub(crate) proxy: String,
    /// The server name.
    pub(crate) server: ServerName,
    /// Its pod's name in the cluster's DNS.
    pub(crate) host: String,
    /// This proxy's client certificate and trusted roots.
    pub(crate) tls: Arc<ClientConfig>,
    /// The handle that holds requests.
    pub(crate) handle: Handle,
    /// The servers that were polled at least once.
    pub(crate) asked: watch::Sender<BTreeSet<ServerName>>,
}

impl Holding {
    /// Polls forever.
    pub(crate) async fn run(self) {
        loop {
            let answer = self.ask().await;
            self.asked.send_if_modified(|asked| asked.insert(self.server.clone()));
            match answer {
                Ok(Instruction::Hold) => self.hold().await,
                Ok(Instruction::Pause) => self.pause().await,
                Ok(Instruction::Forward) => {}
                // The pod is deleted or starting, so there is nothing to hold.
                Err(_) => sleep(TRY_AGAIN).await,
            }
        }
    }

    async fn ask(&self) -> Result<Instruction, String> {
        let path = format!("{QUESTION}{}", self.proxy);
        let asked = peer_api::ask(&self.host, &self.tls, Method::GET, &path, ANSWER).await;
        match asked? {
            (StatusCode::OK, body) => Ok(Instruction::parse(&body)),
            (status, _) => Err(status.to_string()),
        }
    }

    /// Holds requests until the unsealer responds, fails or times out.
    async fn pause(&self) {
        let _drain = self.handle.drain(plugins::IN_FLIGHT).await;
        let path = format!("{PAUSED}{}", self.proxy);
        let sent = peer_api::ask(&self.host, &self.tls, Method::POST, &path, ANSWER).await;
        if let Err(error) = sent {
            warn!(server = %self.server, "cannot confirm the pause to the unsealer: {error}");
        }
    }

    /// Holds requests until none is in flight, and excludes this server until it has been replaced.
    async fn hold(&self) {
        let server = &self.server;
        info!(%server, "server is terminating: holding requests until there is a new leader");
        let _excluded = self.handle.exclude(server);
        let drain = self.handle.drain(IN_FLIGHT).await;
        let left = drain.counts().in_flight;
        if left > 0 {
            warn!(%server, left, "requests are still in flight after {IN_FLIGHT:?}");
        }
        // With the server excluded, requests wait for a new leader anyway. Release first, because the confirmation is
        // slow if the pod is already deleted.
        drain.release();
        let path = format!("{HELD}{}", self.proxy);
        let sent = peer_api::ask(&self.host, &self.tls, Method::POST, &path, ANSWER).await;
        if let Err(error) = sent {
            warn!(%server, "cannot confirm the drain to the unsealer: {error}");
        }
        until_it_is_another(|| async { Ok(self.ask().await? == Instruction::Hold) }).await;
    }
}

/// Waits until the unsealer stops asking to hold, which means that it has restarted, or until its pod must have
/// stopped.
async fn until_it_is_another<HttpResponse>(ask: impl Fn() -> HttpResponse)
where
    HttpResponse: Future<Output = Result<bool, String>>,
{
    let until = Instant::now() + GOES;
    let asked = async {
        loop {
            sleep(TRY_AGAIN).await;
            if ask().await == Ok(false) {
                return;
            }
        }
    };
    timeout_at(until, asked).await.ok();
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    async fn lasts(answer: impl Future<Output = Result<bool, String>> + Clone) -> Duration {
        let began = Instant::now();
        until_it_is_another(|| answer.clone()).await;
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn a_hold_ends_when_the_server_has_stopped() {
        assert_eq!(lasts(ready(Ok(false))).await, TRY_AGAIN);
    }

    #[tokio::test(start_paused = true)]
    async fn a_hold_times_out_when_the_server_never_stops_or_never_responds_again() {
        assert_eq!(lasts(ready(Ok(true))).await, GOES);
        assert_eq!(lasts(ready(Err("it is gone".to_owned()))).await, GOES);
        assert_eq!(lasts(pending()).await, GOES);
    }
}
