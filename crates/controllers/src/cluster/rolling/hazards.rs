//! Observes the facts that must be fresh when a pod is evicted.

use std::net::IpAddr;
use std::pin::pin;

use futures_util::StreamExt;
use vaultyard_api::operation;
use vaultyard_model::ServerName;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::operation::Hazard;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::{Api, ApiError};

use crate::cluster::reports;
use crate::volumes;

pub(super) async fn observe(
    api: &Api,
    names: &Names,
    server: &ServerName,
    leader: Option<IpAddr>,
) -> Result<Vec<(Hazard, String)>, ApiError> {
    let mut hazards = Vec::new();
    if let Some(leader) = leader {
        let problem = reports::key_problem(leader).await.filter(|it| !it.is_transient);
        hazards.extend(problem.map(|it| (Hazard::UnusableKeys, it.to_string())));
        // A GitOps sync takes no lock. This controller may watch the object, but not get it.
        let first = pin!(ClusterObject::new(api.clone(), names).watch()).next().await;
        let object = first.transpose()?.flatten().unwrap_or_default();
        let is_running =
            operation::written(&object).is_some_and(|it| it.is_under_way(SystemClock.now()));
        let requested = operation::asked(&object).map(|it| it.work.operation());
        let command = requested
            .filter(|it| is_running && it.is_exclusive())
            .map(|it| it.preconditions().command);
        hazards.extend(command.map(|it| (Hazard::Locked, format!("`{it}` is in progress"))));
    }
    let claim =
        api.get(&volumes::claim(names, server.as_str())).await?.filter(volumes::is_terminating);
    hazards
        .extend(claim.map(|_| (Hazard::TerminatingVolume, volumes::describe_terminating(server))));
    Ok(hazards)
}
