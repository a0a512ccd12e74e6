//! Fault injection, controlled by environment variables. It has no effect outside test builds.
//!
//! `VAULTYARD_FAULT=keys/request/after` kills the process at that point, as SIGKILL does.
//! `VAULTYARD_FAULT_SERVERS=live` lets the servers outlive it. `VAULTYARD_FAULT_CLOCK` names a file that holds a clock
//! offset in seconds.
//!
//! On Kubernetes an unsealer's environment is reconciled, so its fault point is the `fault` entry of the document's
//! ConfigMap. It crashes there once per volume.

use std::sync::Arc;

use jiff::SignedDuration;
use vaultyard_keys::fault::{FaultHook, points};
use vaultyard_target_local::Spawner;

/// Runs `what` between the `before` and `after` fault points of `name`.
pub async fn around<T>(
    faults: &dyn FaultHook,
    area: &str,
    name: &str,
    what: impl Future<Output = T>,
) -> T {
    let [before, after] = points(area, name);
    faults.reached(&before);
    let done = what.await;
    faults.reached(&after);
    done
}

#[cfg(not(feature = "fault-injection"))]
mod active {
    use super::{Arc, FaultHook, SignedDuration, Spawner};

    /// Returns the hook that is called at every fault point.
    pub fn hook() -> Arc<dyn FaultHook> {
        Arc::new(vaultyard_keys::fault::NoFaults)
    }

    pub(crate) fn clock_error() -> SignedDuration {
        SignedDuration::ZERO
    }

    /// Returns the spawner unchanged.
    pub fn spawner(spawner: Spawner) -> Spawner {
        spawner
    }
}

#[cfg(feature = "fault-injection")]
mod active {
    use std::path::PathBuf;

    use vaultyard_render::kubernetes::pod::DOCUMENT_FOLDER;
    use vaultyard_render::kubernetes::server_pod::DATA_FOLDER;

    use super::{Arc, FaultHook, SignedDuration, Spawner};

    /// The key in the document's ConfigMap.
    const ENTRY: &str = "fault";
    /// The marker file on a server's volume that records that the fault has fired.
    const HAPPENED: &str = "fault-happened";

    struct FaultAt {
        point: String,
        /// The marker file. The fault fires only if it is absent, and creates it.
        happened: Option<PathBuf>,
    }

    impl FaultHook for FaultAt {
        fn reached(&self, point: &str) {
            let happened = self.happened.as_ref();
            if self.point == point && !happened.is_some_and(|file| file.exists()) {
                if let Some(file) = happened {
                    std::fs::write(file, point).ok();
                }
                // Nothing may run, flush or write after this.
                rustix::process::kill_process(
                    rustix::process::getpid(),
                    rustix::process::Signal::KILL,
                )
                .ok();
                // The first process of a container cannot kill itself.
                std::process::abort();
            }
        }
    }

    /// Returns the hook that is called at every fault point.
    pub fn hook() -> Arc<dyn FaultHook> {
        if let Ok(point) = std::env::var("VAULTYARD_FAULT") {
            return Arc::new(FaultAt { point, happened: None });
        }
        let entry = PathBuf::from(DOCUMENT_FOLDER).join(ENTRY);
        let point = std::fs::read_to_string(entry).unwrap_or_default().trim().to_owned();
        Arc::new(FaultAt { point, happened: Some(PathBuf::from(DATA_FOLDER).join(HAPPENED)) })
    }

    pub(crate) fn clock_error() -> SignedDuration {
        let file = std::env::var_os("VAULTYARD_FAULT_CLOCK");
        let text = file.and_then(|file| std::fs::read_to_string(file).ok());
        let seconds = text.and_then(|text| text.trim().parse().ok());
        SignedDuration::from_secs(seconds.unwrap_or_default())
    }

    /// Lets the spawner's servers outlive this process if the environment requests it.
    pub fn spawner(spawner: Spawner) -> Spawner {
        let live = std::env::var("VAULTYARD_FAULT_SERVERS").is_ok_and(|value| value == "live");
        if live { spawner.for_survivors() } else { spawner }
    }
}

pub use active::*;
