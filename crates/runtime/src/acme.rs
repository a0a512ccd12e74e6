//! Builds the ACME client that the document configures for public certificates.

use async_trait::async_trait;
use vaultyard_certificates::acme::{Acme, Client};
use vaultyard_keys::encryption::read_private;
use vaultyard_model::Secret;
use vaultyard_model::cluster;
use vaultyard_model::port::challenge::{ChallengeError, Challenges, Proof};

use crate::failure::{Failure, bad_input};
use crate::files;

/// A persistent DNS challenge record that the user maintains.
pub struct PersistentChallenge;

#[async_trait]
impl Challenges for PersistentChallenge {
    async fn present(&self, _: &[Proof]) -> Result<(), ChallengeError> {
        Ok(())
    }

    async fn withdraw(&self, _: &[Proof]) -> Result<(), ChallengeError> {
        Ok(())
    }
}

/// Returns a client for the configured ACME server and account.
pub fn authority(acme: &cluster::Acme) -> Result<Acme, Failure> {
    let external_account = match &acme.external_account {
        Some(account) => {
            let key = read_private(&account.key_file).map_err(bad_input)?;
            Some((account.key_id.clone(), Secret::new(key.to_vec())))
        }
        None => None,
    };
    let authorities = match &acme.authority_file {
        Some(path) => Some(files::read(path)?.bundle().map_err(bad_input)?.into_bytes()),
        None => None,
    };
    let client = Client {
        email: acme.email.clone(),
        profile: acme.profile.clone(),
        preferred_chain: acme.preferred_chain.clone(),
        key_type: acme.key_type,
        external_account,
        authorities,
    };
    Acme::new(acme.directory.as_str(), client).map_err(bad_input)
}
