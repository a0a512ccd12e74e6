//! Restores a snapshot of a local cluster.

use std::fs::File;
use std::io::BufReader;
use std::time::{Duration, Instant};

use vaultyard_api::Status;
use vaultyard_daemon::control::client::{AskError, Control};
use vaultyard_daemon::keys::KeyStorage;
use vaultyard_daemon::login::{self, LoggedIn};
use vaultyard_daemon::snapshots::{repository, take};
use vaultyard_daemon::state::{self, LocalState};
use vaultyard_daemon::{recovery, restore_test};
use vaultyard_keys::rekey::reinstate;
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::candidates;
use vaultyard_runtime::snapshots::{
    IN_PLACE, Leader, Moment, named, not_intact, put_in_place, verify_restorable,
};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_snapshots::file::Unlocked;
use vaultyard_snapshots::verify::unlock;

use super::{Local, needs_up, poll, stop};
use crate::repair::recover;
use crate::restore::{ignoring_paused_rollout, oldest_reader, test_failed};
use crate::rollback::report_backup;
use crate::wait::until_ready;
use crate::{Guarded, RestorePlan};

/// How long sealed servers may take to accept or reject the keys.
const UNSEALED: Duration = Duration::from_secs(60);

pub(super) async fn plan(
    local: &Local,
    name: &str,
    progress: &Progress,
) -> Result<RestorePlan, Failure> {
    let snapshot = named(name)?;
    let ((known, key_storage), control) = (local.open_keys().await?, local.control()?);
    let is_sealed = local.holds().await?.seal.is_some();
    let (offline, remains) = match control.status().await {
        _ if is_sealed => (true, None),
        Ok(_) => match recover::remains(local, progress).await? {
            Some(census) => (true, Some(census)),
            None => (is_lost(&known, &control).await?, None),
        },
        Err(AskError::NotRunning(_)) if recovery::loss_is_noted(&known) => (true, None),
        Err(error) => return Err(needs_up(error)),
    };
    let (repository, cluster) = (repository(&known)?, &known.document.cluster.name);
    let ring = key_storage.load_all(cluster).await?;
    progress.waiting(format!("verifying the snapshot {snapshot}"));
    let header =
        verify_restorable(&snapshot, &repository, cluster, &ring, &*key_storage.encryption)
            .await?
            .header;
    // An offline restore runs in a temporary server anyway.
    let test_with = match offline {
        true => None,
        false => oldest_reader(&control.status().await.map_err(failed)?, &header.version)?,
    };
    Ok(RestorePlan {
        cluster: cluster.to_string(),
        snapshot,
        taken: format!("{:.0}", header.taken),
        test_with,
        offline,
        remains,
    })
}

pub(super) async fn restore(
    local: &Local,
    plan: &RestorePlan,
    progress: &Progress,
) -> Result<(), Failure> {
    let ((known, key_storage), control) = (local.open_keys().await?, local.control()?);
    let (repository, cluster) = (repository(&known)?, &known.document.cluster.name);
    let ring = key_storage.load_all(cluster).await?;
    let keys = &ring.current().header.generation;
    let opened = unlock(&repository, &plan.snapshot, cluster, keys, &*key_storage.encryption).await;
    let (header, unlocked) = opened.map_err(not_intact)?;
    let restored = format!("{cluster} has the data of {:.0}", header.taken);
    if !plan.offline {
        if let Some(version) = plan.test_with.clone() {
            let (stores, control) =
                ((&known, &key_storage, &repository), (&mut Stops::listen()?, progress));
            restore_test::test_with(version, stores, &ring, &plan.snapshot, control)
                .await
                .map_err(test_failed)?;
        }
        progress.waiting("saving the current data");
        let backup =
            take(&known, &key_storage, &repository, Moment::asked(SystemClock.now())).await;
        report_backup(backup.map(|it| it.name.to_string()), progress);
        in_place((&known, &key_storage), &ring, header.rekey, unlocked, &control, progress).await?;
        progress.done(restored);
        return Ok(());
    }
    if let Ok(status) = control.status().await {
        if let Some(leader) = status.leader() {
            let what = format!(
                "cannot restore without a leader: quorum has returned, and {leader} is the leader"
            );
            return Err(Failure::text(Kind::Refused, what)
                .hint("nothing was changed; run the command again"));
        }
        recovery::note_loss(&known)?;
        stop::stop(&control, progress).await?;
    }
    // No `up` may start meanwhile.
    let _lock = state::take(&local.directory()?, cluster).await.map_err(failed)?;
    recovery::run(
        (&known, &key_storage),
        &ring,
        (header, unlocked),
        recovery::CurrentData::SetAside,
        &mut Stops::listen()?,
        progress,
    )
    .await?;
    progress.done(format!("{restored}; run `vaultyard up` to start it"));
    Ok(())
}

/// Returns whether no server has the cluster's data. This is known once unsealing has been tried on each.
async fn is_lost(known: &LocalState, control: &Control) -> Result<bool, Failure> {
    let began = Instant::now();
    loop {
        let status = control.status().await.map_err(failed)?;
        if recovery::is_lost(known, &status).await? {
            recovery::note_loss(known)?;
            return Ok(true);
        }
        if status.leader().is_some() || began.elapsed() > UNSEALED {
            return Ok(false);
        }
        tokio::time::sleep(super::POLL_INTERVAL).await;
    }
}

/// Restores the snapshot into the running cluster, replacing all data.
async fn in_place(
    (known, key_storage): (&LocalState, &KeyStorage),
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
    let admin_login =
        login::admin_login(known, paths.server(&server).admin_socket(), paths.root_tokens())?;
    let token = admin_login.log_in_soon(&client, &candidates(ring, rekey)).await?;
    client.with_token(&token).revoke_self().await.ok();
    let hint = "run `vaultyard why` to see what each server is waiting for; it is safe to run the command again";
    until_ready(
        (IN_PLACE, hint),
        progress,
        async || poll(control).await.map(ignoring_paused_rollout),
        async |_: &Status| Ok(true),
    )
    .await?;
    if rekey != ring.current().header.rekey {
        progress.waiting("storing the snapshot's key shares as the newest");
        let LoggedIn { login, client, .. } = login::log_in(known).await?;
        let ports = key_storage.ports(cluster, client.with_token(&login.token));
        let kept =
            ports.leader.revoke_after(reinstate(&ports, ring, rekey, SystemClock.now())).await;
        kept.map_err(|error| RuntimeError::SharesNotKept(error).failed())?;
    }
    Ok(())
}
