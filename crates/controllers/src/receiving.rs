//! `vaultyard controller receive-snapshot`: keeps a snapshot of another cluster where this one keeps its own. Run in the unsealer's
//! container beside the first server by whoever sends it; it is encrypted before anything of it is on a disk.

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

/// As much is read at a time, in bytes.
const PIECE: usize = 1 << 16;
const PIECES: usize = 16;

/// Takes so many bytes from its standard input, and says the snapshot's name.
pub async fn receive(bytes: u64) -> Result<(), Failure> {
    let pod = ServerPod::this()?;
    let api = Api::in_cluster().map_err(failed)?;
    let (store, encryption) = key_store::open(&api, &pod.cluster).await?;
    let keys = stored::load(&pod.cluster.name, &*store, &*encryption).await.map_err(failed)?;
    let header = Header {
        cluster: pod.cluster.name.to_string(),
        taken: SystemClock.now(),
        server: pod.server.to_string(),
        // The archive does not say which version wrote it.
        version: pod.cluster.servers.version.to_string(),
        generation: keys.header.generation.clone(),
        rekey: keys.header.rekey,
        scheduled: false,
    };
    let (to, pieces) = mpsc::channel(PIECES);
    let reading = spawn_blocking(move || {
        let mut given = std::io::stdin().lock().take(bytes);
        let mut piece = vec![0; PIECE];
        // One that is cut off is no whole archive, and that is found out.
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
