//! Takes a snapshot. It is verified and encrypted while it streams, and gets its name only when it is complete.

use std::future::Future;
use std::io::{self, Read, Write};

use bytes::{Buf, Bytes};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use vaultyard_durable::Unnamed;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStorageError};
use vaultyard_model::port::server::CallError;

use crate::archive::{self, ArchiveError, Meta};
use crate::file::{self, Header, NewKey};
use crate::folder::Name;
use crate::repository::{RepositoryError, SnapshotRepository};

/// A snapshot that was taken.
#[derive(Debug)]
pub struct Taken {
    /// The snapshot's name.
    pub name: Name,
    /// The snapshot's metadata.
    pub header: Header,
    /// Its raft index and term.
    pub meta: Meta,
}

/// Why taking a snapshot failed. Existing snapshots are unaffected.
#[derive(Debug, thiserror::Error)]
pub enum TakeError {
    /// The request to the server failed.
    #[error("cannot get a snapshot from the leader {server}")]
    Server {
        /// The leader that the snapshot was requested from.
        server: String,
        /// The underlying error.
        source: CallError,
    },
    /// The server sent an invalid archive.
    #[error("the snapshot from {server} {why}")]
    Arrived {
        /// The server that sent the archive.
        server: String,
        /// Why the archive is invalid.
        why: ArchiveError,
    },
    /// The key-encryption key could not be used.
    #[error("cannot encrypt the snapshot's key")]
    KeyStorage(#[from] KeyStorageError),
    /// It cannot be written.
    #[error("cannot store the snapshot in {folder}")]
    NotKept {
        /// The local snapshot directory.
        folder: String,
        /// The underlying error.
        source: io::Error,
    },
    /// It cannot be moved to the repository.
    #[error("cannot store the snapshot in {0}")]
    NotSent(#[from] RepositoryError),
    /// Another snapshot was started in the same second.
    #[error("the snapshot {0} already exists; try again")]
    Exists(Name),
}

/// Stores the archive that `sending` streams into `chunks`.
///
/// # Errors
/// [`TakeError`] if the snapshot cannot be received, verified, encrypted or stored.
pub async fn take(
    header: Header,
    sending: impl Future<Output = Result<(), CallError>>,
    chunks: mpsc::Receiver<Bytes>,
    repository: &SnapshotRepository,
    encryption: &dyn KeyEncryption,
    random: &dyn Random,
) -> Result<Taken, TakeError> {
    let (name, server, folder) =
        (Name::at(header.taken), header.server.clone(), repository.folder());
    let not_kept =
        |source| TakeError::NotKept { folder: folder.path().display().to_string(), source };
    repository.answers().await?;
    let file = folder.begin(&name, header.taken).map_err(not_kept)?;
    let key = file::new_key(header, encryption, random).await?;
    let receiving = spawn_blocking(move || receive(chunks, &key, file).map(|kept| (key, kept)));
    let (sent, received) = tokio::join!(sending, receiving);
    // Report the server's error first: it explains more than the truncated archive does.
    sent.map_err(|source| TakeError::Server { server: server.clone(), source })?;
    let received = received.map_err(io::Error::other).map_err(not_kept)?;
    let (key, (meta, file)) = received.map_err(|failed| match failed {
        Failed::Arrived(why) => TakeError::Arrived { server, why },
        Failed::NotKept(source) => not_kept(source),
    })?;
    if !file.create().map_err(not_kept)? || !repository.keep(&name).await? {
        return Err(TakeError::Exists(name));
    }
    Ok(Taken { name, header: key.header().clone(), meta })
}

enum Failed {
    Arrived(ArchiveError),
    NotKept(io::Error),
}

/// Encrypts the stream into the file while verifying its checksums.
fn receive(
    chunks: mpsc::Receiver<Bytes>,
    key: &NewKey,
    mut file: Unnamed,
) -> Result<(Meta, Unnamed), Failed> {
    let encrypted = key.begin(&mut file).map_err(Failed::NotKept)?;
    let mut arriving = Copied { from: Chunks::new(chunks), to: encrypted, not_kept: None };
    let checked = archive::check(&mut arriving).and_then(|meta| {
        // Also store any bytes that follow the archive.
        io::copy(&mut arriving, &mut io::sink()).map_err(ArchiveError::Damaged)?;
        Ok(meta)
    });
    let Copied { to, not_kept, .. } = arriving;
    if let Some(error) = not_kept {
        return Err(Failed::NotKept(error));
    }
    let meta = checked.map_err(Failed::Arrived)?;
    to.finish().map_err(Failed::NotKept)?;
    Ok((meta, file))
}

/// A reader that copies everything it reads to a writer.
struct Copied<R, W> {
    from: R,
    to: W,
    /// The write error, if any.
    not_kept: Option<io::Error>,
}

impl<R: Read, W: Write> Read for Copied<R, W> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.from.read(buffer)?;
        if let Err(error) = self.to.write_all(&buffer[..read]) {
            let kind = error.kind();
            self.not_kept = Some(error);
            return Err(kind.into());
        }
        Ok(read)
    }
}

/// A blocking reader over a channel of chunks.
struct Chunks {
    chunks: mpsc::Receiver<Bytes>,
    present: Bytes,
}

impl Chunks {
    fn new(chunks: mpsc::Receiver<Bytes>) -> Self {
        Self { chunks, present: Bytes::new() }
    }
}

impl Read for Chunks {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.present.is_empty() {
            match self.chunks.blocking_recv() {
                Some(chunk) => self.present = chunk,
                None => return Ok(0),
            }
        }
        let length = self.present.len().min(buffer.len());
        self.present.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}

#[cfg(test)]
mod tests;
