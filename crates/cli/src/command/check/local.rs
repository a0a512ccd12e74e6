//! `vaultyard check`

use std::path::Path;
use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::control::client::AskError;
use vaultyard_daemon::prepare::{self, Addresses};
use vaultyard_daemon::program::{self, Program};
use vaultyard_daemon::removed;
use vaultyard_daemon::state::LocalState;
use vaultyard_model::port::clock::{Clock, Random};
use vaultyard_model::{Cluster, Value};
use vaultyard_runtime::failure::{Failure, Kind, bad_input};
use vaultyard_runtime::key_store;
use vaultyard_runtime::system::{self, SystemClock, SystemRandom};
use vaultyard_target_local::state::StateError;
use vaultyard_target_local::{StateDirectory, addresses};

use crate::arguments::{Common, Document};
use crate::command::settings::included::Included;
use crate::output;
use crate::output::document::known_of;
use crate::shell::{SameCluster, quoted_path};

pub(crate) async fn run(common: &Common, arguments: &Document) -> Result<ExitCode, Failure> {
    let folder = local::state::folder(common.state.as_deref())?;
    let document = local::document::find(arguments.file.as_deref(), &folder)?;
    Included::read(common, arguments.file.as_deref(), &document.cluster).await?;
    output::data(format!("document    {}", document.headline()))?;
    known_of(&document.cluster)?;
    let state = match StateDirectory::open(&folder) {
        Ok(state) => Some(state),
        Err(StateError::Missing { .. }) => None,
        Err(error) => return Err(bad_input(error)),
    };
    let kept = state.as_ref().map(StateDirectory::first_address).transpose();
    let kept = kept.map_err(bad_input)?.flatten();
    output::data(format!("state       {}", folder.display()))?;
    let random: &dyn Random = &SystemRandom;
    let wanted = document.cluster.servers.replicas.count();
    let stood = match &state {
        Some(state) => prepare::stood(state, &document.cluster)?,
        None => wanted,
    };
    let servers = wanted.max(stood);
    let layout = prepare::layout(&document.cluster, servers, arguments.address, kept, random)?;
    if let Some(state) = &state {
        state.refuse_other(&document.cluster.name).map_err(bad_input)?;
        prepare::refuse_change(state, &document.cluster, &layout)?;
    }
    let running = match state {
        Some(_) => running(common).await?,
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
    output::data(match running {
        Some(_) => format!(
            "addresses   {} and the following ones belong to this cluster",
            layout.proxy.ip()
        ),
        None => format!("addresses   {} and the following ones are free", layout.proxy.ip()),
    })?;
    let found = program::look(&document.cluster, &folder.join("binaries")).await?;
    output::data(match &found {
        Program::Here(path) => format!("binary      {}", path.display()),
        Program::Fetch => "binary      will be fetched".to_owned(),
    })?;
    if let Some(line) = settings(&document.cluster, &found, &folder).await? {
        output::data(format!("settings    {line}"))?;
    }
    local::plugins::check(&document.cluster, &folder.join("binaries")).await?;
    for plugin in &document.cluster.servers.plugins {
        output::data(format!("plugin      {plugin} has the declared checksum"))?;
    }
    super::files::local(&document.cluster, kept.is_some())?;
    if kept.is_none() {
        local::certificates::refuse_unusable_ca(&document.cluster, &layout, SystemClock.now())?;
    }
    local::seal::refuse_unusable(&document.cluster)?;
    if let Some(seal) = document.cluster.asked_seal() {
        output::data(format!("seal        {seal}"))?;
    }
    local::ownership::refuse_foreign(&document.cluster, &folder, &crate::output::progress(true))
        .await?;
    let (keys, snapshots) = (&document.cluster.keys, &document.cluster.snapshots.store);
    let trial = key_store::trial::run(keys, snapshots).await;
    for (heading, line) in trial.lines(keys, snapshots, "works") {
        output::data(format!("{heading:<11} {line}"))?;
    }
    if let Some(why) = trial.in_the_way(keys, snapshots) {
        return Err(Failure::text(Kind::Failed, why).hint("nothing was changed"));
    }
    if running.is_some() {
        let file = arguments.file.as_deref().map(|file| format!(" -f {}", quoted_path(file)));
        let plan = format!("plan{}", file.unwrap_or_default());
        let plan = SameCluster::new(common, system::variable).command(&plan);
        output::data(format!(
            "cluster     is running; `{plan}` shows what this document would change"
        ))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the cluster of this state directory if it is running.
async fn running(common: &Common) -> Result<Option<LocalState>, Failure> {
    match local::state::control(common.state.as_deref())?.status().await {
        Err(AskError::NotRunning(_)) => Ok(None),
        _ => Ok(local::state::known(common.state.as_deref()).ok()),
    }
}

/// Validates the custom server settings, if any, with the server binary.
async fn settings(
    cluster: &Cluster,
    program: &Program,
    state: &Path,
) -> Result<Option<&'static str>, Failure> {
    if cluster.servers.configuration == Value::empty_map() {
        return Ok(None);
    }
    let Program::Here(program) = program else {
        return Ok(Some("not checked until the binary is fetched: `vaultyard binaries fetch`"));
    };
    Ok(Some(match local::settings::refuse_unreadable(cluster, program, state).await? {
        true => "accepted by the server binary",
        false => "could not be checked with the server binary",
    }))
}
