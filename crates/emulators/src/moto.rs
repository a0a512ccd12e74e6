//! moto, an AWS emulator.

use std::net::IpAddr;
use std::process::Command;

use crate::port::reserve;
use crate::process::{self, Process};

/// The name of the bucket, which each test creates.
pub const BUCKET: &str = "vault-keys";
/// The region of all emulated resources.
pub const REGION: &str = "eu-central-1";

/// Returns a dummy `authorization` header. The emulator routes by the service name in it and verifies nothing.
pub fn signature(service: &str) -> String {
    let scope = format!("20260101/{REGION}/{service}/aws4_request");
    format!("AWS4-HMAC-SHA256 Credential=x/{scope}, SignedHeaders=host, Signature=x")
}

/// The emulator. It stops when dropped.
#[derive(Debug)]
pub struct Moto {
    /// The base URL.
    pub url: String,
    _process: Process,
}

impl Moto {
    /// Starts an empty emulator at this address.
    ///
    /// # Panics
    /// When it cannot be started.
    pub async fn start(ip: IpAddr) -> Self {
        let packages = process::part("VAULTYARD_TEST_MOTO", "moto-5.2.5");
        let address = reserve(ip);
        let mut command = Command::new("python3");
        command.args(["-m", "moto.server", "-H", &ip.to_string()]);
        command.args(["-p", &address.port().to_string()]).env("PYTHONPATH", packages);
        let process = Process::start(command, address).await;
        Self { url: format!("http://{address}"), _process: process }
    }
}
