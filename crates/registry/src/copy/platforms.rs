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

/// The architectures that may be named without an operating system.
const ARCHITECTURES: [&str; 7] = ["amd64", "arm64", "arm", "386", "ppc64le", "riscv64", "s390x"];

/// An error parsing a platform.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a valid platform; use the form linux/amd64 or linux/arm/v7")]
pub struct NoPlatform(String);

impl FromStr for Platform {
    type Err = NoPlatform;

    fn from_str(text: &str) -> Result<Self, NoPlatform> {
        let lower = text.to_ascii_lowercase();
        let parts: Vec<&str> = lower.split('/').collect();
        let is_word = |it: &&str| {
            !it.is_empty()
                && it.bytes().all(|it| it.is_ascii_alphanumeric() || b"_-.".contains(&it))
        };
        let wrong = || NoPlatform(text.chars().take(100).collect());
        let (os, architecture, variant) = match *parts.as_slice() {
            _ if !parts.iter().all(is_word) => return Err(wrong()),
            [architecture] if ARCHITECTURES.contains(&canonical(architecture, None).0) => {
                ("linux", architecture, None)
            }
            [os, architecture] => (os, architecture, None),
            [os, architecture, variant] => (os, architecture, Some(variant.to_owned())),
            _ => return Err(wrong()),
        };
        Ok(Self { os: os.to_owned(), architecture: architecture.to_owned(), variant })
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { os, architecture, variant } = self;
        write!(f, "{os}/{architecture}")?;
        variant.as_ref().map_or(Ok(()), |variant| write!(f, "/{variant}"))
    }
}

/// Returns Go's name of an architecture, and its variant without the `v`. The aliases and default variants are those of
/// containerd and Docker (containerd/platforms, `database.go`).
fn canonical<'a>(architecture: &'a str, variant: Option<&'a str>) -> (&'a str, &'a str) {
    let (architecture, default) = match architecture {
        "amd64" | "x86_64" | "x86-64" => ("amd64", "1"),
        "arm64" | "aarch64" => ("arm64", "8"),
        "arm" | "armhf" => ("arm", "7"),
        "armel" => ("arm", "6"),
        "i386" => ("386", ""),
        other => (other, ""),
    };
    let variant = variant.map(|it| it.trim_start_matches('v').trim_end_matches(".0"));
    (architecture, variant.filter(|it| !it.is_empty()).unwrap_or(default))
}

/// Returns whether `candidate` is a requested platform among all that are `there`. An omitted variant means the default
/// one or, if that is not there, any.
fn is_meant(wanted: &Platform, candidate: &Platform, there: &[&Platform]) -> bool {
    fn key(it: &Platform) -> (&str, &str, &str) {
        let (architecture, variant) = canonical(&it.architecture, it.variant.as_deref());
        (&it.os, architecture, variant)
    }
    let (exact, found) = (key(wanted), key(candidate));
    let takes_any = || wanted.variant.is_none() && !there.iter().any(|it| key(it) == exact);
    found == exact || ((found.0, found.1) == (exact.0, exact.1) && takes_any())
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
    if chosen.len() == index.manifests.len() {
        return Ok((found, bytes));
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
    match index.images().find(|(_, platform)| is_meant(wanted, platform, &there)) {
        Some((image, _)) => Ok(source.manifest(&image.digest).await?),
        None => Ok((found, bytes)),
    }
}

/// Returns the images for these platforms, and their attestations.
fn chosen(index: &Index, wanted: &[Platform]) -> Vec<Descriptor> {
    let there: Vec<_> = index.images().map(|(_, platform)| platform).collect();
    let images =
        index.images().filter(|(_, one)| wanted.iter().any(|it| is_meant(it, one, &there)));
    let images: Vec<String> = images.map(|(image, _)| image.digest.to_string()).collect();
    let is_chosen = |it: &&Descriptor| {
        images.contains(&it.digest.to_string())
            || it.annotations.get(SUBJECT).is_some_and(|subject| images.contains(subject))
    };
    index.manifests.iter().filter(is_chosen).cloned().collect()
}

/// Fails unless every requested platform is available.
fn require(source: &Store, wanted: &[Platform], there: &[&Platform]) -> Result<(), CopyError> {
    let lacks = |wanted: &&Platform| !there.iter().any(|one| is_meant(wanted, one, there));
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
    fn aliases_and_default_variants_match_as_in_containerd() {
        let all = [
            "linux/amd64",
            "linux/amd64/v3",
            "linux/arm64",
            "linux/arm/v6",
            "linux/arm/v7",
            "linux/riscv64/rva20",
        ];
        let manifests = all.iter().map(|it| listed(it, None)).collect();
        let index = Index { schema_version: 2, media_type: None, manifests };
        for (wanted, expected) in [
            ("Linux/x86_64", "linux/amd64"),
            ("linux/arm64/v8", "linux/arm64"),
            ("aarch64", "linux/arm64"),
            ("linux/arm", "linux/arm/v7"),
            ("linux/armel", "linux/arm/v6"),
            ("linux/riscv64", "linux/riscv64/rva20"),
        ] {
            assert_eq!(
                chosen(&index, &[wanted.parse().unwrap()]),
                [listed(expected, None)],
                "{wanted}"
            );
        }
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
