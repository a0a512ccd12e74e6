//! The default key store on Kubernetes, which stores each object as an immutable Secret.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use serde_json::Value;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{Create, KeyStorageError, KeyStore, Object, ObjectName};
use vaultyard_render::kubernetes::labels::labels;
use vaultyard_render::kubernetes::{Names, names::ATTEMPTS};
use zeroize::Zeroizing;

use crate::client::Api;
use crate::error::{ApiError, Reason};
use crate::kind::SECRET;
use crate::reference::Reference;
use crate::secret::{Data, New, new_manager, take_data};

/// The key of the object's bytes.
const OBJECT: &str = "object";
/// The key of a probe's id.
const PROBE: &str = "probe";
/// The version of every object. Objects are never replaced.
const VERSION: u64 = 1;

/// A key store backed by Secrets.
pub struct SecretStore {
    api: Api,
    names: Names,
    labels: BTreeMap<String, String>,
    random: Arc<dyn Random>,
}

/// The state of the Secret for an object.
enum SecretState {
    Nothing,
    /// The requested object, or `None` if its bytes are missing.
    Same(Option<Vec<u8>>),
    /// The UID of an earlier probe that was not discarded.
    Leftover(String),
}

impl SecretStore {
    /// Creates the store of the cluster with these names.
    pub fn new(api: Api, names: Names, random: Arc<dyn Random>) -> Self {
        let labels = labels(&names, None);
        Self { api, names, labels, random }
    }

    /// Returns the object's Secret, or `None` if no Secret name is reserved for it.
    fn object(&self, name: &ObjectName) -> Option<Reference> {
        let numbered =
            |number: u32| u16::try_from(number).ok().filter(|it| (1..=ATTEMPTS).contains(it));
        let secret = match name {
            ObjectName::Probe(_) => self.names.keys_probe(),
            ObjectName::Intent(attempt) => self.names.intent(numbered(*attempt)?),
            ObjectName::Keys(attempt) => self.names.keys(numbered(*attempt)?),
            ObjectName::Rekey(number) => self.names.rekey(numbered(*number)?),
            ObjectName::Rekeyed(number) => self.names.rekeyed(numbered(*number)?),
            ObjectName::Ca(number) => self.names.ca_backup(numbered(*number)?),
            // The Secrets are in the cluster's own namespace, and carry its labels.
            ObjectName::Owner(_) => return None,
        };
        Some(Reference::within(SECRET, self.names.namespace(), &secret))
    }

    async fn find(
        &self,
        object: &Reference,
        name: &ObjectName,
    ) -> Result<SecretState, KeyStorageError> {
        let found = self.api.get(object).await.map_err(key_storage)?;
        Ok(found.map_or(SecretState::Nothing, |secret| look(secret, name)))
    }
}

/// Interprets a Secret as the object with this name.
fn look(mut secret: Value, name: &ObjectName) -> SecretState {
    let uid = secret["metadata"]["uid"].as_str().unwrap_or_default().to_owned();
    let mut data = take_data(&mut secret);
    if let ObjectName::Probe(id) = name
        && data.get(PROBE).is_some_and(|found| found.as_slice() != id.as_bytes())
    {
        return SecretState::Leftover(uid);
    }
    SecretState::Same(data.remove(OBJECT).map(|bytes| bytes.to_vec()))
}

pub(crate) fn key_storage(error: ApiError) -> KeyStorageError {
    let passes = error.again_after().is_some()
        || matches!(error.reason, Reason::Conflict { .. } | Reason::Expired);
    if passes {
        KeyStorageError::Retryable(error.to_string())
    } else {
        KeyStorageError::Fatal(error.to_string())
    }
}

#[async_trait]
impl KeyStore for SecretStore {
    fn describe(&self) -> String {
        format!("Secrets {}-keys-* in namespace {}", self.names.cluster(), self.names.namespace())
    }

    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError> {
        let object = self.object(name).ok_or_else(|| {
            KeyStorageError::Fatal(match name {
                ObjectName::Rekey(_) | ObjectName::Rekeyed(_) => format!(
                    "cannot store {name}: the limit of {ATTEMPTS} rekeys has been reached; the key shares \
                     are unchanged"
                ),
                _ => format!(
                    "cannot store {name}: initialising has failed {ATTEMPTS} times, which is the limit; \
                     `vaultyard logs --target kubernetes` shows why"
                ),
            })
        })?;
        match self.find(&object, name).await? {
            SecretState::Nothing => {}
            // A probe tests that the API server refuses the overwrite. Other objects are left alone.
            SecretState::Same(_) if matches!(name, ObjectName::Probe(_)) => {}
            SecretState::Same(_) => return Ok(Create::Exists),
            SecretState::Leftover(uid) => {
                self.api.delete(&object, &uid).await.map_err(key_storage)?;
            }
        }
        let mut data = Data::from([(OBJECT.to_owned(), Zeroizing::new(bytes.to_vec()))]);
        if let ObjectName::Probe(id) = name {
            data.insert(PROBE.to_owned(), Zeroizing::new(id.clone().into_bytes()));
        }
        let new = New { labels: &self.labels, kind: "Opaque", immutable: true, data: &data };
        let manager = new_manager(&*self.random).map_err(KeyStorageError::Retryable)?;
        let created = self.api.create_secret(&object, &new, &manager).await.map_err(key_storage)?;
        Ok(created.map_or(Create::Exists, |_| Create::Created(VERSION)))
    }

    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError> {
        let Some(object) = self.object(name) else { return Ok(None) };
        match self.find(&object, name).await? {
            SecretState::Nothing | SecretState::Leftover(_) => Ok(None),
            SecretState::Same(Some(bytes)) => Ok(Some(Object { bytes, version: VERSION })),
            SecretState::Same(None) => Err(KeyStorageError::Fatal(format!(
                "{object} has no entry {OBJECT}, so Vaultyard did not create it; restore it from a backup"
            ))),
        }
    }

    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError> {
        let name = ObjectName::Probe(probe.to_owned());
        let Some(object) = self.object(&name) else { return Ok(()) };
        let Some(secret) = self.api.get(&object).await.map_err(key_storage)? else { return Ok(()) };
        let uid = secret["metadata"]["uid"].as_str().unwrap_or_default().to_owned();
        if matches!(look(secret, &name), SecretState::Leftover(_)) {
            return Ok(());
        }
        self.api.delete(&object, &uid).await.map(drop).map_err(key_storage)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::secret::encode;

    fn secret(pairs: &[(&str, &str)]) -> Value {
        let pair = |(key, value): &(&str, &str)| {
            ((*key).to_owned(), Zeroizing::new(value.as_bytes().to_vec()))
        };
        let data: Data = pairs.iter().map(pair).collect();
        json!({"metadata": {"uid": "u"}, "data": encode(&data)})
    }

    #[test]
    fn a_probe_with_another_id_is_a_leftover() {
        let name = ObjectName::Probe("one".to_owned());
        let own = look(secret(&[(OBJECT, "x"), (PROBE, "one")]), &name);
        assert!(matches!(own, SecretState::Same(Some(bytes)) if bytes == b"x"));
        let other = look(secret(&[(OBJECT, "x"), (PROBE, "two")]), &name);
        assert!(matches!(other, SecretState::Leftover(uid) if uid == "u"));
    }

    #[test]
    fn a_secret_without_data_is_not_an_object() {
        assert!(matches!(
            look(secret(&[("a", "x")]), &ObjectName::Keys(1)),
            SecretState::Same(None)
        ));
    }

    #[test]
    fn transient_errors_are_retryable_and_permanent_ones_are_fatal() {
        let error = |reason| key_storage(ApiError { act: "read it".to_owned(), reason });
        assert!(error(Reason::TooMany { retry_after: std::time::Duration::ZERO }).is_retryable());
        assert!(
            error(Reason::Conflict { message: String::new(), fields: Vec::new() }).is_retryable()
        );
        assert!(!error(Reason::NotFound).is_retryable());
        assert!(!error(Reason::Credentials { message: String::new() }).is_retryable());
    }
}
