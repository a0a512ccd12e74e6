//! AWS services emulated by moto and reachable from pods. They use TLS, because Vaultyard does not send credentials to
//! another machine without it.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::ServerConfig;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::Value;
use tempfile::TempDir;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio_rustls::TlsAcceptor;
use vaultyard_emulators::moto::{self, BUCKET, Moto, REGION};

use super::BRIDGE;
use super::authority::certify;
use super::registry::More;
use crate::journal::runtime;
use crate::plain::ask;

/// The path of the CA bundle in Vaultyard's image.
const AUTHORITIES: &str = "etc/ssl/certs/ca-certificates.crt";

/// A bucket and a KMS key, removed on drop.
pub struct Aws {
    moto: Moto,
    key: String,
    endpoint: String,
    folder: TempDir,
    listener: JoinHandle<()>,
}

impl Aws {
    /// Starts moto and creates the bucket and the key.
    ///
    /// # Panics
    /// If any step fails.
    #[must_use]
    #[track_caller]
    pub fn start() -> Self {
        let folder = tempfile::Builder::new().prefix("vaultyard-aws-").tempdir().unwrap();
        certify(&folder);
        let moto = runtime().block_on(Moto::start([127, 0, 0, 1].into()));
        let inside = moto.url.trim_start_matches("http://").to_owned();
        let _ = ask(&inside, &format!("PUT /{BUCKET} HTTP/1.1\r\n"), b"");
        let head = format!(
            "POST / HTTP/1.1\r\nx-amz-target: TrentService.CreateKey\r\n\
             content-type: application/x-amz-json-1.1\r\n{}",
            signature("kms")
        );
        let (_, made) = ask(&inside, &head, b"{}");
        let made: Value = serde_json::from_str(&made).unwrap();
        let key = made["KeyMetadata"]["Arn"].as_str().unwrap().to_owned();
        let (endpoint, listener) = runtime().block_on(open(&folder, inside));
        Self { moto, key, endpoint, folder, listener }
    }

    /// Returns a `spec.keys` that uses the bucket and the key.
    #[must_use]
    pub fn keys(&self) -> String {
        let Self { key, endpoint, .. } = self;
        let at = format!("region: {REGION}, endpoint: '{endpoint}'");
        format!(
            "{{encryption: {{awsKms: {{keyId: '{key}', {at}}}}}, \
             store: {{s3: {{bucket: {BUCKET}, {at}}}}}}}"
        )
    }

    /// Returns a `spec.snapshots.store` that uses the bucket.
    #[must_use]
    pub fn snapshots(&self) -> String {
        format!("{{s3: {{bucket: {BUCKET}, region: {REGION}, endpoint: '{}'}}}}", self.endpoint)
    }

    /// Returns the key's ARN.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Returns the environment variables for local commands.
    #[must_use]
    pub fn environment(&self) -> Vec<(String, String)> {
        let authority = self.authority().display().to_string();
        let trust = ("SSL_CERT_FILE".to_owned(), authority);
        Self::credentials().into_iter().chain([trust]).collect()
    }

    /// Returns the credentials and CA to add to Vaultyard's image.
    ///
    /// # Panics
    /// If the CA file is missing.
    #[must_use]
    pub fn more(&self) -> More {
        let authority = std::fs::read_to_string(self.authority()).unwrap();
        More { environment: Self::credentials(), files: vec![(AUTHORITIES.to_owned(), authority)] }
    }

    /// Returns the object with this name under a cluster's prefix.
    ///
    /// # Panics
    /// If the object does not exist.
    #[must_use]
    #[track_caller]
    pub fn object(&self, cluster: &str, name: &str) -> String {
        let path = format!("/{BUCKET}/{cluster}/{name}");
        let host = self.moto.url.trim_start_matches("http://");
        ask(host, &format!("GET {path} HTTP/1.1\r\n{}", signature("s3")), b"").1
    }

    fn credentials() -> Vec<(String, String)> {
        let said = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        vec![
            said("AWS_ACCESS_KEY_ID", "AKIATEST"),
            said("AWS_SECRET_ACCESS_KEY", "secret-of-the-test"),
        ]
    }

    fn authority(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }
}

impl Drop for Aws {
    fn drop(&mut self) {
        self.listener.abort();
    }
}

fn signature(service: &str) -> String {
    format!("authorization: {}\r\n", moto::signature(service))
}

/// Starts a TLS proxy to `inside` and returns its address and task.
async fn open(folder: &TempDir, inside: String) -> (String, JoinHandle<()>) {
    let file = |name: &str| folder.path().join(name);
    let chain = vec![CertificateDer::from_pem_file(file("tls.crt")).unwrap()];
    let key = PrivateKeyDer::from_pem_file(file("tls.key")).unwrap();
    let tls = ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key).unwrap();
    let tls = TlsAcceptor::from(Arc::new(tls));
    let listener = TcpListener::bind((BRIDGE, 0)).await.unwrap();
    let address = format!("https://{}", listener.local_addr().unwrap());
    let task = tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let (tls, inside) = (tls.clone(), inside.clone());
            tokio::spawn(async move {
                let mut outer = tls.accept(stream).await.ok()?;
                let mut inner = TcpStream::connect(inside).await.ok()?;
                copy_bidirectional(&mut outer, &mut inner).await.ok()
            });
        }
    });
    (address, task)
}
