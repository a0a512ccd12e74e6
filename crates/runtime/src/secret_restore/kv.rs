//! Reads and writes KV secrets of both versions without parsing their values. The paths and fields are those of the
//! "KV secrets engine" API pages of OpenBao and Vault.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use crate::failure::{Failure, Kind, failed};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use tokio::time::{Instant, sleep};
use vaultyard_model::Secret;
use vaultyard_model::mount::{Mount, Purpose};
use vaultyard_model::port::server::CallError;
use vaultyard_vault::{Authorised, Client};

use super::Result;

/// How long a request is repeated while the server rejects it temporarily.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// The settings of a version 2 mount or secret, such as `max_versions` and `cas_required`.
pub(super) type KvSettings = Map<String, Value>;

/// A KV mount.
#[derive(Clone)]
pub(super) struct KvMount {
    /// The namespace, with a trailing slash; empty for the root namespace.
    pub(super) namespace: String,
    /// The path in that namespace, without a trailing slash.
    pub(super) path: String,
    /// The request body that enables it.
    pub(super) definition: Map<String, Value>,
    /// Its settings; `None` for version 1.
    pub(super) settings: Option<KvSettings>,
}

impl KvMount {
    pub(super) fn is_versioned(&self) -> bool {
        self.settings.is_some()
    }

    /// Returns the full path, with a trailing slash.
    pub(super) fn prefix(&self) -> String {
        format!("{}{}/", self.namespace, self.path)
    }

    /// Returns the path of a secret for the user, with control characters escaped.
    pub(super) fn display(&self, key: &str) -> String {
        (self.prefix() + key).escape_debug().to_string()
    }

    /// Returns the API path of a key. Only version 2 has sections.
    fn route(&self, section: &str, key: &str) -> String {
        format!("{}{}{key}", self.prefix(), if self.is_versioned() { section } else { "" })
    }

    fn system_route(&self) -> String {
        format!("{}sys/mounts/{}", self.namespace, self.path)
    }
}

/// The state of one key.
#[derive(Default)]
pub(super) struct KvSecret {
    /// The JSON text of the current version, unless that is deleted or destroyed.
    pub(super) data: Option<Secret>,
    /// The metadata, in version 2.
    pub(super) metadata: Option<KvMetadata>,
}

impl KvSecret {
    pub(super) fn exists(&self) -> bool {
        self.data.is_some() || self.metadata.is_some()
    }

    /// Returns the current version; 0 if there is none.
    pub(super) fn version(&self) -> u64 {
        self.metadata.as_ref().map_or(0, |it| it.current_version)
    }

    /// Compares the values. The server sorts the fields, so equal values have equal text.
    pub(super) fn has_data_of(&self, other: &Self) -> bool {
        self.data.as_ref().map(Secret::expose) == other.data.as_ref().map(Secret::expose)
    }
}

/// The metadata of a version 2 secret.
#[derive(Deserialize)]
pub(super) struct KvMetadata {
    pub(super) current_version: u64,
    /// The version for `metadata_cas`, which only OpenBao has.
    pub(super) current_metadata_version: Option<u64>,
    pub(super) custom_metadata: Option<BTreeMap<String, String>>,
    /// The settings, among other fields.
    #[serde(flatten)]
    pub(super) fields: KvSettings,
}

#[derive(Deserialize)]
struct KeyList {
    keys: Vec<String>,
}

/// A client for concurrent KV requests to one server.
pub struct KvClient {
    template: Client,
    /// Unused clients, each with its own connection.
    idle: RefCell<Vec<Client>>,
    token: Secret,
    /// The server's name in errors.
    place: &'static str,
}

impl KvClient {
    /// Creates a client. `place` names the server in messages.
    pub fn new(client: &Client, token: &Secret, place: &'static str) -> Self {
        Self {
            template: client.duplicate(),
            idle: RefCell::default(),
            token: token.duplicate(),
            place,
        }
    }

    /// Returns the secrets engines of all namespaces that are not sealed or locked.
    pub(super) async fn mounts(&self) -> Result<Vec<Mount>> {
        let listed = self.template.with_token(&self.token).visible_mounts().await;
        let mounts = listed.map_err(failed)?.0.into_iter();
        Ok(mounts.filter(|it| it.purpose == Purpose::Secrets).collect())
    }

    /// Reads the definition and settings of a KV mount.
    pub(super) async fn describe(&self, mount: &Mount) -> Result<KvMount> {
        const FIELDS: [&str; 7] =
            ["type", "description", "options", "config", "local", "seal_wrap", "plugin_version"];
        let (namespace, path) = (mount.namespace.clone(), mount.path.clone());
        let mut mount = KvMount { namespace, path, definition: Map::new(), settings: None };
        mount.definition = self.required(&mount.system_route()).await?;
        mount.definition.retain(|name, _| FIELDS.contains(&name.as_str()));
        // The server reports these durations as numbers, but the API defines them as strings.
        for name in ["default_lease_ttl", "max_lease_ttl"] {
            if let Some(ttl) = mount.definition.get_mut("config").and_then(|it| it.get_mut(name)) {
                *ttl = format!("{}s", ttl.as_u64().unwrap_or_default()).into();
            }
        }
        if mount.definition.get("options").is_some_and(|it| it["version"] == "2") {
            mount.settings = Some(self.required(&(mount.prefix() + "config")).await?);
        }
        Ok(mount)
    }

    /// Returns the keys directly in a directory, relative to the mount. Directories have a trailing slash.
    pub(super) async fn list(&self, mount: &KvMount, directory: &str) -> Result<Vec<String>> {
        let list: Option<KeyList> =
            self.parsed(&mount.route("metadata/", directory), "?list=true").await?;
        let names = list.into_iter().flat_map(|it| it.keys);
        Ok(names.filter(|it| !it.is_empty()).map(|it| format!("{directory}{it}")).collect())
    }

    pub(super) async fn read(&self, mount: &KvMount, key: &str) -> Result<KvSecret> {
        let path = mount.route("data/", key);
        if !mount.is_versioned() {
            return Ok(KvSecret { data: self.text(&path, "", &["data"]).await?, metadata: None });
        }
        let metadata = self.parsed(&mount.route("metadata/", key), "").await?;
        let mut secret = KvSecret { data: None, metadata };
        if secret.version() > 0 {
            let query = format!("?version={}", secret.version());
            secret.data = self.text(&path, &query, &["data", "data"]).await?;
        }
        Ok(secret)
    }

    pub(super) async fn enable(&self, mount: &KvMount) -> Result<()> {
        self.post(&mount.system_route(), &json_text(&mount.definition)).await
    }

    pub(super) async fn configure(&self, mount: &KvMount, settings: &KvSettings) -> Result<()> {
        self.post(&(mount.prefix() + "config"), &json_text(settings)).await
    }

    pub(super) async fn write_metadata(
        &self,
        mount: &KvMount,
        key: &str,
        metadata: &KvSettings,
    ) -> Result<()> {
        self.post(&mount.route("metadata/", key), &json_text(metadata)).await
    }

    /// Writes a value. Version 2 rejects it unless `version` is still the current one.
    pub(super) async fn write_data(
        &self,
        mount: &KvMount,
        key: &str,
        data: &Secret,
        version: u64,
    ) -> Result<()> {
        let path = mount.route("data/", key);
        if !mount.is_versioned() {
            return self.post(&path, data).await;
        }
        let head = format!(r#"{{"options":{{"cas":{version}}},"data":"#);
        self.post(&path, &Secret::new([head.as_bytes(), data.expose(), b"}"].concat())).await
    }

    async fn required<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        let found = self.parsed(path, "").await?;
        found.ok_or_else(|| self.failure("read", path, "it does not exist"))
    }

    /// Reads and parses a response that has no secret values.
    async fn parsed<T: DeserializeOwned>(&self, path: &str, query: &str) -> Result<Option<T>> {
        let text = self.text(path, query, &["data"]).await?;
        let parsed = text.map(|text| serde_json::from_slice(text.expose())).transpose();
        parsed.map_err(|error| self.failure("read", path, error))
    }

    async fn text(&self, path: &str, query: &str, fields: &[&str]) -> Result<Option<Secret>> {
        match self.send(async |server| server.get_text(path, query, fields).await).await {
            Ok(text) => Ok(Some(text)),
            Err(CallError::Refused { status: 404, .. }) => Ok(None),
            Err(error) => Err(self.failure("read", path, format!("the server {error}"))),
        }
    }

    async fn post(&self, path: &str, body: &Secret) -> Result<()> {
        let sent = self.send(async |server| server.post_text(path, body).await).await;
        sent.map_err(|error| self.failure("write", path, format!("the server {error}")))
    }

    async fn send<T>(
        &self,
        request: impl AsyncFn(Authorised<'_>) -> Result<T, CallError>,
    ) -> Result<T, CallError> {
        let client = self.idle.borrow_mut().pop().unwrap_or_else(|| self.template.duplicate());
        let deadline = Instant::now() + RETRY_TIMEOUT;
        let result = loop {
            match request(client.with_token(&self.token)).await {
                Err(error) if is_temporary(&error) && Instant::now() < deadline => {}
                result => break result,
            }
            sleep(RETRY_INTERVAL).await;
        };
        self.idle.borrow_mut().push(client);
        result
    }

    fn failure(&self, act: &str, path: &str, why: impl std::fmt::Display) -> Failure {
        let what = format!("cannot {act} {} in {}: {why}", path.escape_debug(), self.place);
        Failure::text(Kind::Failed, what)
    }
}

/// Returns whether the server did not execute a request because of a rate limit or an election, or because a version 2
/// mount is still starting ("Upgrading from non-versioned to versioned data").
fn is_temporary(error: &CallError) -> bool {
    let CallError::Refused { status, errors } = error else { return false };
    [429, 503].contains(status) || errors.iter().any(|it| it.contains("from non-versioned"))
}

fn json_text(fields: &Map<String, Value>) -> Secret {
    Secret::from(Value::from(fields.clone()).to_string())
}
