//! A common interface to registries and OCI layouts, so that code that copies or reads images works with either.

mod feed;
mod reader;

use bytes::Bytes;

pub use feed::Feed;
pub use reader::BlobReader;

use crate::client::{Registries, Repository};
use crate::digest::Digest;
use crate::layout::Layout;
use crate::manifest::{Descriptor, LARGEST_MANIFEST};
use crate::name::{ImageName, Version};

/// An error reading from or writing to a store.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The content does not exist.
    #[error("{what} not found in {place}")]
    Missing {
        /// The repository or layout.
        place: String,
        /// The tag or digest.
        what: String,
    },
    /// The registry denied access.
    #[error("cannot {act} at {place}: access denied: {why}")]
    Denied {
        /// The repository name, including the registry.
        place: String,
        /// The operation that failed.
        act: String,
        /// The response status: 401 or 403.
        status: http::StatusCode,
        /// The registry's message or the reason why authentication failed, and the origin of the credentials.
        why: String,
    },
    /// The operation kept failing until the retry timeout.
    #[error("cannot {act} at {place}: registry unavailable: {why}")]
    Unavailable {
        /// The repository name, including the registry.
        place: String,
        /// The operation that failed.
        act: String,
        /// The last error.
        why: String,
    },
    /// The registry or layout returned something unexpected.
    #[error("cannot {act} at {place}: {why}")]
    Odd {
        /// The repository or layout.
        place: String,
        /// The operation that failed.
        act: String,
        /// A description of the unexpected result.
        why: String,
    },
    /// The content does not match its digest or size, and was not used.
    #[error("{what} from {place} is damaged: {why}; copy it to {place} again")]
    Damaged {
        /// The repository or layout that served the content.
        place: String,
        /// The content's expected digest.
        what: String,
        /// A description of the mismatch.
        why: String,
    },
    /// The path does not hold images.
    #[error(
        "cannot read images from {path}: {why}; expected an OCI layout directory (with index.json), or a tar archive \
         of one or from `docker save`"
    )]
    NoLayout {
        /// The file or directory.
        path: String,
        /// A description of the path's content.
        why: String,
    },
    /// The caller stopped the copy.
    #[error("the copy was stopped; run it again to resume")]
    Stopped,
    /// A file cannot be read or written.
    #[error("cannot {act} {path}: {why}")]
    File {
        /// The operation that failed.
        act: &'static str,
        /// The path of the file.
        path: String,
        /// The OS error.
        why: std::io::Error,
    },
}

/// A repository or layout that holds images.
#[derive(Clone)]
pub enum Store {
    /// A repository of a registry.
    Registry(Repository),
    /// An OCI layout directory or archive.
    Layout(Layout),
}

/// The result of storing a blob in the target.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Arrival {
    /// It already existed, or was mounted from another repository.
    Present,
    /// This many bytes were sent. After an interruption, this may be less or slightly more than its size.
    Sent(u64),
}

/// An image in a store.
#[derive(Clone)]
pub struct Image {
    /// The repository or layout that holds the image.
    pub store: Store,
    /// The tag or digest, or `None` for the only image.
    pub version: Option<Version>,
}

impl Image {
    /// Opens the store for a name, without sending any request.
    ///
    /// # Errors
    /// Fails if the name refers to a file that is not an image archive.
    pub async fn new(name: &ImageName, registries: &Registries) -> Result<Self, StoreError> {
        Ok(match name {
            ImageName::Registry(remote) => Self {
                store: Store::Registry(registries.repository(&remote.host, &remote.repository)),
                version: Some(remote.version.clone()),
            },
            ImageName::Layout { path, version, is_archive } => Self {
                store: Store::Layout(Layout::open(path, *is_archive).await?),
                version: version.clone(),
            },
        })
    }

    /// Fetches the image's current manifest.
    ///
    /// # Errors
    /// Fails if the manifest is missing, unreadable or invalid.
    pub async fn resolve(&self) -> Result<(Descriptor, Bytes), StoreError> {
        self.store.resolve(self.version.as_ref()).await
    }
}

impl Store {
    /// Returns the store's name, for messages.
    pub fn place(&self) -> String {
        match self {
            Self::Registry(repository) => repository.place(),
            Self::Layout(layout) => layout.place(),
        }
    }

    /// Fetches the manifest for a tag or digest or, with `None`, the only one.
    ///
    /// # Errors
    /// Fails if the manifest is missing, unreadable or invalid.
    pub async fn resolve(
        &self,
        version: Option<&Version>,
    ) -> Result<(Descriptor, Bytes), StoreError> {
        let (tag, digest) = match version {
            Some(Version::Digest(digest)) => (None, Some(digest)),
            Some(Version::Tag(tag, digest)) => (Some(tag.as_str()), digest.as_ref()),
            None => (None, None),
        };
        if let Self::Layout(layout) = self {
            layout.require_index().await?;
        }
        match (self, digest) {
            (_, Some(digest)) => self.manifest(digest).await,
            (Self::Registry(repository), None) => {
                repository.manifest(tag.unwrap_or("latest"), None).await
            }
            (Self::Layout(layout), None) => layout.tagged(tag).await,
        }
    }

    /// Fetches the manifest for a tag that may not exist, such as that of a signature.
    ///
    /// # Errors
    /// Fails if the store cannot be queried, or the manifest is invalid.
    pub async fn find_tag(&self, tag: &str) -> Result<Option<(Descriptor, Bytes)>, StoreError> {
        match self {
            Self::Registry(repository) => repository.find_tag(tag).await,
            Self::Layout(layout) => layout.find(Some(tag)).await,
        }
    }

    /// Checks that the store is not an archive.
    ///
    /// # Errors
    /// Fails for an archive, because archives are read-only.
    pub fn require_writable(&self) -> Result<(), StoreError> {
        match self {
            Self::Registry(_) => Ok(()),
            Self::Layout(layout) => layout.require_directory(),
        }
    }

    /// Fetches the manifest with this digest.
    ///
    /// # Errors
    /// Fails if the manifest is missing, unreadable or does not match the digest.
    pub async fn manifest(&self, digest: &Digest) -> Result<(Descriptor, Bytes), StoreError> {
        match self {
            Self::Registry(repository) => {
                repository.manifest(&digest.to_string(), Some(digest)).await
            }
            Self::Layout(layout) => layout.manifest(digest).await,
        }
    }

    /// Returns whether the manifest exists, which implies that its content does too.
    ///
    /// # Errors
    /// Fails if the store cannot be queried.
    pub async fn has_manifest(&self, digest: &Digest) -> Result<bool, StoreError> {
        match self {
            Self::Registry(repository) => repository.has_manifest(digest).await,
            Self::Layout(layout) => layout.has_manifest(digest).await,
        }
    }

    /// Reads a blob from `offset` without verifying it. Use [`Feed`] for verified reads.
    ///
    /// # Errors
    /// Fails if the blob is missing or cannot be opened.
    pub async fn blob(&self, blob: &Descriptor, offset: u64) -> Result<BlobReader, StoreError> {
        match self {
            Self::Registry(repository) => Ok(BlobReader::remote(repository.clone(), blob, offset)),
            Self::Layout(layout) => layout.blob(blob, offset).await,
        }
    }

    /// Reads and verifies a whole small blob.
    ///
    /// # Errors
    /// Returns [`StoreError`], including when the blob exceeds `largest` bytes.
    pub async fn small_blob(&self, blob: &Descriptor, largest: u64) -> Result<Bytes, StoreError> {
        if blob.size > largest {
            let why = format!("it has {} bytes, and the limit is {largest}", blob.size);
            let act = format!("fetch {}", blob.digest);
            return Err(StoreError::Odd { place: self.place(), act, why });
        }
        let mut feed = Feed::new(self, blob, Vec::new());
        let mut whole = Vec::new();
        while let Some(bytes) = feed.next(usize::MAX).await? {
            whole.extend_from_slice(&bytes);
        }
        Ok(whole.into())
    }

    /// Returns whether a blob exists.
    ///
    /// # Errors
    /// Fails if the store cannot be queried.
    pub async fn has_blob(&self, blob: &Descriptor) -> Result<bool, StoreError> {
        match self {
            Self::Registry(repository) => repository.has_blob(blob).await,
            Self::Layout(layout) => layout.has_blob(blob).await,
        }
    }

    /// Stores the blob from `feed`, resuming an earlier attempt if possible.
    ///
    /// # Errors
    /// Fails if the blob cannot be read, verified or written, or the copy is stopped.
    pub async fn put_blob(&self, feed: &mut Feed<'_>) -> Result<Arrival, StoreError> {
        match self {
            Self::Registry(repository) => repository.put_blob(feed).await,
            Self::Layout(layout) => layout.put_blob(feed).await,
        }
    }

    /// Stores a manifest under its digest and an optional tag. Its content must already exist. If it has a subject,
    /// [`referrers`](Self::referrers) then lists it.
    ///
    /// # Errors
    /// Fails if the manifest cannot be written.
    pub async fn put_manifest(
        &self,
        manifest: &Descriptor,
        bytes: &Bytes,
        tag: Option<&str>,
    ) -> Result<(), StoreError> {
        match self {
            Self::Registry(repository) => repository.put_manifest(manifest, bytes, tag).await,
            Self::Layout(layout) => layout.put_manifest(manifest, bytes, tag).await,
        }
    }

    /// Returns the manifests that have this subject.
    ///
    /// # Errors
    /// Fails if the referrers cannot be listed.
    pub async fn referrers(&self, subject: &Digest) -> Result<Vec<Descriptor>, StoreError> {
        match self {
            Self::Registry(repository) => repository.referrers(subject).await,
            Self::Layout(layout) => layout.referrers(subject).await,
        }
    }
}

/// Verifies a manifest and returns its descriptor.
pub(crate) fn checked_manifest(
    place: &str,
    bytes: &[u8],
    digest: Option<&Digest>,
    said: Option<&str>,
) -> Result<Descriptor, StoreError> {
    let found = Digest::compute(bytes);
    if let Some(digest) = digest
        && found != *digest
    {
        let why = format!("its digest is {found}");
        return Err(StoreError::Damaged { place: place.to_owned(), what: digest.to_string(), why });
    }
    // Prefer the manifest's own media type, which the digest covers, over the response header.
    let own = serde_json::from_slice::<Kind>(bytes).ok();
    let odd = |why: &str| StoreError::Odd {
        place: place.to_owned(),
        act: format!("read the manifest {found}"),
        why: why.to_owned(),
    };
    let own = own.ok_or_else(|| odd("it is not a JSON object"))?;
    let media_type = own.media_type.as_deref().or(said);
    let media_type = media_type.ok_or_else(|| odd("it has no media type"))?.to_owned();
    Ok(Descriptor {
        media_type,
        digest: found,
        size: bytes.len() as u64,
        platform: None,
        artifact_type: None,
        annotations: Default::default(),
    })
}

/// Returns the error for an oversized manifest.
pub(crate) fn too_large(place: &str, what: &str) -> StoreError {
    let why = format!("it is larger than {LARGEST_MANIFEST} bytes, the limit for registries");
    StoreError::Odd { place: place.to_owned(), act: format!("read the manifest {what}"), why }
}

#[derive(serde::Deserialize)]
#[serde(rename_all = "camelCase")]
struct Kind {
    media_type: Option<String>,
}
