//! The servers behind a proxy. The set can change at run time.

use std::net::IpAddr;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls_pki_types::ServerName as TlsName;
use tokio::sync::watch;
use tokio_rustls::TlsConnector;

use crate::BindError;
use crate::config::Server;
use crate::upstream::Upstream;

/// All servers, in configuration order.
pub(crate) struct Upstreams {
    tls: TlsConnector,
    /// The local address to connect from.
    source: Option<IpAddr>,
    all: watch::Sender<Vec<Arc<Upstream>>>,
}

impl Upstreams {
    /// Creates the pools. `trust` specifies which certificates are trusted.
    pub(crate) fn new(
        servers: &[Server],
        source: Option<IpAddr>,
        trust: &ClientConfig,
    ) -> Result<Self, BindError> {
        let mut tls = trust.clone();
        tls.alpn_protocols = vec![b"http/1.1".to_vec()];
        let (tls, all) = (TlsConnector::from(Arc::new(tls)), watch::Sender::default());
        let all = Self { tls, source, all };
        all.set_servers(servers)?;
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
            all.push(Upstream::new(server.address.clone(), self.source, tls, self.tls.clone()));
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
