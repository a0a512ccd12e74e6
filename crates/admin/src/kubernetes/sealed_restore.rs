//! Restores a sealed cluster. The servers must be unsealed for that, so the proxies are stopped until it is complete.

use std::time::Duration;

use tokio::time::sleep;
use vaultyard_api::holds::LIFTED;
use vaultyard_api::object::VaultCluster;
use vaultyard_api::object::annotation::{CLIENTS_BLOCKED, SEALED};
use vaultyard_controllers::rollout::pods_of;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::snapshots::named;

use super::{Kubernetes, restore};
use crate::holds::refuse_newer_seal;
use crate::{Guarded, Result};

const TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn run(kubernetes: &Kubernetes, name: &str, progress: &Progress) -> Result<()> {
    let (cluster, name) = (kubernetes.cluster().await?, named(name)?.to_string());
    let seal = cluster.holds().await?.seal;
    if !VaultCluster::new(&cluster.read().await?).annotations.clients_blocked {
        seal.as_ref().ok_or_else(crate::restore::not_sealed)?;
        cluster.annotate(CLIENTS_BLOCKED, Some("true")).await?;
    }
    let restore = async {
        let proxies = async || {
            pods_of(&cluster.api, &cluster.names, cluster.names.namespace(), Component::Proxy).await
        };
        until("the proxies have stopped", progress, async || {
            Ok(proxies().await.map_err(failed)?.is_empty())
        })
        .await?;
        refuse_newer_seal(&cluster.holds().await?, seal.as_ref())?;
        cluster.annotate(SEALED, Some(LIFTED)).await?;
        until("the servers are unsealed, without clients", progress, async || {
            let status = cluster.status().await?;
            Ok(status.leader().is_some() && status.servers.iter().all(|it| it.why.is_empty()))
        })
        .await?;
        restore::restore(kubernetes, &restore::plan(kubernetes, &name, progress).await?, progress)
            .await
    };
    restore.await.map_err(|it| it.hint(
        "clients stay blocked until `vaultyard unseal --restore NAME` or `vaultyard snapshot restore NAME` succeeds, or until `vaultyard unseal`",
    ))
}

async fn until(
    goal: &str,
    progress: &Progress,
    holds: impl AsyncFn() -> Result<bool>,
) -> Result<()> {
    let deadline = std::time::Instant::now() + TIMEOUT;
    progress.waiting(format!("waiting until {goal}"));
    while !holds().await? {
        if std::time::Instant::now() > deadline {
            return Err(Failure::text(
                Kind::NotInTime,
                format!("cannot confirm within {TIMEOUT:?} that {goal}"),
            ));
        }
        sleep(POLL_INTERVAL).await;
    }
    progress.done(goal);
    Ok(())
}
