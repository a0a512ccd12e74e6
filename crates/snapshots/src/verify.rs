//! Verifies that a stored snapshot is intact and can be decrypted.

use std::fs::File;
use std::io::{self, BufReader};

use tokio::task::spawn_blocking;
use vaultyard_keys::record::Generation;
use vaultyard_model::ClusterName;
use vaultyard_model::port::key_storage::KeyEncryption;

use crate::archive::{self, ArchiveError, Meta};
use crate::file::{self, FileError, Header, Unlocked};
use crate::folder::Name;
use crate::repository::{RepositoryError, SnapshotRepository};

/// A snapshot that was fully read and verified.
#[derive(Debug)]
pub struct Verified {
    /// Its authenticated header.
    pub header: Header,
    /// Its raft index and term.
    pub meta: Meta,
}

/// Why a snapshot cannot be restored.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    /// No snapshot has this name.
    #[error("there is no snapshot {name} in {place}")]
    Missing {
        /// The snapshot's name.
        name: Name,
        /// The repository's location.
        place: String,
    },
    /// It cannot be read from the repository.
    #[error("cannot read the snapshot {name} from {why}")]
    Unread {
        /// The snapshot's name.
        name: Name,
        /// The underlying error.
        why: RepositoryError,
    },
    /// The file is invalid or cannot be decrypted.
    #[error("the snapshot {name} {why}")]
    File {
        /// The snapshot's name.
        name: Name,
        /// The underlying error.
        why: FileError,
    },
    /// The archive in it is invalid.
    #[error("the snapshot {name} {why}")]
    Archive {
        /// The snapshot's name.
        name: Name,
        /// The underlying error.
        why: ArchiveError,
    },
    /// It belongs to another cluster.
    #[error("the snapshot {name} belongs to the cluster {found:?}, not to {expected}")]
    OtherCluster {
        /// The snapshot's name.
        name: Name,
        /// The cluster in its header.
        found: String,
        /// The expected cluster.
        expected: ClusterName,
    },
    /// The stored keys could not unseal a server restored from it.
    #[error(
        "the snapshot {name} needs the keys of {found}, but the store holds those of {stored}; \
         it may be another cluster's; restore it into a new cluster whose key store holds its keys"
    )]
    OtherKeys {
        /// The snapshot's name.
        name: Name,
        /// The generation that it needs.
        found: Generation,
        /// The generation in the store.
        stored: Generation,
    },
}

/// Opens a snapshot, checks that it belongs to this cluster and these keys, and decrypts its key.
///
/// # Errors
/// [`VerifyError`] if the snapshot is missing or unreadable, or belongs to another cluster or other keys.
pub async fn unlock(
    repository: &SnapshotRepository,
    name: &Name,
    cluster: &ClusterName,
    keys: &Generation,
    encryption: &dyn KeyEncryption,
) -> Result<(Header, Unlocked<BufReader<File>>), VerifyError> {
    unlock_file(open(repository, name).await?, name, (cluster, keys, encryption)).await
}

/// The cluster, the generation of its keys and its key encryption.
pub type ClusterKeys<'a> = (&'a ClusterName, &'a Generation, &'a dyn KeyEncryption);

pub(crate) async fn open(
    repository: &SnapshotRepository,
    name: &Name,
) -> Result<BufReader<File>, VerifyError> {
    let found = repository.read(name).await;
    let found = found.map_err(|why| VerifyError::Unread { name: name.clone(), why })?;
    found.ok_or_else(|| VerifyError::Missing { name: name.clone(), place: repository.describe() })
}

async fn unlock_file(
    snapshot: BufReader<File>,
    name: &Name,
    (cluster, keys, encryption): ClusterKeys<'_>,
) -> Result<(Header, Unlocked<BufReader<File>>), VerifyError> {
    let of_file = |why| VerifyError::File { name: name.clone(), why };
    let opened = file::open(snapshot).map_err(of_file)?;
    // The header is not authenticated yet, but a mismatch is an error either way.
    let header = opened.header().clone();
    if header.cluster != cluster.as_str() {
        let (found, expected) = (header.cluster, cluster.clone());
        return Err(VerifyError::OtherCluster { name: name.clone(), found, expected });
    }
    if header.generation != *keys {
        let (found, stored) = (header.generation, keys.clone());
        return Err(VerifyError::OtherKeys { name: name.clone(), found, stored });
    }
    let unlocked = opened.unlock(encryption).await.map_err(of_file)?;
    Ok((header, unlocked))
}

/// Decrypts a whole snapshot and verifies its checksums. `keys` is the generation of the stored unseal keys.
///
/// # Errors
/// [`VerifyError`] if the snapshot cannot be unlocked or its archive is invalid.
pub async fn verify(
    repository: &SnapshotRepository,
    name: &Name,
    cluster: &ClusterName,
    keys: &Generation,
    encryption: &dyn KeyEncryption,
) -> Result<Verified, VerifyError> {
    verify_file(open(repository, name).await?, name, (cluster, keys, encryption)).await
}

pub(crate) async fn verify_file(
    snapshot: BufReader<File>,
    name: &Name,
    keys: ClusterKeys<'_>,
) -> Result<Verified, VerifyError> {
    let (header, unlocked) = unlock_file(snapshot, name, keys).await?;
    let archive =
        unlocked.archive().map_err(|why| VerifyError::File { name: name.clone(), why })?;
    let checked = spawn_blocking(move || archive::check(archive)).await;
    let checked = checked.unwrap_or_else(|gone| Err(ArchiveError::Damaged(io::Error::other(gone))));
    let meta = checked.map_err(|why| VerifyError::Archive { name: name.clone(), why })?;
    Ok(Verified { header, meta })
}
