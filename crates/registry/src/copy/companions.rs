//! Copies an image's companions: its referrers, and the manifests that cosign stores under digest-based tags.

use std::sync::PoisonError;

use bytes::Bytes;

use super::CopyError;
use super::tree::{Copying, Role};
use crate::digest::Digest;
use crate::manifest::Descriptor;
use crate::store::{Store, StoreError};

/// The tag suffixes for signatures, attestations and SBOMs in cosign before version 3.
const ENDS: [&str; 3] = ["sig", "att", "sbom"];

impl Copying<'_> {
    pub(super) async fn companions(
        &self,
        image: &Descriptor,
        depth: usize,
    ) -> Result<(), CopyError> {
        for found in self.source.referrers(&image.digest).await? {
            match self.tree(&found, None, Role::Companion, depth + 1).await {
                Ok(()) => self.note_companion(found),
                // A referrers list can have stale entries, and the image is valid without them.
                Err(CopyError::Unknown { .. } | CopyError::Store(StoreError::Missing { .. })) => {
                    self.note(|receipt| receipt.left.push(found));
                }
                Err(error) => return Err(error),
            }
        }
        for (tag, found, bytes) in self.tagged_companions(&image.digest).await? {
            self.tree(&found, Some(bytes.clone()), Role::Companion, depth + 1).await?;
            self.target.put_manifest(&found, &bytes, Some(&tag)).await?;
            self.note_companion(found);
        }
        Ok(())
    }

    /// Returns the companions under cosign's tags, each with its tag.
    async fn tagged_companions(
        &self,
        image: &Digest,
    ) -> Result<Vec<(String, Descriptor, Bytes)>, StoreError> {
        let mut all = Vec::new();
        for end in ENDS {
            let tag = format!("sha256-{}.{end}", image.hex());
            let found = self.source.find_tag(&tag).await?;
            all.extend(found.map(|(found, bytes)| (tag, found, bytes)));
        }
        Ok(all)
    }

    /// Records the companions of an index that was not copied.
    pub(super) async fn note_dropped(&self, index: &Digest) -> Result<(), StoreError> {
        let mut dropped = self.source.referrers(index).await?;
        dropped.extend(self.tagged_companions(index).await?.into_iter().map(|(_, found, _)| found));
        self.note(|receipt| receipt.dropped = dropped);
        Ok(())
    }

    /// Lists the copied referrers in the target. Each list is written once, because its tag may be immutable.
    pub(super) async fn list_referrers(&self) -> Result<(), StoreError> {
        let Store::Registry(repository) = self.target else { return Ok(()) };
        let all =
            std::mem::take(&mut *self.referrers.lock().unwrap_or_else(PoisonError::into_inner));
        for (subject, entries) in all {
            repository.list_referrers(&subject, entries).await?;
        }
        Ok(())
    }

    pub(super) fn note_companion(&self, found: Descriptor) {
        self.note(|receipt| {
            if !receipt.companions.iter().any(|it| it.digest == found.digest) {
                receipt.companions.push(found);
            }
        });
    }
}
