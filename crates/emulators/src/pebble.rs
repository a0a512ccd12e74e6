//! Pebble, Let's Encrypt's test ACME server.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;

use serde_json::json;
use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::port::reserve;
use crate::process::Process;

/// An ACME server. It stops when dropped.
#[derive(Debug)]
pub struct Pebble {
    /// The URL of its directory.
    pub directory: String,
    /// The management address, which serves the root certificate.
    pub management: SocketAddr,
    /// The port on which it validates HTTP-01 challenges.
    pub http_port: u16,
    folder: TempDir,
    _process: Process,
}

impl Pebble {
    /// Starts a server that resolves names through `dns`.
    ///
    /// # Panics
    /// If Pebble is missing or does not respond.
    pub async fn start(ip: IpAddr, dns: SocketAddr) -> Self {
        Self::with(ip, Some(dns)).await
    }

    /// Starts a server that skips challenge validation.
    ///
    /// # Panics
    /// As [`start`](Self::start).
    pub async fn credulous(ip: IpAddr) -> Self {
        Self::with(ip, None).await
    }

    async fn with(ip: IpAddr, dns: Option<SocketAddr>) -> Self {
        let folder = tempfile::Builder::new().prefix("vaultyard-pebble-").tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        crate::certificate::write(folder.path(), ip);
        let (api, management, http) = (reserve(ip), reserve(ip), reserve(ip));
        let configuration = json!({"pebble": {
            "listenAddress": api.to_string(),
            "managementListenAddress": management.to_string(),
            "certificate": path("tls.pem"),
            "privateKey": path("tls.key"),
            "httpPort": http.port(),
            "tlsPort": 5001,
        }});
        std::fs::write(path("pebble.json"), configuration.to_string()).unwrap();
        let mut command = Command::new(parts::path("pebble", "pebble-2.10.3/pebble"));
        command.arg("-config").arg(path("pebble.json"));
        match dns {
            Some(dns) => command.args(["-dnsserver", &dns.to_string()]),
            None => command.env("PEBBLE_VA_ALWAYS_VALID", "1"),
        };
        // By default it waits up to 15 s before validating, to expose clients that do not poll.
        command.env("PEBBLE_VA_NOSLEEP", "1");
        // By default it rejects 5% of valid nonces, without a seed. Three in a row fail an order.
        command.env("PEBBLE_WFE_NONCEREJECT", "0");
        // The second one is `/roots/1`.
        command.env("PEBBLE_ALTERNATE_ROOTS", "1");
        let process = Process::start(command, api).await;
        let directory = format!("https://{api}/dir");
        Self { directory, management, http_port: http.port(), folder, _process: process }
    }

    /// Returns the CA file for the directory's TLS certificate.
    pub fn authority_file(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }

    /// Returns the root of issued certificates, as PEM. It changes with each start.
    ///
    /// # Panics
    /// If the root cannot be fetched.
    pub fn root(&self) -> Vec<u8> {
        self.roots(0)
    }

    /// Returns the root of the default or an alternate chain.
    ///
    /// # Panics
    /// If the root cannot be fetched.
    pub fn roots(&self, which: usize) -> Vec<u8> {
        let script = "import ssl, sys, urllib.request as r; \
                      c = ssl.create_default_context(cafile=sys.argv[2]); \
                      sys.stdout.write(r.urlopen(sys.argv[1], context=c).read().decode())";
        let url = format!("https://{}/roots/{which}", self.management);
        let mut python = Command::new("python3");
        let said = python.args(["-c", script, &url]).arg(self.authority_file()).output().unwrap();
        assert!(said.status.success(), "{}", String::from_utf8_lossy(&said.stderr));
        said.stdout
    }

    /// Returns the value of `spec.certificates.public` for this server and challenge type.
    pub fn issuer(&self, challenge: &str) -> String {
        format!(
            "{{acme: {{directory: \"{}\", authorityFile: {}, challenge: {challenge}, httpPort: {}}}}}",
            self.directory,
            self.authority_file().display(),
            self.http_port
        )
    }
}
