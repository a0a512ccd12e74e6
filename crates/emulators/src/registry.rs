//! docker-registry, the reference registry, with a temporary storage directory.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::port::reserve;
use crate::process::Process;

/// The user name, if authentication is enabled.
pub const USER: &str = "tester";
/// The password, if authentication is enabled.
pub const PASSWORD: &str = "password-of-the-test";
/// The password's htpasswd hash, with the minimum bcrypt cost.
const HASH: &str = "$2y$04$abcdefghijklmnopqrstuuiCLxrMXrqX/R6PGqoMOjmYNI7I5XfIG";

/// A registry. It stops when dropped.
#[derive(Debug)]
pub struct Registry {
    /// The listening address.
    pub address: SocketAddr,
    folder: TempDir,
    _process: Process,
}

impl Registry {
    /// Starts a registry with plain HTTP and no authentication.
    ///
    /// # Panics
    /// When docker-registry is missing, or does not answer.
    pub async fn start(ip: IpAddr) -> Self {
        Self::with(ip, |_| json!({})).await
    }

    /// Starts a registry that requires a password.
    ///
    /// # Panics
    /// As [`start`](Self::start).
    pub async fn with_password(ip: IpAddr) -> Self {
        Self::with(ip, |folder| {
            let path = folder.path().join("htpasswd");
            std::fs::write(&path, format!("{USER}:{HASH}\n")).unwrap();
            json!({"auth": {"htpasswd": {"realm": "test", "path": path}}})
        })
        .await
    }

    /// Starts a registry with TLS and its own CA.
    ///
    /// # Panics
    /// As [`start`](Self::start).
    pub async fn with_tls(ip: IpAddr) -> Self {
        Self::with(ip, |folder| {
            let path = |name: &str| folder.path().join(name);
            crate::certificate::write(folder.path(), ip);
            json!({"http": {"tls": {"certificate": path("tls.pem"), "key": path("tls.key")}}})
        })
        .await
    }

    async fn with(ip: IpAddr, more: impl FnOnce(&TempDir) -> Value) -> Self {
        parts::require("registry");
        let there = Command::new("docker-registry").arg("--version").output();
        there.expect("docker-registry is missing: run `cargo xtask parts registry`");
        let folder = tempfile::Builder::new().prefix("vaultyard-registry-").tempdir().unwrap();
        let address = reserve(ip);
        let mut configuration = json!({
            "version": "0.1",
            "log": {"level": "error", "accesslog": {"disabled": true}},
            "storage": {
                "filesystem": {"rootdirectory": folder.path().join("images")},
                "delete": {"enabled": true},
            },
            "http": {"addr": address.to_string(), "secret": "of-the-test"},
        });
        for (name, value) in more(&folder).as_object().into_iter().flatten() {
            match (configuration.get_mut(name).and_then(Value::as_object_mut), value.as_object()) {
                (Some(there), Some(value)) => there.extend(value.clone()),
                _ => configuration[name] = value.clone(),
            }
        }
        // YAML reads JSON.
        let path = folder.path().join("registry.yml");
        std::fs::write(&path, configuration.to_string()).unwrap();
        let mut command = Command::new("docker-registry");
        command.arg("serve").arg(path);
        let process = Process::start(command, address).await;
        Self { address, folder, _process: process }
    }

    /// Returns the path of the CA certificate, which exists only with TLS.
    pub fn authority_file(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }
}
