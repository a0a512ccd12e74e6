//! `vaultyard controller open-snapshot`: runs an isolated copy of a snapshot for as long as its user is connected. The
//! CLI starts it in an unsealer's container, so that the copy's token is not stored in any object.
//!
//! It prints one line, a [`SnapshotAccess`] as JSON. Not every API server reports a closed connection, so the CLI sends
//! a [`HEARTBEAT`] on standard input.

use std::io::Read;
use std::net::Ipv4Addr;
use std::pin::pin;
use std::time::Duration;

use futures_util::StreamExt;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use tokio::time::timeout;
use vaultyard_keys::stored;
use vaultyard_model::access::Identity;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::restore_test::{SnapshotAccess, candidates};
use vaultyard_runtime::snapshots::{named, verify_restorable};
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_snapshots::verify::unlock;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::pod::Paths;

use crate::mounted::Mounted;
use crate::pod::ServerPod;
use crate::protection::{self, Allowed};
use crate::restore_tests::refuse_older;
use crate::throw_away::{Asked, ThrowAwayServer};
use crate::{key_store, unsealer};

/// The byte that keeps the copy open. Any other closes it.
pub const HEARTBEAT: u8 = b'\n';
/// The interval at which the CLI sends it.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);
/// How long the copy outlives the last heartbeat.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(30);
/// How long to wait for the temporary server. It outlasts the copy of a command that was just killed.
const LOCK_TIMEOUT: Duration = Duration::from_secs(45);

/// Runs the copy until the heartbeat stops. The prover then removes it, as it does if this process is killed.
pub async fn run(name: &str) -> Result<(), Failure> {
    tokio::select! {
        served = serve(name) => served,
        () = until_disconnected() => Ok(()),
    }
}

async fn until_disconnected() {
    let (received, mut heartbeats) = mpsc::channel(1);
    spawn_blocking(move || {
        let (mut input, mut byte) = (std::io::stdin(), [0]);
        while input.read_exact(&mut byte).is_ok() && received.blocking_send(byte[0]).is_ok() {}
    });
    while let Ok(Some(HEARTBEAT)) = timeout(HEARTBEAT_TIMEOUT, heartbeats.recv()).await {}
}

async fn serve(name: &str) -> Result<(), Failure> {
    let (pod, api, name) = (ServerPod::this()?, Api::in_cluster().map_err(failed)?, named(name)?);
    // The pod may watch the object, but not get it.
    let object = pin!(ClusterObject::new(api.clone(), &pod.names).watch()).next().await;
    let object = object.transpose().map_err(failed)?.flatten();
    Allowed::new(protection::mounted()?, &object.unwrap_or_default(), SystemClock.now())
        .by_hand()?;
    let cluster = &pod.cluster;
    let (store, encryption) = key_store::open(&api, cluster).await?;
    let ring = stored::load_all(&cluster.name, &*store, &*encryption).await.map_err(failed)?;
    let repository = unsealer::repository(&key_store::stores(&api, cluster)?, cluster);
    verify_restorable(&name, &repository, &cluster.name, &ring, &*encryption).await?;
    let generation = &ring.current().header.generation;
    let unlocked = unlock(&repository, &name, &cluster.name, generation, &*encryption).await;
    let (header, unlocked) = unlocked.map_err(failed)?;
    refuse_older(&cluster.servers.version, &header.version)?;
    let stored = repository.list().await.map_err(failed)?;
    let bytes = stored.iter().find(|it| it.name == name).map_or(0, |it| it.bytes);
    let roots = system::read_text(&Paths::default().certificates().join("ca.crt"))?;
    let (server, keys) = (temporary_server(&pod, &roots)?, candidates(&ring, header.rekey));
    let work = async |asked: &Asked| {
        let copy = server.restore_isolated(asked, &keys, unlocked).await?;
        let access = SnapshotAccess { taken: header.taken, address: asked.address, roots, copy };
        system::print(serde_json::to_string(&access).map_err(failed)?)?;
        std::future::pending().await
    };
    server.with_server(None, bytes, work).await
}

fn temporary_server(pod: &ServerPod, roots: &str) -> Result<ThrowAwayServer, Failure> {
    let paths = Paths::default();
    let tls = |identity: Identity| {
        identities::tls_with(roots, Mounted::open(&paths.identities(), identity.as_str())?.shown)
    };
    Ok(ThrowAwayServer {
        cluster: pod.cluster.clone(),
        administrator: tls(Identity::Administrator)?,
        vaultyard: tls(Identity::Vaultyard)?,
        name: std::net::IpAddr::from(Ipv4Addr::LOCALHOST).into(),
        access: pod.access_settings(&system::read_text(&paths.identities().join("clients.crt"))?),
        lock_timeout: LOCK_TIMEOUT,
        paths,
    })
}
