//! Encryption with the transit secrets engine, whose keys never leave the server.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;
use zeroize::Zeroizing;

use super::Authorised;
use crate::Hidden;
use crate::call::Call;

#[derive(Serialize)]
struct Encrypt<'a> {
    plaintext: &'a str,
    associated_data: &'a str,
}

#[derive(Deserialize)]
struct Encrypted {
    ciphertext: String,
}

#[derive(Serialize)]
struct Decrypt<'a> {
    ciphertext: &'a str,
    associated_data: &'a str,
}

#[derive(Deserialize)]
struct Decrypted {
    plaintext: Hidden,
}

impl Authorised<'_> {
    /// Encrypts with the latest key version and returns `vault:v1:...`. Decryption requires the same associated data.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn transit_encrypt(
        &self,
        mount: &str,
        key: &str,
        plain: &Secret,
        associated: &[u8],
    ) -> Result<String, CallError> {
        let plain = Zeroizing::new(STANDARD.encode(plain.expose()));
        let body = Encrypt { plaintext: &plain, associated_data: &STANDARD.encode(associated) };
        let call = Call::put(format!("{mount}/encrypt/{key}")).json(&body)?;
        self.ask(call).await?.data::<Encrypted>().map(|encrypted| encrypted.ciphertext)
    }

    /// Decrypts a ciphertext from any key version that the server still has.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 when the ciphertext or the associated data was
    /// changed.
    pub async fn transit_decrypt(
        &self,
        mount: &str,
        key: &str,
        cipher: &str,
        associated: &[u8],
    ) -> Result<Secret, CallError> {
        let body = Decrypt { ciphertext: cipher, associated_data: &STANDARD.encode(associated) };
        let call = Call::put(format!("{mount}/decrypt/{key}")).json(&body)?;
        let Decrypted { plaintext: Hidden(plain) } = self.ask(call).await?.data()?;
        let plain = STANDARD.decode(plain.expose());
        plain
            .map(Secret::new)
            .map_err(|_| CallError::Malformed("the plaintext is not base64".to_owned()))
    }
}
