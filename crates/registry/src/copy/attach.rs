//! Attaches small documents, such as SBOMs and scan results, to an image as referrers, and reads them back.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::CopyError;
use crate::digest::Digest;
use crate::manifest::{Descriptor, Manifest, OCI_MANIFEST};
use crate::store::{Feed, Store, StoreError, checked_manifest};

/// The empty config (image specification, "Guidance for an Empty Descriptor").
const EMPTY: (&str, &[u8]) = ("application/vnd.oci.empty.v1+json", b"{}");
/// The maximum document size, in bytes.
const LARGEST: u64 = 64 << 20;

/// An artifact that refers to an image. Upload the blobs first, then the manifest by digest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Artefact {
    /// The serialized manifest.
    pub manifest: Vec<u8>,
    /// The blobs that the manifest references.
    pub blobs: Vec<Vec<u8>>,
    /// The entry for the image's referrers list, which clients maintain on registries without the referrers API
    /// (OCI distribution specification, "Referrers Tag Schema").
    pub descriptor: Descriptor,
}

/// Attaches a document to `subject`, and returns its manifest's descriptor. Idempotent.
///
/// # Errors
/// Fails if a blob or the manifest cannot be uploaded.
pub async fn attach(
    target: &Store,
    subject: &Descriptor,
    artifact_type: &str,
    media_type: &str,
    bytes: Bytes,
) -> Result<Descriptor, StoreError> {
    let config = put(target, EMPTY.0, Bytes::from_static(EMPTY.1)).await?;
    let layer = put(target, media_type, bytes).await?;
    let Descriptor { media_type, digest, size, .. } = subject.clone();
    let subject = descriptor(&media_type, digest, size);
    let manifest = Manifest {
        schema_version: 2,
        media_type: Some(OCI_MANIFEST.to_owned()),
        artifact_type: Some(artifact_type.to_owned()),
        config,
        layers: vec![layer],
        subject: Some(subject),
        annotations: BTreeMap::new(),
    };
    let odd = |error: serde_json::Error| StoreError::Odd {
        place: target.place(),
        act: "attach a document".to_owned(),
        why: error.to_string(),
    };
    let bytes = Bytes::from(serde_json::to_vec(&manifest).map_err(odd)?);
    let found = checked_manifest(&target.place(), &bytes, None, None)?;
    target.put_manifest(&found, &bytes, None).await?;
    Ok(Descriptor { artifact_type: Some(artifact_type.to_owned()), ..found })
}

/// Uploads a prepared artifact, such as a signature.
///
/// # Errors
/// Fails if a blob or the manifest cannot be uploaded.
pub async fn attach_made(target: &Store, made: Artefact) -> Result<(), StoreError> {
    for blob in made.blobs {
        // Blobs are uploaded by digest, so the media type is irrelevant here.
        let _ = put(target, "application/octet-stream", blob.into()).await?;
    }
    target.put_manifest(&made.descriptor, &made.manifest.into(), None).await
}

/// Returns all documents of this type that are attached to `subject`, each with its manifest's descriptor.
///
/// # Errors
/// Fails if the referrers cannot be listed or a document cannot be read.
pub async fn attached(
    source: &Store,
    subject: &Digest,
    artifact_type: &str,
) -> Result<Vec<(Descriptor, Bytes)>, CopyError> {
    let mut found = Vec::new();
    for listed in source.referrers(subject).await? {
        // Some registries list the empty config's type, or none. The manifest then has the real type.
        let said = listed.artifact_type.as_deref().unwrap_or(EMPTY.0);
        if said != artifact_type && said != EMPTY.0 {
            continue;
        }
        let (kind, bytes) = source.manifest(&listed.digest).await?;
        let Ok(manifest) = serde_json::from_slice::<Manifest>(&bytes) else {
            let (place, digest) = (source.place(), listed.digest);
            return Err(CopyError::Unknown { place, digest, media_type: kind.media_type });
        };
        let own = manifest.artifact_type.as_ref().unwrap_or(&manifest.config.media_type);
        if own != artifact_type {
            continue;
        }
        for layer in &manifest.layers {
            let listed = Descriptor { artifact_type: Some(own.clone()), ..listed.clone() };
            found.push((listed, source.small_blob(layer, LARGEST).await?));
        }
    }
    Ok(found)
}

async fn put(target: &Store, media_type: &str, bytes: Bytes) -> Result<Descriptor, StoreError> {
    let blob = descriptor(media_type, Digest::compute(&bytes), bytes.len() as u64);
    if !target.has_blob(&blob).await? {
        target.put_blob(&mut Feed::from_bytes(bytes, &blob)).await?;
    }
    Ok(blob)
}

fn descriptor(media_type: &str, digest: Digest, size: u64) -> Descriptor {
    let (platform, artifact_type, annotations) = (None, None, BTreeMap::new());
    let media_type = media_type.to_owned();
    Descriptor { media_type, digest, size, platform, artifact_type, annotations }
}
