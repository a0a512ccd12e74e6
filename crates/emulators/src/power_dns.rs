//! PowerDNS, with a zone that is managed through its API.

use std::fs::Permissions;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::port::reserve;
use crate::process::Process;

/// The API key.
pub const KEY: &str = "key-of-the-test";

/// An authoritative server for one zone. It stops when dropped.
#[derive(Debug)]
pub struct PowerDns {
    /// The DNS address.
    pub address: SocketAddr,
    /// The URL of the API.
    pub api: String,
    folder: TempDir,
    _process: Process,
}

impl PowerDns {
    /// Starts the server of `zone`.
    ///
    /// # Panics
    /// If PowerDNS is missing or does not respond.
    pub async fn start(ip: IpAddr, zone: &str) -> Self {
        let folder = tempfile::Builder::new().prefix("vaultyard-pdns-").tempdir().unwrap();
        let (address, api, place) = (reserve(ip), reserve(ip), folder.path().display());
        let configuration = format!(
            "launch=lmdb\nlmdb-filename={place}/zones.lmdb\nsocket-dir={place}\n\
             local-address={ip}\nlocal-port={}\nwebserver=yes\nwebserver-address={ip}\n\
             webserver-port={}\nwebserver-allow-from={ip}\napi=yes\napi-key={KEY}\n\
             guardian=no\ndaemon=no\nsecurity-poll-suffix=\ncache-ttl=0\nquery-cache-ttl=0\nnegquery-cache-ttl=0\n\
             zone-cache-refresh-interval=0\n",
            address.port(),
            api.port()
        );
        std::fs::write(folder.path().join("pdns.conf"), configuration).unwrap();
        let key = folder.path().join("api.key");
        std::fs::write(&key, KEY).unwrap();
        std::fs::set_permissions(&key, Permissions::from_mode(0o600)).unwrap();
        parts::require("powerdns");
        let settings = format!("--config-dir={place}");
        pdnsutil(&folder, &["create-zone", zone, &format!("ns.{zone}")]);
        pdnsutil(&folder, &["set-meta", zone, "SOA-EDIT-API", "DEFAULT"]);
        let mut command = Command::new("pdns_server");
        command.arg(settings);
        let process = Process::start(command, api).await;
        Self { address, api: format!("http://{api}"), folder, _process: process }
    }

    /// Runs `pdnsutil`, which edits records without changing the serial number.
    ///
    /// # Panics
    /// If the command fails.
    pub fn edit(&self, words: &[&str]) {
        pdnsutil(&self.folder, words);
    }

    /// Returns the path of the API key file.
    pub fn key_file(&self) -> PathBuf {
        self.folder.path().join("api.key")
    }

    /// Returns the `spec.dns` provider for this server.
    pub fn provider(&self) -> String {
        format!(
            "{{powerdns: {{address: \"{}\", keyFile: {}, nameServers: [\"{}\"]}}}}",
            self.api,
            self.key_file().display(),
            self.address
        )
    }
}

fn pdnsutil(folder: &TempDir, words: &[&str]) {
    let settings = format!("--config-dir={}", folder.path().display());
    let done = Command::new("pdnsutil").arg(settings).args(words).output();
    let done = done.expect("pdns-server is missing: run `cargo xtask parts powerdns`");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
}
