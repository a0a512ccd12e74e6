//! Reads a blob in chunks.

use bytes::{Bytes, BytesMut};
use tokio::fs::File;
use tokio::io::AsyncReadExt;

use super::StoreError;
use crate::client::{Download, Repository};
use crate::manifest::Descriptor;

/// The read buffer size for files, in bytes.
const PIECE: usize = 128 * 1024;

/// A blob reader that resumes after connection failures.
pub struct BlobReader(Source);

enum Source {
    Remote(Box<Download>),
    File { file: File, path: String, left: u64 },
    Memory(Option<Bytes>),
}

impl BlobReader {
    pub(crate) fn remote(repository: Repository, blob: &Descriptor, offset: u64) -> Self {
        Self(Source::Remote(Box::new(Download::new(repository, blob, offset))))
    }

    /// Reads `left` bytes from the file's current position.
    pub(crate) fn file(file: File, path: String, left: u64) -> Self {
        Self(Source::File { file, path, left })
    }

    pub(crate) fn memory(bytes: Bytes) -> Self {
        Self(Source::Memory(Some(bytes)))
    }

    /// Returns the next chunk, or `None` at the end.
    ///
    /// # Errors
    /// Fails if the blob is truncated, or a read fails and cannot be resumed.
    pub async fn next(&mut self) -> Result<Option<Bytes>, StoreError> {
        match &mut self.0 {
            Source::Remote(download) => download.next().await,
            Source::Memory(bytes) => Ok(bytes.take().filter(|bytes| !bytes.is_empty())),
            Source::File { file, path, left } => {
                let most = usize::try_from(*left).unwrap_or(PIECE).min(PIECE);
                if most == 0 {
                    return Ok(None);
                }
                let mut bytes = BytesMut::with_capacity(most);
                let read = (&mut *file).take(most as u64).read_buf(&mut bytes).await;
                let read =
                    read.map_err(|why| StoreError::File { act: "read", path: path.clone(), why })?;
                *left -= read as u64;
                Ok((read > 0).then(|| bytes.freeze()))
            }
        }
    }
}
