//! A Google Cloud Storage emulator and a fake Cloud KMS.

use std::net::IpAddr;

use serde_json::Value;
use vaultyard_emulators::google::{BUCKET, DATA_BUCKET, Storage};
use vaultyard_emulators::google_kms::{FakeKms, KEY};

use crate::journal::runtime;
use crate::plain::ask;

/// A bucket and a KMS key, removed on drop.
pub struct Google {
    storage: Storage,
    kms: FakeKms,
}

impl Google {
    /// Starts both services on this local address.
    ///
    /// # Panics
    /// If they cannot be started.
    #[must_use]
    #[track_caller]
    pub fn start(ip: IpAddr) -> Self {
        runtime().block_on(async {
            let (storage, kms) =
                (Storage::start(ip).await, FakeKms::start_at((ip, 0).into(), &[KEY]).await);
            Self { storage, kms }
        })
    }

    /// Returns a `spec.keys` that uses the bucket and the key.
    #[must_use]
    pub fn keys(&self) -> String {
        format!(
            "{{encryption: {{googleKms: {{key: {KEY}}}}}, \
             store: {{googleStorage: {{bucket: {BUCKET}}}}}}}"
        )
    }

    /// Returns a `spec.snapshots.store` that uses the bucket.
    #[must_use]
    pub fn snapshots(&self) -> String {
        format!("{{googleStorage: {{bucket: {BUCKET}}}}}")
    }

    /// Returns a `spec.kubernetes` that lets pods reach the services. The real ones use port 443 and need no rule.
    #[must_use]
    pub fn egress(&self) -> String {
        let [storage, kms] = [self.storage(), self.kms.url()]
            .map(|url| url.trim_end_matches('/').rsplit(':').next().unwrap_or_default());
        format!("{{egress: [{{ports: [{{port: {storage}}}, {{port: {kms}}}]}}]}}")
    }

    /// Returns the `spec.servers` fields that store the servers' data in a bucket.
    #[must_use]
    pub fn shared_by_servers(&self) -> String {
        format!(
            "storage: {{googleStorage: {{bucket: {DATA_BUCKET}}}}}, \
             environment: {{STORAGE_EMULATOR_HOST: {:?}}}",
            self.storage.url
        )
    }

    /// Deletes all objects in the data bucket.
    ///
    /// # Panics
    /// If a request fails.
    #[track_caller]
    pub fn empty(&self) {
        let objects = format!("/storage/v1/b/{DATA_BUCKET}/o");
        // With HTTP/1.1, a long list would be chunked.
        let (_, all) = ask(self.storage(), &format!("GET {objects} HTTP/1.0\r\n"), b"");
        let all: Value = serde_json::from_str(&all).unwrap();
        for object in all["items"].as_array().into_iter().flatten() {
            let name = object["name"].as_str().unwrap().replace('/', "%2F");
            let _ = ask(self.storage(), &format!("DELETE {objects}/{name} HTTP/1.1\r\n"), b"");
        }
    }

    /// Returns the environment variables that point clients at the emulators.
    #[must_use]
    pub fn environment(&self) -> Vec<(String, String)> {
        let said = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        vec![
            said("STORAGE_EMULATOR_HOST", &self.storage.url),
            said("CLOUDSDK_API_ENDPOINT_OVERRIDES_CLOUDKMS", self.kms.url()),
        ]
    }

    /// Returns the object with this name under a cluster's prefix.
    ///
    /// # Panics
    /// If the object does not exist.
    #[must_use]
    #[track_caller]
    pub fn object(&self, cluster: &str, name: &str) -> String {
        let path = format!("/storage/v1/b/{BUCKET}/o/{cluster}%2F{name}?alt=media");
        ask(self.storage(), &format!("GET {path} HTTP/1.1\r\n"), b"").1
    }

    /// Stores `text` as vault-init would: KMS-encrypted and base64-encoded, at the top level of the bucket.
    ///
    /// # Panics
    /// If the request fails.
    #[track_caller]
    pub fn leave(&self, name: &str, text: &str) {
        let encrypted = runtime().block_on(self.kms.encrypted(text));
        let path = format!("/upload/storage/v1/b/{BUCKET}/o?uploadType=media&name={name}");
        let _ = ask(self.storage(), &format!("POST {path} HTTP/1.1\r\n"), encrypted.as_bytes());
    }

    fn storage(&self) -> &str {
        self.storage.url.trim_start_matches("http://")
    }
}
