//! Signs files, such as packages, and statements about them. The bundles match those of cosign 3's `sign-blob` and
//! `attest-blob` with a key and no transparency log. `cosign verify-blob` and `verify-blob-attestation` verify them.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;

use super::bundle::{Envelope, IN_TOTO, Signature, signed_bytes};
use super::{BUNDLE, SignError, SigningKey};
use vaultyard_registry::digest::Digest;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Bundle {
    media_type: &'static str,
    verification_material: Material,
    #[serde(flatten)]
    content: Content,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
enum Content {
    DsseEnvelope(Envelope),
    MessageSignature(MessageSignature),
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct MessageSignature {
    message_digest: MessageDigest,
    signature: String,
}

#[derive(Serialize)]
struct MessageDigest {
    algorithm: &'static str,
    digest: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Material {
    public_key: Hint,
}

#[derive(Serialize)]
struct Hint {
    hint: String,
}

/// Signs a file, and returns the bundle to publish next to it.
///
/// # Errors
/// [`SignError`] when the key cannot sign.
pub fn sign_file(key: &SigningKey, content: &[u8]) -> Result<Vec<u8>, SignError> {
    let digest = Digest::compute(content);
    let signature = key.sign(content).ok_or(SignError::Key(digest))?;
    let message_digest =
        MessageDigest { algorithm: "SHA2_256", digest: STANDARD.encode(digest.as_bytes()) };
    let signature = STANDARD.encode(signature);
    let content = Content::MessageSignature(MessageSignature { message_digest, signature });
    bundle(key, digest, content)
}

/// Signs an in-toto statement, and returns a bundle that contains it.
///
/// # Errors
/// [`SignError`] when the key cannot sign.
pub fn sign_statement(key: &SigningKey, statement: &[u8]) -> Result<Vec<u8>, SignError> {
    let digest = Digest::compute(statement);
    let signature = key.sign(&signed_bytes(IN_TOTO, statement)).ok_or(SignError::Key(digest))?;
    let content = Content::DsseEnvelope(Envelope {
        payload: STANDARD.encode(statement),
        payload_type: IN_TOTO.to_owned(),
        signatures: vec![Signature { sig: STANDARD.encode(&signature) }],
    });
    bundle(key, digest, content)
}

fn bundle(key: &SigningKey, signed: Digest, content: Content) -> Result<Vec<u8>, SignError> {
    let hint = key.hint().ok_or(SignError::Key(signed))?;
    let verification_material = Material { public_key: Hint { hint } };
    Ok(serde_json::to_vec(&Bundle { media_type: BUNDLE, verification_material, content })?)
}
