//! An OpenBao server outside Kubernetes whose transit engine encrypts the keys.

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::json;
use tempfile::TempDir;
use vaultyard_emulators::port::reserve;

use super::authority::certify;
use super::{BRIDGE, Kube};
use crate::home::{Said, openbao};
use crate::wait;

/// The root token. It protects only test data.
const ROOT: &str = "root-of-the-test";

/// An in-memory server with the transit key `unseal`, killed on drop.
#[derive(Debug)]
pub struct OtherCluster {
    folder: TempDir,
    address: String,
    child: Child,
}

impl OtherCluster {
    /// Starts the server with a certificate for the bridge address.
    ///
    /// # Panics
    /// If it does not respond.
    #[must_use]
    #[track_caller]
    pub fn start() -> Self {
        let folder = tempfile::Builder::new().prefix("vaultyard-other-").tempdir().unwrap();
        let file = |name: &str| folder.path().join(name);
        certify(&folder);
        let (own, outer) = (reserve(Ipv4Addr::LOCALHOST).port(), reserve(BRIDGE).port());
        let configuration = json!({"listener": {"tcp": {
            "address": format!("{BRIDGE}:{outer}"),
            "tls_cert_file": file("tls.crt"),
            "tls_key_file": file("tls.key"),
        }}});
        std::fs::write(file("server.json"), configuration.to_string()).unwrap();
        let log = File::create(file("log")).unwrap();
        let child = Command::new(openbao().join("bao"))
            .args(["server", "-dev", "-dev-no-store-token"])
            .arg(format!("-dev-listen-address=127.0.0.1:{own}"))
            .arg(format!("-dev-root-token-id={ROOT}"))
            .arg(format!("-config={}", file("server.json").display()))
            .env_clear()
            .stdin(Stdio::null())
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .unwrap();
        let other = Self { folder, address: format!("https://{BRIDGE}:{outer}"), child };
        wait("the other cluster answers", Duration::from_secs(30), || {
            (other.bao(&["status"]).code == Some(0)).then_some(())
        });
        let _ = other.bao(&["secrets", "enable", "transit"]).done();
        let _ = other.bao(&["write", "-f", "transit/keys/unseal"]).done();
        other
    }

    /// Returns the server's URL.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Returns the path of the CA certificate.
    #[must_use]
    pub fn authority(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }

    /// Returns the path of a token that may use only the transit key.
    ///
    /// # Panics
    /// If a request fails.
    #[must_use]
    #[track_caller]
    pub fn token(&self) -> PathBuf {
        self.allow();
        let words = ["token", "create", "-orphan", "-policy=unseal", "-field=token"];
        self.write("token", &self.bao(&words).done())
    }

    /// Lets the servers' ServiceAccount log in with the Kubernetes auth method as the role `unseal`, which may use
    /// only the transit key. Creates an account for token reviews.
    ///
    /// # Panics
    /// If a request fails.
    #[track_caller]
    pub fn admit(&self, cluster: &Kube) {
        self.allow();
        let name = cluster.name();
        let (reviewer, binding) = ("reviewer", format!("{name}-reviewer"));
        let _ = cluster.kubectl(&["create", "serviceaccount", reviewer]);
        let account = format!("--serviceaccount={name}:{reviewer}");
        let role = "--clusterrole=system:auth-delegator";
        let _ = cluster.kubectl(&["create", "clusterrolebinding", &binding, role, &account]);
        // The label gets the binding deleted with the cluster.
        let label = format!("app.kubernetes.io/instance={name}");
        let _ = cluster.kubectl(&["label", "clusterrolebinding", &binding, &label]);
        let token = cluster.kubectl(&["create", "token", reviewer, "--duration=1h"]);
        let words = ["get", "configmap", "kube-root-ca.crt", "-o", "jsonpath={.data.ca\\.crt}"];
        let authority = self.write("kubernetes.pem", &cluster.kubectl(&words));
        let token = self.write("reviewer", &token);
        let _ = self.bao(&["auth", "enable", "kubernetes"]).done();
        let _ = self
            .bao(&[
                "write",
                "auth/kubernetes/config",
                &format!("kubernetes_host=https://{BRIDGE}:6443"),
                &format!("kubernetes_ca_cert=@{}", authority.display()),
                &format!("token_reviewer_jwt=@{}", token.display()),
            ])
            .done();
        let _ = self
            .bao(&[
                "write",
                "auth/kubernetes/role/unseal",
                &format!("bound_service_account_names={name}"),
                &format!("bound_service_account_namespaces={name}"),
                "audience=vault",
                "token_policies=unseal",
                "token_ttl=10m",
            ])
            .done();
    }

    /// Creates the policy `unseal`.
    #[track_caller]
    fn allow(&self) {
        let policy = r#"path "transit/+/unseal" { capabilities = ["update"] }"#;
        let policy = self.write("policy.hcl", policy).display().to_string();
        let _ = self.bao(&["policy", "write", "unseal", &policy]).done();
    }

    fn write(&self, name: &str, content: &str) -> PathBuf {
        let file = self.folder.path().join(name);
        std::fs::write(&file, content.trim()).unwrap();
        file
    }

    fn bao(&self, words: &[&str]) -> Said {
        let mut command = Command::new(openbao().join("bao"));
        command
            .env_clear()
            .env("BAO_ADDR", &self.address)
            .env("BAO_TOKEN", ROOT)
            .env("BAO_CACERT", self.authority());
        Said::from_command(command.args(words))
    }
}

impl Drop for OtherCluster {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
