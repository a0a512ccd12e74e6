//! Verifies the cosign 3 format: a Sigstore bundle (bundle.proto, version 0.3) with either a signed statement (DSSE,
//! in-toto) about the image, or a signature of the image's manifest.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};

use super::{Invalid, LARGEST, PublicKey};
use crate::json;
use vaultyard_registry::digest::Digest;

/// The payload type.
pub(super) const IN_TOTO: &str = "application/vnd.in-toto+json";
/// The predicate type of an image signature. The same key may sign other statements, such as an SBOM, which do not
/// approve the image.
pub(super) const SIGNED: &str = "https://sigstore.dev/cosign/sign/v1";

/// The bundle fields needed for key-based verification. Certificates and log proofs are ignored.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Bundle {
    dsse_envelope: Option<Envelope>,
    message_signature: Option<MessageSignature>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Envelope {
    pub(super) payload: String,
    pub(super) payload_type: String,
    pub(super) signatures: Vec<Signature>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Signature {
    pub(super) sig: String,
}

#[derive(Deserialize)]
struct MessageSignature {
    signature: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Statement {
    subject: Vec<Subject>,
    predicate_type: String,
}

#[derive(Deserialize)]
struct Subject {
    #[serde(default)]
    digest: BTreeMap<String, String>,
}

/// Returns the key that signed the image in this bundle.
pub(super) fn check<'a>(
    image: Digest,
    keys: &'a [PublicKey],
    text: &[u8],
) -> Result<&'a PublicKey, Invalid> {
    let bundle: Bundle = json::read(text, LARGEST)?;
    match (bundle.dsse_envelope, bundle.message_signature) {
        (Some(envelope), None) => check_envelope(image, keys, &envelope),
        (None, Some(signed)) => {
            let signature = decode(&signed.signature, "signature")?;
            let mut keys = keys.iter();
            keys.find(|it| it.has_signed_digest(image, &signature)).ok_or(Invalid::Key)
        }
        (None, None) => Err(Invalid::NotOne(0)),
        (Some(_), Some(_)) => Err(Invalid::NotOne(2)),
    }
}

fn check_envelope<'a>(
    image: Digest,
    keys: &'a [PublicKey],
    envelope: &Envelope,
) -> Result<&'a PublicKey, Invalid> {
    let [signature] = envelope.signatures.as_slice() else {
        return Err(Invalid::NotOne(envelope.signatures.len()));
    };
    let signature = decode(&signature.sig, "signature")?;
    let payload = decode(&envelope.payload, "statement")?;
    let signed = signed_bytes(&envelope.payload_type, &payload);
    let key = keys.iter().find(|it| it.has_signed(&signed, &signature)).ok_or(Invalid::Key)?;
    if envelope.payload_type != IN_TOTO {
        return Err(Invalid::OtherStatement(envelope.payload_type.clone()));
    }
    let statement: Statement = json::read(&payload, LARGEST)?;
    if statement.predicate_type != SIGNED {
        return Err(Invalid::OtherStatement(statement.predicate_type));
    }
    let digits = image.hex();
    let mut subjects = statement.subject.iter();
    if !subjects.any(|it| it.digest.get("sha256") == Some(&digits)) {
        return Err(Invalid::OtherImage);
    }
    Ok(key)
}

fn decode(text: &str, what: &'static str) -> Result<Vec<u8>, Invalid> {
    STANDARD.decode(text).map_err(|_| Invalid::Base64(what))
}

/// Returns the bytes to sign, which include the type to prevent confusion (DSSE, protocol.md, "PAE").
pub(super) fn signed_bytes(kind: &str, payload: &[u8]) -> Vec<u8> {
    let head = format!("DSSEv1 {} {kind} {} ", kind.len(), payload.len());
    [head.as_bytes(), payload].concat()
}
