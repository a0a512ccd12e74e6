//! Encodes and decodes the data of Secrets, and creates Secrets without overwriting them.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value, json};
use vaultyard_model::Secret;
use vaultyard_model::port::clock::Random;
use zeroize::{Zeroize, Zeroizing};

use crate::client::Api;
use crate::error::ApiError;
use crate::object::Apply;
use crate::reference::Reference;

/// The values of a Secret by key. They are zeroed on drop.
pub type Data = BTreeMap<String, Zeroizing<Vec<u8>>>;

/// A Secret to create.
pub(crate) struct New<'a> {
    pub(crate) labels: &'a BTreeMap<String, String>,
    /// The Secret's `type`, such as `Opaque` or `kubernetes.io/tls`.
    pub(crate) kind: &'a str,
    pub(crate) immutable: bool,
    pub(crate) data: &'a Data,
}

/// Moves the values out of a Secret. Skips invalid base64, which no API server returns.
pub(crate) fn take_data(secret: &mut Value) -> Data {
    let Value::Object(data) = secret["data"].take() else { return Data::new() };
    let decode = |(key, value)| {
        let Value::String(mut text) = value else { return None };
        let bytes = STANDARD.decode(text.as_bytes()).map(Zeroizing::new);
        text.zeroize();
        Some((key, bytes.ok()?))
    };
    data.into_iter().filter_map(decode).collect()
}

/// Encodes the values as a Secret's `data`.
pub(crate) fn encode(data: &Data) -> Map<String, Value> {
    data.iter()
        .map(|(key, value)| (key.clone(), STANDARD.encode(value.as_slice()).into()))
        .collect()
}

/// Returns a unique field manager name, so that an apply never replaces an earlier one's fields.
pub(crate) fn new_manager(random: &dyn Random) -> Result<String, String> {
    let mut bytes = [0; 8];
    random.fill(&mut bytes)?;
    Ok(format!("vaultyard-{:016x}", u64::from_be_bytes(bytes)))
}

impl Api {
    /// Returns the entry names of a Secret, or `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the Secret cannot be read.
    pub async fn secret_entries(
        &self,
        object: &Reference,
    ) -> Result<Option<BTreeSet<String>>, ApiError> {
        let secret = self.get(object).await?;
        Ok(secret.map(|mut secret| take_data(&mut secret).into_keys().collect()))
    }

    /// Returns the value of an entry of a Secret, or `None` if either does not exist.
    ///
    /// # Errors
    /// Fails if the Secret cannot be read.
    pub async fn secret_value(
        &self,
        object: &Reference,
        key: &str,
    ) -> Result<Option<Secret>, ApiError> {
        let secret = self.get(object).await?;
        Ok(secret.and_then(|mut secret| take_data(&mut secret).remove(key)).map(Secret::from))
    }

    /// Returns the PEM certificates in a Secret by entry name, without private keys, or `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the Secret cannot be read.
    pub async fn certificates(
        &self,
        object: &Reference,
    ) -> Result<Option<BTreeMap<String, String>>, ApiError> {
        let Some(mut secret) = self.get(object).await? else { return Ok(None) };
        let all = take_data(&mut secret).into_iter().filter(|(name, _)| name.ends_with(".crt"));
        let text = |(name, pem): (_, Zeroizing<Vec<u8>>)| {
            (name, String::from_utf8_lossy(&pem).into_owned())
        };
        Ok(Some(all.map(text).collect()))
    }

    /// Creates the Secret and returns it, or returns `None` if it already exists.
    ///
    /// Server-side apply is the only way to create an object that RBAC can restrict by name, but it also updates
    /// existing objects. Applying without force and as a new manager ensures that nothing in an immutable Secret is
    /// replaced. Callers first check whether a foreign Secret exists.
    pub(crate) async fn create_secret(
        &self,
        object: &Reference,
        new: &New<'_>,
        manager: &str,
    ) -> Result<Option<Value>, ApiError> {
        let kind = object.kind();
        let mut body = json!({
            "apiVersion": kind.api_version,
            "kind": kind.kind,
            "metadata": {"name": object.name(), "labels": new.labels},
            "type": new.kind,
            "data": encode(new.data),
        });
        if new.immutable {
            body["immutable"] = true.into();
        }
        let apply = Apply { manager, force: false, dry_run: false };
        match self.apply_patch(object, &apply, &body).await {
            Ok(answer) => Ok(answer.created.then_some(answer.body)),
            // The apply may have failed because the Secret exists, or because it is invalid. Only the latter is an
            // error.
            Err(error) if error.again_after().is_none() => match self.get(object).await {
                Ok(Some(_)) => Ok(None),
                Ok(None) | Err(_) => Err(error),
            },
            Err(error) => Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;

    #[test]
    fn values_round_trip() {
        let data = Data::from([("a".to_owned(), Zeroizing::new(vec![0, 255, 7]))]);
        let mut secret = json!({"data": encode(&data)});
        assert!(take_data(&mut secret) == data);
        assert!(secret["data"].is_null());
        assert!(take_data(&mut json!({"kind": "Secret"})).is_empty());
    }

    #[test]
    fn managers_are_never_the_same() {
        let random = SeededRandom::new(1);
        assert_ne!(new_manager(&random).unwrap(), new_manager(&random).unwrap());
    }
}
