//! Verifies the cosign 1 and 2 format: a payload that names the image, with its signature in a manifest annotation
//! (cosign, specs/SIGNATURE_SPEC.md).

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use super::{Invalid, LARGEST, PublicKey};
use crate::json;
use vaultyard_registry::digest::Digest;
use vaultyard_registry::manifest::Descriptor;

/// The annotation that holds the signature.
const ANNOTATION: &str = "dev.cosignproject.cosign/signature";
/// The payload's type.
const KIND: &str = "cosign container image signature";

#[derive(Deserialize)]
struct Payload {
    critical: Critical,
}

#[derive(Deserialize)]
struct Critical {
    image: Image,
    #[serde(rename = "type")]
    kind: String,
}

#[derive(Deserialize)]
struct Image {
    #[serde(rename = "docker-manifest-digest")]
    digest: Digest,
}

/// Returns the key that signed the image in this layer.
pub(super) fn check<'a>(
    image: Digest,
    keys: &'a [PublicKey],
    layer: &Descriptor,
    text: &[u8],
) -> Result<&'a PublicKey, Invalid> {
    let signature = layer.annotations.get(ANNOTATION).ok_or(Invalid::NotOne(0))?;
    let signature = STANDARD.decode(signature).map_err(|_| Invalid::Base64("signature"))?;
    // Verify the signature before parsing the payload.
    let key = keys.iter().find(|it| it.has_signed(text, &signature)).ok_or(Invalid::Key)?;
    let Payload { critical } = json::read(text, LARGEST)?;
    if critical.kind != KIND {
        return Err(Invalid::OtherStatement(critical.kind));
    }
    if critical.image.digest != image {
        return Err(Invalid::OtherImage);
    }
    Ok(key)
}
