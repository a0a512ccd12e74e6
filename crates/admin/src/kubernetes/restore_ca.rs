//! Restores the private CA from its backup, or replaces a lost one in place.

use std::time::Duration;

use vaultyard_controllers::ca_backup::{self, CaEntries};
use vaultyard_controllers::certificates::REPLACE;
use vaultyard_controllers::rollout;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::{POD, SECRET};

use super::{ClusterHandle, Kubernetes, exec};
use crate::Result;

const ROOT: &str = "root.crt";
/// Marks the `VaultCluster` until the pods have restarted, so that the command can be repeated.
const RESTARTING: &str = "vaultyard.dev/restoring-ca";
const TIMEOUT: Duration = Duration::from_mins(10);

/// The CA to install.
pub struct CaRestorePlan {
    /// `None` if an interrupted command has installed it.
    entries: Option<CaEntries>,
    restarts: bool,
}

impl CaRestorePlan {
    /// Describes the consequences.
    pub fn warning(&self) -> String {
        let root = self
            .entries
            .as_ref()
            .and_then(|it| crate::certificates::read(str::from_utf8(it.get(ROOT)?).ok()?).ok());
        let action = root.map_or("creates a new CA".to_owned(), |it| {
            format!("restores the CA {} (serial {})", it.subject, it.serial)
        });
        let effect = match self.restarts {
            true => {
                "All servers and proxies restart, and requests fail meanwhile. Clients must then trust that CA."
            }
            false => "The servers and proxies trust it already, and keep running.",
        };
        format!("This {action}. {effect}")
    }
}

/// Returns the roots that the proxies get. The controller writes their Secret last.
async fn trusted(ClusterHandle { api, names }: &ClusterHandle) -> Result<Option<Vec<u8>>> {
    let secret = Reference::within(SECRET, names.namespace(), &names.proxy_certificate());
    Ok(api.secret_value(&secret, "ca.crt").await.map_err(failed)?.map(|it| it.expose().to_vec()))
}

async fn root(ClusterHandle { api, names }: &ClusterHandle) -> Result<Option<Vec<u8>>> {
    Ok(ca_backup::secret(api, names).entry(ROOT).await.map_err(failed)?.map(String::into_bytes))
}

pub(super) async fn plan(cluster: &ClusterHandle, new: bool) -> Result<CaRestorePlan> {
    let ClusterHandle { api, names } = cluster;
    if let Some(reason) = super::connect::silence(api, names).await {
        return Err(Failure::text(Kind::Refused, format!("cannot restore the CA: {reason}")));
    }
    let is_resumed = cluster.read().await?["metadata"]["annotations"][RESTARTING].is_string();
    if new {
        let is_lost = root(cluster).await?.is_none();
        if !is_lost && !is_resumed {
            return Err(Failure::text(Kind::Refused, "cannot replace the CA: it is not lost")
                .hint("run `vaultyard certificates rotate-ca`, which fails no request"));
        }
        return Ok(CaRestorePlan {
            entries: is_lost.then(|| [(REPLACE.to_owned(), b"true".to_vec().into())].into()),
            restarts: true,
        });
    }
    let content =
        exec::run(api, (names, &cluster.any_server().await?), &["ca-backup"], None).await?;
    let entries = ca_backup::decode(&content).ok_or_else(|| {
        Failure::text(Kind::Failed, "cannot restore the CA: the key store has no backup of it")
            .hint("if the CA is lost, restore its Secret from your own backup, or run `vaultyard certificates restore-ca --new`")
    })?;
    let restarts =
        is_resumed || entries.get(ROOT).map(|it| it.to_vec()) != trusted(cluster).await?;
    Ok(CaRestorePlan { entries: Some(entries), restarts })
}

pub(super) async fn run(
    kubernetes: &Kubernetes,
    plan: &CaRestorePlan,
    progress: &Progress,
) -> Result<()> {
    let cluster @ ClusterHandle { api, names } = kubernetes.cluster().await?;
    cluster.annotate(RESTARTING, plan.restarts.then_some("true")).await?;
    if let Some(entries) = &plan.entries {
        // The controller adds the instance ID, from the servers' Secret.
        let secret = ca_backup::secret(api, names);
        secret
            .write(secret.read().await.map_err(failed)?.as_ref(), entries)
            .await
            .map_err(failed)?;
    }
    until("the certificates controller has not issued the certificates", progress, async || {
        let root = root(cluster).await?;
        Ok(root.is_some() && root == trusted(cluster).await?)
    })
    .await?;
    progress.done("the CA is in place");
    if plan.restarts {
        restart(cluster, progress).await?;
    }
    cluster.annotate(RESTARTING, None).await
}

async fn restart(cluster: &ClusterHandle, progress: &Progress) -> Result<()> {
    let ClusterHandle { api, names } = cluster;
    let is_empty = cluster.status().await?.servers.iter().all(|it| it.initialized == Some(false));
    let pods = async |component| {
        rollout::pods_of(api, names, names.namespace(), component).await.map_err(failed)
    };
    let old = [pods(Component::Server).await?, pods(Component::Proxy).await?].concat();
    for pod in &old {
        let reference = Reference::within(POD, names.namespace(), &rollout::name(pod));
        api.delete(&reference, pod["metadata"]["uid"].as_str().unwrap_or_default())
            .await
            .map_err(failed)?;
    }
    until("the servers have not restarted", progress, async || {
        let is_new = |pod: &serde_json::Value| {
            old.iter().all(|it| it["metadata"]["uid"] != pod["metadata"]["uid"])
        };
        Ok(pods(Component::Server).await?.iter().all(is_new)
            && cluster.status().await?.servers.iter().all(|it| it.initialized.is_some()))
    })
    .await?;
    progress.done("the servers have restarted");
    if is_empty {
        return Ok(());
    }
    // Vaultyard's own auth method still trusts the previous CA.
    until("the logins are not repaired", progress, async || {
        cluster.run_at_leader("repair-login").await.map(|_| true)
    })
    .await?;
    until("the cluster is not ready", progress, async || Ok(cluster.status().await?.is_ready()))
        .await?;
    progress.done("the cluster is ready; `vaultyard env` provides the root certificate");
    Ok(())
}

async fn until(
    pending: &str,
    progress: &Progress,
    is_done: impl AsyncFn() -> Result<bool>,
) -> Result<()> {
    let started = tokio::time::Instant::now();
    loop {
        let reason = match is_done().await {
            Ok(true) => return Ok(()),
            Ok(false) => format!("{pending} yet"),
            Err(failure) => format!("{pending}: {failure}"),
        };
        if started.elapsed() > TIMEOUT {
            return Err(crate::wait::not_ready(TIMEOUT, &reason)
                .hint("run `vaultyard why`, and then this command again"));
        }
        progress.waiting(reason);
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}
