//! Restores an isolated copy of a snapshot into a temporary server, to test it or to read from it.

use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;
use std::time::Instant;

use tokio::sync::{oneshot, watch};
use vaultyard_api::{Restored, VerifiedSnapshot};
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::Version;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::Signal;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::{SnapshotAccess, candidates};
use vaultyard_runtime::snapshots::{found, not_intact, verify_restorable};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::SystemClock;
use vaultyard_runtime::temporary::TemporaryFolder;
use vaultyard_snapshots::file::{Header, Unlocked};
use vaultyard_snapshots::folder::Name;
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::verify::{Verified, unlock};
use vaultyard_vault::Client;

use super::keys::KeyStorage;
use super::prepare::{Prepared, Site};
use super::state::LocalState;
use super::throw_away::{temporary, with_server};
use crate::isolation::mark_as_copy;

/// Verifies a snapshot, restores it into a temporary server with one of `keys`, and records the successful test.
pub async fn test_restore<'a>(
    (known, key_storage, repository): (&LocalState, &KeyStorage, &SnapshotRepository),
    ring: &'a KeyRing,
    name: &Name,
    keys: impl FnOnce(Option<u32>) -> Vec<&'a Keys>,
    (stops, progress): (&mut Stops, &Progress),
) -> Result<VerifiedSnapshot, Failure> {
    let (verified, unlocked) = verify((known, key_storage, repository), ring, name).await?;
    let (keys, began) = (keys(verified.header.rekey), Instant::now());
    let (folder, snapshot) = (TemporaryFolder::make()?, (&verified.header, unlocked));
    let mounts = with_copy(known, folder, &keys, snapshot, None, (stops, progress)).await?;
    repository.record_verified(name, SystemClock.now()).await.map_err(failed)?;
    let version = verified.header.version.clone();
    let restored = Restored { seconds: began.elapsed().as_secs_f64(), mounts, version };
    Ok(found(name, verified, Some(restored)))
}

/// Checks that a server of this version can open a snapshot. Records nothing, because the store may be full.
pub async fn test_with(
    version: Version,
    stores: (&LocalState, &KeyStorage, &SnapshotRepository),
    ring: &KeyRing,
    name: &Name,
    control: (&mut Stops, &Progress),
) -> Result<(), Failure> {
    let (verified, unlocked) = verify(stores, ring, name).await?;
    let header = Header { version: version.to_string(), ..verified.header };
    let (keys, directory) = (candidates(ring, header.rekey), TemporaryFolder::make()?);
    with_copy(stores.0, directory, &keys, (&header, unlocked), None, control).await.map(drop)
}

/// The channels to the user of an opened snapshot.
pub struct SnapshotUser {
    /// Receives the access to the copy, and the path of the server binary.
    pub opened: oneshot::Sender<(SnapshotAccess, Option<PathBuf>)>,
    /// Completes when the copy is no longer needed.
    pub closed: oneshot::Receiver<()>,
}

/// Runs an isolated copy of a snapshot until `user` closes it. The cluster need not be running.
pub async fn open(
    (known, key_storage): (LocalState, KeyStorage),
    name: Name,
    user: SnapshotUser,
    progress: Progress,
) -> Result<(), Failure> {
    let repository = crate::snapshots::repository(&known)?;
    let ring = key_storage.load_all(&known.document.cluster.name).await?;
    let (verified, unlocked) = verify((&known, &key_storage, &repository), &ring, &name).await?;
    let (keys, snapshot) = (candidates(&ring, verified.header.rekey), (&verified.header, unlocked));
    let folder = TemporaryFolder::make()?.removed_after_kill();
    // Signals are for the user's command, so nothing is sent here.
    let (_stop, stopped) = watch::channel(false);
    let control = (&mut Stops::from_channel(stopped), &progress);
    with_copy(&known, folder, &keys, snapshot, Some(user), control).await.map(drop)
}

async fn verify(
    (known, key_storage, repository): (&LocalState, &KeyStorage, &SnapshotRepository),
    ring: &KeyRing,
    name: &Name,
) -> Result<(Verified, Unlocked<BufReader<File>>), Failure> {
    let (cluster, generation) = (&known.document.cluster.name, &ring.current().header.generation);
    let verified =
        verify_restorable(name, repository, cluster, ring, &*key_storage.encryption).await?;
    let unlocked = unlock(repository, name, cluster, generation, &*key_storage.encryption).await;
    Ok((verified, unlocked.map_err(not_intact)?.1))
}

/// Restores a snapshot into an isolated server of its version in `folder`, unseals it with one of the keys, and logs in
/// as the administrator. Removes the server once `user` has finished. Returns the number of secrets engines.
async fn with_copy(
    known: &LocalState,
    folder: TemporaryFolder,
    keys: &[&Keys],
    (header, unlocked): (&Header, Unlocked<BufReader<File>>),
    user: Option<SnapshotUser>,
    (stops, progress): (&mut Stops, &Progress),
) -> Result<usize, Failure> {
    let mut known = known.clone();
    mark_as_copy(&mut known.document.cluster);
    let state = folder.path().join("state");
    let site = Site::throw_away(&state, known.state.paths().binaries())?;
    let version = Version::new(&header.version).map_err(bad_input)?;
    let work = async |prepared: &Prepared, client: &Client| {
        let temporary = temporary(&known, prepared, client, prepared.state.paths().root_tokens())?;
        let copy = temporary.restore_isolated(keys, unlocked, folder.path(), progress).await?;
        let mounts = copy.mounts;
        match user {
            None => copy.omissions.iter().for_each(|note| progress.done(note)),
            Some(SnapshotUser { opened, closed }) => {
                let (address, roots) =
                    (prepared.layout.servers[0].api, prepared.authority.root_pem().to_owned());
                let access = SnapshotAccess { taken: header.taken, address, roots, copy };
                opened.send((access, Some(prepared.program.clone()))).ok();
                closed.await.ok();
            }
        }
        Ok(mounts)
    };
    // Its data is disposable, so SIGKILL is safe.
    let mounts = with_server((&known, version), site, Signal::Kill, (stops, progress), work).await;
    let removed = folder.remove();
    let mounts = mounts?;
    removed.map(|()| mounts)
}
