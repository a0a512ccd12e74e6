//! Shuts down an assembly: with its servers, or without them for a handover to a new binary.

use std::collections::BTreeMap;
use std::time::Duration;

use vaultyard_engine::shutdown::stop_all;
use vaultyard_engine::supervisor::Supervised;
use vaultyard_model::ServerName;
use vaultyard_model::port::host::Signal;
use vaultyard_plan::shutdown::{self, Stop};
use vaultyard_proxy::Ending;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system;

use super::channels::Channels;
use super::target_ports::TargetPorts;
use super::{Assembly, Tasks, end_of};
use crate::error::DaemonError;
use crate::handover::Sockets;

/// How the proxy stops for a handover. Clients are asked to reconnect, and new connections wait for the next proxy.
const HAND_OVER: Ending = Ending { linger: Duration::from_secs(2), grace: Duration::from_secs(10) };

/// Stops everything in order: no new requests, then the reconcilers, then the servers, the leader
/// last.
pub async fn stop(mut assembly: Assembly, progress: &Progress) {
    // Close the sockets, so that new connections are refused instead of hanging.
    assembly.sockets = None;
    assembly.come_to_rest(Ending::default(), progress).await.stop(progress).await;
}

/// Replaces this process with the binary now at its path (`exec`). The servers keep running, and new connections wait
/// in the listening sockets. Returns only on error, after stopping the servers.
pub async fn exec_new_binary(mut assembly: Assembly, progress: &Progress) -> Failure {
    let sockets = assembly.sockets.take();
    let remains = assembly.come_to_rest(HAND_OVER, progress).await;
    progress.end();
    let why = remains.exec_new_binary(sockets.as_ref()).await;
    drop(sockets);
    remains.stop(progress).await;
    DaemonError::NotReplaced(why).failed()
}

/// An assembly in which only the servers are still running.
struct RunningServers {
    target_ports: TargetPorts,
    servers: BTreeMap<ServerName, Supervised>,
    channels: Channels,
    tasks: Tasks,
}

impl Assembly {
    async fn come_to_rest(self, ending: Ending, progress: &Progress) -> RunningServers {
        let Self { servers, channels, mut tasks, proxy, target_ports, .. } = self;
        progress.waiting("waiting for requests in flight");
        proxy.stop(ending).await;
        progress.done("the proxy has stopped accepting requests");
        self.stop_server_reconcilers.send_replace(true);
        self.cluster_reconcilers.running.stop.send_replace(true);
        tokio::join!(end_of(&mut tasks.server_reconcilers), end_of(&mut tasks.cluster_reconcilers));
        RunningServers { target_ports, servers, channels, tasks }
    }
}

impl RunningServers {
    async fn stop(self, progress: &Progress) {
        let Self { target_ports, servers, channels, tasks } = self;
        let seen = channels.observed.borrow().clone();
        let unseen =
            |server: &ServerName| Stop { server: server.clone(), signal: Signal::Terminate };
        let order: Vec<Stop> = match &seen {
            Some(seen) if seen.servers.keys().eq(servers.keys()) => shutdown::order(seen),
            _ => servers.keys().rev().map(unseen).collect(),
        };
        stop_all(&servers, &order, |name| progress.waiting(format!("stopping {name}"))).await;
        let names: Vec<_> = order.iter().map(|stop| stop.server.as_str()).collect();
        progress.done(format!("the servers are stopped: {}", names.join(", ")));
        channels.audit.flush().await;
        // Remove the socket, so that new callers fail instead of hanging.
        std::fs::remove_file(target_ports.prepared.state.paths().control_socket()).ok();
        drop(tasks);
        drop(target_ports.prepared.lock);
    }

    /// Executes the new binary, which releases the lock. Returns only on error.
    async fn exec_new_binary(&self, sockets: Option<&Sockets>) -> std::io::Error {
        let called = system::own_call().and_then(|mut call| {
            let left = sockets.map(|sockets| sockets.leave_to(&mut call)).transpose()?;
            Ok((call, left))
        });
        match called {
            Ok((call, _left)) => self.target_ports.launcher.exec_new_binary(call).await,
            Err(error) => error,
        }
    }
}
