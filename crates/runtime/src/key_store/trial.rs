//! Preflight checks of the services that a document uses for keys and snapshots. A probe object is created, read and
//! deleted in each store, and a throwaway key is encrypted and decrypted.

use std::time::Duration;

use vaultyard_keys::probe;
use vaultyard_model::cluster::{Encryption, Keys, Store};
use vaultyard_model::port::key_storage::KeyStorageError;

use super::{elsewhere, for_snapshots, not_beside};
use crate::failure::Failure;
use crate::system::SystemRandom;

/// The timeout for each service.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The service is built into the target and needs no check.
    Own,
    /// The service works.
    Works,
    /// The check was skipped for this reason.
    NotTried(String),
    /// The check failed with this error.
    Fails(String),
}

/// The results of all checks.
pub struct Trial {
    /// The result of the key store check.
    pub store: Outcome,
    /// The result of the key encryption check.
    pub encryption: Outcome,
    /// The result of the snapshot store check.
    pub snapshots: Outcome,
}

/// Runs all checks with the current user's credentials.
pub async fn run(keys: &Keys, snapshots: &Store) -> Trial {
    let store = async {
        match elsewhere(&keys.store) {
            Ok(None) => Outcome::Own,
            Ok(Some(store)) => within(probe::store(&*store, &SystemRandom)).await,
            Err(failure) => not_opened(&failure),
        }
    };
    let encryption = async {
        let absent = |path: &std::path::Path| !path.exists();
        let mut files = keys.encryptions().flat_map(Encryption::files);
        if let Some(file) = files.find(|file| absent(file.path)) {
            return Outcome::NotTried(format!("{} does not exist here", file.path.display()));
        }
        match not_beside(&keys.encryption) {
            Ok(None) => Outcome::Own,
            Ok(Some(encryption)) => within(probe::encryption(&*encryption, &SystemRandom)).await,
            Err(failure) => not_opened(&failure),
        }
    };
    let snapshots = async {
        match for_snapshots(snapshots) {
            None => Outcome::Own,
            Some(store) => within(vaultyard_snapshots::probe::store(&*store, &SystemRandom)).await,
        }
    };
    let (store, encryption, snapshots) = tokio::join!(store, encryption, snapshots);
    Trial { store, encryption, snapshots }
}

fn not_opened(failure: &Failure) -> Outcome {
    Outcome::Fails(failure.message().to_owned())
}

async fn within(trial: impl Future<Output = Result<(), KeyStorageError>>) -> Outcome {
    match tokio::time::timeout(TIMEOUT, trial).await {
        Ok(Ok(())) => Outcome::Works,
        Ok(Err(error)) => Outcome::Fails(error.to_string()),
        Err(_) => Outcome::Fails(format!("no response within {TIMEOUT:?}")),
    }
}

impl Trial {
    /// Returns labelled lines for display. `works` is the text for a success.
    pub fn lines(
        &self,
        keys: &Keys,
        snapshots: &Store,
        works: &str,
    ) -> Vec<(&'static str, String)> {
        let line = |what: &str, outcome: &Outcome| match outcome {
            Outcome::Own => what.to_owned(),
            Outcome::Works => format!("{what}: {works}"),
            Outcome::NotTried(why) => format!("{what}: not tested because {why}"),
            Outcome::Fails(why) => format!("{what}: {why}"),
        };
        let mut lines = vec![
            ("keys", line(&format!("stored in {}", keys.store), &self.store)),
            ("", line(&format!("encrypted with {}", keys.encryption), &self.encryption)),
        ];
        if self.snapshots != Outcome::Own {
            lines.push(("snapshots", line(&format!("stored in {snapshots}"), &self.snapshots)));
        }
        lines
    }

    /// Describes the first check that failed or could not run.
    pub fn in_the_way(&self, keys: &Keys, snapshots: &Store) -> Option<String> {
        let failure = |what: String, outcome: &Outcome| match outcome {
            Outcome::Fails(why) | Outcome::NotTried(why) => Some(format!("{what}: {why}")),
            Outcome::Own | Outcome::Works => None,
        };
        let store = failure(format!("cannot store the keys in {}", keys.store), &self.store);
        let encryption = || {
            failure(format!("cannot encrypt the keys with {}", keys.encryption), &self.encryption)
        };
        let snapshots =
            || failure(format!("cannot store snapshots in {snapshots}"), &self.snapshots);
        store.or_else(encryption).or_else(snapshots)
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::cluster::Encryption;

    use super::*;

    fn keys(encryption: Encryption) -> Keys {
        let store = Store::Directory { path: None };
        let former_encryption = None;
        Keys { shares: 5, threshold: 3, encryption, former_encryption, store, files_secret: None }
    }

    #[tokio::test]
    async fn stores_that_the_target_manages_are_not_tested() {
        let (keys, snapshots) = (keys(Encryption::Local), Store::Directory { path: None });
        let trial = run(&keys, &snapshots).await;
        assert_eq!((&trial.store, &trial.encryption), (&Outcome::Own, &Outcome::Own));
        assert_eq!(trial.in_the_way(&keys, &snapshots), None);
        let lines = trial.lines(&keys, &snapshots, "works");
        assert_eq!(lines.len(), 2);
        assert_eq!(lines[1].1, "encrypted with a key of its own beside the data");
    }

    #[tokio::test]
    async fn a_missing_file_is_reported() {
        let keys = keys(Encryption::Age {
            recipients: Vec::new(),
            identity_file: "/nowhere/identity".into(),
        });
        let snapshots = Store::Directory { path: None };
        let trial = run(&keys, &snapshots).await;
        let why = "/nowhere/identity does not exist here";
        assert_eq!(trial.encryption, Outcome::NotTried(why.to_owned()));
        let lines = trial.lines(&keys, &snapshots, "works");
        assert_eq!(lines[1].1, format!("encrypted with age: not tested because {why}"));
        assert!(trial.in_the_way(&keys, &snapshots).unwrap().ends_with(why));
    }
}
