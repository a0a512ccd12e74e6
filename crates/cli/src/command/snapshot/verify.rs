//! `vaultyard snapshot verify`

use std::process::ExitCode;

use vaultyard_api::VerifiedSnapshot;
use vaultyard_daemon as local;
use vaultyard_daemon::keys::KeyStorage;
use vaultyard_daemon::state::LocalState;
use vaultyard_daemon::{restore_test, snapshots};
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::stored::KeyRing;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::restore_test::candidates;
use vaultyard_runtime::snapshots::{found, verify_restorable};
use vaultyard_runtime::stops::Stops;
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::repository::SnapshotRepository;

use crate::arguments::{Common, Output};
use crate::output;
use crate::output::snapshots::verified;

pub(super) async fn run(
    common: &Common,
    name: Option<&str>,
    restore: bool,
    arguments: &Output,
) -> Result<ExitCode, Failure> {
    let (known, key_storage) = local::keys::open_from_state(common.state.as_deref()).await?;
    let repository = snapshots::repository(&known)?;
    let name = name.map(super::named).transpose()?;
    let ring = key_storage.load_all(&known.document.cluster.name).await?;
    let name = match name {
        Some(name) => name,
        None => super::newest(&repository, &ring.current().header.generation).await?.name,
    };
    let found = if restore {
        let keys = |rekey| candidates(&ring, rekey);
        verify_by_restore(common, (&known, &key_storage, &repository), &ring, &name, keys).await?
    } else {
        let cluster = &known.document.cluster.name;
        let verified =
            verify_restorable(&name, &repository, cluster, &ring, &*key_storage.encryption).await?;
        found(&name, verified, None)
    };
    output::print(arguments.output, &found, verified)?;
    Ok(ExitCode::SUCCESS)
}

/// Verifies the snapshot, restores it into a temporary server, and unseals that with one of `keys`.
pub(crate) async fn verify_by_restore<'a>(
    common: &Common,
    (known, key_storage, repository): (&LocalState, &KeyStorage, &SnapshotRepository),
    ring: &'a KeyRing,
    name: &Name,
    keys: impl FnOnce(Option<u32>) -> Vec<&'a Keys>,
) -> Result<VerifiedSnapshot, Failure> {
    let progress = output::progress(common.quiet);
    let mut stops = Stops::listen()?;
    let of = (known, key_storage, repository);
    let found = restore_test::test_restore(of, ring, name, keys, (&mut stops, &progress)).await;
    progress.end();
    found
}
