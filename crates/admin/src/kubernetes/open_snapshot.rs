//! Opens a snapshot in a server's pod, and forwards a local port to the copy.

use std::future::pending;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};
use vaultyard_controllers::open_snapshot::{HEARTBEAT, HEARTBEAT_INTERVAL};
use vaultyard_daemon::restore_test::SnapshotUser;
use vaultyard_render::kubernetes::server_pod::UNSEALER;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::SnapshotAccess;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::exec::RemoteCommand;
use vaultyard_target_kubernetes::kind::POD;

use super::connect::ClusterHandle;
use super::exec::not_started;
use super::port_forward::Forward;
use crate::endpoint::refuse_login_to_copy;
use crate::{Result, SnapshotSession};

/// How long to wait for the command in the pod to exit. It also exits when the heartbeat stops.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) async fn open(
    cluster: &ClusterHandle,
    name: &str,
    progress: &Progress,
) -> Result<SnapshotSession> {
    refuse_login_to_copy(&cluster.document().await?.cluster)?;
    let snapshot = cluster.snapshot(Some(name)).await?;
    // A snapshot is on the volume of the server that took it. Every server can read a bucket.
    let server = snapshot.server.filter(|_| snapshot.bucket.is_none());
    let server = match server {
        Some(server) => server,
        None => match cluster.status().await?.leader() {
            Some(leader) => leader.to_owned(),
            None => format!("{}-0", cluster.names.stateful_set()),
        },
    };
    progress.waiting(format!("{server} is restoring the snapshot into a temporary server"));
    let pod = Reference::within(POD, cluster.names.namespace(), &server);
    let words = ["vaultyard", "controller", "open-snapshot", &snapshot.name];
    let command = cluster.api.start_in(&pod, UNSEALER, &words).await.map_err(not_started)?;
    let name = cluster.names.cluster().to_owned();
    SnapshotSession::start(name, |user| hold(cluster.clone(), pod, command, user)).await
}

/// Keeps the copy open and reachable until the user closes it.
async fn hold(
    cluster: ClusterHandle,
    pod: Reference,
    mut command: RemoteCommand,
    SnapshotUser { opened, closed }: SnapshotUser,
) -> Result<()> {
    let forwarded = async {
        // If there is no access, the command has failed and reports why.
        let Some(mut access) = read_access(&mut command.stdout).await else {
            return pending().await;
        };
        let to = (cluster.api, cluster.names);
        let forward = Forward::to_pod(to, pod.clone(), access.address.port()).await?;
        access.address = forward.address();
        opened.send((access, None)).ok();
        Err(forward.run().await)
    };
    let mut errors = Vec::new();
    let held = tokio::select! {
        failed = forwarded => failed,
        () = send_heartbeats(&mut command.stdin, closed) => Ok(()),
        _ = command.stderr.read_to_end(&mut errors) => {
            return Err(exit_failure(pod.name(), &String::from_utf8_lossy(&errors)));
        }
    };
    let exited = async {
        command.stdin.write_all(&[!HEARTBEAT]).await?;
        command.stderr.read_to_end(&mut errors).await
    };
    timeout(EXIT_TIMEOUT, exited).await.ok();
    held
}

async fn read_access(output: impl AsyncRead + Unpin) -> Option<SnapshotAccess> {
    let mut line = String::new();
    BufReader::new(output).read_line(&mut line).await.ok()?;
    serde_json::from_str(&line).ok()
}

async fn send_heartbeats(mut input: impl AsyncWrite + Unpin, mut closed: oneshot::Receiver<()>) {
    loop {
        tokio::select! {
            _ = &mut closed => return,
            // A command that has exited reports the reason in its output.
            () = sleep(HEARTBEAT_INTERVAL) => input.write_all(&[HEARTBEAT]).await.ok(),
        };
    }
}

/// Returns the error for a command that exited with this standard error before it was closed.
fn exit_failure(server: &str, errors: &str) -> Failure {
    let failure = |why: &str| {
        Failure::text(Kind::Failed, format!("cannot keep the snapshot open on {server}: {why}"))
    };
    match errors.split_once("Error: ") {
        Some((_, why)) => failure(why.trim()),
        None if super::exec::is_unsupported(errors) => super::exec::unsupported(server),
        None => failure("the connection to its pod was closed")
            .hint("it is safe to run the command again"),
    }
}
