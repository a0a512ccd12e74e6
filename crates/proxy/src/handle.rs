//! The control interface of a running proxy.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use vaultyard_model::ServerName;

use crate::BindError;
use crate::config::Server;
use crate::forward::Shared;
use crate::gate::{self, Counts};
use crate::holds::Waits;

/// A handle to a proxy. Clones refer to the same proxy.
#[derive(Clone)]
pub struct Handle {
    shared: Arc<Shared>,
}

impl Handle {
    pub(crate) fn new(shared: Arc<Shared>) -> Self {
        Self { shared }
    }

    /// Holds all new requests and waits until none is in flight, for a planned leader change. Requests stay held until
    /// the returned value is dropped, and fail only after `limits.hold`.
    ///
    /// Waits at most `within`; [`Drain::counts`] reports whether requests are still in flight.
    pub async fn drain(&self, within: Duration) -> Drain {
        self.shared.leadership.begin_change();
        let change = Change { shared: Arc::clone(&self.shared) };
        let listener = self.shared.field.gate.drain(within).await;
        Drain { change, _listener: listener }
    }

    /// Excludes `server` from being the leader, whatever it reports, until the returned value is dropped. Returns
    /// `None` for an unknown server.
    pub fn exclude(&self, server: &ServerName) -> Option<Excluded> {
        let place = self.shared.leadership.place(server)?;
        self.shared.leadership.exclude(place);
        Some(Excluded { shared: Arc::clone(&self.shared), place })
    }

    /// Replaces the list of servers. Existing servers must keep their positions, and a removed one must not be the
    /// leader.
    ///
    /// # Errors
    /// Returns [`BindError::TlsName`] if a server's TLS name is invalid. The list is then unchanged.
    pub fn set_servers(&self, servers: &[Server]) -> Result<(), BindError> {
        self.shared.field.upstreams.set_servers(servers)?;
        let names = servers.iter().map(|server| server.name.clone()).collect();
        self.shared.leadership.set_servers(names);
        Ok(())
    }

    /// Subscribes to the name of the leader.
    pub fn leader(&self) -> watch::Receiver<Option<ServerName>> {
        self.shared.leadership.subscribe_name()
    }

    /// Returns the number of requests held since startup, and the longest hold that finished in the last `within`.
    /// History is limited to one hour.
    pub fn waits(&self, within: Duration) -> Waits {
        let now = Instant::now();
        self.shared.field.gate.holds().since(now.checked_sub(within).unwrap_or(now))
    }

    /// Sets the thumbprint of the ACME account whose challenges the proxy answers.
    pub fn set_acme_thumbprint(&self, account: Option<String>) {
        *self.shared.account.write().unwrap_or_else(PoisonError::into_inner) = account;
    }

    /// Returns the current counts.
    pub fn counts(&self) -> Counts {
        self.shared.field.gate.counts()
    }
}

/// Holds requests for a planned change, until dropped or until [`Self::release`].
#[must_use = "requests are held only as long as this lives"]
pub struct Drain {
    /// Dropped first, so that the gate opens only for a newly confirmed leader.
    change: Change,
    _listener: gate::Drain,
}

impl Drain {
    /// Returns the current counts. `in_flight` is 0 unless the drain timed out. A drain does not wait for streamed
    /// responses (a snapshot, `sys/monitor`), since some never finish.
    pub fn counts(&self) -> Counts {
        self.change.shared.field.gate.counts()
    }

    /// Lets requests pass again, as soon as a leader is known.
    pub fn release(self) {}
}

/// A planned change, during which servers are polled more often.
struct Change {
    shared: Arc<Shared>,
}

impl Drop for Change {
    fn drop(&mut self) {
        self.shared.leadership.end_change();
    }
}

/// Excludes a server from being the leader until dropped.
#[must_use = "the server is excluded only as long as this lives"]
pub struct Excluded {
    shared: Arc<Shared>,
    place: usize,
}

impl Drop for Excluded {
    fn drop(&mut self) {
        self.shared.leadership.include(self.place);
    }
}
