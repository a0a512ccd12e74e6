//! Reads `spec.settingsSecrets` in a server pod.

use std::collections::BTreeMap;

use async_trait::async_trait;
use tracing::warn;
use vaultyard_model::cluster::SecretSource;
use vaultyard_runtime::reconcilers::drift::SecretReader;
use vaultyard_settings::Secrets;
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::{Api, Reference};

use crate::pod;

/// The Secrets that the accepted document names. Its files are on the user's machine, and are never read in a pod.
pub(crate) struct PodSecrets(pub(crate) Api);

#[async_trait]
impl SecretReader for PodSecrets {
    async fn secrets(&self) -> Secrets {
        let mut all = BTreeMap::new();
        let Ok(document) = pod::document().inspect_err(|it| warn!("{}", it.message())) else {
            return Secrets(all);
        };
        for (secret, source) in document.cluster.settings.secrets {
            let SecretSource::Kubernetes { name, key } = source else { continue };
            let object = Reference::within(SECRET, document.cluster.namespace.as_str(), &name);
            match self.0.secret_value(&object, &key).await {
                Ok(Some(value)) => drop(all.insert(secret, value)),
                Ok(None) => warn!(
                    "cannot read the secret {secret}: {object} is missing, or has no entry {key}"
                ),
                Err(error) => warn!("cannot read the secret {secret}: {error}"),
            }
        }
        Secrets(all)
    }
}
