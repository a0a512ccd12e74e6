//! Executes the steps planned by `vaultyard_plan::plugins`.

use tracing::info;
use vaultyard_model::cluster::{Plugin, PluginKind, Registered};
use vaultyard_model::mount::Mount;
use vaultyard_model::port::server::CallError;
use vaultyard_plan::plugins::{Delivery, Seen, Step, TRIAL};
use vaultyard_vault::{Authorised, Unseen};

use super::pause::Pauses;
use crate::faults;

/// An error that leaves the state of the plugins unknown.
#[derive(Debug, thiserror::Error)]
pub enum PluginError {
    /// A request to the leader failed.
    #[error("cannot reconcile plugins: the leader {0}")]
    Call(CallError),
    /// A namespace is sealed or locked.
    #[error("cannot reconcile plugins: {0}")]
    Mounts(Unseen),
    /// Another client is changing the same mounts.
    #[error(
        "mounts keep diverging from their declared plugins; run `vaultyard plugins` to see what they run"
    )]
    Undone,
}

impl From<CallError> for PluginError {
    fn from(error: CallError) -> Self {
        Self::Call(error)
    }
}

/// A plugin failure.
pub(super) struct Refusal {
    pub(super) file: String,
    pub(super) why: String,
    /// Whether it failed at a mount that clients use.
    pub(super) at_mount: bool,
}

/// Reads the leader's catalog and mounts.
///
/// # Errors
/// Fails if a request to the leader fails, or a namespace is sealed or locked.
pub async fn observe(leader: Authorised<'_>) -> Result<Seen, PluginError> {
    let mounts = leader.every_mount().await.map_err(PluginError::Mounts)?;
    Ok(Seen { registered: leader.plugins().await?, mounts })
}

/// Runs one step. After an error, the caller observes and plans again.
pub(super) async fn execute(
    leader: Authorised<'_>,
    step: &Step<'_>,
    pauses: Pauses<'_>,
) -> Result<Option<Refusal>, PluginError> {
    match step {
        Step::Deliver(delivery) => return deliver(leader, delivery, pauses).await,
        Step::EndTrial(entry) => end_trial(leader, entry).await?,
        Step::Remove(entry) => {
            leader.deregister(entry).await?;
            info!("removed the plugin {entry} from the catalog: it is no longer declared or used");
        }
    }
    Ok(None)
}

async fn deliver(
    leader: Authorised<'_>,
    delivery: &Delivery<'_>,
    mut pauses: Pauses<'_>,
) -> Result<Option<Refusal>, PluginError> {
    let Delivery { plugin, register, mounts, former } = delivery;
    let refusal = |what: String, error: CallError, at_mount| {
        // Server errors can span several lines.
        let error = error.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
        let why = format!("the plugin {plugin} {what}: the server {error:.300}");
        Ok(Some(Refusal { file: plugin.file(), why, at_mount }))
    };
    if *register {
        if let Some(error) = trial(leader, plugin).await? {
            return refusal("does not start, and no mount was changed".to_owned(), error, false);
        }
        step("register", leader.register(plugin.name.as_str(), plugin)).await?;
    }
    for (number, mount) in mounts.iter().enumerate() {
        let Err(error) = pauses.during(switch(leader, mount, &plugin.tag())).await else {
            continue;
        };
        // If the server failed rather than the plugin, this fails too.
        pauses.during(roll_back(leader, delivery, &mounts[..=number])).await?;
        let outcome = match delivery.rollback_path(mount) {
            Some(_) => "and was rolled back",
            None => "which has no earlier version to roll back to",
        };
        return refusal(format!("fails at {mount}, {outcome}"), error, true);
    }
    drop(pauses);
    for entry in former {
        leader.deregister(entry).await?;
    }
    info!(mounts = mounts.len(), "the plugin {plugin} is rolled out");
    Ok(None)
}

async fn switch(leader: Authorised<'_>, mount: &Mount, version: &str) -> Result<(), CallError> {
    step("tune", leader.tune(mount, version)).await?;
    step("reload", leader.reload(mount)).await
}

async fn step<T>(name: &str, call: impl Future<Output = T>) -> T {
    faults::around(&*faults::hook(), "plugins", name, call).await
}

async fn roll_back(
    leader: Authorised<'_>,
    delivery: &Delivery<'_>,
    changed: &[&Mount],
) -> Result<(), PluginError> {
    for mount in changed.iter().rev() {
        if let Some(version) = delivery.rollback_path(mount) {
            switch(leader, mount, version).await?;
        }
    }
    // New mounts get the highest version in the catalog.
    let entry = delivery.plugin.registered();
    let is_used = observe(leader).await?.using(&entry).next().is_some();
    if !is_used {
        leader.deregister(&entry).await?;
    }
    Ok(())
}

/// Test-mounts a plugin and returns any error. A reload would stop the old binary before it tried the new one.
async fn trial(leader: Authorised<'_>, plugin: &Plugin) -> Result<Option<CallError>, CallError> {
    let entry = Registered { name: TRIAL.to_owned(), ..plugin.registered() };
    let mut tried = leader.register(TRIAL, plugin).await;
    if tried.is_ok() && plugin.kind != PluginKind::Database {
        tried = step("trial", leader.mount_plugin(&entry)).await;
    }
    end_trial(leader, &entry).await?;
    Ok(tried.err())
}

/// Removes the test mount, then its catalog entry: a leftover entry reveals an interrupted test.
async fn end_trial(leader: Authorised<'_>, entry: &Registered) -> Result<(), CallError> {
    leader.unmount_plugin(entry).await?;
    leader.deregister(entry).await
}
