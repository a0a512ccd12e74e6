//! Sends the requests of one check within its time limit.

use http::Method;
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use rustls::sign::CertifiedKey;
use serde::Serialize;
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;
use zeroize::Zeroizing;

use super::certificate;
use super::compared::{Came, Difference, Expected, Requested};
use super::limit::Limit;
use super::reason::Reason;
use super::target::Target;
use crate::call::{Call, VaultResponse};
use crate::{Client, Endpoint, json};

/// The statuses returned during a leader change: a lagging server (412), a standby (472, 473), a sealed or leaderless
/// server (503), or the cluster's proxy after its connection to the leader broke (502).
const LEADER_CHANGES: [u16; 5] = [412, 472, 473, 502, 503];

/// The characters to percent-encode in a path.
const PATH: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// Percent-encodes a user, secret or key name for a URL path.
pub(crate) fn encoded(path: &str) -> String {
    utf8_percent_encode(path, PATH).to_string()
}

/// One request, which can be sent several times.
pub(super) struct Ask {
    method: Method,
    path: String,
    body: Option<Zeroizing<Vec<u8>>>,
}

impl Ask {
    pub(super) fn new(method: Method, path: impl Into<String>) -> Self {
        Self { method, path: path.into(), body: None }
    }

    pub(super) fn json(self, body: &impl Serialize) -> Result<Self, Reason> {
        match json::write(body) {
            Ok(body) => Ok(self.carrying(body)),
            Err(_) => Err(Reason::NoRequest(self.requested())),
        }
    }

    pub(super) fn carrying(self, body: Zeroizing<Vec<u8>>) -> Self {
        Self { body: Some(body), ..self }
    }

    pub(super) fn requested(&self) -> Requested {
        Requested { method: self.method.to_string(), path: self.path.clone() }
    }

    /// Returns the error for a response that lacks `missing`.
    pub(super) fn without(&self, missing: &'static str) -> Reason {
        Reason::Incomplete { request: self.requested(), missing }
    }
}

/// A client of the cluster, for one check.
pub(super) struct Requests<'a> {
    pub(super) target: &'a Target,
    pub(super) client: Client,
    pub(super) token: Option<Secret>,
    pub(super) limit: Limit,
    /// The time at which the cluster's certificate is validated.
    pub(super) now: Timestamp,
}

impl<'a> Requests<'a> {
    /// Creates a client without a token that presents `identity`, if any.
    pub(super) fn new(
        target: &'a Target,
        identity: Option<CertifiedKey>,
        limit: Limit,
        now: Timestamp,
    ) -> Result<Self, Reason> {
        let tls = target.tls(identity, now).map_err(|wrong| Reason::Tls(wrong.to_string()))?;
        let (address, tls_name) = (target.address.clone(), target.name.clone());
        Ok(Self {
            target,
            client: Client::new(Endpoint { address, tls_name, tls }),
            token: None,
            limit,
            now,
        })
    }

    /// Sends a request and expects a 2xx.
    pub(super) async fn succeed(&self, ask: &Ask) -> Result<VaultResponse, Reason> {
        self.send(ask, &Expected::Success).await
    }

    /// Sends a request, retrying failures that a leader change can explain.
    pub(super) async fn send(
        &self,
        ask: &Ask,
        expected: &Expected,
    ) -> Result<VaultResponse, Reason> {
        loop {
            let call = Call {
                token: self.token.as_ref(),
                body: ask.body.clone(),
                ..Call::new(ask.method.clone(), &*ask.path).within(self.limit.left())
            };
            let sent = self.client.send(call).await;
            // A new load balancer returns its own 404 until all its front ends have the route. A server sends JSON.
            let is_unrouted = sent.as_ref().is_ok_and(|it| {
                it.status == 404 && !it.body.is_empty() && !it.body.starts_with(b"{")
            });
            let came = match sent {
                Ok(answer) if expected.is_met_by(&answer) => return Ok(answer),
                Ok(answer) => Came::answer(&answer),
                Err(error) => {
                    // An invalid certificate is permanent, unlike a broken connection.
                    if let CallError::Unreachable(_) = error {
                        certificate::is_believed(self.target, self.now, self.limit).await?;
                    }
                    error.into()
                }
            };
            let is_final =
                matches!(came, Came::Answer { status, .. } if !LEADER_CHANGES.contains(&status));
            let (request, expected) = (ask.requested(), expected.clone());
            let last = Box::new(Difference { request, expected, came });
            if is_final && !is_unrouted {
                return Err(Reason::Answer(last));
            }
            if !self.limit.allows_another_try().await {
                let (within, took) = (self.limit.within, self.limit.took());
                return Err(Reason::Late { last, within, took });
            }
        }
    }
}

#[cfg(test)]
pub(super) mod tests;
