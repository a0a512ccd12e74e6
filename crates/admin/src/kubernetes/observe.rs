//! Observes a cluster on Kubernetes.

use serde_json::Value;
use vaultyard_api::object::VaultCluster;
use vaultyard_controllers::{declared, holds, instance};
use vaultyard_delivery::identity::{Identity, Place};
use vaultyard_delivery::release::Images;
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::ConditionType;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::{ApiError, Reason};

use super::connect::{self, ClusterHandle};
use super::{Kubernetes, environment, rehearsal};
use crate::{Activity, Observation, Result};

pub(super) async fn observe(kubernetes: &Kubernetes, cluster: &Cluster) -> Result<Observation> {
    let (api, names) = (kubernetes.api().await?, Names::for_cluster(cluster));
    let place = Place::Kubernetes {
        server: api.address().to_owned(),
        context: kubernetes.location.context.clone(),
        namespace: names.namespace().to_owned(),
    };
    let handle = ClusterHandle { api: api.clone(), names };
    let object = match handle.object().read().await {
        Err(ApiError { reason: Reason::UnknownKind { .. }, .. }) => None,
        read => read.map_err(connect::refused)?,
    };
    // The accepted document outlives a deleted `VaultCluster`, but not `destroy`.
    if object.is_none() && declared::followed(api, &handle.names).await.map_err(failed)?.is_none() {
        return Ok(Observation::stopped(Identity { place, ids: Vec::new() }));
    }
    let instance = instance::from_outside(api, &handle.names).await.ok().and_then(|us| us());
    let uid = object.as_ref().and_then(|object| VaultCluster::new(object).uid.map(str::to_owned));
    let ids = instance.map(|it| it.id).into_iter().chain(uid).filter(|id| !id.is_empty()).collect();
    let identity = Identity { place, ids };
    let Some(object) = object else { return Ok(Observation::stopped(identity)) };
    let images = rehearsal::images(api, &handle.names).await.ok();
    Ok(Observation {
        identity,
        document: declared::read(&object, &handle.names).ok(),
        images: images.map(|it| Images { vaultyard: it.vaultyard, server: it.server }),
        pipeline: environment::pipeline(&object),
        is_unprotected: vaultyard_controllers::protection::kept(api, &handle.names)
            .await
            .is_ok_and(|it| it.is_none()),
        activity: activity(&handle, &object).await,
    })
}

async fn activity(handle: &ClusterHandle, object: &Value) -> Activity {
    let reported = || Some(declared::status(object)?.seal()?.message.clone());
    if let Some(why) = holds::requested(object).why_suspended(SystemClock.now()).or_else(reported) {
        return Activity::Held(why);
    }
    if declared::is_stopped(object) {
        return Activity::Stopped;
    }
    if declared::status(object).is_none() {
        return Activity::Starting;
    }
    let conditions = VaultCluster::new(object).status().conditions.into_option();
    let mut conditions = conditions.into_iter().flatten().filter_map(|it| it.into_option());
    let ready = conditions.find(|it| it.condition.kind == ConditionType::Ready);
    let since = ready.and_then(|it| it.last_transition_time.get()?.parse().ok());
    match handle.status().await {
        Ok(status) => Activity::Running { status: Box::new(status), since },
        Err(failure) => Activity::Unknown(failure.message().to_owned()),
    }
}
