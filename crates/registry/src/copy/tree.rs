//! Copies an image recursively: an index, its manifests, and their blobs.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use tokio::sync::{Semaphore, watch};

use super::{CopyError, Options, Receipt};
use crate::client::Belonging;
use crate::digest::Digest;
use crate::manifest::{Descriptor, Index, Manifest};
use crate::store::{Store, StoreError};

/// The maximum depth of nested indexes and companions.
const DEPTH: usize = 4;
/// The number of images of an index that are copied concurrently. Their manifests stay in memory meanwhile.
const IMAGES: usize = 3;

/// The role of a manifest in the copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// It was requested, directly or through an index.
    Image,
    /// It is attached to an image, or is an attestation in its index.
    Companion,
}

/// A copy in progress.
pub(super) struct Copying<'a> {
    pub(super) source: &'a Store,
    pub(super) target: &'a Store,
    pub(super) options: &'a Options,
    /// One permit for each concurrent blob transfer.
    pub(super) permits: Semaphore,
    /// Set to `true` to stop all transfers, on request or after a failure.
    pub(super) halt: watch::Sender<bool>,
    /// A lock for each blob or manifest, held while it is copied. The value is `true` once it is done.
    done: Mutex<BTreeMap<Digest, Arc<tokio::sync::Mutex<bool>>>>,
    pub(super) receipt: Mutex<Receipt>,
    /// The entries for the referrers lists of the target, by subject.
    pub(super) referrers: Mutex<BTreeMap<Digest, Vec<Descriptor>>>,
}

/// A boxed future, which recursion requires.
pub(super) type Boxed<'a> = Pin<Box<dyn Future<Output = Result<(), CopyError>> + Send + 'a>>;

impl<'a> Copying<'a> {
    pub(super) fn new(
        source: &'a Store,
        target: &'a Store,
        options: &'a Options,
        image: &Descriptor,
    ) -> Self {
        let permits = Semaphore::new(options.parallel.max(1));
        let receipt = Mutex::new(Receipt::new(image.digest));
        let (halt, done) = (watch::Sender::new(false), Mutex::default());
        Self { source, target, options, permits, halt, done, receipt, referrers: Mutex::default() }
    }

    pub(super) fn finish(self) -> Receipt {
        let mut receipt = self.receipt.into_inner().unwrap_or_else(PoisonError::into_inner);
        receipt.companions.sort_by_key(|it| it.digest);
        receipt
    }

    pub(super) fn lock(&self, digest: &Digest) -> Arc<tokio::sync::Mutex<bool>> {
        let mut done = self.done.lock().unwrap_or_else(PoisonError::into_inner);
        done.entry(*digest).or_default().clone()
    }

    pub(super) fn note(&self, change: impl FnOnce(&mut Receipt)) {
        change(&mut self.receipt.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Copies a manifest and its content, then its companions. `bytes` is the manifest, if already fetched.
    pub(super) fn tree<'b>(
        &'b self,
        found: &'b Descriptor,
        bytes: Option<Bytes>,
        role: Role,
        depth: usize,
    ) -> Boxed<'b> {
        Box::pin(async move {
            if depth > DEPTH {
                return Err(CopyError::Deep { digest: found.digest, depth: DEPTH });
            }
            self.must_go_on()?;
            {
                let lock = self.lock(&found.digest);
                let mut is_done = lock.lock().await;
                if *is_done {
                    return Ok(());
                }
                self.manifest(found, bytes, role, depth).await?;
                *is_done = true;
            }
            if self.options.companions { self.companions(found, depth).await } else { Ok(()) }
        })
    }

    async fn manifest(
        &self,
        found: &Descriptor,
        bytes: Option<Bytes>,
        role: Role,
        depth: usize,
    ) -> Result<(), CopyError> {
        let (kind, bytes) = match bytes {
            Some(bytes) => (found.clone(), bytes),
            None => self.source.manifest(&found.digest).await?,
        };
        let is_there = self.target.has_manifest(&found.digest).await?;
        if let Ok(index) = serde_json::from_slice::<Index>(&bytes) {
            let all = index.manifests.iter().map(|it| {
                let role = if it.is_attestation() { Role::Companion } else { role };
                self.tree(it, None, role, depth + 1)
            });
            self.together(all.collect(), IMAGES, role).await?;
            let attestations = index.manifests.into_iter().filter(Descriptor::is_attestation);
            attestations.for_each(|it| self.note_companion(it));
        } else if let Ok(manifest) = serde_json::from_slice::<Manifest>(&bytes) {
            if role == Role::Image {
                self.note(|receipt| receipt.platforms.extend(found.platform.clone()));
            }
            self.blobs(found, &manifest, role, is_there).await?;
        } else {
            let (place, digest) = (self.source.place(), found.digest);
            return Err(CopyError::Unknown { place, digest, media_type: kind.media_type });
        }
        match self.target {
            _ if is_there => {}
            Store::Registry(repository) => repository.upload_manifest(&kind, &bytes, None).await?,
            Store::Layout(layout) => layout.put_part(&kind, &bytes).await?,
        }
        // An earlier copy may have stopped between the manifest and the list.
        if let Some((subject, entry)) = Belonging::entry(&kind, &bytes) {
            let mut referrers = self.referrers.lock().unwrap_or_else(PoisonError::into_inner);
            referrers.entry(subject).or_default().push(entry);
        }
        Ok(())
    }

    /// Copies the blobs of an image concurrently.
    async fn blobs(
        &self,
        image: &Descriptor,
        manifest: &Manifest,
        role: Role,
        is_there: bool,
    ) -> Result<(), CopyError> {
        let listener = self.options.listener.as_ref().filter(|_| role == Role::Image);
        let layers = manifest.layers.iter().enumerate().map(|(at, layer)| {
            (layer, listener.and_then(|listener| listener.layer(image, at, layer)))
        });
        let all = std::iter::once((&manifest.config, None)).chain(layers);
        let all = all.map(|(blob, writer)| -> Boxed<'_> {
            Box::pin(async move { Ok(self.blob(blob, writer, is_there).await?) })
        });
        self.together(all.collect(), self.options.parallel.max(1), role).await
    }

    /// Runs the futures, `most` at a time. If one fails, the others stop cleanly, so that their progress is kept.
    async fn together(
        &self,
        all: Vec<Boxed<'_>>,
        most: usize,
        role: Role,
    ) -> Result<(), CopyError> {
        let mut running = stream::iter(all).buffer_unordered(most);
        let mut result = Ok(());
        while let Some(done) = running.next().await {
            // A failed companion does not stop the image's transfers.
            if done.is_err() && role == Role::Image {
                self.halt.send_replace(true);
            }
            if matches!(result, Ok(()) | Err(CopyError::Store(StoreError::Stopped)))
                && done.is_err()
            {
                result = done;
            }
        }
        result
    }

    pub(super) fn must_go_on(&self) -> Result<(), StoreError> {
        if *self.halt.borrow() { Err(StoreError::Stopped) } else { Ok(()) }
    }
}
