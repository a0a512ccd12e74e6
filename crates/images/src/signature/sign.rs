//! Signs an image like cosign 3 with a key and no transparency log. `cosign verify --key KEY --insecure-ignore-tlog`
//! verifies the signature offline.
//!
//! The older format would also verify, but it stores all of an image's signatures in one manifest, so adding one risks
//! losing others. This format has one manifest for each signature.

use std::collections::BTreeMap;

use jiff::{Timestamp, Unit};
use serde::Serialize;

use super::bundle::SIGNED;
use super::{BUNDLE, SigningKey, sign_statement};
use vaultyard_registry::copy::Artefact;
use vaultyard_registry::digest::Digest;
use vaultyard_registry::manifest::{Descriptor, Manifest, OCI_MANIFEST};

/// The empty config of an artifact (OCI image specification, "Guidance for an Empty Descriptor").
const EMPTY: (&str, &[u8]) = ("application/vnd.oci.empty.v1+json", b"{}");

/// An error creating a signature.
#[derive(Debug, thiserror::Error)]
pub enum SignError {
    /// The cryptographic library failed.
    #[error("cannot sign {0} with this key")]
    Key(Digest),
    /// Serialization failed, which cannot happen with these types.
    #[error("cannot serialize the signature")]
    Json(#[from] serde_json::Error),
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Statement<'a> {
    #[serde(rename = "_type")]
    kind: &'a str,
    subject: [Subject<'a>; 1],
    predicate_type: &'a str,
    predicate: BTreeMap<(), ()>,
}

#[derive(Serialize)]
struct Subject<'a> {
    name: &'a str,
    digest: BTreeMap<&'a str, String>,
}

/// Signs an image. `image` points to its manifest, `name` is the repository that it is published in.
///
/// # Errors
/// [`SignError`] when the key cannot sign.
pub fn sign(
    key: &SigningKey,
    image: &Descriptor,
    name: &str,
    now: Timestamp,
) -> Result<Artefact, SignError> {
    let statement = serde_json::to_vec(&Statement {
        kind: "https://in-toto.io/Statement/v1",
        subject: [Subject { name, digest: BTreeMap::from([("sha256", image.digest.hex())]) }],
        predicate_type: SIGNED,
        predicate: BTreeMap::new(),
    })?;
    let bundle = sign_statement(key, &statement)?;
    let created = now.round(Unit::Second).unwrap_or(now).to_string();
    let annotations = BTreeMap::from(
        [
            ("org.opencontainers.image.created", created.as_str()),
            ("dev.sigstore.bundle.content", "dsse-envelope"),
            ("dev.sigstore.bundle.predicateType", SIGNED),
        ]
        .map(|(key, value)| (key.to_owned(), value.to_owned())),
    );
    let (empty_type, empty) = EMPTY;
    let manifest = serde_json::to_vec(&Manifest {
        schema_version: 2,
        media_type: Some(OCI_MANIFEST.to_owned()),
        artifact_type: Some(BUNDLE.to_owned()),
        config: descriptor(empty_type, empty),
        layers: vec![descriptor(BUNDLE, &bundle)],
        subject: Some(Descriptor {
            platform: None,
            artifact_type: None,
            annotations: BTreeMap::new(),
            ..image.clone()
        }),
        annotations: annotations.clone(),
    })?;
    let descriptor = Descriptor {
        artifact_type: Some(BUNDLE.to_owned()),
        annotations,
        ..descriptor(OCI_MANIFEST, &manifest)
    };
    Ok(Artefact { manifest, blobs: vec![empty.to_vec(), bundle], descriptor })
}

pub(super) fn descriptor(media_type: &str, bytes: &[u8]) -> Descriptor {
    Descriptor {
        media_type: media_type.to_owned(),
        digest: Digest::compute(bytes),
        size: bytes.len() as u64,
        platform: None,
        artifact_type: None,
        annotations: BTreeMap::new(),
    }
}
