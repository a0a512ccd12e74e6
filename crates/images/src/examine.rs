//! Scans the images that a name resolves to, either during a copy or in place.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use bytes::Bytes;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use jiff::Timestamp;
use serde::Deserialize;
use tokio::task::{JoinError, JoinHandle};

use crate::inventory::{Inventory, Layer, LayerError, read_layer};
use vaultyard_registry::copy::{CopyError, LayerWriter, Listener, layer_channel, one_image};
use vaultyard_registry::manifest::{Descriptor, Index, Manifest, Platform};
use vaultyard_registry::store::{Feed, Image, Store, StoreError};

/// The number of layers that are read concurrently.
const AT_ONCE: usize = 4;
/// The size limit for an image config, in bytes.
const LARGEST_CONFIGURATION: u64 = 4 << 20;

/// The version label, used for a binary without its own version (image specification, annotations.md).
const VERSION: &str = "org.opencontainers.image.version";

/// A scanned image for one platform.
#[derive(Debug, Clone)]
pub struct Examined {
    /// The descriptor of the image's manifest.
    pub image: Descriptor,
    /// The image's platform, if known.
    pub platform: Option<Platform>,
    /// Its creation time, if the config has one.
    pub created: Option<Timestamp>,
    /// The packages found in the image.
    pub inventory: Inventory,
}

/// An error scanning an image.
#[derive(Debug, thiserror::Error)]
pub enum ExamineError {
    /// The image cannot be selected or read.
    #[error(transparent)]
    Copy(#[from] CopyError),
    /// The store cannot be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A layer is invalid.
    #[error("{image}: {why}")]
    Layer {
        /// The image's digest.
        image: String,
        /// The error from scanning the layer.
        why: LayerError,
    },
    /// The manifest is not an image manifest.
    #[error("cannot parse the image manifest: {0}")]
    NoImage(String),
    /// A reader thread failed.
    #[error("cannot read the layers: {0}")]
    Thread(#[from] JoinError),
}

/// A listener for [`copy`](vaultyard_registry::copy::copy) that scans all copied images without reading them twice.
#[derive(Default)]
pub struct Passing(Mutex<Vec<Reading>>);

struct Reading {
    image: Descriptor,
    at: usize,
    layer: JoinHandle<Result<Layer, LayerError>>,
}

impl Listener for Passing {
    fn layer(&self, image: &Descriptor, at: usize, layer: &Descriptor) -> Option<LayerWriter> {
        let (writer, layer) = reading(layer);
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.push(Reading { image: image.clone(), at, layer });
        Some(writer)
    }
}

/// Scans a layer on a separate thread while it is written.
fn reading(layer: &Descriptor) -> (LayerWriter, JoinHandle<Result<Layer, LayerError>>) {
    let (writer, reader) = layer_channel();
    let kind = layer.media_type.clone();
    (writer, tokio::task::spawn_blocking(move || read_layer(&kind, reader)))
}

impl Passing {
    /// Returns the scanned images once the copy is complete. `store` must contain them.
    ///
    /// # Errors
    /// Fails if a manifest, config or layer is unreadable or invalid.
    pub async fn finish(&self, store: &Store) -> Result<Vec<Examined>, ExamineError> {
        let mut all = std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner));
        all.sort_by_key(|it| (it.image.digest, it.at));
        let mut images: Vec<(Descriptor, Vec<Layer>)> = Vec::new();
        for Reading { image, layer, .. } in all {
            let layer = layer.await?.map_err(|why| wrong(&image, why))?;
            match images.last_mut().filter(|(last, _)| last.digest == image.digest) {
                Some((_, layers)) => layers.push(layer),
                None => images.push((image, vec![layer])),
            }
        }
        let mut examined = Vec::new();
        for (image, layers) in images {
            let (_, bytes) = store.manifest(&image.digest).await?;
            examined.push(examine_manifest(store, image, &manifest(&bytes)?, layers).await?);
        }
        Ok(examined)
    }
}

/// Scans the image for one platform in place.
///
/// # Errors
/// Fails if there is no image for the platform, or it is unreadable or invalid.
pub async fn examine(image: &Image, platform: &Platform) -> Result<Examined, ExamineError> {
    let (found, bytes) = image.resolve().await?;
    examine_one(&image.store, one_image(&image.store, found, bytes, platform).await?).await
}

async fn examine_one(
    store: &Store,
    (found, bytes): (Descriptor, Bytes),
) -> Result<Examined, ExamineError> {
    let manifest = manifest(&bytes)?;
    let read = |layer: Descriptor| async move {
        let (writer, listed) = reading(&layer);
        let mut feed = Feed::new(store, &layer, vec![writer]);
        while feed.next(usize::MAX).await?.is_some() {}
        // Dropping the writer lets the reader finish.
        drop(feed);
        Ok::<_, ExamineError>(listed.await?)
    };
    let layers = stream::iter(manifest.layers.clone()).map(read).buffered(AT_ONCE);
    let layers: Vec<_> = layers.try_collect().await?;
    let layers = layers.into_iter().collect::<Result<Vec<_>, _>>();
    let layers = layers.map_err(|why| wrong(&found, why))?;
    examine_manifest(store, found, &manifest, layers).await
}

/// Scans the images for all platforms.
///
/// # Errors
/// Fails if any image is unreadable or invalid.
pub async fn examine_all(image: &Image) -> Result<Vec<Examined>, ExamineError> {
    let (found, bytes) = image.resolve().await?;
    let Ok(index) = serde_json::from_slice::<Index>(&bytes) else {
        return Ok(vec![examine_one(&image.store, (found, bytes)).await?]);
    };
    let mut all = Vec::new();
    for (listed, _) in index.images() {
        all.push(examine_one(&image.store, image.store.manifest(&listed.digest).await?).await?);
    }
    Ok(all)
}

fn manifest(bytes: &[u8]) -> Result<Manifest, ExamineError> {
    serde_json::from_slice(bytes).map_err(|error| ExamineError::NoImage(error.to_string()))
}

fn wrong(image: &Descriptor, why: LayerError) -> ExamineError {
    ExamineError::Layer { image: image.digest.to_string(), why }
}

/// The image config fields that the scan reads.
#[derive(Default, Deserialize)]
struct Configuration {
    created: Option<Timestamp>,
    #[serde(flatten)]
    platform: Option<Platform>,
    #[serde(default)]
    config: Started,
}

#[derive(Default, Deserialize)]
struct Started {
    #[serde(rename = "Labels")]
    labels: Option<BTreeMap<String, String>>,
}

async fn examine_manifest(
    store: &Store,
    image: Descriptor,
    manifest: &Manifest,
    layers: Vec<Layer>,
) -> Result<Examined, ExamineError> {
    let configuration = store.small_blob(&manifest.config, LARGEST_CONFIGURATION).await?;
    // An invalid config does not prevent the scan.
    let Configuration { created, platform, config } =
        serde_json::from_slice(&configuration).unwrap_or_default();
    let mut inventory = Inventory::from_layers(image.digest, layers);
    if let Some(version) = config.labels.as_ref().and_then(|labels| labels.get(VERSION)) {
        inventory.take_version(version);
    }
    Ok(Examined { image, platform, created, inventory })
}
