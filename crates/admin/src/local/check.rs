//! Checks a document against this machine.

use std::path::Path;

use vaultyard_daemon as daemon;
use vaultyard_daemon::address::Address;
use vaultyard_daemon::control::client::AskError;
use vaultyard_daemon::prepare::{self, Addresses};
use vaultyard_daemon::program::{self, Program};
use vaultyard_daemon::removed;
use vaultyard_daemon::state::LocalState;
use vaultyard_model::port::clock::{Clock, Random};
use vaultyard_model::{Cluster, Value};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, bad_input};
use vaultyard_runtime::key_store;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_target_local::state::StateError;
use vaultyard_target_local::{StateDirectory, addresses};

use super::Local;
use crate::{Print, Result};

pub(super) async fn run(
    local: &Local,
    document: &Document,
    address: Option<Address>,
    print: Print<'_>,
) -> Result<()> {
    let directory = local.directory()?;
    let state = match StateDirectory::open(&directory) {
        Ok(state) => Some(state),
        Err(StateError::Missing { .. }) => None,
        Err(error) => return Err(bad_input(error)),
    };
    let kept = state.as_ref().map(StateDirectory::first_address).transpose();
    let kept = kept.map_err(bad_input)?.flatten();
    print(format!("state       {}", directory.display()))?;
    let random: &dyn Random = &SystemRandom;
    let wanted = document.cluster.servers.replicas.count();
    let stood = match &state {
        Some(state) => prepare::stood(state, &document.cluster)?,
        None => wanted,
    };
    let servers = wanted.max(stood);
    let layout = prepare::layout(&document.cluster, servers, address, kept, random)?;
    if let Some(state) = &state {
        state.refuse_other(&document.cluster.name).map_err(bad_input)?;
        prepare::refuse_change(state, &document.cluster, &layout)?;
    }
    let running = match state {
        Some(_) => running(local).await?,
        None => None,
    };
    // This check needs a running cluster.
    if let Some(known) = &running {
        removed::refuse(known, &known.document.cluster.servers, &document.cluster.servers).await?;
    }
    let ours = running.as_ref().map(|known| known.layout.listeners());
    let ours = ours.into_iter().flatten().map(|(address, _)| address).collect();
    let stays = if kept.is_some() { Addresses::Fixed } else { Addresses::Open };
    prepare::refuse(addresses::check_but(&layout, &ours), stays)?;
    print(match running {
        Some(_) => format!(
            "addresses   {} and the following ones belong to this cluster",
            layout.proxy.ip()
        ),
        None => format!("addresses   {} and the following ones are free", layout.proxy.ip()),
    })?;
    let found = program::look(&document.cluster, &directory.join("binaries")).await?;
    print(match &found {
        Program::Here(path) => format!("binary      {}", path.display()),
        Program::Fetch => "binary      will be fetched".to_owned(),
    })?;
    if let Some(line) = settings(&document.cluster, &found, &directory).await? {
        print(format!("settings    {line}"))?;
    }
    daemon::plugins::check(&document.cluster, &directory.join("binaries")).await?;
    for plugin in &document.cluster.servers.plugins {
        print(format!("plugin      {plugin} has the declared checksum"))?;
    }
    crate::file_check::local(&document.cluster, kept.is_some(), print)?;
    if kept.is_none() {
        daemon::certificates::refuse_unusable_ca(&document.cluster, &layout, SystemClock.now())?;
    }
    daemon::seal::refuse_unusable(&document.cluster)?;
    if let Some(seal) = document.cluster.asked_seal() {
        print(format!("seal        {seal}"))?;
    }
    daemon::ownership::refuse_foreign(&document.cluster, &directory, &Progress::quiet()).await?;
    let (keys, snapshots) = (&document.cluster.keys, &document.cluster.snapshots.store);
    let trial = key_store::trial::run(keys, snapshots).await;
    for (heading, line) in trial.lines(keys, snapshots, "works") {
        print(format!("{heading:<11} {line}"))?;
    }
    if let Some(why) = trial.in_the_way(keys, snapshots) {
        return Err(Failure::text(Kind::Failed, why).hint("nothing was changed"));
    }
    Ok(())
}

/// Returns the cluster of this state directory if it is running.
async fn running(local: &Local) -> Result<Option<LocalState>> {
    match local.control()?.status().await {
        Err(AskError::NotRunning(_)) => Ok(None),
        _ => Ok(local.known().ok()),
    }
}

/// Validates the custom server settings, if any, with the server binary.
async fn settings(
    cluster: &Cluster,
    program: &Program,
    state: &Path,
) -> Result<Option<&'static str>> {
    if cluster.servers.configuration == Value::empty_map() {
        return Ok(None);
    }
    let Program::Here(program) = program else {
        return Ok(Some("not checked until the binary is fetched: `vaultyard binaries fetch`"));
    };
    Ok(Some(match daemon::settings::refuse_unreadable(cluster, program, state).await? {
        true => "accepted by the server binary",
        false => "could not be checked with the server binary",
    }))
}
