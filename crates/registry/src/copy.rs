//! Copies images byte for byte, preserving their digests, along with their signatures, attestations and SBOMs.

mod attach;
mod blobs;
mod companions;
mod listen;
mod platforms;
mod receipt;
mod tree;

use std::convert::Infallible;
use std::sync::Arc;

use tokio::sync::watch;

pub use attach::{Artefact, attach, attach_made, attached};
pub use listen::{LayerReader, LayerWriter, Listener, layer_channel};
pub use platforms::one_image;
pub use receipt::{Progress, Receipt};

use crate::digest::Digest;
use crate::manifest::Platform;
use crate::name::{Version, is_tag};
use crate::store::{Image, Store, StoreError};

/// The options for a copy.
#[derive(Clone)]
pub struct Options {
    /// The platforms to copy from an index, or all if empty. A single match is copied as a plain image. Several, or one
    /// with attestations, get a filtered index with a new digest, unless nothing is left out. The images keep theirs.
    pub platforms: Vec<Platform>,
    /// Whether to copy signatures, attestations and SBOMs.
    pub companions: bool,
    /// The number of concurrent blob transfers.
    pub parallel: usize,
    /// A listener that reads layers as they are copied.
    pub listener: Option<Arc<dyn Listener>>,
    /// The receiver of progress updates.
    pub progress: Option<Arc<dyn Progress>>,
    /// When this becomes `true`, the copy stops cleanly with [`StoreError::Stopped`]. A later copy resends nothing if
    /// [`Settings::uploads`](crate::client::Settings::uploads) is set.
    pub stop: Option<watch::Receiver<bool>>,
}

impl Default for Options {
    fn default() -> Self {
        let (platforms, listener, progress, stop) = (Vec::new(), None, None, None);
        Self { platforms, companions: true, parallel: 4, listener, progress, stop }
    }
}

/// An error copying an image. Content that was already transferred is not sent again.
#[derive(Debug, thiserror::Error)]
pub enum CopyError {
    /// The source cannot be read, or the target cannot be written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The media type is not supported.
    #[error("{digest} in {place} is not an image (media type {media_type:?}); specify another tag")]
    Unknown {
        /// The repository or layout.
        place: String,
        /// The manifest's digest.
        digest: Digest,
        /// The unsupported media type.
        media_type: String,
    },
    /// The source has no image for the requested platform.
    #[error("{place} has no image for {wanted}; it has {there}")]
    NoPlatform {
        /// The repository or layout.
        place: String,
        /// The requested platform.
        wanted: String,
        /// The available platforms.
        there: String,
    },
    /// The target's name has a digest that differs from the source's.
    #[error(
        "the image's digest is {found}, but the target specifies {wanted}; use a tag for the target"
    )]
    OtherDigest {
        /// The source's digest.
        found: Digest,
        /// The digest in the target's name.
        wanted: Digest,
    },
    /// Indexes are nested too deeply.
    #[error("{digest} is nested in more than {depth} indexes")]
    Deep {
        /// The innermost manifest.
        digest: Digest,
        /// The depth limit.
        depth: usize,
    },
}

/// Copies an image, or all images of an index. Skips content that the target has, and updates the tag last. A
/// layout that is named without a tag gets the source's tag.
///
/// # Errors
/// Fails if the source has no matching image, a transfer fails, or the copy is stopped.
pub async fn copy(source: &Image, target: &Image, options: &Options) -> Result<Receipt, CopyError> {
    target.store.require_writable()?;
    let (found, bytes) = source.resolve().await?;
    let original = found.digest;
    let (found, bytes) = platforms::choose(&source.store, found, bytes, &options.platforms).await?;
    let (tag, wanted) = match &target.version {
        Some(Version::Tag(tag, digest)) => (Some(tag.as_str()), *digest),
        Some(Version::Digest(digest)) => (None, Some(*digest)),
        None => match &source.version {
            Some(Version::Tag(tag, _)) if is_tag(tag) => (Some(tag.as_str()), None),
            _ => (None, None),
        },
    };
    if let Some(wanted) = wanted.filter(|wanted| *wanted != found.digest) {
        return Err(CopyError::OtherDigest { found: found.digest, wanted });
    }
    let copying = tree::Copying::new(&source.store, &target.store, options, &found);
    let stop = async {
        if let Some(mut stop) = options.stop.clone()
            && stop.wait_for(|stop| *stop).await.is_ok()
        {
            copying.halt.send_replace(true);
        }
        std::future::pending::<Infallible>().await
    };
    tokio::select! {
        done = copying.tree(&found, Some(bytes.clone()), tree::Role::Image, 0) => done?,
        never = stop => match never {},
    }
    copying.list_referrers().await?;
    if options.companions && original != found.digest {
        copying.note_dropped(&original).await?;
    }
    // A layout's index must list the image even if it has no tag.
    if tag.is_some() || matches!(target.store, Store::Layout(_)) {
        target.store.put_manifest(&found, &bytes, tag).await?;
    }
    Ok(copying.finish())
}
