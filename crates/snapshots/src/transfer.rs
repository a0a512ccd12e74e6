//! Copies the encrypted file of a snapshot out of a repository and into one. Both directions verify it first.

use std::fs::File;
use std::io::{self, BufReader, Read, Seek, Write};

use jiff::Timestamp;

use crate::file::{self, FileError};
use crate::folder::Name;
use crate::repository::SnapshotRepository;
use crate::verify::{self, ClusterKeys, VerifyError, verify_file};

/// Why a snapshot was not copied.
#[derive(Debug, thiserror::Error)]
pub enum TransferError {
    /// The file has no valid header.
    #[error("cannot use the file: it {0}")]
    Header(FileError),
    /// The snapshot is damaged, or belongs to another cluster.
    #[error(transparent)]
    Verify(#[from] VerifyError),
    /// A read or a write failed.
    #[error("cannot copy the snapshot")]
    Io(#[from] io::Error),
}

fn from_start(mut file: &File) -> io::Result<BufReader<File>> {
    file.rewind()?;
    file.try_clone().map(BufReader::new)
}

/// Writes a snapshot to `output`.
///
/// # Errors
/// Fails before writing anything if the snapshot is missing or damaged.
pub async fn download(
    repository: &SnapshotRepository,
    name: &Name,
    keys: ClusterKeys<'_>,
    output: &mut dyn Write,
) -> Result<(), TransferError> {
    let snapshot = verify::open(repository, name).await?.into_inner();
    verify_file(from_start(&snapshot)?, name, keys).await?;
    io::copy(&mut from_start(&snapshot)?, output)?;
    Ok(output.flush()?)
}

/// Stores a downloaded snapshot under its original name.
///
/// # Errors
/// Fails, and stores nothing, if the file is damaged or belongs to another cluster.
pub async fn upload(
    repository: &SnapshotRepository,
    mut input: impl Read,
    keys: ClusterKeys<'_>,
    now: Timestamp,
) -> Result<Name, TransferError> {
    let mut copy = repository.folder().nameless()?;
    io::copy(&mut input, &mut copy)?;
    let name =
        Name::at(file::open(from_start(&copy)?).map_err(TransferError::Header)?.header().taken);
    verify_file(from_start(&copy)?, &name, keys).await?;
    // It stays in the directory, which is read first, so the bucket may be gone or have a damaged copy.
    let mut stored = repository.folder().begin(&name, now)?;
    io::copy(&mut from_start(&copy)?, &mut stored)?;
    repository.folder().remove(&name)?;
    stored.create()?;
    Ok(name)
}
