//! Performs the steps of `recover`, `replace` and `compact` on a local server.

use std::sync::Arc;

use tokio::sync::{Mutex, watch};
use vaultyard_api::Repair;
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::{Host, Signal};
use vaultyard_plan::repair::RepairStep;
use vaultyard_proxy::Handle;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::repair::{self, RaftFiles};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::fence;

use crate::keys::KeyStorage;
use crate::members::Members;
use crate::rollout::drain;

/// The ports of the repair steps.
#[derive(Clone)]
pub(crate) struct Repairer {
    pub(crate) members: watch::Receiver<Members>,
    pub(crate) cluster: watch::Receiver<Cluster>,
    pub(crate) key_storage: KeyStorage,
    pub(crate) proxy: Handle,
    /// Held during a step, so that the precondition of the next one is checked against its result.
    pub(crate) running: Arc<Mutex<()>>,
}

impl Repairer {
    pub(crate) async fn perform(self, Repair { server, step }: Repair) -> Result<(), Failure> {
        let _running = self.running.lock().await;
        let (Members { known, processes, looks }, cluster) =
            (self.members.borrow().clone(), self.cluster.borrow().clone());
        let place = known.layout.servers.iter().find(|place| place.name.as_str() == server);
        let (place, process) =
            place.and_then(|place| Some((place, processes.get(&place.name)?))).ok_or_else(
                || Failure::text(Kind::BadInput, format!("there is no server {server:?}")),
            )?;
        let server = &place.name;
        // A server that restarts needs the keys.
        self.key_storage.load_all(&cluster.name).await?;
        repair::admit(step, server, &cluster.servers.version, &looks).await?;
        let data = known.state.paths().server(server).data();
        let files = RaftFiles { server: server.clone(), address: place.cluster.to_string(), data };
        match step {
            RepairStep::Copy => files.copy().await?,
            RepairStep::DeleteCopies => files.delete_copies()?,
            RepairStep::HandOver => {
                let _excluded = self.proxy.exclude(server);
                drain(&self.proxy, server).await;
                let why = "it hands over leadership before it is rebuilt";
                process.restart(Signal::Terminate, why).await.map_err(failed)?;
            }
            RepairStep::Promote => {
                let paths = known.state.paths().clone();
                let edit = move || {
                    fence::record(&paths, SystemClock.now())?;
                    files.edit(step)
                };
                process.edit(edit).await.map_err(failed)?;
            }
            _ => process.edit(move || files.edit(step)).await.map_err(failed)?,
        }
        // The caller's next status must reflect the step.
        looks.fresh().await;
        Ok(())
    }
}
