//! The record in a cluster's data of the shares that unseal it. It reveals a key store from before a rekey.

use std::collections::BTreeMap;

use aws_lc_rs::digest::{Context, SHA256};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use vaultyard_model::access::REKEY_FIELD;

use crate::envelope::Keys;

const INTENT: &str = "intent";
const DIGEST: &str = "sha256";

/// The fields of the record. It is empty until the first rekey.
#[derive(Debug, Default)]
pub struct RekeyMarker(pub(crate) BTreeMap<String, String>);

impl RekeyMarker {
    pub(crate) fn new(number: u32, keys: &Keys) -> Self {
        let fields = [
            (REKEY_FIELD, number.to_string()),
            (INTENT, keys.header.generation.intent.to_string()),
            (DIGEST, digest(keys)),
        ];
        Self(fields.map(|(name, value)| (name.to_owned(), value)).into())
    }

    /// Returns whether the data is known to need other shares. Imported data can have the record of its source, which
    /// says nothing about this store.
    pub fn excludes(&self, keys: &Keys) -> bool {
        self.0.get(INTENT) == Some(&keys.header.generation.intent.to_string())
            && self.0.get(DIGEST) != Some(&digest(keys))
    }

    /// Takes the fields that were just read, unless they say less about the same rekey.
    pub fn update(&mut self, fields: BTreeMap<String, String>) {
        if fields.contains_key(DIGEST) || fields.get(REKEY_FIELD) != self.0.get(REKEY_FIELD) {
            self.0 = fields;
        }
    }

    /// Completes a record that has only a number, as earlier versions wrote it, if these are the keys of that rekey.
    pub fn complete(&mut self, keys: &Keys) {
        if let Some(number) = keys.header.rekey
            && !self.0.contains_key(DIGEST)
            && self.0.get(REKEY_FIELD) == Some(&number.to_string())
        {
            *self = Self::new(number, keys);
        }
    }
}

/// The shares have 256 bits of entropy, so their hash reveals nothing.
fn digest(keys: &Keys) -> String {
    let mut hash = Context::new(&SHA256);
    keys.shares.iter().for_each(|share| hash.update(share.expose()));
    STANDARD.encode(hash.finish())
}
