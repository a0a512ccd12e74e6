//! Reads and writes a whole Secret with optimistic concurrency.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value, json};
use vaultyard_model::port::clock::Random;
use vaultyard_render::kubernetes::labels::INSTANCE;

use crate::apply::Owner;
use crate::client::Api;
use crate::error::ApiError;
use crate::object::version;
use crate::reference::Reference;
use crate::secret::{Data, New, encode, new_manager, take_data};

/// A Secret, and the metadata for creating it.
pub struct SecretMap {
    api: Api,
    object: Reference,
    labels: BTreeMap<String, String>,
    kind: &'static str,
    manager: &'static str,
    random: Arc<dyn Random>,
}

/// The data of a Secret and the version that was read.
pub struct Contents {
    /// Its values.
    pub data: Data,
    version: String,
    keys: Vec<String>,
}

/// Why a Secret could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum SecretMapError {
    /// The Secret has another owner and is left untouched.
    #[error(
        "{object} already exists and belongs to {whose}; choose another name or namespace for the cluster"
    )]
    Foreign {
        /// The Secret's namespace and name.
        object: String,
        /// The owner, according to its labels.
        whose: String,
    },
    /// The Secret has changed since it was read. The caller must read it again.
    #[error("{object} was modified concurrently")]
    Changed {
        /// The Secret's namespace and name.
        object: String,
    },
    /// The operating system's random number generator failed.
    #[error("cannot generate random bytes: {0}")]
    Random(String),
    /// Any other API error.
    #[error(transparent)]
    Api(#[from] ApiError),
}

impl SecretMap {
    /// Creates a handle to `object`. `kind` is its type, `Opaque` or `kubernetes.io/tls`, and `manager` is the field
    /// manager for updates.
    pub fn new(
        api: Api,
        object: Reference,
        labels: BTreeMap<String, String>,
        kind: &'static str,
        manager: &'static str,
        random: Arc<dyn Random>,
    ) -> Self {
        Self { api, object, labels, kind, manager, random }
    }

    /// Returns the reference to the Secret.
    pub fn object(&self) -> &Reference {
        &self.object
    }

    /// Reads the Secret, or returns `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the Secret cannot be read or has another owner.
    pub async fn read(&self) -> Result<Option<Contents>, SecretMapError> {
        let Some(secret) = self.api.get(&self.object).await? else { return Ok(None) };
        let cluster = self.labels.get(INSTANCE).map(String::as_str).unwrap_or_default();
        if let Some(whose) = foreign(&secret, cluster) {
            return Err(SecretMapError::Foreign { object: self.object.to_string(), whose });
        }
        Ok(Some(contents(secret)))
    }

    /// Reads one value as text.
    ///
    /// # Errors
    /// Fails if the Secret cannot be read.
    pub async fn entry(&self, name: &str) -> Result<Option<String>, SecretMapError> {
        let kept = self.read().await?;
        let value = kept.and_then(|mut kept| kept.data.remove(name));
        Ok(value.map(|value| String::from_utf8_lossy(&value).into_owned()))
    }

    /// Replaces the Secret's data if it is unchanged since `before`. Without `before`, creates it if it does not exist.
    /// Returns the new contents.
    ///
    /// # Errors
    /// Fails if the Secret was modified concurrently, has another owner or cannot be written.
    pub async fn write(
        &self,
        before: Option<&Contents>,
        data: &Data,
    ) -> Result<Contents, SecretMapError> {
        let changed = || SecretMapError::Changed { object: self.object.to_string() };
        let Some(before) = before else {
            let new = New { labels: &self.labels, kind: self.kind, immutable: false, data };
            let manager = new_manager(&*self.random).map_err(SecretMapError::Random)?;
            let created = self.api.create_secret(&self.object, &new, &manager).await?;
            return created.map(contents).ok_or_else(changed);
        };
        match self.api.merge(&self.object, "", self.manager, &patch(before, data)).await {
            Ok(secret) => Ok(contents(secret)),
            Err(error) if error.is_conflict() || error.is_not_found() => Err(changed()),
            Err(error) => Err(error.into()),
        }
    }
}

/// Returns one value of a Secret, as text.
pub fn entry_of(secret: Value, name: &str) -> Option<String> {
    contents(secret).data.get(name).map(|value| String::from_utf8_lossy(value).into_owned())
}

/// Returns the Secret's owner if it is not the cluster. A Secret that Vaultyard has written belongs to the cluster,
/// regardless of its labels.
fn foreign(secret: &Value, cluster: &str) -> Option<String> {
    let ours = |manager: &str| manager.starts_with("vaultyard-");
    let written = |entry: &Value| entry["manager"].as_str().is_some_and(ours);
    let fields = secret["metadata"]["managedFields"].as_array();
    if fields.is_some_and(|fields| fields.iter().any(written)) {
        return None;
    }
    Owner::Cluster(cluster).foreign(secret)
}

fn contents(mut secret: Value) -> Contents {
    let version = version(&secret).unwrap_or_default().to_owned();
    let data = take_data(&mut secret);
    Contents { keys: data.keys().cloned().collect(), data, version }
}

/// Returns the merge patch that replaces the Secret's values with `data`.
fn patch(before: &Contents, data: &Data) -> Value {
    let mut values = encode(data);
    for gone in before.keys.iter().filter(|key| !data.contains_key(*key)) {
        values.insert(gone.clone(), Value::Null);
    }
    json!({"metadata": {"resourceVersion": before.version}, "data": values})
}

#[cfg(test)]
mod tests {
    use zeroize::Zeroizing;

    use super::*;

    fn data(pairs: &[(&str, &str)]) -> Data {
        let pair = |(key, value): &(&str, &str)| {
            ((*key).to_owned(), Zeroizing::new(value.as_bytes().to_vec()))
        };
        pairs.iter().map(pair).collect()
    }

    #[test]
    fn a_secret_that_vaultyard_has_written_is_ours_without_labels_too() {
        let managed_by =
            |manager: &str| json!({"metadata": {"managedFields": [{"manager": manager}]}});
        assert!(foreign(&managed_by("kubectl-create"), "vault").is_some());
        assert_eq!(foreign(&managed_by("vaultyard-certificates-controller"), "vault"), None);
    }

    #[test]
    fn a_patch_replaces_everything_and_requires_the_version_that_was_read() {
        let secret = json!({"metadata": {"resourceVersion": "7"},
            "data": encode(&data(&[("gone", "1"), ("kept", "2")]))});
        let patch = patch(&contents(secret), &data(&[("kept", "2"), ("new", "3")]));
        assert_eq!(patch["metadata"]["resourceVersion"], "7");
        assert_eq!(patch["data"], json!({"kept": "Mg==", "new": "Mw==", "gone": null}));
    }
}
