//! fake-gcs-server, an in-memory emulator of Google Cloud Storage.

use std::net::{IpAddr, SocketAddr};

use bytes::Bytes;
use http::Response;
use http_body_util::Full;
use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::port::reserve;
use crate::process::Process;
use crate::service::json;

/// The bucket for Vaultyard's stored objects.
pub const BUCKET: &str = "vault-keys";
/// The bucket for the servers' shared storage.
pub const DATA_BUCKET: &str = "vault-data";

/// The emulator. It stops when dropped.
#[derive(Debug)]
pub struct Storage {
    /// The base URL.
    pub url: String,
    _process: Process,
    _buckets: TempDir,
}

impl Storage {
    /// Starts the emulator at this address, with both buckets empty.
    ///
    /// # Panics
    /// When it cannot be started.
    pub async fn start(ip: IpAddr) -> Self {
        Self::start_at(reserve(ip), &[BUCKET, DATA_BUCKET]).await
    }

    /// Starts the emulator on this port, with these empty buckets.
    ///
    /// # Panics
    /// When it cannot be started.
    pub async fn start_at(address: SocketAddr, names: &[&str]) -> Self {
        let name = "fake-gcs-server-1.56.1/fake-gcs-server";
        let program = parts::path("fake-gcs-server", name);
        let buckets = tempfile::tempdir().unwrap();
        for bucket in names {
            std::fs::create_dir(buckets.path().join(bucket)).unwrap();
        }
        let mut command = std::process::Command::new(program);
        command.args(["-scheme", "http", "-host", &address.ip().to_string(), "-backend", "memory"]);
        // Google's Go clients read objects only through this host name.
        command.args(["-public-host", &address.to_string()]);
        command.args(["-log-level", "error", "-port", &address.port().to_string(), "-data"]);
        command.arg(buckets.path());
        let process = Process::start(command, address).await;
        Self { url: format!("http://{address}"), _process: process, _buckets: buckets }
    }
}

/// Builds an error response in Google's format.
pub fn error(code: u16, status: &str, message: &str) -> Response<Full<Bytes>> {
    json(code, &serde_json::json!({"error": {"code": code, "message": message, "status": status}}))
}
