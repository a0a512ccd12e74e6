//! Azurite, an emulator of Azure Blob Storage.

use std::net::{Ipv4Addr, SocketAddr};
use std::process::Command;

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use vaultyard_testkit::parts;

use crate::port::reserve;
use crate::process::Process;

/// The name of the storage account.
pub const ACCOUNT: &str = "example";
/// The account's access key. Azurite accepts tokens only over TLS.
pub const ACCESS_KEY: &str = "a2V5LW9mLXRoZS10ZXN0";
/// The name of the container.
pub const CONTAINER: &str = "vault";

/// The emulator. It stops when dropped.
#[derive(Debug)]
pub struct Azurite {
    /// The base URL.
    pub url: String,
    _process: Process,
}

impl Azurite {
    /// Starts the emulator on loopback, with an empty container.
    ///
    /// # Panics
    /// When it cannot be started.
    pub async fn start() -> Self {
        let packages = parts::path("azurite", "azurite-3.35.0");
        let address = reserve(Ipv4Addr::LOCALHOST);
        let mut command = Command::new("node");
        command.arg(packages.join("node_modules/azurite/dist/src/blob/main.js"));
        command.args(["--disableTelemetry", "--inMemoryPersistence", "--silent"]);
        command.args(["--blobHost", "127.0.0.1", "--blobPort", &address.port().to_string()]);
        command.env("AZURITE_ACCOUNTS", format!("{ACCOUNT}:{ACCESS_KEY}"));
        let process = Process::start(command, address).await;
        create_container(address).await;
        Self { url: format!("http://{address}"), _process: process }
    }
}

/// Creates the container (<https://learn.microsoft.com/en-us/rest/api/storageservices/authorize-with-shared-key>).
async fn create_container(address: SocketAddr) {
    let (path, version) = (format!("/{ACCOUNT}/{CONTAINER}"), "x-ms-version:2023-11-03");
    let signed = format!("PUT{}{version}\n/{ACCOUNT}{path}\nrestype:container", "\n".repeat(12));
    let key = hmac::Key::new(hmac::HMAC_SHA256, &STANDARD.decode(ACCESS_KEY).unwrap());
    let signature = STANDARD.encode(hmac::sign(&key, signed.as_bytes()));
    let request = format!(
        "PUT {path}?restype=container HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n{version}\r\n\
         authorization: SharedKey {ACCOUNT}:{signature}\r\n\r\n"
    );
    let (mut stream, mut response) = (TcpStream::connect(address).await.unwrap(), String::new());
    stream.write_all(request.as_bytes()).await.unwrap();
    stream.read_to_string(&mut response).await.unwrap();
    assert!(response.starts_with("HTTP/1.1 201"), "{response}");
}
