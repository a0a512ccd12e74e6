//! The servers behind a proxy. The set can change at run time.

use std::sync::Arc;

use rustls::ClientConfig;
use rustls_pki_types::ServerName as TlsName;
use tokio::sync::watch;

use crate::BindError;
use crate::config::{Config, Server};
use crate::connect::Connector;
use crate::upstream::Upstream;

/// All servers, in configuration order.
pub(crate) struct Upstreams {
    connector: Connector,
    all: watch::Sender<Vec<Arc<Upstream>>>,
}

impl Upstreams {
    /// Creates the pools. `trust` specifies which certificates are trusted.
    pub(crate) fn new(config: &Config, trust: &ClientConfig) -> Result<Self, BindError> {
        let all = Self { connector: Connector::new(config, trust), all: watch::Sender::default() };
        all.set_servers(&config.servers)?;
        Ok(all)
    }

    /// Replaces the list of servers. Those that keep their index keep their connections.
    pub(crate) fn set_servers(&self, servers: &[Server]) -> Result<(), BindError> {
        let kept = self.all.borrow().clone();
        let mut all: Vec<_> = kept.into_iter().take(servers.len()).collect();
        for server in servers.iter().skip(all.len()) {
            let (name, tls_name) = (server.name.clone(), server.tls_name.clone());
            let tls = TlsName::try_from(tls_name.clone());
            let tls = tls.map_err(|_| BindError::TlsName { server: name, tls_name })?;
            all.push(Upstream::new(server.address.clone(), tls, self.connector.clone()));
        }
        self.all.send_replace(all);
        Ok(())
    }

    /// Returns the server at this index.
    pub(crate) fn get(&self, place: usize) -> Option<Arc<Upstream>> {
        self.all.borrow().get(place).cloned()
    }

    /// Subscribes to the list of servers.
    pub(crate) fn follow(&self) -> watch::Receiver<Vec<Arc<Upstream>>> {
        self.all.subscribe()
    }
}
