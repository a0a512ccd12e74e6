//! Proxy configuration.

use std::net::IpAddr;
use std::num::NonZeroU16;
use std::sync::Arc;
use std::time::Duration;

use http::HeaderName;
use rustls::client::ResolvesClientCert;

use vaultyard_model::cluster::Proxy as Limits;
use vaultyard_model::{Address, ServerName};

use crate::gate::Room;

/// The proxy's configuration. Certificates and trust roots are passed to [`crate::Proxy::new`].
#[derive(Debug, Clone)]
pub struct Config {
    /// The limits on concurrent and held requests.
    pub limits: Limits,
    /// The number of proxies that share the leader's slots. With several proxies, it is the desired count plus one.
    pub proxies: NonZeroU16,
    /// The upstream servers.
    pub servers: Vec<Server>,
    /// Behaviour common to all servers.
    pub serving: Serving,
    /// The source address for server connections, if the servers identify the proxy by it. By default the OS chooses.
    pub source: Option<IpAddr>,
    /// The servers' listener for proxies, if the servers identify the proxy by a certificate.
    pub forwarding: Option<Forwarding>,
    /// Whether to refuse requests that an Ingress or Gateway received over plain HTTP.
    pub https_only: bool,
}

/// A listener of each server that requires a proxy's certificate, and therefore trusts forwarded client information.
#[derive(Debug, Clone)]
pub struct Forwarding {
    /// Its port, on the host of the server's API.
    pub port: u16,
    /// The proxy's certificate, which is resolved at every handshake.
    pub identity: Arc<dyn ResolvesClientCert>,
}

/// Properties of the server software that the proxy depends on.
#[derive(Debug, Clone)]
pub struct Serving {
    /// The server's maximum request duration.
    pub request: Duration,
    /// Whether a "not the leader" response guarantees that the server did not start the request.
    pub refusals_are_retryable: bool,
    /// The header in which the servers accept client certificates from this proxy (RFC 9440 format), if any.
    pub certificates: Option<HeaderName>,
    /// Whether a server applies a forwarded certificate to all later requests on the same connection.
    pub retains_certificates: bool,
}

impl Default for Serving {
    /// Returns OpenBao's defaults, which trust no proxy.
    fn default() -> Self {
        Self {
            request: Duration::from_secs(90),
            refusals_are_retryable: false,
            certificates: None,
            retains_certificates: false,
        }
    }
}

/// An upstream server.
#[derive(Debug, Clone)]
pub struct Server {
    /// The server's name.
    pub name: ServerName,
    /// The server's API address.
    pub address: Address,
    /// The DNS name or address that its certificate must be valid for.
    pub tls_name: String,
}

/// The maximum number of concurrent requests at a server, across all proxies. At 64 or more, a KV read and a KV write
/// can deadlock.
const MOST_IN_FLIGHT: u64 = 60;
/// The maximum number of concurrent streamed responses per proxy (snapshots, logs, UI files). They are cheap for the
/// server, and each uses one proxy connection.
const LONG_ANSWERS: u64 = 64;
/// The minimum budget for request heads per proxy, in bytes.
const HEADS: u64 = 64 << 20;
/// The size allowed for a typical request head, in bytes. The budget fits one for every request that may wait.
const HEAD: u64 = 4 << 10;

impl Config {
    /// Divides the leader's slots. A tenth of this proxy's share is for streamed bodies. Each pool gets at least one
    /// slot.
    pub(crate) fn room(&self) -> Room {
        let proxies = u64::from(self.proxies.get());
        // One of several proxies exists only during a rollout. Terminating proxies keep serving for a while, with all
        // their slots.
        let beside_ending = MOST_IN_FLIGHT.checked_div(2 * (proxies - 1));
        let slots = u64::from(self.limits.max_in_flight) / proxies;
        let slots = slots.min(beside_ending.unwrap_or(MOST_IN_FLIGHT)).max(2);
        let streamed = (slots / 10).max(1);
        Room {
            whole: slots - streamed,
            streamed,
            held: u64::from(self.limits.max_held),
            long_answers: LONG_ANSWERS,
        }
    }

    /// Returns this proxy's budget for the heads of all requests, waiting or not, in bytes.
    pub(crate) fn head_bytes(&self) -> u64 {
        HEADS.max(u64::from(self.limits.max_held) * HEAD)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(max_in_flight: u16, max_held: u32, proxies: u16) -> Config {
        let limits = Limits {
            max_in_flight,
            hold: Duration::from_secs(1),
            max_held,
            max_held_bytes: 1,
            trusted_proxies: Vec::new(),
            proxy_protocol: false,
            open: Vec::new(),
        };
        let proxies = NonZeroU16::new(proxies).unwrap();
        Config {
            limits,
            proxies,
            servers: Vec::new(),
            serving: Serving::default(),
            source: None,
            forwarding: None,
            https_only: false,
        }
    }

    fn slots(max_in_flight: u16, proxies: u16) -> (u64, u64) {
        let room = config(max_in_flight, 1, proxies).room();
        (room.whole, room.streamed)
    }

    #[test]
    fn slots_are_divided_among_proxies_and_body_kinds() {
        assert_eq!(slots(40, 1), (36, 4));
        assert_eq!(slots(40, 3), (12, 1));
        assert_eq!(slots(1, 1), (1, 1));
    }

    #[test]
    fn overlapping_old_and_new_proxies_stay_within_the_in_flight_limit() {
        for (max_in_flight, wanted) in [(40, 3), (60, 3), (60, 2), (60, 1), (40, 9)] {
            let (whole, streamed) = slots(max_in_flight, wanted + 1);
            let all = (whole + streamed) * 2 * u64::from(wanted);
            assert!(all <= MOST_IN_FLIGHT, "{all} of {wanted}");
        }
        assert_eq!(slots(60, 1), (54, 6));
    }

    #[test]
    fn each_proxy_has_the_full_limit_of_held_requests() {
        assert_eq!(config(40, 1_024, 4).room().held, 1_024);
    }

    #[test]
    fn typical_headers_of_all_held_requests_fit_the_budget() {
        assert_eq!(config(40, 1_024, 1).head_bytes(), 64 << 20);
        assert_eq!(config(40, 65_536, 1).head_bytes(), 256 << 20);
    }
}
