//! Observes a cluster on this machine.

use vaultyard_daemon::control::client::AskError;
use vaultyard_daemon::{document, holds, ownership};
use vaultyard_delivery::identity::{Identity, Place};
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::StateDirectory;
use vaultyard_target_local::state::paths::PROTECTED;

use super::{Local, has_cluster};
use crate::{Activity, Observation, Result};

pub(super) async fn observe(local: &Local, cluster: &Cluster) -> Result<Observation> {
    let directory = local.directory()?;
    let place =
        Place::Local { host: ownership::host_name(), directory: directory.display().to_string() };
    if !has_cluster(&directory) {
        return Ok(Observation::stopped(Identity { place, ids: Vec::new() }));
    }
    let (state, control) = (StateDirectory::open(&directory).map_err(failed)?, local.control()?);
    state.refuse_other(&cluster.name).map_err(failed)?;
    let activity = match control.status().await {
        Ok(status) => {
            let started = control.program().await.ok().map(|program| program.began);
            let exits = status.servers.iter().filter_map(|it| Some(&it.last_end.as_ref()?.at));
            let since = started.iter().chain(exits).filter_map(|at| at.parse().ok()).max();
            Activity::Running { status: Box::new(status), since }
        }
        Err(AskError::NotRunning(_)) => Activity::Stopped,
        Err(AskError::TooEarly(_)) => Activity::Starting,
        Err(error) => Activity::Unknown(error.to_string()),
    };
    let held = holds::read(state.paths())?.why_suspended(SystemClock.now());
    Ok(Observation {
        identity: Identity { place, ids: vec![state.instance_id()] },
        document: document::from_state(&state).ok().flatten(),
        images: None,
        pipeline: None,
        is_unprotected: !directory.join(PROTECTED).exists(),
        activity: held.map_or(activity, Activity::Held),
    })
}
