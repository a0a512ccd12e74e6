//! docker-registry, the reference of registries, with a folder of its own.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::port::reserve;
use crate::process::Process;

/// Who may log in where that is wanted.
pub const USER: &str = "tester";
/// The password.
pub const PASSWORD: &str = "password-of-the-test";
/// It as htpasswd has it, with the least rounds of bcrypt.
const HASH: &str = "$2y$04$abcdefghijklmnopqrstuuiCLxrMXrqX/R6PGqoMOjmYNI7I5XfIG";

/// A registry. Dropped, it ends.
#[derive(Debug)]
pub struct Registry {
    /// Where it answers.
    pub address: SocketAddr,
    folder: TempDir,
    _process: Process,
}

impl Registry {
    /// Starts one that speaks plain HTTP with everybody.
    ///
    /// # Panics
    /// When docker-registry is missing, or does not answer.
    pub async fn start(ip: IpAddr) -> Self {
        Self::with(ip, |_| json!({})).await
    }

    /// Starts one that wants a password.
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

    /// Starts one with TLS, by an authority of its own.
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
        let there = Command::new("docker-registry").arg("--version").output();
        there.expect("docker-registry is missing: run `cargo xtask parts`");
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

    /// The certificate by which it is trusted, if it has TLS.
    pub fn authority_file(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }
}
