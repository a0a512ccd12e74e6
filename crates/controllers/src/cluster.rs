//! `vaultyard controller cluster`: reconciles the objects that a `VaultCluster` declares, and writes its status.

mod apply;
mod build_status;
mod extra_containers;
mod nodes;
mod observe;
mod operations;
mod other_controller;
mod pause;
mod proxies;
mod prune;
mod reports;
mod revisions;
pub mod rolling;
mod status;

use std::convert::Infallible;

use serde_json::Value;
use tokio::sync::watch;
use tracing::{info, warn};
use vaultyard_api::holds::encode;
use vaultyard_api::object::{VaultCluster, set_current_replicas};
use vaultyard_model::port::clock::Clock;
use vaultyard_render::kubernetes::config_map::{self, ROLLBACK_FILE, SEAL_FILE};
use vaultyard_render::kubernetes::controllers::CLUSTER;
use vaultyard_render::kubernetes::{Ports, Release, at_rest, workload_of};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::event::Recorder;

use super::declared::{self, Changes, Followed};
use super::leader_election::{self, Context};
use super::{membership, pod, protection};

/// The field manager of this controller.
pub const MANAGER: &str = "vaultyard-cluster-controller";

/// Reconciles the cluster until a stop signal arrives.
pub async fn run() -> Result<(), Failure> {
    leader_election::run(&CLUSTER, |context| async move {
        match work(&context).await {
            Err(failure) => failure,
            Ok(never) => match never {},
        }
    })
    .await
}

async fn work(context: &Context) -> Result<Infallible, Failure> {
    let release = Release {
        vaultyard: pod::variable("VAULTYARD_IMAGE")?,
        server: pod::variable("VAULTYARD_SERVER_IMAGE")?,
        ports: Ports::read(system::variable),
        platform: Release::read_platform(system::variable),
    };
    let object = ClusterObject::new(context.api.clone(), &context.names);
    let mut changes: Changes = Box::pin(object.watch());
    let mut now = declared::next(&mut changes, None).await?;
    let mut followed = Followed::default();
    let mut before: Option<ScaleInputs> = None;
    loop {
        let looked = SystemClock.now();
        followed.look(&context.api, &context.names, now.as_ref()).await?;
        let mut scale_inputs = None;
        if let (Some(now), Some(Document { cluster, .. })) = (&mut now, &followed.document) {
            let Context { api, names, .. } = context;
            let settled = membership::settle(api, names, &object, now, cluster, MANAGER).await;
            let servers = settled.map_err(failed)?;
            set_current_replicas(now, servers);
            let runs = servers + u8::from(membership::coming(now, cluster).is_some());
            scale_inputs = Some((VaultCluster::new(now).generation, servers, runs));
        }
        let membership = Membership::after(before.as_ref(), scale_inputs.as_ref());
        let changed = tokio::select! {
            failure = keep(context, &release, &object, now.as_ref(), membership, &followed) => return failure,
            other = declared::next(&mut changes, now.as_ref()) => Some(other?),
            () = pause::expiry(&followed.holds, looked) => None,
        };
        now = match changed {
            Some(changed) => changed,
            // The rollout resumes from the status, which has changed since the object was last read.
            None => {
                changes = Box::pin(object.watch());
                declared::next(&mut changes, None).await?
            }
        };
        before = scale_inputs;
    }
}

/// The document's generation, the current number of servers, and the number of server pods.
type ScaleInputs = (Option<u64>, u8, u8);

/// The current server counts.
#[derive(Clone, Copy, Default)]
struct Membership {
    /// The current number of servers.
    servers: u8,
    /// The number of pods, which is one higher while a server is joining.
    runs: u8,
    /// Whether the counts have just changed within the same generation.
    resumes: bool,
}

impl Membership {
    /// Compares the current generation and counts with the previous ones.
    fn after(before: Option<&ScaleInputs>, now: Option<&ScaleInputs>) -> Self {
        let Some((generation, servers, runs)) = now else { return Self::default() };
        let resumes = before.is_some_and(|before| before.0 == *generation && Some(before) != now);
        Self { servers: *servers, runs: *runs, resumes }
    }
}

/// Reconciles the desired state until the future is dropped.
async fn keep(
    context: &Context,
    release: &Release,
    object: &ClusterObject,
    declared: Option<&Value>,
    membership: Membership,
    Followed { document, refused, protection, rollback, holds, deferred }: &Followed,
) -> Result<Infallible, Failure> {
    let Some(declared) = declared else {
        context.blocking_error.set(None);
        info!("no VaultCluster exists: nothing is changed until one is created");
        return std::future::pending().await;
    };
    if let Some(why) = refused {
        warn!("the VaultCluster was rejected: {why}");
    }
    let Some(Document { cluster, text, .. }) = document else {
        let why = refused.clone().unwrap_or_default();
        status::refused(object, declared, &why).await.map_err(failed)?;
        context.blocking_error.set(Some(why));
        return std::future::pending().await;
    };
    let stopped = declared::is_stopped(declared);
    let mut working = workload_of(cluster, membership.servers, membership.runs, release, text);
    protection::keep(protection.as_ref(), &context.names, &mut working)?;
    if let Some(rollback) = rollback {
        config_map::add(&mut working, &context.names, ROLLBACK_FILE, &rollback.snapshot);
    }
    if let Some(seal) = &holds.seal {
        config_map::add(&mut working, &context.names, SEAL_FILE, &encode(seal));
    }
    let clients_blocked = VaultCluster::new(declared).annotations.clients_blocked;
    let proxies = working.extract_if(.., |it| clients_blocked && it.kind == "Deployment").collect();
    working.extend(pause::mark_stopped(at_rest(proxies)));
    let objects = if stopped { pause::mark_stopped(at_rest(working)) } else { working };
    let now = SystemClock.now();
    holds.why_sealed().iter().chain(&holds.why_paused(now)).for_each(|why| warn!("{why}"));
    let paused = holds.pause_at(now).is_some();
    let (drift, servers) = (watch::channel(None).0, watch::channel(None).0);
    let optional = watch::channel(None).0;
    let events = Recorder::new(context.api.clone(), MANAGER, declared, context.names.events());
    let outcomes =
        apply::Outcomes { drift: &drift, events: &events, optional: &optional, servers: &servers };
    let beside = status::Beside {
        stopped,
        clients_blocked,
        holds,
        paused,
        deferred: *deferred,
        refused: refused.as_deref(),
        drift: &drift,
        optional: &optional,
        servers: &servers,
        events: &events,
    };
    let apply = async {
        match paused {
            true => {
                apply::once(
                    context,
                    cluster,
                    pause::still_applied(context, objects).await?,
                    &servers,
                )
                .await
            }
            false => apply::keep(context, cluster, objects, outcomes).await,
        }
    };
    tokio::select! {
        never = prune::run(context, cluster), if !paused && prune::is_synced(declared) => match never {},
        never = apply => match never? {},
        failure = status::keep(context, cluster, object, declared, membership, beside) => failure,
    }
}
