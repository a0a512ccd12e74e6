//! Copies an image's companions: its referrers, and the manifests that cosign stores under digest-based tags.

use super::CopyError;
use super::tree::{Copying, Role};
use crate::manifest::Descriptor;
use crate::store::StoreError;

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
        for end in ENDS {
            let tag = format!("sha256-{}.{end}", image.digest.hex());
            let (found, bytes) = match self.source.tagged(&tag).await {
                Ok(found) => found,
                Err(StoreError::Missing { .. }) => continue,
                Err(error) => return Err(error.into()),
            };
            self.tree(&found, Some(bytes.clone()), Role::Companion, depth + 1).await?;
            self.target.put_manifest(&found, &bytes, Some(&tag)).await?;
            self.note_companion(found);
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
