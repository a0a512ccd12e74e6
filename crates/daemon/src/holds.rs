//! Reads the seal and the pause from the state directory. Commands write these files directly, so they also work while
//! `up` is stopped or hung.

use std::path::PathBuf;
use std::time::Duration;

use tokio::sync::watch;
use vaultyard_api::holds::decode;
use vaultyard_durable as durable;
use vaultyard_plan::holds::Holds;
use vaultyard_runtime::failure::{Failure, cannot};
use vaultyard_target_local::Paths;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Reads the holds.
pub fn read(paths: &Paths) -> Result<Holds, Failure> {
    let hold = |file: PathBuf| {
        let bytes = durable::read(&file).map_err(cannot("read", &file))?;
        Ok::<_, Failure>(bytes.and_then(|bytes| decode(&String::from_utf8_lossy(&bytes))))
    };
    Ok(Holds { seal: hold(paths.sealed())?, pause: hold(paths.paused())? })
}

/// Publishes each change of the holds. A failed read neither seals nor unseals the cluster.
pub(crate) async fn follow(paths: Paths, holds: watch::Sender<Holds>) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if let Some(now) = read(&paths).ok().filter(|now| *now != *holds.borrow()) {
            holds.send_replace(now);
        }
    }
}
