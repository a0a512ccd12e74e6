//! Google's services as an emulator and a fake.

use std::net::IpAddr;

use serde_json::Value;
use vaultyard_emulators::google::{BUCKET, DATA_BUCKET, Storage};
use vaultyard_emulators::google_kms::{FakeKms, KEY};

use crate::journal::runtime;
use crate::plain::ask;

/// A bucket and a key. They go when this is dropped.
pub struct Google {
    storage: Storage,
    kms: FakeKms,
}

impl Google {
    /// Starts them at this address of the machine.
    ///
    /// # Panics
    /// When that cannot be done.
    #[must_use]
    #[track_caller]
    pub fn start(ip: IpAddr) -> Self {
        runtime().block_on(async {
            let (storage, kms) = (Storage::start(ip).await, FakeKms::start_at(ip).await);
            Self { storage, kms }
        })
    }

    /// The `spec.keys` that means them.
    #[must_use]
    pub fn keys(&self) -> String {
        format!(
            "{{encryption: {{googleKms: {{key: {KEY}}}}}, \
             store: {{googleStorage: {{bucket: {BUCKET}}}}}}}"
        )
    }

    /// The `spec.snapshots.store` that means the bucket.
    #[must_use]
    pub fn snapshots(&self) -> String {
        format!("{{googleStorage: {{bucket: {BUCKET}}}}}")
    }

    /// The `spec.kubernetes` that lets pods reach them: Google itself needs none, as it answers on port 443.
    #[must_use]
    pub fn egress(&self) -> String {
        let [storage, kms] = [self.storage(), self.kms.url()]
            .map(|url| url.trim_end_matches('/').rsplit(':').next().unwrap_or_default());
        format!("{{egress: [{{ports: [{{port: {storage}}}, {{port: {kms}}}]}}]}}")
    }

    /// What `spec.servers` says where they keep their data in a bucket.
    #[must_use]
    pub fn shared_by_servers(&self) -> String {
        format!(
            "storage: {{googleStorage: {{bucket: {DATA_BUCKET}}}}}, \
             environment: {{STORAGE_EMULATOR_HOST: {:?}}}",
            self.storage.url
        )
    }

    /// Removes all that such servers have written.
    ///
    /// # Panics
    /// When it is refused.
    #[track_caller]
    pub fn empty(&self) {
        let objects = format!("/storage/v1/b/{DATA_BUCKET}/o");
        // In the later version a long list would come in pieces.
        let (_, all) = ask(self.storage(), &format!("GET {objects} HTTP/1.0\r\n"), b"");
        let all: Value = serde_json::from_str(&all).unwrap();
        for object in all["items"].as_array().into_iter().flatten() {
            let name = object["name"].as_str().unwrap().replace('/', "%2F");
            let _ = ask(self.storage(), &format!("DELETE {objects}/{name} HTTP/1.1\r\n"), b"");
        }
    }

    /// What programs are told that are to ask an emulator in Google's place.
    #[must_use]
    pub fn environment(&self) -> Vec<(String, String)> {
        let said = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        vec![
            said("STORAGE_EMULATOR_HOST", &self.storage.url),
            said("CLOUDSDK_API_ENDPOINT_OVERRIDES_CLOUDKMS", self.kms.url()),
        ]
    }

    /// What is in the bucket under this name, in the folder of a cluster.
    ///
    /// # Panics
    /// When it is not there.
    #[must_use]
    #[track_caller]
    pub fn object(&self, cluster: &str, name: &str) -> String {
        let path = format!("/storage/v1/b/{BUCKET}/o/{cluster}%2F{name}?alt=media");
        ask(self.storage(), &format!("GET {path} HTTP/1.1\r\n"), b"").1
    }

    /// Leaves this as vault-init would: base64 of what the key has encrypted, at the top of the bucket.
    ///
    /// # Panics
    /// When it is refused.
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
