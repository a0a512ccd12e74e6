//! `vaultyard keys rekey`

use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::keys::Custody;
use vaultyard_daemon::login::{self, LoggedIn};
use vaultyard_daemon::snapshots;
use vaultyard_daemon::state::Known;
use vaultyard_keys::rekey::{RekeyError, Wanted, rekey};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::snapshots::Moment;
use vaultyard_runtime::system::SystemClock;

use crate::arguments::Common;
use crate::output;
use crate::output::keys::{NEW_SHARES, new_shares, not_ready};

pub(super) async fn run(
    common: &Common,
    known: &Known,
    custody: &Custody,
    wanted: Wanted,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let cluster = &known.document.cluster;
    let status = local::state::control(common.state.as_deref())?.status().await.map_err(failed)?;
    if status.phase != "Ready" {
        return Err(not_ready(&status));
    }
    output::ask::confirm(NEW_SHARES, cluster.name.as_str(), yes, 1)?;
    let progress = output::progress(common.quiet);
    progress.waiting("taking a snapshot first");
    // The snapshot allows recovery if a server crashes during the rekey.
    let (repository, moment) = (snapshots::repository(known)?, Moment::asked(SystemClock.now()));
    let taken = snapshots::take(known, custody, &repository, moment).await?;
    progress.done(format!("snapshot {}", taken.name));
    let LoggedIn { login, server, client } = login::log_in(known).await?;
    progress.waiting(format!("generating new shares on {server}"));
    let ports = custody.ports(cluster, client.with_token(&login.token));
    let made = ports.leader.revoke_after(rekey(&ports, wanted, SystemClock.now())).await;
    progress.end();
    let header = made.map_err(|error| match error {
        RekeyError::Split { .. } => Failure::text(Kind::BadInput, error.to_string()),
        error => failed(error).hint("it is safe to run the command again"),
    })?;
    let (shares, threshold) = (header.shares.into(), header.threshold.into());
    output::data(new_shares(shares, threshold, header.recovery))?;
    Ok(ExitCode::SUCCESS)
}
