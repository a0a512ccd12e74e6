//! `vaultyard snapshot take`

use std::process::ExitCode;

use vaultyard_daemon::{keys, snapshots};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::snapshots::Moment;
use vaultyard_runtime::system::SystemClock;
use vaultyard_snapshots::take::Taken;

use crate::arguments::Common;
use crate::output;

pub(super) async fn run(common: &Common) -> Result<ExitCode, Failure> {
    let (known, key_storage) = keys::open_from_state(common.state.as_deref()).await?;
    let progress = output::progress(common.quiet);
    progress.waiting("taking a snapshot from the leader");
    let (repository, moment) = (snapshots::repository(&known)?, Moment::asked(SystemClock.now()));
    let taken = snapshots::take(&known, &key_storage, &repository, moment).await;
    progress.end();
    let Taken { name, header, meta } = taken?;
    if !common.quiet {
        let place = repository.describe();
        eprintln!("snapshot of {} up to index {}; stored in {place}", header.server, meta.index);
    }
    output::data(name)?;
    Ok(ExitCode::SUCCESS)
}
