//! A fake of the documented Cloud KMS API (v1, cryptoKeys.encrypt and .decrypt), with key versions, associated data,
//! checksum verification and errors in Google's format.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};

use aws_lc_rs::aead::{AES_256_GCM, Aad, Nonce, RandomizedNonceKey};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use crc_fast::{CrcAlgorithm, checksum};
use http::{Method, Request, Response};
use http_body_util::{BodyExt, Full};
use serde_json::{Value, json};

use crate::google::error;
use crate::service::{Service, json};

/// The name of the key.
pub const KEY: &str = "projects/p/locations/europe-west4/keyRings/vault/cryptoKeys/unseal";

/// A fault to inject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// Ciphertexts and plaintexts are corrupted after their checksum is computed.
    ChangesBytes,
    /// Responses do not confirm that the request's checksums were verified.
    VerifiesNothing,
    /// Responses report that a different key was used.
    UsesAnotherKey,
}

#[derive(Default)]
struct State {
    keys: Vec<String>,
    versions: Vec<Version>,
    fault: Option<Fault>,
    token: Option<String>,
}

struct Version {
    key: RandomizedNonceKey,
    enabled: bool,
}

/// A fake KMS.
pub struct FakeKms {
    state: Arc<Mutex<State>>,
    service: Service,
}

impl FakeKms {
    /// Starts the service on loopback.
    pub async fn start() -> Self {
        Self::start_at((Ipv4Addr::LOCALHOST, 0).into(), &[KEY]).await
    }

    /// Starts the service on the given local address. Its keys share their versions.
    pub async fn start_at(address: SocketAddr, keys: &[&str]) -> Self {
        let keys = keys.iter().map(|key| (*key).to_owned()).collect();
        let state = Arc::new(Mutex::new(State { keys, ..State::default() }));
        let shared = state.clone();
        let service =
            Service::serve_at(address, move |request| answer(&shared.lock().unwrap(), &request));
        let kms = Self { state, service: service.await };
        kms.rotate();
        kms
    }

    /// Returns the base URL.
    pub fn url(&self) -> &str {
        &self.service.url
    }

    /// Creates a new primary version.
    ///
    /// # Panics
    /// When the machine has no randomness.
    pub fn rotate(&self) {
        let mut bytes = [0; 32];
        getrandom::fill(&mut bytes).unwrap();
        let key = RandomizedNonceKey::new(&AES_256_GCM, &bytes).unwrap();
        self.state.lock().unwrap().versions.push(Version { key, enabled: true });
    }

    /// Disables a version, counted from 1.
    ///
    /// # Panics
    /// When there is no such version.
    pub fn disable(&self, version: usize) {
        self.state.lock().unwrap().versions[version - 1].enabled = false;
    }

    /// Injects a fault into all further requests.
    pub fn fail(&self, fault: Fault) {
        self.state.lock().unwrap().fault = Some(fault);
    }

    /// Encrypts without associated data, as other tools do, and returns base64.
    ///
    /// # Panics
    /// If the service rejects the request.
    pub async fn encrypted(&self, plain: &str) -> String {
        let body = json!({"plaintext": STANDARD.encode(plain)});
        let answer = encrypt(&self.state.lock().unwrap(), KEY, &body).unwrap();
        let answer = answer.into_body().collect().await.unwrap().to_bytes();
        let answer: Value = serde_json::from_slice(&answer).unwrap();
        answer["ciphertext"].as_str().unwrap().to_owned()
    }

    /// Requires this token for all further requests.
    pub fn require(&self, token: &str) {
        self.state.lock().unwrap().token = Some(token.to_owned());
    }
}

type Refused = Box<Response<Full<Bytes>>>;

fn answer(state: &State, request: &Request<Bytes>) -> Response<Full<Bytes>> {
    let allowed = |token: &String| {
        let shown = request.headers().get("authorization");
        shown.is_some_and(|shown| shown.as_bytes() == format!("Bearer {token}").as_bytes())
    };
    if !state.token.as_ref().is_none_or(allowed) {
        return error(401, "UNAUTHENTICATED", "Request is missing required credential.");
    }
    let call = request.uri().path().strip_prefix("/v1/").and_then(|it| it.split_once(':'));
    let call = call.filter(|(key, _)| state.keys.iter().any(|known| known == key));
    let body: Value = serde_json::from_slice(request.body()).unwrap();
    let done = match (request.method(), call) {
        (&Method::POST, Some((key, "encrypt"))) => encrypt(state, key, &body),
        (&Method::POST, Some((key, "decrypt"))) => decrypt(state, key, &body),
        _ => Err(Box::new(error(404, "NOT_FOUND", "CryptoKey not found."))),
    };
    done.unwrap_or_else(|refused| *refused)
}

/// Decodes a field and verifies its checksum.
fn bytes(body: &Value, field: &str) -> Result<Vec<u8>, Refused> {
    let bytes = STANDARD.decode(body[field].as_str().unwrap_or_default()).unwrap();
    let sum = body.get(format!("{field}Crc32c"));
    if sum.is_some_and(|sum| sum.as_str() != Some(&crc(&bytes))) {
        let message = format!("The checksum in field {field}_crc32c did not match the data.");
        return Err(Box::new(error(400, "INVALID_ARGUMENT", &message)));
    }
    Ok(bytes)
}

fn crc(bytes: &[u8]) -> String {
    checksum(CrcAlgorithm::Crc32Iscsi, bytes).to_string()
}

fn encoded(state: &State, mut bytes: Vec<u8>) -> String {
    if state.fault == Some(Fault::ChangesBytes) {
        bytes[0] ^= 1;
    }
    STANDARD.encode(bytes)
}

fn encrypt(state: &State, key: &str, body: &Value) -> Result<Response<Full<Bytes>>, Refused> {
    let mut text = bytes(body, "plaintext")?;
    let aad = bytes(body, "additionalAuthenticatedData")?;
    let number = state.versions.len();
    let version = &state.versions[number - 1];
    let nonce = version.key.seal_in_place_append_tag(Aad::from(aad), &mut text).unwrap();
    let version = u8::try_from(number).unwrap();
    let cipher = [&[version], nonce.as_ref().as_slice(), &text].concat();
    let key = if state.fault == Some(Fault::UsesAnotherKey) { "projects/other" } else { key };
    let mut answer = json!({
        "name": format!("{key}/cryptoKeyVersions/{number}"),
        "ciphertextCrc32c": crc(&cipher),
        "ciphertext": encoded(state, cipher),
        "protectionLevel": "SOFTWARE",
    });
    if state.fault != Some(Fault::VerifiesNothing) {
        answer["verifiedPlaintextCrc32c"] = body.get("plaintextCrc32c").is_some().into();
        answer["verifiedAdditionalAuthenticatedDataCrc32c"] =
            body.get("additionalAuthenticatedDataCrc32c").is_some().into();
    }
    Ok(json(200, &answer))
}

fn decrypt(state: &State, key: &str, body: &Value) -> Result<Response<Full<Bytes>>, Refused> {
    let invalid = || {
        Box::new(error(400, "INVALID_ARGUMENT", "Decryption failed: the ciphertext is invalid."))
    };
    let cipher = bytes(body, "ciphertext")?;
    let aad = bytes(body, "additionalAuthenticatedData")?;
    let [number, rest @ ..] = cipher.as_slice() else { return Err(invalid()) };
    let (nonce, text) = rest.split_at_checked(12).ok_or_else(invalid)?;
    let index = usize::from(*number).checked_sub(1).ok_or_else(invalid)?;
    let version = state.versions.get(index).ok_or_else(invalid)?;
    if !version.enabled {
        let message = format!("{key}/cryptoKeyVersions/{number} is not enabled.");
        return Err(Box::new(error(400, "FAILED_PRECONDITION", &message)));
    }
    let nonce = Nonce::try_assume_unique_for_key(nonce).unwrap();
    let mut text = text.to_vec();
    let opened = version.key.open_in_place(nonce, Aad::from(aad), &mut text);
    let plain = opened.map_err(|_| invalid())?.to_vec();
    let answer = json!({
        "plaintextCrc32c": crc(&plain),
        "plaintext": encoded(state, plain),
        "usedPrimary": index + 1 == state.versions.len(),
        "protectionLevel": "SOFTWARE",
    });
    Ok(json(200, &answer))
}
