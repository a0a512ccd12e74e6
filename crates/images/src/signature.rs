//! Creates and verifies key-based cosign image signatures offline. No I/O: the caller fetches and uploads them.
//!
//! | format | location | module |
//! |---|---|---|
//! | cosign 1 and 2 | the manifest with the tag [`tag`] | `simple` |
//! | cosign 3 | referrers of the type [`BUNDLE`] | `bundle` |
//!
//! A referrers list may give a bundle another type: cosign 3.0 writes `application/vnd.oci.empty.v1+json` on registries
//! without the referrers API. The type is therefore taken from the manifest, not from the list.
//!
//! The sigstore-verify crate (0.18.0) supports only the second format, and needs trust roots and 20 more crates for
//! certificates and transparency logs. Key-based signatures need only JSON and one call to aws-lc-rs.

use std::path::PathBuf;

use crate::json::NoJson;
use vaultyard_registry::digest::Digest;
use vaultyard_registry::manifest::{Descriptor, Manifest};

mod bundle;
mod files;
mod key;
mod sign;
mod simple;

#[cfg(test)]
mod tests;

pub use files::{sign_file, sign_statement};
pub use key::{KeyError, PublicKey, SigningKey};
pub use sign::{SignError, sign};

/// The type of a cosign 3 signature manifest and of its layer (Sigstore's bundle.proto).
pub const BUNDLE: &str = "application/vnd.dev.sigstore.bundle.v0.3+json";

/// The type of a layer with a cosign 1 or 2 payload.
const SIMPLE: &str = "application/vnd.dev.cosign.simplesigning.v1+json";

/// The size limit. A signature has a few kilobytes, even with a certificate and a log proof.
pub const LARGEST: usize = 1 << 20;

/// Returns the tag under which cosign 1 and 2 store an image's signatures.
pub fn tag(image: Digest) -> String {
    format!("sha256-{}.sig", image.hex())
}

/// Returns the signature layers of a manifest, which the caller must fetch.
pub fn layers(manifest: &Manifest) -> impl Iterator<Item = &Descriptor> {
    let is_signature = |it: &&Descriptor| {
        (it.media_type == SIMPLE || it.media_type == BUNDLE) && it.size <= LARGEST as u64
    };
    manifest.layers.iter().filter(is_signature)
}

/// The result of verifying an image's signatures.
#[derive(Debug, Default)]
pub struct Checked {
    /// The public key files of its signers, without duplicates.
    pub signed_by: Vec<PathBuf>,
    /// The ignored signatures: each layer's digest and the reason.
    pub ignored: Vec<(Digest, Invalid)>,
}

/// The reason why a signature is ignored.
#[derive(Debug, thiserror::Error)]
pub enum Invalid {
    /// It was not fetched, or does not match its digest.
    #[error("its content is missing")]
    Missing,
    /// It is malformed.
    #[error("it is not a valid signature")]
    Json(#[from] NoJson),
    /// A field is not valid base64.
    #[error("its {0} is not valid base64")]
    Base64(&'static str),
    /// It does not have exactly one signature, as bundles must (Sigstore's bundle.proto).
    #[error("it has {0} signatures, expected exactly one")]
    NotOne(usize),
    /// None of the keys signed it, or the signed content was modified.
    #[error("it does not match any of the given keys")]
    Key,
    /// It is valid, but for another image.
    #[error("it is for another image")]
    OtherImage,
    /// It is valid, but is an attestation instead of a signature.
    #[error("it is a statement of the type {0:?}, not a signature")]
    OtherStatement(String),
}

/// Verifies the signatures in these manifests, each given with its fetched layers in any order. A multi-platform image
/// is signed as a whole, so `image` is then the digest of its index.
pub fn check<B: AsRef<[u8]>>(
    image: Digest,
    keys: &[PublicKey],
    attached: &[(Manifest, Vec<B>)],
) -> Checked {
    let mut checked = Checked::default();
    for (manifest, blobs) in attached {
        for layer in layers(manifest) {
            let mut texts = blobs.iter().map(AsRef::as_ref);
            let text = texts.find(|it| Digest::compute(it) == layer.digest);
            let signer = match text {
                None => Err(Invalid::Missing),
                Some(text) if layer.media_type == SIMPLE => simple::check(image, keys, layer, text),
                Some(text) => bundle::check(image, keys, text),
            };
            match signer {
                Ok(key) if checked.signed_by.contains(&key.path) => {}
                Ok(key) => checked.signed_by.push(key.path.clone()),
                Err(why) => checked.ignored.push((layer.digest, why)),
            }
        }
    }
    checked
}
