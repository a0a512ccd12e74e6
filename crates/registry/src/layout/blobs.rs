//! Reads and writes the blobs of a layout. An incomplete blob is stored in a separate file, and resumed later.

use std::io::SeekFrom;
use std::path::Path;

use tokio::fs::{File, OpenOptions};
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

use super::{Layout, name};
use crate::digest::Digesting;
use crate::manifest::Descriptor;
use crate::store::{Arrival, BlobReader, Feed, StoreError};

impl Layout {
    pub(crate) async fn blob(
        &self,
        blob: &Descriptor,
        offset: u64,
    ) -> Result<BlobReader, StoreError> {
        let found = self.file(&name(&blob.digest), offset).await?;
        let (file, path, size) = found.ok_or_else(|| self.missing(&blob.digest.to_string()))?;
        Ok(BlobReader::file(file, path, size.saturating_sub(offset)))
    }

    pub(crate) async fn has_blob(&self, blob: &Descriptor) -> Result<bool, StoreError> {
        let found = self.file(&name(&blob.digest), 0).await?;
        Ok(found.is_some_and(|(_, _, size)| size == blob.size))
    }

    /// Opens a file at `offset`, and returns it with its path and total length, or `None` if it does not exist.
    pub(super) async fn file(
        &self,
        name: &str,
        offset: u64,
    ) -> Result<Option<(File, String, u64)>, StoreError> {
        let shared = &self.0;
        let (path, place) = match &shared.archive {
            None => (shared.path.join(name), None),
            Some(archive) => match archive.find(name) {
                None => return Ok(None),
                place => (archive.unpacked().unwrap_or(&shared.path).to_owned(), place),
            },
        };
        let shown = path.display().to_string();
        let failed = |why| StoreError::File { act: "read", path: shown.clone(), why };
        let mut file = match File::open(&path).await {
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            file => file.map_err(failed)?,
        };
        let (first, size) = match place {
            Some(place) => place,
            None => (0, file.metadata().await.map_err(failed)?.len()),
        };
        if first + offset > 0 {
            file.seek(SeekFrom::Start(first + offset)).await.map_err(failed)?;
        }
        Ok(Some((file, shown, size)))
    }

    pub(crate) async fn put_blob(&self, feed: &mut Feed<'_>) -> Result<Arrival, StoreError> {
        let blob = feed.blob();
        if self.has_blob(blob).await? {
            return Ok(Arrival::Present);
        }
        self.require_directory()?;
        let path = self.0.path.join(name(&blob.digest));
        let new = self.0.path.join(format!(".{}.incomplete", blob.digest.hex()));
        let failed = |why| StoreError::File { act: "write", path: new.display().to_string(), why };
        if let Some(folder) = path.parent() {
            tokio::fs::create_dir_all(folder).await.map_err(failed)?;
        }
        let (mut file, mut digesting, there) = resume(&new, blob.size).await.map_err(failed)?;
        feed.seek(there).await?;
        let mut written = 0;
        while let Some(bytes) = feed.next(usize::MAX).await? {
            digesting.update(&bytes);
            written += bytes.len() as u64;
            file.write_all(&bytes).await.map_err(failed)?;
        }
        file.sync_all().await.map_err(failed)?;
        let found = digesting.finish();
        if found != blob.digest {
            // The partial file was corrupt. Delete it, so that the next attempt starts over.
            tokio::fs::remove_file(&new).await.map_err(failed)?;
            let (place, what) = (self.place(), blob.digest.to_string());
            return Err(StoreError::Damaged { place, what, why: format!("its digest is {found}") });
        }
        tokio::fs::rename(&new, &path).await.map_err(failed)?;
        Ok(Arrival::Sent(written))
    }
}

/// Opens the partial file of an earlier attempt for appending.
async fn resume(path: &Path, size: u64) -> std::io::Result<(File, Digesting, u64)> {
    let mut file =
        OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path).await?;
    let (mut digesting, mut there) = (Digesting::default(), 0);
    let mut buffer = vec![0; 128 * 1024];
    loop {
        let read = file.read(&mut buffer).await?;
        there += read as u64;
        if read == 0 {
            break;
        }
        digesting.update(buffer.get(..read).unwrap_or_default());
    }
    if there > size {
        file.set_len(0).await?;
        file.seek(SeekFrom::Start(0)).await?;
        return Ok((file, Digesting::default(), 0));
    }
    Ok((file, digesting, there))
}
