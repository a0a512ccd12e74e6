//! Settings operations, which are the same on both targets once the administrator is logged in.

use std::sync::Arc;

use vaultyard_model::cluster::SecretSource;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::{Cluster, Secret};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::settings::{ServerApi, file_secret};
use vaultyard_runtime::system::SystemClock;
use vaultyard_settings::{Outcome, Plan, Secrets, Settings, SettingsError};
use vaultyard_vault::{Client, Login};

use crate::Result;

/// Runs `work` through this client, and revokes the login afterwards.
pub(crate) async fn with_login<T>(
    client: &Client,
    login: Login,
    work: impl AsyncFnOnce(&ServerApi) -> Result<T, SettingsError>,
) -> Result<T> {
    let api = ServerApi::new(Arc::new(client.duplicate()), login.token.duplicate());
    client.with_token(&login.token).revoke_after(work(&api)).await.map_err(|error| match error {
        SettingsError::Invalid(errors) => bad_input(errors),
        SettingsError::Incomplete(error) => {
            failed(error).hint("correct these items and try again; any others were applied")
        }
        SettingsError::Locked | SettingsError::Stale(_) => Failure::text(Kind::Refused, error),
        // The message already includes its cause.
        error => Failure::text(Kind::Failed, error),
    })
}

pub(crate) async fn apply(
    api: &ServerApi,
    plan: Plan,
    secrets: &Secrets,
    progress: &Progress,
) -> Result<Outcome, SettingsError> {
    progress.waiting("applying the settings");
    let outcome = vaultyard_settings::apply(api, plan, secrets, SystemClock.now()).await?;
    outcome.warnings.iter().for_each(|warning| progress.warn(format!("warning: {warning}")));
    match outcome.changed {
        0 => {}
        1 => progress.done("applied 1 change to the settings"),
        count => progress.done(format!("applied {count} changes to the settings")),
    }
    Ok(outcome)
}

/// Reads the secrets that the settings refer to. `kubernetes` reads an entry of a Secret.
pub(crate) async fn secrets(
    cluster: &Cluster,
    settings: &Settings,
    kubernetes: impl AsyncFn(&str, &str) -> Result<Option<Secret>>,
) -> Result<Secrets> {
    let (sources, names) = (&cluster.settings.secrets, settings.secret_names());
    let unknown: Vec<_> = names.iter().copied().filter(|it| !sources.contains_key(*it)).collect();
    if let Some(first) = unknown.first() {
        let what = format!(
            "cannot find the secrets {}: the cluster's document does not list them",
            unknown.join(", ")
        );
        let hint = format!(
            "add them to spec.settingsSecrets of the VaultCluster, as in `{first}: {{file: /absolute/path}}`, and run `vaultyard apply`"
        );
        return Err(Failure::text(Kind::BadInput, what).hint(hint));
    }
    let mut secrets = Secrets::default();
    for (secret, source) in sources.iter().filter(|(name, _)| names.contains(name.as_str())) {
        let value = match source {
            SecretSource::File(path) => file_secret(secret, path)?,
            SecretSource::Kubernetes { name, key } => {
                let value = kubernetes(name, key).await?.filter(|it| it.expose_text().is_some());
                let what = format!(
                    "cannot read the secret {secret}: the Secret {}/{name} does not exist, or has no text in {key:?}",
                    cluster.namespace
                );
                let hint = format!(
                    "create the namespace if necessary, then run `kubectl create secret generic {name} --namespace {} --from-file={key}=FILE`",
                    cluster.namespace
                );
                value.ok_or_else(|| Failure::text(Kind::BadInput, what).hint(hint))?
            }
        };
        secrets.0.insert(secret.clone(), value);
    }
    Ok(secrets)
}
