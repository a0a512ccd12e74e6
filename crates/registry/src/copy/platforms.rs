//! Selects the images of an index by platform.

use std::fmt;
use std::str::FromStr;

use bytes::Bytes;

use super::CopyError;
use crate::manifest::{Descriptor, Index, Manifest, OCI_INDEX, Platform};
use crate::store::{Store, StoreError, checked_manifest};

/// The size limit for an image config, in bytes.
const LARGEST_CONFIGURATION: u64 = 4 << 20;
/// The annotation that links an attestation to its image.
const SUBJECT: &str = "vnd.docker.reference.digest";

/// An error parsing a platform.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a valid platform; use the form linux/amd64 or linux/arm/v7")]
pub struct NoPlatform(String);

impl FromStr for Platform {
    type Err = NoPlatform;

    fn from_str(text: &str) -> Result<Self, NoPlatform> {
        let mut parts = text.split('/').map(str::to_owned);
        let (os, architecture, variant) = (parts.next(), parts.next(), parts.next());
        let is_word = |it: &str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_alphanumeric());
        match (os, architecture) {
            (Some(os), Some(architecture))
                if text.split('/').all(is_word) && parts.next().is_none() =>
            {
                Ok(Self { os, architecture, variant })
            }
            _ => Err(NoPlatform(text.chars().take(100).collect())),
        }
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { os, architecture, variant } = self;
        write!(f, "{os}/{architecture}")?;
        variant.as_ref().map_or(Ok(()), |variant| write!(f, "/{variant}"))
    }
}

/// Returns whether a platform matches. An omitted variant matches any.
fn is_meant(wanted: &Platform, there: &Platform) -> bool {
    wanted.os == there.os
        && wanted.architecture == there.architecture
        && (wanted.variant.is_none() || wanted.variant == there.variant)
}

/// Returns the manifest or index to copy for these platforms.
pub(super) async fn choose(
    source: &Store,
    found: Descriptor,
    bytes: Bytes,
    wanted: &[Platform],
) -> Result<(Descriptor, Bytes), CopyError> {
    let Ok(index) = serde_json::from_slice::<Index>(&bytes) else {
        let platform = image_platform(source, &bytes).await?;
        let there = platform.iter().collect::<Vec<_>>();
        require(source, wanted, &there)?;
        return Ok((Descriptor { platform, ..found }, bytes));
    };
    if wanted.is_empty() {
        return Ok((found, bytes));
    }
    let there: Vec<_> = index.images().map(|(_, platform)| platform).collect();
    require(source, wanted, &there)?;
    let mut chosen = chosen(&index, wanted);
    if let [_] = chosen.as_slice()
        && let Some(only) = chosen.pop()
    {
        let (found, bytes) = source.manifest(&only.digest).await?;
        return Ok((Descriptor { platform: only.platform, ..found }, bytes));
    }
    // Registries reject an index that references missing manifests.
    let kind = index.media_type.unwrap_or_else(|| OCI_INDEX.to_owned());
    let index = Index { schema_version: 2, media_type: Some(kind), manifests: chosen };
    let odd = |error: serde_json::Error| StoreError::Odd {
        place: source.place(),
        act: "create an index of the selected platforms".to_owned(),
        why: error.to_string(),
    };
    let bytes = Bytes::from(serde_json::to_vec(&index).map_err(odd)?);
    Ok((checked_manifest(&source.place(), &bytes, None, None)?, bytes))
}

/// Returns the image for one platform.
///
/// # Errors
/// Returns [`CopyError::NoPlatform`] if no image matches. Also fails if a manifest cannot be read.
pub async fn one_image(
    source: &Store,
    found: Descriptor,
    bytes: Bytes,
    wanted: &Platform,
) -> Result<(Descriptor, Bytes), CopyError> {
    let Ok(index) = serde_json::from_slice::<Index>(&bytes) else { return Ok((found, bytes)) };
    let there: Vec<_> = index.images().map(|(_, platform)| platform).collect();
    require(source, std::slice::from_ref(wanted), &there)?;
    match index.images().find(|(_, platform)| is_meant(wanted, platform)) {
        Some((image, _)) => Ok(source.manifest(&image.digest).await?),
        None => Ok((found, bytes)),
    }
}

/// Returns the images for these platforms, and their attestations.
fn chosen(index: &Index, wanted: &[Platform]) -> Vec<Descriptor> {
    let images = index.images().filter(|(_, there)| wanted.iter().any(|it| is_meant(it, there)));
    let images: Vec<String> = images.map(|(image, _)| image.digest.to_string()).collect();
    let is_chosen = |it: &&Descriptor| {
        images.contains(&it.digest.to_string())
            || it.annotations.get(SUBJECT).is_some_and(|subject| images.contains(subject))
    };
    index.manifests.iter().filter(is_chosen).cloned().collect()
}

/// Fails unless every requested platform is available.
fn require(source: &Store, wanted: &[Platform], there: &[&Platform]) -> Result<(), CopyError> {
    let lacks = |wanted: &&Platform| !there.iter().any(|there| is_meant(wanted, there));
    let Some(missing) = wanted.iter().find(lacks) else { return Ok(()) };
    let listed: Vec<String> = there.iter().map(ToString::to_string).collect();
    let there =
        if listed.is_empty() { "no platform information".to_owned() } else { listed.join(", ") };
    Err(CopyError::NoPlatform { place: source.place(), wanted: missing.to_string(), there })
}

/// Reads the platform from an image's config. Artifacts have none.
async fn image_platform(source: &Store, bytes: &[u8]) -> Result<Option<Platform>, CopyError> {
    let Ok(manifest) = serde_json::from_slice::<Manifest>(bytes) else { return Ok(None) };
    if manifest.config.size > LARGEST_CONFIGURATION {
        return Ok(None);
    }
    let configuration = source.small_blob(&manifest.config, LARGEST_CONFIGURATION).await?;
    let platform = serde_json::from_slice::<Platform>(&configuration).ok();
    Ok(platform.filter(|it| !it.os.is_empty()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::digest::Digest;

    fn listed(platform: &str, subject: Option<&str>) -> Descriptor {
        let annotations = subject.map(|subject| (SUBJECT.to_owned(), digest(subject).to_string()));
        Descriptor {
            media_type: "m".to_owned(),
            digest: digest(platform),
            size: 1,
            platform: platform.parse().ok(),
            artifact_type: None,
            annotations: annotations.into_iter().collect(),
        }
    }

    fn digest(text: &str) -> Digest {
        Digest::compute(text.as_bytes())
    }

    #[test]
    fn attestations_are_copied_with_their_image() {
        let manifests = vec![
            listed("linux/amd64", None),
            listed("linux/arm/v7", None),
            listed("unknown/a", Some("linux/amd64")),
            listed("unknown/b", Some("linux/arm/v7")),
        ];
        let all = Index { schema_version: 2, media_type: None, manifests };
        let digests = |wanted: &str| -> Vec<Digest> {
            chosen(&all, &[wanted.parse().unwrap()]).iter().map(|it| it.digest).collect()
        };
        assert_eq!(digests("linux/amd64"), [digest("linux/amd64"), digest("unknown/a")]);
        assert_eq!(digests("linux/arm"), [digest("linux/arm/v7"), digest("unknown/b")]);
        assert_eq!(digests("linux/arm/v6"), []);
    }

    #[test]
    fn platforms_are_read_as_they_are_written() {
        for text in ["linux/amd64", "linux/arm/v7"] {
            assert_eq!(text.parse::<Platform>().unwrap().to_string(), text);
        }
        for wrong in ["", "linux", "linux/", "a/b/c/d", "a b/c"] {
            assert!(wrong.parse::<Platform>().is_err(), "{wrong}");
        }
    }
}
