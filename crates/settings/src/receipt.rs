//! Receipts: what was written to an item, and what the server returned right afterwards.
//!
//! Having a receipt is what makes an item ours. Its JSON is stored in clusters, so changes must be additive.

mod store;

use std::collections::{BTreeMap, BTreeSet};

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::class::Class;
use crate::compare::same;
use crate::lint::secrets::{is_literal_secret, is_secret_field};
use crate::mounts::flatten;
use crate::reference::has_secret;
use crate::{Address, Fields, Item, Kind};

pub(crate) use store::{MOUNT, Store};

/// Fields that change without a change of settings.
const VOLATILE: [&str; 5] = ["id", "name", "version", "cas", "expiration"];

/// The record of one item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Receipt {
    /// The item as it was declared.
    pub(crate) item: Item,
    /// Whether the write is pending, and so may or may not have been executed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) pending: bool,
    /// The accessor of the item's mount. A mount that was created again has another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) mount: Option<String>,
    /// The keyed hash of each sent value that had references.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) sent: BTreeMap<String, String>,
    /// The fields that the server returned; `None` if the path cannot be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) observed: Option<Fields>,
    /// The keyed hash of each returned value that is sensitive.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) concealed: BTreeMap<String, String>,
    /// The fields whose write had no effect.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) ignored: BTreeSet<String>,
}

impl Receipt {
    /// Creates the receipt that claims an item before it is written.
    pub(crate) fn pending(item: &Item, mount: Option<&str>) -> Self {
        Self {
            item: Item::new(item.address.clone(), item.kind, item.fields.clone()),
            pending: true,
            mount: mount.map(str::to_owned),
            sent: BTreeMap::new(),
            observed: None,
            concealed: BTreeMap::new(),
            ignored: BTreeSet::new(),
        }
    }

    /// Records the fields of a response that are settings: those that are declared or in `schema`.
    pub(crate) fn observe(&mut self, live: &Fields, schema: &Fields, class: Class, key: &Key) {
        let item = &self.item;
        let declared = flatten(item.kind, &item.fields);
        let is_setting = |name: &str| {
            // Logins and other tools add members, unless the document lists them.
            let is_shared = item.kind == Kind::Group && name.starts_with("member_");
            let is_volatile = VOLATILE.contains(&name) || is_shared || class == Class::Data;
            declared.contains_key(name) || (schema.contains_key(name) && !is_volatile)
        };
        let observed = self.observed.insert(Fields::new());
        for (name, value) in live.iter().filter(|(name, _)| is_setting(name)) {
            if is_sensitive(item, class, name, value) {
                self.concealed.insert(name.clone(), key.hash(&item.address, name, value));
            } else {
                observed.insert(name.clone(), value.clone());
            }
        }
    }

    /// Returns the fields that have changed in the server since the receipt was written. Fields that the receipt does
    /// not have are ignored, because an upgrade of the server can add some.
    pub(crate) fn drifted(&self, live: &Fields, key: &Key) -> BTreeSet<String> {
        let now = |name: &str| live.get(name).unwrap_or(&Value::Null);
        let plain = self.observed.iter().flatten().filter(|(name, then)| !same(then, now(name)));
        let hash = |name: &str| key.hash(&self.item.address, name, now(name));
        let concealed = self.concealed.iter().filter(|(name, then)| **then != hash(name));
        plain.map(|(name, _)| name).chain(concealed.map(|(name, _)| name)).cloned().collect()
    }
}

/// Returns whether a returned value is sensitive, and must not be stored or displayed.
pub(crate) fn is_sensitive(item: &Item, class: Class, field: &str, value: &Value) -> bool {
    class == Class::Data
        || item.fields.get(field).is_some_and(has_secret)
        || is_secret_field(field)
        || is_literal_secret(field, value)
}

/// A cluster's key for hashing sensitive values.
pub(crate) struct Key(hmac::Key);

impl Key {
    pub(crate) fn new(bytes: &[u8]) -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, bytes))
    }

    /// Returns the hash of a value. It includes the location, so that it does not reveal equal secrets.
    pub(crate) fn hash(&self, address: &Address, field: &str, value: &Value) -> String {
        let mut value = value.clone();
        value.sort_all_objects();
        let message = format!("{address}\0{field}\0{value}");
        STANDARD_NO_PAD.encode(hmac::sign(&self.0, message.as_bytes()))
    }
}
