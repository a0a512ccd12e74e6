//! A cluster's snapshot storage: a local directory, and optionally a remote store (a bucket).
//!
//! Snapshots are always written to the directory first, so that only complete ones are uploaded. Snapshots that remain
//! there, because they predate the bucket or their upload was interrupted, are kept and listed too.

pub mod tenancy;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures_util::stream::{self, StreamExt, TryStreamExt};
use jiff::Timestamp;
use vaultyard_model::chain;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::{PIECE, SnapshotStore};

use self::tenancy::{Guest, Tenancy};
use crate::file::{self, FileError, Header};
use crate::folder::{EXTENSION, Folder, Name, StoredSnapshot};
use crate::pieces::{OfFile, OfText, blocking};

/// How many bytes to read for a snapshot's header. This is enough unless the wrapped key is very long.
const HEAD: usize = 4 * 1024;
/// How many headers are read concurrently.
const AT_ONCE: usize = 8;
/// Separates a snapshot's name from the time of its restore test in an object name.
const VERIFIED_MARKER: &str = ".proven.";

/// Why snapshot storage cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum RepositoryError {
    /// An operation on the local directory failed.
    #[error("{folder}: {}", chain(.source))]
    Folder {
        /// Its path.
        folder: String,
        /// The underlying error.
        source: io::Error,
    },
    /// An operation on the remote store failed.
    #[error("{place}: {why}")]
    Elsewhere {
        /// Its location.
        place: String,
        /// The underlying error.
        why: KeyStorageError,
    },
}

/// A cluster's snapshot storage.
pub struct SnapshotRepository {
    folder: Folder,
    elsewhere: Option<Arc<dyn SnapshotStore>>,
    tenancy: Option<Arc<dyn Tenancy>>,
    /// Cached headers of remote snapshots, which are immutable.
    headers: Mutex<BTreeMap<Name, Header>>,
    changes: AtomicU64,
}

impl SnapshotRepository {
    /// Creates a repository that stores snapshots in `elsewhere` if given, and otherwise in the local directory.
    pub fn new(folder: Folder, elsewhere: Option<Arc<dyn SnapshotStore>>) -> Self {
        let (headers, changes) = Default::default();
        Self { folder, elsewhere, tenancy: None, headers, changes }
    }

    /// Consults `tenancy` before creating or deleting anything in the remote store.
    #[must_use]
    pub fn guarded_by(self, tenancy: Arc<dyn Tenancy>) -> Self {
        Self { tenancy: Some(tenancy), ..self }
    }

    /// Runs `check`, which can reject the change, if another cluster owns the remote store.
    async fn permit(
        &self,
        elsewhere: &dyn SnapshotStore,
        check: impl FnOnce(Guest, &[StoredSnapshot]) -> Result<(), KeyStorageError>,
    ) -> Result<(), KeyStorageError> {
        let Some(tenancy) = &self.tenancy else { return Ok(()) };
        match tenancy.as_guest().await? {
            Some(guest) => check(guest, &self.list_of(elsewhere).await?),
            None => Ok(()),
        }
    }

    /// Returns the location for new snapshots.
    pub fn describe(&self) -> String {
        match &self.elsewhere {
            Some(elsewhere) => elsewhere.describe(),
            None => self.folder.path().display().to_string(),
        }
    }

    /// Returns whether snapshots go to a remote store, which should not be polled often.
    pub fn is_elsewhere(&self) -> bool {
        self.elsewhere.is_some()
    }

    /// Returns the local directory that snapshots are written to first.
    pub(crate) fn folder(&self) -> &Folder {
        &self.folder
    }

    /// Returns how many changes this process has made to the repository.
    pub fn changes(&self) -> u64 {
        self.changes.load(Ordering::Relaxed)
    }

    /// Moves a snapshot from the local directory to the remote store, if there is one. Returns `false` if the name is
    /// taken there. The local file is removed even if the upload fails.
    ///
    /// # Errors
    /// [`RepositoryError`] if the local file cannot be read or the upload fails.
    pub(crate) async fn keep(&self, name: &Name) -> Result<bool, RepositoryError> {
        // Count the change last: a listing during the upload sees the local file, and must be refreshed afterwards.
        let _after = Counted(&self.changes);
        let Some(elsewhere) = &self.elsewhere else { return Ok(true) };
        let sent = match self.folder.open(name) {
            Ok(Some((file, length))) => {
                let mut pieces = OfFile::new(file, length);
                let sent = elsewhere.create(&object(name), &mut pieces).await;
                sent.map_err(|why| self.remote_error(&**elsewhere, why))
            }
            Ok(None) => Err(self.directory_error(io::ErrorKind::NotFound.into())),
            Err(error) => Err(self.directory_error(error)),
        };
        self.folder.remove(name).map_err(|error| self.directory_error(error))?;
        sent
    }

    /// Checks that a snapshot could be stored, to avoid requesting one in vain.
    pub(crate) async fn answers(&self) -> Result<(), RepositoryError> {
        let Some(elsewhere) = &self.elsewhere else { return Ok(()) };
        let refused = |why| self.remote_error(&**elsewhere, why);
        elsewhere.list().await.map_err(refused)?;
        self.permit(&**elsewhere, Guest::may_write).await.map_err(refused)
    }

    /// Lists the snapshots in the local directory, oldest first.
    ///
    /// # Errors
    /// [`RepositoryError`] if the directory cannot be read.
    pub fn in_folder(&self) -> Result<Vec<StoredSnapshot>, RepositoryError> {
        self.folder.list().map_err(|error| self.directory_error(error))
    }

    /// Lists all snapshots, oldest first.
    ///
    /// # Errors
    /// [`RepositoryError`] if the directory or the remote store cannot be read.
    pub async fn list(&self) -> Result<Vec<StoredSnapshot>, RepositoryError> {
        let mut all = self.in_folder()?;
        if let Some(elsewhere) = &self.elsewhere {
            let there = self.list_of(&**elsewhere).await;
            let there = there.map_err(|why| self.remote_error(&**elsewhere, why))?;
            // A snapshot in both places was interrupted after its upload. `remove` deletes both copies.
            all.retain(|kept| there.iter().all(|other| other.name != kept.name));
            all.extend(there);
            all.sort_by(|one, other| one.name.cmp(&other.name));
        }
        Ok(all)
    }

    async fn list_of(
        &self,
        elsewhere: &dyn SnapshotStore,
    ) -> Result<Vec<StoredSnapshot>, KeyStorageError> {
        let objects = elsewhere.list().await?;
        let mut proofs = BTreeMap::<Name, Timestamp>::new();
        let mut found = Vec::new();
        for object in objects {
            if let Some((name, at)) = proof(&object.name) {
                proofs.entry(name).and_modify(|latest| *latest = at.max(*latest)).or_insert(at);
            } else if let Some(name) = snapshot(&object.name) {
                found.push((name, object.bytes));
            }
        }
        let described = stream::iter(found).map(|(name, bytes)| async move {
            let header = self.header(elsewhere, &name).await?;
            // A snapshot may be removed during the listing.
            Ok::<_, KeyStorageError>(header.map(|header| (name, bytes, header)))
        });
        let all: Vec<_> = described.buffered(AT_ONCE).try_collect().await?;
        let kept = all.into_iter().flatten().map(|(name, bytes, header)| {
            let verified_at = proofs.get(&name).copied();
            StoredSnapshot {
                name,
                bytes,
                header,
                verified_at,
                elsewhere: Some(elsewhere.describe()),
            }
        });
        Ok(kept.collect())
    }

    /// Returns a remote snapshot's header, or `None` if the snapshot does not exist.
    async fn header(
        &self,
        elsewhere: &dyn SnapshotStore,
        name: &Name,
    ) -> Result<Option<Result<Header, FileError>>, KeyStorageError> {
        if let Some(known) = self.headers().get(name) {
            return Ok(Some(Ok(known.clone())));
        }
        let mut head = match elsewhere.read(&object(name), 0, HEAD).await {
            // An unreadable snapshot, such as one moved to an archive storage class, is still listed.
            Err(KeyStorageError::Fatal(why)) => {
                return Ok(Some(Err(FileError::Read(io::Error::other(why)))));
            }
            head => head?,
        };
        if head.as_ref().is_some_and(|head| head.len() == HEAD && !head.contains(&b'\n')) {
            head = elsewhere.read(&object(name), 0, file::LONGEST_HEADER).await?;
        }
        let Some(head) = head else { return Ok(None) };
        let header = file::open(&*head).map(|opened| opened.header().clone());
        if let Ok(header) = &header {
            self.headers().insert(name.clone(), header.clone());
        }
        Ok(Some(header))
    }

    fn headers(&self) -> MutexGuard<'_, BTreeMap<Name, Header>> {
        self.headers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Opens a snapshot, or returns `None` if it does not exist. A remote snapshot is first downloaded to an anonymous
    /// file in the local directory, which needs enough free space.
    ///
    /// # Errors
    /// [`RepositoryError`] if the snapshot cannot be read or downloaded.
    pub async fn read(&self, name: &Name) -> Result<Option<BufReader<File>>, RepositoryError> {
        let here = self.folder.open(name).map_err(|error| self.directory_error(error))?;
        match (here, &self.elsewhere) {
            (Some((file, _)), _) => Ok(Some(BufReader::new(file))),
            (None, None) => Ok(None),
            (None, Some(elsewhere)) => self.fetch(&**elsewhere, name).await,
        }
    }

    async fn fetch(
        &self,
        elsewhere: &dyn SnapshotStore,
        name: &Name,
    ) -> Result<Option<BufReader<File>>, RepositoryError> {
        let mut fetched = self.folder.nameless().map_err(|error| self.directory_error(error))?;
        let mut at = 0;
        loop {
            let piece = elsewhere.read(&object(name), at, PIECE).await;
            let piece = piece.map_err(|why| self.remote_error(elsewhere, why))?;
            let Some(piece) = piece else { return Ok(None) };
            let (length, write) = (piece.len(), move || {
                fetched.write_all(&piece)?;
                Ok(fetched)
            });
            fetched = blocking(write).await.map_err(|error| self.directory_error(error))?;
            at += length as u64;
            if length < PIECE {
                break;
            }
        }
        let rewound = io::Seek::rewind(&mut fetched);
        rewound.map_err(|error| self.directory_error(error))?;
        Ok(Some(BufReader::new(fetched)))
    }

    /// Removes a snapshot and the records of its restore tests.
    ///
    /// # Errors
    /// [`RepositoryError`]; the call can be repeated.
    pub async fn remove(&self, name: &Name) -> Result<(), RepositoryError> {
        let _after = Counted(&self.changes);
        if let Some(elsewhere) = &self.elsewhere {
            let removed = self.remove_of(&**elsewhere, name).await;
            removed.map_err(|why| self.remote_error(&**elsewhere, why))?;
            self.headers().remove(name);
        }
        self.folder.remove(name).map_err(|error| self.directory_error(error))
    }

    async fn remove_of(
        &self,
        elsewhere: &dyn SnapshotStore,
        name: &Name,
    ) -> Result<(), KeyStorageError> {
        self.permit(elsewhere, |guest, all| guest.may_remove(all, name)).await?;
        // Remove the snapshot last, so that an interrupted removal can be repeated by name.
        for stored in elsewhere.list().await? {
            if proof(&stored.name).is_some_and(|(snapshot, _)| snapshot == *name) {
                elsewhere.remove(&stored.name).await?;
            }
        }
        elsewhere.remove(&object(name)).await
    }

    /// Records that a snapshot passed a restore test.
    ///
    /// # Errors
    /// [`RepositoryError`] if the record cannot be written.
    pub async fn record_verified(&self, name: &Name, at: Timestamp) -> Result<(), RepositoryError> {
        let _after = Counted(&self.changes);
        let here = self.folder.open(name).map_err(|error| self.directory_error(error))?;
        match &self.elsewhere {
            Some(elsewhere) if here.is_none() => {
                // Objects cannot be overwritten, so the time is part of the name.
                let note = format!("{name}{VERIFIED_MARKER}{}", Name::at(at));
                let made = elsewhere.create(&note, &mut OfText::new(format!("{at}\n"))).await;
                made.map(drop).map_err(|why| self.remote_error(&**elsewhere, why))
            }
            _ => self.folder.record_verified(name, at).map_err(|error| self.directory_error(error)),
        }
    }

    fn directory_error(&self, source: io::Error) -> RepositoryError {
        RepositoryError::Folder { folder: self.folder.path().display().to_string(), source }
    }

    fn remote_error(&self, elsewhere: &dyn SnapshotStore, why: KeyStorageError) -> RepositoryError {
        RepositoryError::Elsewhere { place: elsewhere.describe(), why }
    }
}

/// Counts a change on drop, whether or not it succeeded.
struct Counted<'a>(&'a AtomicU64);

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

fn object(name: &Name) -> String {
    format!("{name}.{EXTENSION}")
}

/// Parses the object name of a snapshot.
fn snapshot(object: &str) -> Option<Name> {
    Name::parse(object.strip_suffix(EXTENSION)?.strip_suffix('.')?)
}

/// Parses the object name of a restore test record into the snapshot's name and the time.
fn proof(object: &str) -> Option<(Name, Timestamp)> {
    let (name, at) = object.split_once(VERIFIED_MARKER)?;
    Some((Name::parse(name)?, Name::parse(at)?.time()?))
}

#[cfg(test)]
mod tests;
