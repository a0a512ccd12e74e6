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
use crate::compare::{same, satisfies, twin};
use crate::lint::secrets::{is_literal_secret, is_secret_field};
use crate::mounts::flatten;
use crate::reference::{has_secret, resolve};
use crate::{Address, Fields, Item, Kind};

pub(crate) use store::{MOUNT, Store, random};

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
    /// Whether the item existed before Vaultyard managed it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) adopted: bool,
    /// The value that each field had before it was declared, unless that is sensitive. A rollback restores it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) original: Fields,
    /// The address that the item was last moved from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) moved_from: Option<Address>,
    /// The address in the hashes, if the item has moved since they were computed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) hashed_as: Option<Address>,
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
            adopted: false,
            original: Fields::new(),
            moved_from: None,
            hashed_as: None,
        }
    }

    pub(crate) fn hash(&self, key: &Key, field: &str, value: &Value) -> String {
        key.hash(self.hashed_as.as_ref().unwrap_or(&self.item.address), field, value)
    }

    /// Records the present values of the fields that `item` declares for the first time.
    pub(crate) fn remember(&mut self, item: &Item, class: Class, live: &Fields, former: &Fields) {
        for name in
            flatten(item.kind, &item.fields).into_keys().filter(|it| !former.contains_key(it))
        {
            let value = live.get(&name).or_else(|| live.get(&twin(&name)));
            let value = value.filter(|it| !is_sensitive(item, class, &name, it));
            self.original.extend(value.map(|it| (name, it.clone())));
        }
    }

    /// Records the fields of a response that are settings: those that are declared or in `schema`.
    pub(crate) fn observe(&mut self, live: &Fields, schema: &Fields, class: Class, key: &Key) {
        let item = &self.item;
        let declared = flatten(item.kind, &item.fields);
        let is_setting = |name: &str| {
            // Logins and other tools add members, unless the document lists them.
            let is_shared =
                item.kind == Kind::Group && name.starts_with("member_") || name == "canonical_id";
            let is_volatile = VOLATILE.contains(&name)
                || is_shared
                || matches!(class, Class::Data | Class::TransitKeyConfig);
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
    /// not have are ignored, because an upgrade of the server can add some. A rotated secret is not drift.
    pub(crate) fn drifted(&self, live: &Fields, key: &Key) -> BTreeSet<String> {
        let now = |name: &str| live.get(name).unwrap_or(&Value::Null);
        let plain = self.observed.iter().flatten().filter(|(name, then)| !same(then, now(name)));
        let has_changed = |(name, then): &(&String, &String)| {
            **then != self.hash(key, name, now(name))
                && self.item.fields.get(*name).is_some_and(|it| differs_openly(it, now(name)))
        };
        let concealed = self.concealed.iter().filter(has_changed);
        plain.map(|(name, _)| name).chain(concealed.map(|(name, _)| name)).cloned().collect()
    }
}

/// Returns whether a value lacks something that is declared, apart from the values of secrets.
fn differs_openly(declared: &Value, live: &Value) -> bool {
    match declared {
        Value::Object(fields) => fields.iter().any(|(name, it)| differs_openly(it, &live[name])),
        _ if has_secret(declared) => live.is_null(),
        _ => !resolve(declared, &mut |_| Err(())).is_ok_and(|it| satisfies(&it, live)),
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
