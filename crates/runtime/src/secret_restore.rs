//! Copies KV secrets from an opened snapshot into the cluster.
//!
//! No progress is recorded: after an interruption, the next plan finds the restored secrets unchanged.

mod kv;
mod plan;
#[cfg(test)]
mod tests;

use futures_util::{StreamExt, TryStreamExt, stream};

use self::kv::{KvMount, KvSecret};
use self::plan::{PathError, SecretChange};
use crate::failure::{Advice, Failure, Kind};
use crate::progress::Progress;

pub use self::kv::KvClient;
pub use self::plan::SecretRestorePlan;

type Result<T, E = Failure> = std::result::Result<T, E>;

/// The number of requests in flight.
const CONCURRENCY: usize = 8;
/// The number of secrets between two progress reports.
const REPORT_INTERVAL: usize = 500;

/// Checks the syntax of a path, before a copy of the snapshot is started for it.
pub fn check_path(path: &str) -> Result<()> {
    plan::check(path).map_err(PathError::bad_input)
}

/// Reads the secrets at `path` from the snapshot's copy and from the cluster, and compares them.
pub async fn plan(
    (cluster, taken): (&str, jiff::Timestamp),
    path: &str,
    (source, live): (&KvClient, &KvClient),
    progress: &Progress,
) -> Result<SecretRestorePlan> {
    progress.waiting("listing the secrets in the snapshot");
    let (mounts, live_mounts) = (source.mounts().await?, live.mounts().await?);
    let (mount, key) = plan::locate(&mounts, path).map_err(PathError::bad_input)?;
    let is_mounted = plan::is_mounted(&live_mounts, mount).map_err(PathError::bad_input)?;
    let from = source.describe(mount).await?;
    let to = if is_mounted { live.describe(mount).await? } else { from.clone() };
    let keys = select(source, &from, key).await?;
    progress.waiting(format!("comparing {} with the cluster", plan::secrets(keys.len())));
    let compare = async |key: String| {
        let wanted = source.read(&from, &key).await?;
        let current = if is_mounted { live.read(&to, &key).await? } else { KvSecret::default() };
        Ok::<_, Failure>(SecretChange::new(key, wanted, current, to.is_versioned()))
    };
    let changes: Vec<_> =
        stream::iter(keys).map(compare).buffered(CONCURRENCY).try_collect().await?;
    // An empty mount can be restored, but only on request.
    if !key.is_empty() && changes.iter().all(SecretChange::is_skipped) {
        let error = if changes.is_empty() { PathError::NoSecret } else { PathError::Deleted };
        return Err(PathError::bad_input(error(path.to_owned())));
    }
    let is_empty = !is_mounted || live.list(&to, "").await?.is_empty();
    let current = if is_mounted { to.settings.as_ref() } else { None };
    let settings = plan::settings_to_restore(from.settings.as_ref(), current);
    Ok(SecretRestorePlan {
        cluster: cluster.to_owned(),
        taken,
        creates_mount: !is_mounted,
        settings: settings.filter(|_| is_empty && to.is_versioned()).cloned(),
        mount: to,
        changes,
    })
}

/// Returns `key` if it names a secret, and otherwise the keys of all secrets below it.
async fn select(source: &KvClient, mount: &KvMount, key: &str) -> Result<Vec<String>> {
    let is_directory = key.is_empty() || key.ends_with('/');
    if !is_directory && source.read(mount, key).await?.exists() {
        return Ok(vec![key.to_owned()]);
    }
    let mut directories = vec![if is_directory { key.to_owned() } else { format!("{key}/") }];
    let mut keys = Vec::new();
    while !directories.is_empty() {
        let lists = stream::iter(&directories).map(|directory| source.list(mount, directory));
        let entries: Vec<_> = lists.buffered(CONCURRENCY).try_concat().await?;
        let secrets: Vec<_>;
        (directories, secrets) = entries.into_iter().partition(|it| it.ends_with('/'));
        keys.extend(secrets);
    }
    keys.sort();
    Ok(keys)
}

/// Writes the changes of a plan to the cluster.
pub async fn apply(plan: &SecretRestorePlan, live: &KvClient, progress: &Progress) -> Result<()> {
    let changes: Vec<_> = plan.changes.iter().filter(|it| it.writes()).collect();
    let all = plan::secrets(changes.len());

    if plan.creates_mount {
        live.enable(&plan.mount).await?;
    }
    if let Some(settings) = &plan.settings {
        live.configure(&plan.mount, settings).await?;
    }
    progress.waiting(format!("restoring {all}"));
    let writes = stream::iter(&changes).map(|change| write(live, &plan.mount, change));
    let mut writes = writes.buffer_unordered(CONCURRENCY).enumerate();
    while let Some((done, written)) = writes.next().await {
        written?;
        if done > 0 && done % REPORT_INTERVAL == 0 {
            progress.waiting(format!("restored {done} of {all}"));
        }
    }
    progress.done(format!("restored {all} in {}", plan.mount.prefix()));
    Ok(())
}

/// Writes one secret, unless a client has changed it since the plan.
async fn write(live: &KvClient, mount: &KvMount, change: &SecretChange) -> Result<()> {
    let SecretChange { key, current, metadata, data, .. } = change;
    // The metadata comes first, because `delete_version_after` applies only to later versions.
    if let Some(metadata) = metadata {
        live.write_metadata(mount, key, metadata).await?;
    }
    let Some(data) = data else { return Ok(()) };
    // Version 1 has no check-and-set.
    if !mount.is_versioned() && !live.read(mount, key).await?.has_data_of(current) {
        let path = mount.display(key);
        let what = format!("cannot restore {path}: it was changed after the plan was made");
        return Err(Failure::text(Kind::Failed, what));
    }
    live.write_data(mount, key, data, current.version()).await
}
