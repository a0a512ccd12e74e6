//! Tests the Azure backends against Azurite and against fakes.

#![allow(clippy::unwrap_used)] // Tests may panic on unexpected results.

#[path = "cloud/azurite.rs"]
mod azurite;
#[path = "cloud/blob_responses.rs"]
mod blob_responses;
#[path = "cloud/credentials.rs"]
mod credentials;
#[path = "cloud/dns.rs"]
mod dns;
#[path = "cloud/key_vault.rs"]
mod key_vault;

use vaultyard_azure::{Account, AzureBlob, NoAccount};
use vaultyard_emulators::azure_identity::FakeIdentity;
use vaultyard_emulators::azurite::ACCOUNT;
use vaultyard_model::cluster::{AzureAccount, AzureContainer, Prefix, Web};
use vaultyard_model::port::key_storage::KeyStorageError;

/// Returns the workload identity of the fake, with some variables replaced.
fn account(identity: &FakeIdentity, changes: &[(&str, &str)]) -> Result<Account, NoAccount> {
    let mut all = identity.environment();
    all.extend(changes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    Account::from_variables(|name| all.get(name).cloned())
}

fn store(identity: Account, url: &str, container: &str, prefix: &str) -> AzureBlob {
    let (account, url) = (AzureAccount::new(ACCOUNT).unwrap(), Web::new(url).unwrap());
    let (container, prefix) =
        (AzureContainer::new(container).unwrap(), Prefix::new(prefix).unwrap());
    AzureBlob::new(identity, &account, Some(&url), container, prefix).unwrap()
}

/// Asserts that the result is a permanent error with these words, and returns its text.
#[track_caller]
fn fatal<T>(result: Result<T, KeyStorageError>, words: &[&str]) -> String {
    let error = result.err();
    let Some(KeyStorageError::Fatal(text)) = error else { panic!("{error:?}") };
    assert!(words.iter().all(|word| text.contains(word)), "{words:?}: {text}");
    text
}
