//! Stores images in an OCI image layout, which is a directory or a tar archive of one
//! (<https://github.com/opencontainers/image-spec/blob/main/image-layout.md>). An archive from `docker save` is presented
//! as a layout. Archives are only read.

mod archive;
mod blobs;
mod docker;
mod index;
mod select;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::Mutex;

use archive::Archive;

use crate::client::{Belonging, fallback_tag};
use crate::digest::Digest;
use crate::manifest::{Descriptor, Index, OCI_INDEX, OCI_MANIFEST};
use crate::name::has_archive_ending;
use crate::store::{Feed, StoreError, checked_manifest};

/// The annotation that holds a tag (`annotations.md` in the specification).
const TAG: &str = "org.opencontainers.image.ref.name";
/// The annotation in which Docker and containerd store an image's full name.
const FULL_NAME: &str = "io.containerd.image.name";

/// An OCI image layout.
#[derive(Clone)]
pub struct Layout(Arc<Shared>);

struct Shared {
    path: PathBuf,
    archive: Option<Archive>,
    /// Whether the path is an archive, or does not exist and is named like one.
    is_read_only: bool,
    /// Held while `index.json` is changed.
    index: Mutex<()>,
}

impl Layout {
    /// Opens an archive, or a directory that need not exist yet. `is_archive` forbids creating a directory.
    ///
    /// # Errors
    /// Fails if the path is a file but not an image archive.
    pub async fn open(path: &Path, is_archive: bool) -> Result<Self, StoreError> {
        let (archive, is_read_only) = match tokio::fs::metadata(path).await {
            Ok(found) if found.is_dir() => (None, is_archive),
            Ok(found) if found.is_file() => (Some(Archive::open(path).await?), true),
            Ok(_) => return Err(no_layout(path, "it is not a regular file")),
            Err(_) => (None, is_archive || has_archive_ending(path)),
        };
        let (path, index) = (path.to_owned(), Mutex::default());
        Ok(Self(Arc::new(Shared { path, archive, is_read_only, index })))
    }

    pub(crate) fn place(&self) -> String {
        format!("oci:{}", self.0.path.display())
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
                let is_index = serde_json::from_slice::<Index>(&bytes).is_ok();
                let said =
                    said.as_deref().unwrap_or(if is_index { OCI_INDEX } else { OCI_MANIFEST });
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

    /// Stores a manifest that another one references. Only referrers are listed in `index.json`, because other tools
    /// take each entry for an image.
    pub(crate) async fn put_part(
        &self,
        manifest: &Descriptor,
        bytes: &Bytes,
    ) -> Result<(), StoreError> {
        match Belonging::entry(manifest, bytes) {
            Some(_) => self.put_manifest(manifest, bytes, None).await,
            None => self.put_blob(&mut Feed::from_bytes(bytes.clone(), manifest)).await.map(drop),
        }
    }

    pub(crate) async fn put_manifest(
        &self,
        manifest: &Descriptor,
        bytes: &Bytes,
        tag: Option<&str>,
    ) -> Result<(), StoreError> {
        self.require_directory()?;
        self.put_blob(&mut Feed::from_bytes(bytes.clone(), manifest)).await?;
        let mut entry =
            Belonging::entry(manifest, bytes).map_or_else(|| manifest.clone(), |it| it.1);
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
            let bytes = match self.manifest(&listed.digest).await {
                Ok((_, bytes)) => bytes,
                // The specification allows a layout to lack blobs.
                Err(StoreError::Missing { .. }) => continue,
                Err(error) => return Err(error),
            };
            if listed.annotations.get(TAG) == Some(&tag) {
                // Other clients copy a registry's fallback referrers index unchanged.
                let index = serde_json::from_slice::<Index>(&bytes);
                found.extend(index.map(|index| index.manifests).unwrap_or_default());
            } else if let Some((of, entry)) = Belonging::entry(&listed, &bytes)
                && of == *subject
            {
                found.push(entry);
            }
        }
        found.sort_by_key(|it| it.digest);
        found.dedup_by_key(|it| it.digest);
        Ok(found)
    }

    pub(crate) fn require_directory(&self) -> Result<(), StoreError> {
        let why = "archives are read-only; specify a directory (oci:DIRECTORY), and pack it with \
                   `tar -C DIRECTORY -cf FILE.tar .`";
        if self.0.is_read_only { Err(self.odd("write images", why.to_owned())) } else { Ok(()) }
    }

    fn missing(&self, what: &str) -> StoreError {
        StoreError::Missing { place: self.place(), what: what.to_owned() }
    }

    fn odd(&self, act: &str, why: String) -> StoreError {
        StoreError::Odd { place: self.place(), act: act.to_owned(), why }
    }
}

fn no_layout(path: &Path, why: impl std::fmt::Display) -> StoreError {
    StoreError::NoLayout { path: path.display().to_string(), why: why.to_string() }
}

/// Returns a blob's path in the layout.
fn name(digest: &Digest) -> String {
    format!("blobs/sha256/{}", digest.hex())
}
