//! Settings operations, which are the same on both targets once the administrator is logged in.

use std::sync::Arc;

use async_trait::async_trait;
use vaultyard_model::cluster::SecretSource;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::{Cluster, Secret};
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::settings::{ServerApi, file_secret};
use vaultyard_runtime::system::SystemClock;
use vaultyard_settings::access::Directory;
use vaultyard_settings::{Inventory, Options, Outcome, Plan, Secrets, Settings, SettingsError};
use vaultyard_vault::{Client, Login};

use crate::{Guarded, Result};

/// The operations on a cluster's settings.
#[async_trait(?Send)]
pub trait SettingsAdmin {
    /// Reads the secrets that the settings refer to, from where the document of `cluster` allows.
    async fn settings_secrets(&self, cluster: &Cluster, settings: &Settings) -> Result<Secrets>;

    /// Returns what applying the settings would change.
    async fn plan_settings(
        &self,
        settings: &Settings,
        secrets: &Secrets,
        options: Options,
    ) -> Result<Plan>;

    /// Applies a plan of [`plan_settings`](Self::plan_settings).
    async fn apply_settings(
        &self,
        plan: Plan,
        secrets: &Secrets,
        progress: &Progress,
    ) -> Result<Outcome>;

    /// Returns all settings that the cluster has.
    async fn read_settings(&self) -> Result<Inventory>;

    /// Reads the policies and all principals of the cluster.
    async fn read_access(&self) -> Result<Directory>;
}

/// A target's access to its servers and Secrets, from which [`SettingsAdmin`] follows.
pub(crate) trait SettingsAccess: Guarded {
    /// Runs `work` as the administrator through a proxy, which follows a change of leader.
    async fn with_api<T>(
        &self,
        work: impl AsyncFnOnce(&ServerApi) -> Result<T, SettingsError>,
    ) -> Result<T>;

    /// Reads an entry of a Kubernetes Secret.
    async fn secret(&self, _: &Cluster, _name: &str, _key: &str) -> Result<Option<Secret>> {
        Ok(None)
    }
}

#[async_trait(?Send)]
impl<T: SettingsAccess> SettingsAdmin for T {
    async fn settings_secrets(&self, cluster: &Cluster, settings: &Settings) -> Result<Secrets> {
        secrets(cluster, settings, async |name, key| self.secret(cluster, name, key).await)
            .await
            .map_err(|it| it.caused_by_change(false))
    }

    async fn plan_settings(
        &self,
        settings: &Settings,
        secrets: &Secrets,
        options: Options,
    ) -> Result<Plan> {
        self.with_api(async |api| vaultyard_settings::plan(api, settings, secrets, options).await)
            .await
    }

    async fn apply_settings(
        &self,
        plan: Plan,
        secrets: &Secrets,
        progress: &Progress,
    ) -> Result<Outcome> {
        self.admit(Operation::ApplySettings).await?;
        self.with_api(async |api| apply(api, plan, secrets, progress).await).await
    }

    async fn read_settings(&self) -> Result<Inventory> {
        self.with_api(async |api| vaultyard_settings::inventory(api).await).await
    }

    async fn read_access(&self) -> Result<Directory> {
        self.with_api(async |api| Directory::read(api).await).await
    }
}

/// Runs `work` through this client, and revokes the login afterwards.
pub(crate) async fn with_login<T>(
    client: &Client,
    login: Login,
    work: impl AsyncFnOnce(&ServerApi) -> Result<T, SettingsError>,
) -> Result<T> {
    let api = ServerApi::new(Arc::new(client.duplicate()), login.token.duplicate());
    client.with_token(&login.token).revoke_after(work(&api)).await.map_err(|error| match error {
        SettingsError::Invalid(errors) => bad_input(errors),
        SettingsError::Incomplete(error) => failed(error)
            .caused_by_change(true)
            .hint("correct these items and try again; any others were applied"),
        SettingsError::Locked | SettingsError::Stale(_) => Failure::text(Kind::Refused, error),
        SettingsError::Contradicted(_) => Failure::text(Kind::Failed, error).caused_by_change(true),
        // The message already includes its cause.
        error => Failure::text(Kind::Failed, error),
    })
}

async fn apply(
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
async fn secrets(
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
