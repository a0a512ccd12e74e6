//! Runs one temporary server in its own directory.

use std::path::PathBuf;
use std::sync::Arc;

use vaultyard_certificates::Leaf;
use vaultyard_engine::supervisor::supervise;
use vaultyard_model::Version;
use vaultyard_model::access::Identity;
use vaultyard_model::cluster::Replicas;
use vaultyard_model::observed::ProcessSeen;
use vaultyard_model::port::host::{Host, Signal};
use vaultyard_plan::health_issue::ExitText;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Advice, Failure, Kind, bad_input, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::TemporaryServer;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_local::{LocalLauncher, process};
use vaultyard_vault::Client;

use super::login;
use super::prepare::{Prepared, Site, prepare};
use super::state::LocalState;
use crate::error::DaemonError;

/// Starts a server with the cluster's settings and this version at `site`, runs `work`, and then always stops the
/// server with `end`.
pub(crate) async fn with_server<T>(
    (known, version): (&LocalState, Version),
    site: Site<'_>,
    end: Signal,
    (stops, progress): (&mut Stops, &Progress),
    work: impl AsyncFnOnce(&Prepared, &Client) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let quiet = Progress::quiet();
    let (prepared, _control) = prepare(alone(known, version), site, &quiet).await?;
    let place = &prepared.layout.servers[0];
    let clock = Arc::new(SystemClock);
    let launcher = LocalLauncher::new(
        prepared.cluster().clone(),
        prepared.layout.clone(),
        prepared.state.paths().clone(),
        prepared.program.clone(),
        prepared.spawner.clone(),
        clock.clone(),
    );
    let client = client(known, &prepared)?;
    let (server, supervisor) = supervise(place.name.clone(), Arc::new(launcher), clock);
    let running = tokio::spawn(supervisor.run());
    let mut process = server.watch_process();
    let done = tokio::select! {
        Ok(_) = process.wait_for(|it| matches!(it, ProcessSeen::Ended { .. })) => {
            Err(DaemonError::NoThrowAwayServer.failed())
        }
        done = work(&prepared, &client) => done,
        _ = stops.next() => Err(DaemonError::Interrupted.into_failure(Kind::Interrupted)),
    };
    progress.waiting("stopping the temporary server");
    let ended = server.last_end();
    let stopped = server.stop(end).await;
    running.await.map_err(failed)?;
    let done = done.map_err(|failure| match ended {
        Some(end) => DaemonError::ThrowAwayServerEnded(ExitText(&end.exit).to_string()).failed(),
        None => failure,
    })?;
    stopped.map_err(failed)?;
    Ok(done)
}

/// Returns the cluster's document with a single server of this version.
fn alone(known: &LocalState, version: Version) -> Document {
    let mut document = known.document.clone();
    let servers = &mut document.cluster.servers;
    if servers.version != version {
        (servers.version, servers.binary) = (version, None);
    }
    servers.zones.clear();
    servers.replicas = Replicas::new(1).unwrap_or(servers.replicas);
    document
}

/// Wraps the server behind `client`. Its root tokens are recorded in `record`.
pub(crate) fn temporary<'a>(
    known: &LocalState,
    prepared: &Prepared,
    client: &'a Client,
    record: PathBuf,
) -> Result<TemporaryServer<'a>, Failure> {
    let place = &prepared.layout.servers[0];
    let socket = prepared.state.paths().server(&place.name).admin_socket();
    let admin_login = login::admin_login(known, socket, record)?;
    let folder = prepared.state.paths().server(&place.name);
    let last_error = Box::new(move || process::last_error(&folder));
    Ok(TemporaryServer { client, admin_login, kind: prepared.cluster().key_kind(), last_error })
}

/// Returns a client that trusts the temporary server and presents the cluster administrator's certificate.
fn client(known: &LocalState, prepared: &Prepared) -> Result<Arc<Client>, Failure> {
    let folder = identities::folder(&known.state.paths().pki(), Identity::Administrator);
    let administrator = Leaf::load(&folder).map_err(bad_input)?;
    let tls = identities::tls(prepared.authority.root_pem(), &administrator)?;
    let (sites, software) = (prepared.layout.sites(), prepared.cluster().servers.software);
    let mut clients = identities::clients(&sites, software, &tls)?.into_values();
    clients.next().ok_or_else(|| DaemonError::NoThrowAwayServer.failed())
}
