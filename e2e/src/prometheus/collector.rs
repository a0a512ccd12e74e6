//! A receiver of audit entries that a test can take away.

use std::net::{IpAddr, SocketAddr};

use tokio::io::{copy, sink};
use tokio::net::TcpListener;
use tokio::task::{JoinHandle, JoinSet};

use crate::journal::runtime;

/// A TCP server that discards what it receives. Dropping it closes all its sockets.
pub struct DiscardingCollector {
    address: SocketAddr,
    task: JoinHandle<()>,
}

impl DiscardingCollector {
    /// Listens on a free port of this address.
    #[must_use]
    pub fn start(address: IpAddr) -> Self {
        let listener = runtime().block_on(TcpListener::bind((address, 0))).unwrap();
        let address = listener.local_addr().unwrap();
        let task = runtime().spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((mut stream, _)) = listener.accept().await {
                connections.spawn(async move { copy(&mut stream, &mut sink()).await });
            }
        });
        Self { address, task }
    }

    /// Returns the line of a `spec` that sends the audit log to it.
    #[must_use]
    pub fn spec(&self) -> String {
        format!("  audit: {{socket: {{address: 'tcp://{}'}}}}\n", self.address)
    }
}

impl Drop for DiscardingCollector {
    fn drop(&mut self) {
        self.task.abort();
    }
}
