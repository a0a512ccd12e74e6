//! The values of the secrets that settings refer to.

use std::collections::{BTreeMap, BTreeSet};

use vaultyard_model::Secret;

use crate::Settings;
use crate::reference::{Reference, references};

/// Secrets by name.
#[derive(Default)]
pub struct Secrets(pub BTreeMap<String, Secret>);

impl Secrets {
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.expose_text()
    }

    /// Removes all secrets from a server's message, which may quote the request.
    pub(crate) fn redact(&self, message: &str) -> String {
        let secrets = self.0.values().filter_map(Secret::expose_text).filter(|it| !it.is_empty());
        secrets.fold(message.to_owned(), |message, secret| message.replace(secret, "(sensitive)"))
    }
}

impl Settings {
    /// Returns the names of the secrets that the settings refer to.
    pub fn secret_names(&self) -> BTreeSet<&str> {
        let values = self.items.iter().flat_map(|item| item.fields.values());
        let name = |reference| match reference {
            Reference::Secret(name) => Some(name),
            _ => None,
        };
        values.flat_map(references).filter_map(name).collect()
    }
}
