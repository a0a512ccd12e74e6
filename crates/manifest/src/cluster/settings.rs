//! Converts `spec.settings`, `spec.settingsOverlay` and `spec.settingsSecrets` to the model.

use vaultyard_model::cluster::{SecretSource, SettingsSpec};

use super::{optional, values};
use crate::document::{self, Spec};
use crate::scalar::Misread;

pub(super) fn settings(spec: &Spec) -> Result<SettingsSpec, Misread> {
    let secrets = spec.settings_secrets.iter().map(|(name, it)| Ok((name.clone(), source(it)?)));
    Ok(SettingsSpec {
        files: values(&spec.settings)?.into_iter().map(|file| file.0).collect(),
        overlay: optional(&spec.settings_overlay)?.map(|file| file.0),
        secrets: secrets.collect::<Result<_, Misread>>()?,
    })
}

/// Converts a source. Validation has ensured that exactly one field is set.
pub(super) fn source(source: &document::SecretSource) -> Result<SecretSource, Misread> {
    Ok(match &source.secret_key_ref {
        Some(entry) => SecretSource::Kubernetes {
            name: entry.name.value()?.to_string(),
            key: entry.key.value()?.to_string(),
        },
        None => SecretSource::File(optional(&source.file)?.unwrap_or_default()),
    })
}
