//! Streams a blob to its destination. Each byte is hashed and passed to listeners once, even if it must be resent.

use bytes::Bytes;
use tokio::sync::watch;

use super::{BlobReader, Store, StoreError};
use crate::copy::{LayerWriter, Progress};
use crate::digest::Digesting;
use crate::manifest::Descriptor;

/// A seekable, verifying reader for a blob.
pub struct Feed<'a> {
    source: Source<'a>,
    blob: &'a Descriptor,
    reader: Option<BlobReader>,
    /// Bytes that were read but not yet returned.
    rest: Bytes,
    /// The offset of the next byte to return.
    at: u64,
    /// The length of the prefix that was passed to `digesting` and the listeners.
    checked: u64,
    /// `None` once verified, or when resuming midway, in which case the target verifies the blob.
    digesting: Option<Digesting>,
    listeners: Vec<LayerWriter>,
    /// The repository in the same registry from which the blob can be mounted.
    pub(crate) sibling: Option<&'a str>,
    /// The receiver of progress updates.
    pub(crate) progress: Option<&'a dyn Progress>,
    /// Reading stops when this becomes `true`.
    pub(crate) stop: Option<watch::Receiver<bool>>,
}

enum Source<'a> {
    Store(&'a Store),
    Memory(Bytes),
}

impl<'a> Feed<'a> {
    /// Reads a blob from a store. The listeners receive all of it.
    pub fn new(store: &'a Store, blob: &'a Descriptor, listeners: Vec<LayerWriter>) -> Self {
        Self::with(Source::Store(store), blob, listeners)
    }

    /// Reads a blob from memory.
    pub fn from_bytes(bytes: Bytes, blob: &'a Descriptor) -> Self {
        Self::with(Source::Memory(bytes), blob, Vec::new())
    }

    fn with(source: Source<'a>, blob: &'a Descriptor, listeners: Vec<LayerWriter>) -> Self {
        let digesting = Some(Digesting::default());
        let (reader, rest) = (None, Bytes::new());
        Self {
            source,
            blob,
            reader,
            rest,
            at: 0,
            checked: 0,
            digesting,
            listeners,
            sibling: None,
            progress: None,
            stop: None,
        }
    }

    /// Returns the blob's descriptor.
    pub fn blob(&self) -> &'a Descriptor {
        self.blob
    }

    /// Seeks to an offset. Skipped bytes are read only if there are listeners.
    ///
    /// # Errors
    /// Fails if the skipped bytes cannot be read.
    pub async fn seek(&mut self, offset: u64) -> Result<(), StoreError> {
        if offset == self.at {
            return Ok(());
        }
        if offset > self.checked && self.digesting.is_some() {
            if self.listeners.is_empty() {
                // The target has the first part, so it verifies the whole blob.
                self.digesting = None;
            } else {
                self.go_to(self.checked);
                while self.at < offset {
                    let most = usize::try_from(offset - self.at).unwrap_or(usize::MAX);
                    if self.next(most).await?.is_none() {
                        return Ok(());
                    }
                }
                return Ok(());
            }
        }
        self.go_to(offset);
        Ok(())
    }

    fn go_to(&mut self, offset: u64) {
        if offset != self.at {
            (self.reader, self.rest, self.at) = (None, Bytes::new(), offset);
        }
    }

    /// Returns up to `most` more bytes, or `None` at the end. The last bytes are returned only if the digest matches.
    ///
    /// # Errors
    /// Fails if the blob is unreadable or does not match its descriptor, or the copy is stopped.
    pub async fn next(&mut self, most: usize) -> Result<Option<Bytes>, StoreError> {
        if self.at == self.blob.size {
            // Verify here too, because an empty blob also has a digest.
            self.end().await?;
            return Ok(None);
        }
        while self.rest.is_empty() {
            let reader = match &mut self.reader {
                Some(reader) => reader,
                None => {
                    let opened = match &self.source {
                        Source::Store(store) => store.blob(self.blob, self.at).await?,
                        Source::Memory(bytes) => {
                            let at = usize::try_from(self.at).unwrap_or(usize::MAX);
                            BlobReader::memory(bytes.slice(at.min(bytes.len())..))
                        }
                    };
                    self.reader.insert(opened)
                }
            };
            let next = match &mut self.stop {
                None => reader.next().await?,
                Some(stop) => tokio::select! {
                    biased;
                    () = is_true(stop) => return Err(StoreError::Stopped),
                    next = reader.next() => next?,
                },
            };
            self.rest = match next {
                Some(bytes) => bytes,
                None => {
                    return Err(self.damaged(format!("it is truncated after {} bytes", self.at)));
                }
            };
        }
        let left = self.blob.size - self.at;
        if self.rest.len() as u64 > left {
            return Err(self.damaged(format!("it has more than {} bytes", self.blob.size)));
        }
        let bytes = self.rest.split_to(most.min(self.rest.len()));
        self.at += bytes.len() as u64;
        if let Some(progress) = self.progress {
            progress.at(self.blob, self.at);
        }
        self.check(&bytes).await?;
        Ok(Some(bytes))
    }

    /// Reads the remaining bytes for the listeners, if any, and verifies the digest.
    ///
    /// # Errors
    /// Fails if the blob is unreadable or does not match its descriptor, or the copy is stopped.
    pub async fn finish(&mut self) -> Result<(), StoreError> {
        if !self.listeners.is_empty() {
            self.go_to(self.checked);
            while self.next(usize::MAX).await?.is_some() {}
        }
        Ok(())
    }

    /// Hashes and forwards the new part of `bytes`, which end at `self.at`.
    async fn check(&mut self, bytes: &Bytes) -> Result<(), StoreError> {
        let Some(digesting) = &mut self.digesting else { return Ok(()) };
        let new = usize::try_from(self.at.saturating_sub(self.checked)).unwrap_or(usize::MAX);
        if new == 0 {
            return Ok(());
        }
        let new = bytes.slice(bytes.len().saturating_sub(new)..);
        digesting.update(&new);
        self.checked = self.at;
        for listener in &mut self.listeners {
            listener.write(new.clone()).await;
        }
        if self.checked == self.blob.size { self.end().await } else { Ok(()) }
    }

    async fn end(&mut self) -> Result<(), StoreError> {
        let Some(digesting) = self.digesting.take() else { return Ok(()) };
        let found = digesting.finish();
        if found != self.blob.digest {
            return Err(self.damaged(format!("its digest is {found}")));
        }
        for listener in self.listeners.drain(..) {
            listener.end().await;
        }
        Ok(())
    }

    fn damaged(&self, why: String) -> StoreError {
        let place = match &self.source {
            Source::Store(store) => store.place(),
            Source::Memory(_) => "memory".to_owned(),
        };
        StoreError::Damaged { place, what: self.blob.digest.to_string(), why }
    }
}

/// Waits until `stop` is true. Never completes if the sender is dropped first.
async fn is_true(stop: &mut watch::Receiver<bool>) {
    if stop.wait_for(|stop| *stop).await.is_err() {
        std::future::pending().await
    }
}
