//! Checks that the transit engine can encrypt and decrypt.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::Method;
use serde::{Deserialize, Serialize};
use vaultyard_model::port::clock::Random;

use super::reason::Reason;
use super::requests::{Ask, Requests, encoded};

#[derive(Serialize, Deserialize, PartialEq)]
struct Plain {
    /// The plaintext, in base64.
    plaintext: String,
}

#[derive(Serialize, Deserialize)]
struct Cipher {
    ciphertext: String,
}

/// Encrypts random bytes with the key and decrypts them. The server creates a missing key if the token has `create` on
/// `encrypt/`. With only `update`, it reports that the key is missing.
pub(super) async fn try_out(
    requests: &Requests<'_>,
    mount: &str,
    key: &str,
    random: &dyn Random,
) -> Result<(), Reason> {
    let mut bytes = [0; 32];
    random.fill(&mut bytes).map_err(Reason::Random)?;
    let plain = Plain { plaintext: STANDARD.encode(bytes) };
    let encrypt =
        Ask::new(Method::PUT, format!("{mount}/encrypt/{}", encoded(key))).json(&plain)?;
    let cipher = requests.succeed(&encrypt).await?.data::<Cipher>();
    let cipher = cipher.map_err(|_| encrypt.without("a ciphertext"))?;
    let decrypt =
        Ask::new(Method::PUT, format!("{mount}/decrypt/{}", encoded(key))).json(&cipher)?;
    let decrypted = requests.succeed(&decrypt).await?.data::<Plain>();
    let decrypted = decrypted.map_err(|_| decrypt.without("a plaintext"))?;
    if decrypted == plain { Ok(()) } else { Err(Reason::Changed { request: decrypt.requested() }) }
}
