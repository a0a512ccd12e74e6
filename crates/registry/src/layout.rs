//! Stores images in an OCI image layout, which is a directory or a tar archive of one
//! (<https://github.com/opencontainers/image-spec/blob/main/image-layout.md>). Archives are only read.

mod archive;
mod blobs;
mod index;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::Mutex;

use archive::Archive;

use crate::client::{Belonging, fallback_tag};
use crate::digest::Digest;
use crate::manifest::{Descriptor, Index};
use crate::store::{Feed, StoreError, checked_manifest};

/// The annotation that holds a tag (`annotations.md` in the specification).
const TAG: &str = "org.opencontainers.image.ref.name";

/// An OCI image layout.
#[derive(Clone)]
pub struct Layout(Arc<Shared>);

struct Shared {
    path: PathBuf,
    archive: Option<Archive>,
    /// Held while `index.json` is changed.
    index: Mutex<()>,
}

impl Layout {
    /// Opens an archive, or a directory that need not exist yet.
    ///
    /// # Errors
    /// [`StoreError::File`] when the archive cannot be read.
    pub async fn open(path: &Path) -> Result<Self, StoreError> {
        let is_file = tokio::fs::metadata(path).await.is_ok_and(|it| it.is_file());
        let archive = if is_file { Some(Archive::open(path).await?) } else { None };
        Ok(Self(Arc::new(Shared { path: path.to_owned(), archive, index: Mutex::default() })))
    }

    pub(crate) fn place(&self) -> String {
        format!("oci:{}", self.0.path.display())
    }

    /// Returns the image with this tag or, without a tag, the only image.
    pub(crate) async fn tagged(
        &self,
        tag: Option<&str>,
    ) -> Result<(Descriptor, Bytes), StoreError> {
        let index = self.index().await?;
        let tag_of = |it: &Descriptor| it.annotations.get(TAG).cloned();
        let found = match tag {
            Some(tag) => index.manifests.iter().find(|it| tag_of(it).as_deref() == Some(tag)),
            None => {
                // Companions have no tag, or one derived from their image's digest.
                let is_image = |it: &&Descriptor| {
                    it.artifact_type.is_none()
                        && !it.is_attestation()
                        && !tag_of(it).is_some_and(|tag| tag.starts_with("sha256-"))
                };
                let mut images = index.manifests.iter().filter(is_image);
                let first = images.next();
                if images.any(|other| Some(other.digest) != first.map(|first| first.digest)) {
                    let why = "it contains several; use oci:PATH:TAG".to_owned();
                    return Err(self.odd("select an image", why));
                }
                first
            }
        };
        let missing = || self.missing(tag.unwrap_or("image"));
        let found = found.ok_or_else(missing)?;
        let (manifest, bytes) = self.manifest(&found.digest).await?;
        Ok((manifest, bytes))
    }

    pub(crate) async fn manifest(
        &self,
        digest: &Digest,
    ) -> Result<(Descriptor, Bytes), StoreError> {
        let bytes = self.small_file(&name(digest)).await?;
        let bytes = bytes.ok_or_else(|| self.missing(&digest.to_string()))?;
        let found = checked_manifest(&self.place(), &bytes, Some(digest), None);
        let found = match found {
            // The media type is optional in a manifest. Fall back to the index entry.
            Err(StoreError::Odd { .. }) => {
                let listed = self.index().await?.manifests;
                let listed = listed.into_iter().find(|it| it.digest == *digest);
                let said = listed.map(|it| it.media_type);
                let said = said.as_deref().unwrap_or(crate::manifest::OCI_MANIFEST);
                checked_manifest(&self.place(), &bytes, Some(digest), Some(said))?
            }
            found => found?,
        };
        Ok((found, bytes))
    }

    /// Returns whether the index lists the manifest. An unlisted one may be incomplete.
    pub(crate) async fn has_manifest(&self, digest: &Digest) -> Result<bool, StoreError> {
        Ok(self.index().await?.manifests.iter().any(|listed| listed.digest == *digest))
    }

    pub(crate) async fn put_manifest(
        &self,
        manifest: &Descriptor,
        bytes: &Bytes,
        tag: Option<&str>,
    ) -> Result<(), StoreError> {
        self.must_be_folder()?;
        let mut feed = Feed::from_bytes(bytes.clone(), manifest);
        self.put_blob(&mut feed).await?;
        let mut entry = manifest.clone();
        if let Ok(belonging) = serde_json::from_slice::<Belonging>(bytes)
            && belonging.subject.is_some()
        {
            entry = belonging.listed(manifest);
        }
        entry.annotations.remove(TAG);
        entry.annotations.extend(tag.map(|tag| (TAG.to_owned(), tag.to_owned())));
        let _changing = self.0.index.lock().await;
        let mut index = self.index().await?;
        // Move the tag. An untagged entry is needed only while the manifest has no other entry.
        let is_same = |it: &Descriptor| it.digest == entry.digest;
        let tag_of = |it: &Descriptor| it.annotations.get(TAG).cloned();
        if tag.is_none() && index.manifests.iter().any(is_same) {
            return Ok(());
        }
        index.manifests.retain(|it| match tag_of(it) {
            Some(old) => Some(old.as_str()) != tag,
            None => !is_same(it),
        });
        index.manifests.push(entry);
        self.write_index(&index).await
    }

    /// Finds referrers by reading every manifest, which is feasible because layouts are small.
    pub(crate) async fn referrers(&self, subject: &Digest) -> Result<Vec<Descriptor>, StoreError> {
        let mut found: Vec<Descriptor> = Vec::new();
        let tag = fallback_tag(subject);
        for listed in self.index().await?.manifests {
            let (_, bytes) = self.manifest(&listed.digest).await?;
            if listed.annotations.get(TAG) == Some(&tag) {
                // Other clients copy a registry's fallback referrers index unchanged.
                let index = serde_json::from_slice::<Index>(&bytes);
                found.extend(index.map(|index| index.manifests).unwrap_or_default());
            } else if let Ok(belonging) = serde_json::from_slice::<Belonging>(&bytes)
                && belonging.subject.as_ref().is_some_and(|it| it.digest == *subject)
            {
                found.push(belonging.listed(&listed));
            }
        }
        found.sort_by_key(|it| it.digest);
        found.dedup_by_key(|it| it.digest);
        Ok(found)
    }

    fn must_be_folder(&self) -> Result<(), StoreError> {
        let why = "archives are read-only; specify a directory".to_owned();
        if self.0.archive.is_none() { Ok(()) } else { Err(self.odd("write images", why)) }
    }

    fn missing(&self, what: &str) -> StoreError {
        StoreError::Missing { place: self.place(), what: what.to_owned() }
    }

    fn odd(&self, act: &str, why: String) -> StoreError {
        StoreError::Odd { place: self.place(), act: act.to_owned(), why }
    }
}

/// Returns a blob's path in the layout.
fn name(digest: &Digest) -> String {
    format!("blobs/sha256/{}", digest.hex())
}
