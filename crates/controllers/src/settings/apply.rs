//! Validates, authorises and applies a `VaultSettings` object.

use std::sync::Arc;

use async_trait::async_trait;
use serde_json::Value;
use tokio::sync::watch;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::reconciler::Report;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::reconcilers::drift::{SecretReader, as_administrator};
use vaultyard_runtime::settings::ServerApi;
use vaultyard_runtime::system::SystemClock;
use vaultyard_settings::{
    Action, Change, Diagnostics, Options, Outcome, Secrets, Settings, SettingsError, document,
};
use vaultyard_target_kubernetes::{Api, ApiError, Reference};
use vaultyard_vault::Client;

use super::{Applier, Attempt, PodSecrets};
use crate::leader_access::LeaderAccess;
use crate::protection::{self, Allowed};

/// The field manager of the status.
const MANAGER: &str = "vaultyard-unsealer";

/// Applies the object through this pod's server.
pub(crate) struct PodApplier {
    pub(crate) api: Api,
    pub(crate) object: Reference,
    pub(crate) leader_access: Arc<LeaderAccess>,
    /// A client for this pod's server, with the administrator certificate.
    pub(crate) administrator: Arc<Client>,
    /// The report of the reconciler that sets up the logins.
    pub(crate) access: watch::Receiver<Report>,
}

#[async_trait]
impl Applier for PodApplier {
    fn is_mine(&self) -> bool {
        self.leader_access.leads() && self.access.borrow().lacks().is_none()
    }

    async fn apply(&self, object: &Value, cluster: &Value) -> Attempt {
        let settings = match compile(self.object.name(), object) {
            Ok(settings) => settings,
            Err(errors) => return Attempt::Invalid(errors.to_string()),
        };
        let allowed = protection::mounted().map(|it| Allowed::new(it, cluster, SystemClock.now()));
        let is_protected = allowed.as_ref().is_ok_and(|it| it.by_hand().is_err());
        if let Err(refusal) = allowed.and_then(|allowed| allowed.settings(&settings)) {
            return Attempt::NotApproved(refusal.message().to_owned());
        }
        let secrets = PodSecrets(self.api.clone()).secrets().await;
        let written = as_administrator(self.administrator.clone(), |admin| {
            write(admin, &settings, &secrets, is_protected)
        });
        written.await.unwrap_or_else(|failure| Attempt::Failed(failure.message().to_owned()))
    }

    async fn write_status(&self, status: &Value) -> Result<(), ApiError> {
        self.api.patch_status(&self.object, MANAGER, status).await.map(drop)
    }
}

fn compile(name: &str, object: &Value) -> Result<Settings, Diagnostics> {
    let settings = document::from_object(name, object)?.settings;
    vaultyard_settings::check(&settings)?;
    Ok(settings)
}

async fn write(
    admin: ServerApi,
    settings: &Settings,
    secrets: &Secrets,
    is_protected: bool,
) -> Result<Attempt, Failure> {
    let plan = match vaultyard_settings::plan(&admin, settings, secrets, Options::default()).await {
        Err(SettingsError::Invalid(errors)) => return Ok(Attempt::Invalid(errors.to_string())),
        plan => plan.map_err(failed)?,
    };
    // The approved plan is too large for an annotation, so only `deliver` can compare these changes with it.
    let needs_plan = |it: &&Change| {
        !it.drift || it.action == Action::Delete || it.irreversible.is_some() || it.note.is_some()
    };
    if let Some(Change { path, .. }) =
        plan.summary.changes.iter().find(needs_plan).filter(|_| is_protected)
    {
        return Ok(Attempt::NotApproved(format!(
            "cannot change {path}: in a protected environment, `vaultyard deliver` does that within the approved plan"
        )));
    }
    let outcome = vaultyard_settings::apply(&admin, plan, secrets, SystemClock.now()).await;
    let Outcome { changed, warnings } = outcome.map_err(failed)?;
    let lines: Vec<_> = [format!("items changed: {changed}")].into_iter().chain(warnings).collect();
    Ok(Attempt::Applied(lines.join("; ")))
}
