//! Tests a snapshot by restoring it into a temporary server.

use std::fs::File;
use std::io::BufReader;
use std::time::Instant;

use vaultyard_api::{Restored, VerifiedSnapshot};
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::Version;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::Signal;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test;
use vaultyard_runtime::snapshots::{found, not_intact, verify_restorable};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_runtime::temporary::TemporaryFolder;
use vaultyard_snapshots::file::{Header, Unlocked};
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::verify::unlock;
use vaultyard_vault::Client;

use super::keys::KeyStorage;
use super::login::{LoggedIn, log_in};
use super::prepare::{Prepared, Site};
use super::state::LocalState;
use super::throw_away::{temporary, with_server};
use crate::error::DaemonError;

/// Verifies a snapshot, restores it into a temporary server with one of `keys`, and records the successful test.
pub async fn test_restore<'a>(
    (known, key_storage, repository): (&LocalState, &KeyStorage, &SnapshotRepository),
    ring: &'a KeyRing,
    name: &Name,
    keys: impl FnOnce(Option<u32>) -> Vec<&'a Keys>,
    (stops, progress): (&mut Stops, &Progress),
) -> Result<VerifiedSnapshot, Failure> {
    let (cluster, generation) = (&known.document.cluster.name, &ring.current().header.generation);
    let verified =
        verify_restorable(name, repository, cluster, ring, &*key_storage.encryption).await?;
    let unlocked = unlock(repository, name, cluster, generation, &*key_storage.encryption).await;
    let (unlocked, keys) = (unlocked.map_err(not_intact)?, keys(verified.header.rekey));
    let restored = restore_into_another(known, &keys, unlocked, stops, progress).await?;
    repository.record_verified(name, SystemClock.now()).await.map_err(failed)?;
    Ok(found(name, verified, Some(restored)))
}

/// Restores a snapshot into a server of its version, with its own addresses and directory. Unseals it with one of the
/// keys, logs in as the administrator, and removes the server.
async fn restore_into_another(
    known: &LocalState,
    keys: &[&Keys],
    (header, unlocked): (Header, Unlocked<BufReader<File>>),
    stops: &mut Stops,
    progress: &Progress,
) -> Result<Restored, Failure> {
    let began = Instant::now();
    refuse_reaching_out(known).await?;
    let folder = TemporaryFolder::make()?;
    let state = folder.path().join("state");
    let site = Site::throw_away(&state, known.state.paths().binaries())?;
    let version = Version::new(&header.version).map_err(bad_input)?;
    let run_test = async |prepared: &Prepared, client: &Client| {
        let temporary = temporary(known, prepared, client, prepared.state.paths().root_tokens())?;
        temporary.test_restore(keys, unlocked, progress).await
    };
    // Its data is disposable, so SIGKILL is safe.
    let (state_and_version, how) = ((known, version), Signal::Kill);
    let mounts = with_server(state_and_version, site, how, (stops, progress), run_test).await;
    let removed = folder.remove();
    let mounts = mounts?;
    removed?;
    let version = header.version;
    Ok(Restored { seconds: began.elapsed().as_secs_f64(), mounts, version })
}

/// See [`restore_test::refuse_reaching_out`].
async fn refuse_reaching_out(known: &LocalState) -> Result<(), Failure> {
    let LoggedIn { login, client, .. } = log_in(known)
        .await
        .map_err(|why| Failure::new(why.kind(), DaemonError::SecretEnginesUnknown(why)))?;
    restore_test::refuse_reaching_out(&client, &login.token).await
}
