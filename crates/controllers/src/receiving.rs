//! `vaultyard controller receive-snapshot`: stores another cluster's snapshot in this cluster's repository. The sender
//! runs it in the first server's unsealer container. The snapshot is encrypted before any of it reaches a disk.

use std::io::Read;

use bytes::Bytes;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use vaultyard_keys::stored;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::{self, SystemClock, SystemRandom};
use vaultyard_snapshots::file::Header;
use vaultyard_snapshots::take::take;
use vaultyard_target_kubernetes::Api;

use super::pod::ServerPod;
use super::{key_store, unsealer};

/// The read buffer size in bytes.
const PIECE: usize = 1 << 16;
const PIECES: usize = 16;

/// Reads a snapshot of `bytes` bytes from standard input, and prints its name.
pub async fn receive(bytes: u64) -> Result<(), Failure> {
    let pod = ServerPod::this()?;
    let api = Api::in_cluster().map_err(failed)?;
    let (store, encryption) = key_store::open(&api, &pod.cluster).await?;
    let keys = stored::load(&pod.cluster.name, &*store, &*encryption).await.map_err(failed)?;
    let header = Header {
        cluster: pod.cluster.name.to_string(),
        taken: SystemClock.now(),
        server: pod.server.to_string(),
        // The archive does not record which version wrote it.
        version: pod.cluster.servers.version.to_string(),
        generation: keys.header.generation.clone(),
        rekey: keys.header.rekey,
        scheduled: false,
    };
    let (to, pieces) = mpsc::channel(PIECES);
    let reading = spawn_blocking(move || {
        let mut given = std::io::stdin().lock().take(bytes);
        let mut piece = vec![0; PIECE];
        // Truncated input is detected later, as an incomplete archive.
        while let Ok(length @ 1..) = given.read(&mut piece) {
            if to.blocking_send(Bytes::copy_from_slice(&piece[..length])).is_err() {
                break;
            }
        }
    });
    let read = async {
        reading.await.ok();
        Ok(())
    };
    let repository = unsealer::repository(&key_store::stores(&api, &pod.cluster)?, &pod.cluster);
    let taken = take(header, read, pieces, &repository, &*encryption, &SystemRandom).await;
    system::print(taken.map_err(failed)?.name)?;
    Ok(())
}
