//! Records when each server was last unsealed, and with which keys. This is the best evidence that the keys work.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_model::ServerName;

use crate::record::{self, FORMAT, Generation};
use vaultyard_durable::{self as durable, PRIVATE};

/// One successful unseal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Unsealing {
    /// The generation of the keys.
    pub generation: Generation,
    /// The rekey of the keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rekey: Option<u32>,
    /// When the server was unsealed.
    pub at: Timestamp,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Document {
    format: u32,
    servers: BTreeMap<String, Unsealing>,
}

/// The file that records each server's last unseal. It holds no secrets. Writes from clones are serialised.
#[derive(Debug, Clone)]
pub struct UnsealLog {
    path: PathBuf,
    writing: Arc<Mutex<()>>,
}

impl UnsealLog {
    /// Uses the file at `path`, whose directory must exist.
    pub fn new(path: PathBuf) -> Self {
        Self { path, writing: Arc::default() }
    }

    /// Records an unseal, replacing the server's previous entry.
    ///
    /// # Errors
    /// Fails if the log file cannot be written.
    pub fn keep(&self, unsealing: Unsealing, server: &ServerName) -> io::Result<()> {
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        let mut servers = self.unsealings();
        servers.insert(server.to_string(), unsealing);
        durable::replace(
            &self.path,
            &record::write(&Document { format: FORMAT, servers })?,
            PRIVATE,
        )
    }

    /// Returns each server's last unseal, by name. An unreadable file counts as empty, because the log is only
    /// supporting evidence.
    pub fn unsealings(&self) -> BTreeMap<String, Unsealing> {
        let bytes = durable::read_in_existing_dir(&self.path).ok().flatten();
        let document = bytes.and_then(|bytes| record::read::<Document>(&bytes).ok());
        document.map(|document| document.servers).unwrap_or_default()
    }

    /// Returns whether every server was unsealed after `since` with the keys of this rekey.
    pub fn all_since(&self, since: Timestamp, rekey: Option<u32>) -> bool {
        self.unsealings().values().all(|last| last.at > since && last.rekey == rekey)
    }

    /// Returns the most recent unseal with keys of `generation`, and the server's name.
    pub fn last_of(&self, generation: &Generation) -> Option<(String, Unsealing)> {
        let of_this =
            self.unsealings().into_iter().filter(|(_, last)| last.generation == *generation);
        of_this.max_by_key(|(_, last)| last.at)
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::ClusterName;
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;
    use crate::record::IntentId;

    #[test]
    fn the_last_unseal_of_each_server_is_recorded() {
        let folder = tempfile::tempdir().unwrap();
        let log = UnsealLog::new(folder.path().join("last-unsealed.json"));
        let random = SeededRandom::new(1);
        let generation = |attempt| {
            let intent = IntentId::random(&random).unwrap();
            Generation { attempt, intent }
        };
        let (old, new) = (generation(1), generation(2));
        assert_eq!(log.last_of(&new), None);
        let cluster = ClusterName::new("vault").unwrap();
        for (ordinal, second, generation) in [(0, 5, &new), (2, 9, &new), (1, 12, &old)] {
            let at = Timestamp::from_second(second).unwrap();
            let unsealing = Unsealing { generation: generation.clone(), rekey: None, at };
            log.keep(unsealing, &cluster.server(ordinal)).unwrap();
        }
        let at = Timestamp::from_second(9).unwrap();
        let last = Unsealing { generation: new.clone(), rekey: None, at };
        assert_eq!(log.last_of(&new), Some(("vault-2".to_owned(), last)));
        assert_eq!(log.unsealings().len(), 3);
    }
}
