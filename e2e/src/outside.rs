//! A service outside the cluster that counts incoming connections.

use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::mpsc::{Receiver, channel};

use serde_json::{Value, json};

/// A listener that closes every connection immediately.
#[derive(Debug)]
pub struct Outside {
    address: SocketAddr,
    came: Receiver<()>,
}

impl Outside {
    /// Listens on this address. Port 0 picks a free port.
    ///
    /// # Panics
    /// When the machine does not have this address.
    #[must_use]
    pub fn at(ip: IpAddr, port: u16) -> Self {
        let (listener, (tell, came)) = (TcpListener::bind((ip, port)).unwrap(), channel());
        let address = listener.local_addr().unwrap();
        std::thread::spawn(move || listener.incoming().try_for_each(|_connection| tell.send(())));
        Self { address, came }
    }

    /// Returns the port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// Returns a check request that makes a server connect here: `jwks_url` is fetched when it is written (OpenBao,
    /// `pathConfigWrite` of the `jwt` auth method).
    #[must_use]
    pub fn request(&self) -> Value {
        let body = json!({"jwks_url": format!("https://{}", self.address)});
        json!({"method": "PUT", "path": "auth/jwt/config", "body": body, "expect": {"status": 400}})
    }

    /// Like [`Self::request`], but bypasses HTTP proxies: configuring a database connects to it (`verify_connection`).
    #[must_use]
    pub fn request_without_http(&self) -> Value {
        let url =
            format!("postgresql://user@{}/any?sslmode=disable&connect_timeout=2", self.address);
        let body = json!({"plugin_name": "postgresql-database-plugin", "connection_url": url});
        json!({"method": "PUT", "path": "database/config/outside", "body": body, "expect": {"status": 400}})
    }

    /// Returns whether a client has connected since the last call.
    #[must_use]
    pub fn was_reached(&self) -> bool {
        self.came.try_iter().count() > 0
    }
}
