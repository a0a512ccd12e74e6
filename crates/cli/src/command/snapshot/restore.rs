//! `vaultyard snapshot restore`

use std::fs::File;
use std::io::BufReader;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use vaultyard_daemon as local;
use vaultyard_daemon::control::client::{AskError, Control};
use vaultyard_daemon::keys::Custody;
use vaultyard_daemon::login::{self, LoggedIn};
use vaultyard_daemon::recovery;
use vaultyard_daemon::snapshots::repository;
use vaultyard_daemon::state::Known;
use vaultyard_keys::rekey::reinstate;
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::candidates;
use vaultyard_runtime::snapshots::{IN_PLACE, Leader, not_sound, put_in_place, sound};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_snapshots::file::Unlocked;
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::verify::unlock;

use crate::arguments::Common;
use crate::command::down::local as down;
use crate::output;
use crate::output::snapshots::restores;

const PAUSE: Duration = Duration::from_millis(200);
/// How long sealed servers may take to accept or reject the keys.
const UNSEALED: Duration = Duration::from_secs(60);

pub(super) async fn run(
    common: &Common,
    name: &str,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let name = super::named(name)?;
    let (known, custody) = local::keys::of_state(common.state.as_deref()).await?;
    let control = local::state::control(common.state.as_deref())?;
    let lost = match control.status().await {
        Ok(_) => is_lost(&known, &control).await?,
        Err(AskError::NotRunning(_)) if recovery::loss_is_noted(&known) => true,
        Err(error) => return Err(failed(error)),
    };
    let (repository, cluster) = (repository(&known)?, &known.document.cluster.name);
    let ring = custody.load_all(cluster).await?;
    let keys = &ring.current().header.generation;
    let encryption = &*custody.encryption;
    let progress = output::progress(common.quiet);
    progress.waiting(format!("verifying the snapshot {name}"));
    let verified = sound(&name, &repository, cluster, &ring, encryption).await;
    progress.end();
    let header = verified?.header;

    let what = if lost { what_of_lost } else { restores };
    let what = what(&name, cluster.as_str(), &header.taken.to_string());
    output::ask::confirm(&what, cluster.as_str(), yes, 2)?;
    progress.resume();
    let opened = unlock(&repository, &name, cluster, keys, encryption).await;
    let (header, unlocked) = opened.map_err(not_sound)?;
    let taken = header.taken;
    if lost {
        if control.status().await.is_ok() {
            down::stop(&control, &progress).await?;
        }
        // No `up` may begin meanwhile.
        let folder = local::state::folder(common.state.as_deref())?;
        let _taken = local::state::take(&folder, cluster).await.map_err(failed)?;
        let (mut stops, of) = (Stops::listen()?, (&known, &custody));
        recovery::run(of, &ring, (header, unlocked), &mut stops, &progress).await?;
        progress.done(format!("{cluster} has the data of {taken}; run `vaultyard up` to start it"));
    } else {
        in_place((&known, &custody), &ring, header.rekey, unlocked, &control, &progress).await?;
        progress.done(format!("{cluster} has the data of {taken}"));
    }
    progress.end();
    Ok(ExitCode::SUCCESS)
}

/// Returns whether no server has the cluster's data. This is known once unsealing has been tried on each.
async fn is_lost(known: &Known, control: &Control) -> Result<bool, Failure> {
    let began = Instant::now();
    loop {
        let status = control.status().await.map_err(failed)?;
        let leads = status.servers.iter().any(|server| server.role == "leader");
        if recovery::note_loss(known, &status).await? {
            return Ok(true);
        }
        if leads || began.elapsed() > UNSEALED {
            return Ok(false);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Restores the snapshot into the running cluster, replacing all data.
async fn in_place(
    (known, custody): (&Known, &Custody),
    ring: &KeyRing,
    rekey: Option<u32>,
    unlocked: Unlocked<BufReader<File>>,
    control: &Control,
    progress: &Progress,
) -> Result<(), Failure> {
    let cluster = &known.document.cluster;
    let LoggedIn { login, server, client } = login::log_in(known).await?;
    progress.waiting(format!("restoring the snapshot on {server}"));
    let leader =
        Leader { cluster: &cluster.name, server: &server, client: &client, token: &login.token };
    put_in_place(leader, ring, unlocked).await?;
    // The snapshot may predate a CA rotation.
    let paths = known.state.paths();
    let way_in = login::way_in(known, paths.server(&server).admin_socket(), paths.root_tokens())?;
    let token = way_in.log_in_soon(&client, &candidates(ring, rekey)).await?;
    client.with_token(&token).revoke_self().await.ok();
    progress.waiting("waiting for the cluster to become ready");
    until_ready(control).await?;
    if rekey != ring.current().header.rekey {
        progress.waiting("storing the snapshot's key shares as the newest");
        let LoggedIn { login, client, .. } = login::log_in(known).await?;
        let ports = custody.ports(cluster, client.with_token(&login.token));
        let kept =
            ports.leader.revoke_after(reinstate(&ports, ring, rekey, SystemClock.now())).await;
        kept.map_err(|error| failed(RuntimeError::SharesNotKept(error)))?;
    }
    Ok(())
}

/// Returns the confirmation text for a cluster whose data is already lost.
fn what_of_lost(name: &Name, cluster: &str, taken: &str) -> String {
    format!(
        "No server has data of the cluster \"{cluster}\". This stops the servers and restores the snapshot {name} \
         on the first one. Everything written after {taken} is lost, and any data of another cluster on these servers is \
         deleted."
    )
}

async fn until_ready(control: &Control) -> Result<(), Failure> {
    let began = Instant::now();
    loop {
        let status = control.status().await.map_err(failed)?;
        if status.phase == "Ready" {
            return Ok(());
        }
        if began.elapsed() >= IN_PLACE {
            return Err(late(&status.reason));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

fn late(what: &str) -> Failure {
    Failure::text(Kind::NotInTime, format!("not ready within {IN_PLACE:?}: {what}"))
        .hint("run `vaultyard why` to see what each server is waiting for; it is safe to run the command again")
}
