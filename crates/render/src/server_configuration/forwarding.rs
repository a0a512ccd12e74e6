//! The listener for proxies that have no fixed address.
//!
//! A server trusts `X-Forwarded-For` by the sender's address, and a proxy's pod can have the address of any other pod.
//! This listener trusts every address, but admits only a client with a certificate from the forwarding CA.

use serde_json::{Value as Json, json};
use vaultyard_model::Cluster;

use super::{Endpoints, Paths, tcp_listener};

/// The settings of the listener.
pub(crate) struct ProxyListener {
    /// The address and port that it listens on.
    pub(crate) listen: String,
    /// The address of the cluster port that every TCP listener opens. No server connects to it.
    pub(crate) listen_cluster: String,
    /// The file with the forwarding CA.
    pub(crate) authority: String,
    /// The header that carries a client's certificate.
    pub(crate) header: &'static str,
}

impl ProxyListener {
    /// Renders the entry of `listener`.
    pub(super) fn stanza(&self, cluster: &Cluster, paths: &Paths) -> Json {
        let endpoints = Endpoints {
            listen_api: self.listen.clone(),
            listen_cluster: self.listen_cluster.clone(),
            believed: vec!["0.0.0.0/0".to_owned(), "::/0".to_owned()],
            certificates: Some(self.header.to_owned()),
            ..Endpoints::default()
        };
        let mut listener = tcp_listener(cluster, &endpoints, paths);
        listener["tls_require_and_verify_client_cert"] = json!(true);
        listener["tls_client_ca_file"] = json!(self.authority);
        json!({"tcp": listener})
    }
}
