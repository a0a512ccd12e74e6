//! Selects an image among the entries of a layout's index.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::{FULL_NAME, Layout, TAG, docker};
use crate::client::Belonging;
use crate::digest::Digest;
use crate::manifest::{Descriptor, Index, Manifest};
use crate::name::ImageName;
use crate::store::StoreError;

/// The maximum number of images that an error lists.
const MOST_SHOWN: usize = 10;

impl Layout {
    /// Returns the image with this tag or, without a tag, the only image.
    pub(crate) async fn tagged(
        &self,
        tag: Option<&str>,
    ) -> Result<(Descriptor, Bytes), StoreError> {
        if let Some(found) = self.find(tag).await? {
            return self.saved_platform(found).await;
        }
        let images = self.images().await?;
        let place = match images.is_empty() {
            true => self.place(),
            false => format!("{}, which has {}", self.place(), choices(&images)),
        };
        Err(StoreError::Missing { place, what: tag.unwrap_or("image").to_owned() })
    }

    /// Like [`tagged`](Self::tagged), but returns `None` if there is no such image.
    pub(crate) async fn find(
        &self,
        tag: Option<&str>,
    ) -> Result<Option<(Descriptor, Bytes)>, StoreError> {
        let found = match tag {
            Some(tag) => {
                let mut all = self.index().await?.manifests;
                all.retain(|it| names(it).any(|name| is_named(name, tag)));
                all
            }
            None => self.images().await?,
        };
        let Some(first) = found.first() else { return Ok(None) };
        if found.iter().any(|other| other.digest != first.digest) {
            let why = format!(
                "it contains several: {}; append :TAG or @DIGEST to the path",
                choices(&found)
            );
            return Err(self.odd("select an image", why));
        }
        self.manifest(&first.digest).await.map(Some)
    }

    /// Returns the entries of the index, without companions and without the unnamed parts of other entries.
    async fn images(&self) -> Result<Vec<Descriptor>, StoreError> {
        let mut all = self.index().await?.manifests;
        let mut parts = BTreeSet::new();
        for listed in &all {
            // Reading the selected image reports any error.
            let Ok((_, bytes)) = self.manifest(&listed.digest).await else { continue };
            if let Ok(index) = serde_json::from_slice::<Index>(&bytes) {
                parts.extend(index.manifests.iter().map(|it| it.digest));
            }
            parts.extend(Belonging::entry(listed, &bytes).map(|_| listed.digest));
        }
        all.retain(|it| match names(it).next() {
            Some(name) => !name.starts_with("sha256-"),
            None => {
                it.artifact_type.is_none() && !it.is_attestation() && !parts.contains(&it.digest)
            }
        });
        Ok(all)
    }

    /// Replaces an index with its only complete image, if the archive is from `docker save`. With containerd's image
    /// store, Docker saves the index of all platforms but only the layers that it has pulled.
    async fn saved_platform(
        &self,
        found: (Descriptor, Bytes),
    ) -> Result<(Descriptor, Bytes), StoreError> {
        let is_saved = self.0.archive.as_ref().is_some_and(|it| it.find(docker::LIST).is_some());
        let index = serde_json::from_slice::<Index>(&found.1).ok().filter(|_| is_saved);
        let Some(index) = index else { return Ok(found) };
        let mut complete = Vec::new();
        for listed in &index.manifests {
            if self.is_complete(&listed.digest).await {
                complete.push(listed);
            }
        }
        let images: Vec<_> = complete.iter().filter(|it| !it.is_attestation()).collect();
        match images.as_slice() {
            [only] if complete.len() < index.manifests.len() => self.manifest(&only.digest).await,
            _ => Ok(found),
        }
    }

    async fn is_complete(&self, image: &Digest) -> bool {
        let Ok((_, bytes)) = self.manifest(image).await else { return false };
        let Ok(manifest) = serde_json::from_slice::<Manifest>(&bytes) else { return false };
        for blob in manifest.layers.iter().chain([&manifest.config]) {
            if !self.has_blob(blob).await.unwrap_or_default() {
                return false;
            }
        }
        true
    }
}

/// Returns an entry's names, each a tag or `REPOSITORY:TAG`.
fn names(entry: &Descriptor) -> impl Iterator<Item = &str> {
    [FULL_NAME, TAG].into_iter().filter_map(|key| entry.annotations.get(key).map(String::as_str))
}

/// Returns whether an entry's name matches a tag or `REPOSITORY:TAG`.
fn is_named(name: &str, wanted: &str) -> bool {
    let parse = |text: &str| text.parse::<ImageName>().ok();
    let is_same_image = || parse(name).is_some_and(|name| Some(name) == parse(wanted));
    match name.rsplit_once(':') {
        None => name == wanted,
        Some((_, tag)) => name == wanted || tag == wanted || is_same_image(),
    }
}

/// Lists images for an error message.
fn choices(images: &[Descriptor]) -> String {
    let mut named = BTreeMap::<Digest, Vec<&str>>::new();
    for image in images {
        named.entry(image.digest).or_default().extend(names(image).next());
    }
    let shown = named.iter().take(MOST_SHOWN).map(|(digest, names)| match names.as_slice() {
        [] => digest.to_string(),
        _ => format!("{} ({digest})", names.join(" and ").escape_debug()),
    });
    let more = (named.len() > MOST_SHOWN).then(|| "and more".to_owned());
    shown.chain(more).collect::<Vec<_>>().join(", ")
}
