//! Copies one blob of an image.

use super::LayerWriter;
use super::tree::Copying;
use crate::manifest::Descriptor;
use crate::store::{Arrival, Feed, Store, StoreError};

impl Copying<'_> {
    /// Copies a blob if it is missing. `is_there` means that the target has its image, and thus the blob. `writer`
    /// receives the content either way.
    pub(super) async fn blob(
        &self,
        blob: &Descriptor,
        writer: Option<LayerWriter>,
        is_there: bool,
    ) -> Result<(), StoreError> {
        let lock = self.lock(&blob.digest);
        let mut is_done = lock.lock().await;
        if *is_done && writer.is_none() {
            return Ok(());
        }
        // The semaphore is never closed.
        let _permit = self.permits.acquire().await;
        self.must_go_on()?;
        let mut feed = Feed::new(self.source, blob, writer.into_iter().collect());
        feed.stop = Some(self.halt.subscribe());
        feed.progress = self.options.progress.as_deref();
        let arrival = if *is_done || is_there || self.target.has_blob(blob).await? {
            Arrival::Present
        } else if self.lies_elsewhere(blob).await? {
            return Ok(());
        } else {
            if let (Store::Registry(source), Store::Registry(target)) = (self.source, self.target) {
                feed.sibling = target.sibling(source);
            }
            self.target.put_blob(&mut feed).await?
        };
        feed.finish().await?;
        if !*is_done {
            *is_done = true;
            self.note(|receipt| receipt.add(blob, arrival));
            if let Some(progress) = &self.options.progress {
                progress.done(blob, arrival);
            }
        }
        Ok(())
    }

    /// Returns whether this is a non-distributable layer that the source lacks (image specification, "layer.md").
    async fn lies_elsewhere(&self, blob: &Descriptor) -> Result<bool, StoreError> {
        let may = ["nondistributable", "foreign"].iter().any(|word| blob.media_type.contains(word));
        Ok(may && !self.source.has_blob(blob).await?)
    }
}
