//! A service beyond the cluster, which counts who comes.

use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::mpsc::{Receiver, channel};

use serde_json::{Value, json};

/// It closes every connection at once.
#[derive(Debug)]
pub struct Outside {
    address: SocketAddr,
    came: Receiver<()>,
}

impl Outside {
    /// Listens there; port 0 is a free one.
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

    /// Its port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// The request of a check that has a server connect to it: `jwks_url` is tried when it is written (OpenBao, `pathConfigWrite` of the
    /// auth method `jwt`).
    #[must_use]
    pub fn request(&self) -> Value {
        let body = json!({"jwks_url": format!("https://{}", self.address)});
        json!({"method": "PUT", "path": "auth/jwt/config", "body": body, "expect": {"status": 400}})
    }

    /// The same without HTTP, which no proxy stops: a database is connected to when it is configured (`verify_connection`).
    #[must_use]
    pub fn request_without_http(&self) -> Value {
        let url =
            format!("postgresql://user@{}/any?sslmode=disable&connect_timeout=2", self.address);
        let body = json!({"plugin_name": "postgresql-database-plugin", "connection_url": url});
        json!({"method": "PUT", "path": "database/config/outside", "body": body, "expect": {"status": 400}})
    }

    /// Whether anybody has come since this was last asked.
    #[must_use]
    pub fn was_reached(&self) -> bool {
        self.came.try_iter().count() > 0
    }
}
