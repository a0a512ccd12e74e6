//! `vaultyard controller download-snapshot` and `upload-snapshot`, which the CLI runs in an unsealer's container.

use std::io::{self, Read};

use vaultyard_keys::stored;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::snapshots::named;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::transfer::{self, TransferError};
use vaultyard_snapshots::verify::ClusterKeys;
use vaultyard_target_kubernetes::Api;

use crate::{key_store, pod, unsealer};

/// Prints the encrypted file of a snapshot.
pub async fn download(name: &str) -> Result<(), Failure> {
    let name = named(name)?;
    in_pod(async |repository, keys| {
        transfer::download(repository, &name, keys, &mut io::stdout()).await
    })
    .await
}

/// Stores a file of this size from standard input, and prints the snapshot's name.
pub async fn upload(bytes: u64) -> Result<(), Failure> {
    let input = io::stdin().take(bytes);
    system::print(
        in_pod(async |repository, keys| {
            transfer::upload(repository, input, keys, SystemClock.now()).await
        })
        .await?,
    )
}

async fn in_pod<T>(
    work: impl AsyncFnOnce(&SnapshotRepository, ClusterKeys<'_>) -> Result<T, TransferError>,
) -> Result<T, Failure> {
    let (cluster, api) = (pod::document()?.cluster, Api::in_cluster().map_err(failed)?);
    let (store, encryption) = key_store::open(&api, &cluster).await?;
    let keys = stored::load(&cluster.name, &*store, &*encryption).await.map_err(failed)?;
    let repository = unsealer::repository(&key_store::stores(&api, &cluster)?, &cluster);
    work(&repository, (&cluster.name, &keys.header.generation, &*encryption)).await.map_err(failed)
}
