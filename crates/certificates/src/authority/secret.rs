//! Derives names and keys from the CA's secret, which stays the same across rotations.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::hmac;
use vaultyard_model::port::clock::Random;
use zeroize::Zeroizing;

use super::{Authority, AuthorityError, ca};
use crate::store::{Access, PemStore};

/// The entry that stores the secret after the first root's key is deleted. The secret is that key's SHA-256 digest,
/// which HMAC substitutes for a key of more than 64 bytes (RFC 2104), so derived values do not change.
const SECRET: &str = "derivation.secret";
/// The entry in which earlier versions stored the first root's key after a rotation.
const FIRST_KEY: &str = "first-root.key";

/// Returns the secret, if it is stored separately from the root's key.
pub(super) fn read(store: &mut dyn PemStore) -> Result<Option<Zeroizing<Vec<u8>>>, AuthorityError> {
    if store.read(FIRST_KEY)?.is_some() {
        keep_apart(store, FIRST_KEY)?;
        store.remove(FIRST_KEY)?;
    }
    Ok(store.read(SECRET)?)
}

/// Stores the secret separately from the named key, so that the key can be deleted later.
pub(super) fn keep_apart(store: &mut dyn PemStore, key: &str) -> Result<(), AuthorityError> {
    let (None, Some(pem)) = (store.read(SECRET)?, store.read(key)?) else { return Ok(()) };
    let der = Zeroizing::new(ca::read_key(&store.location(key), &pem)?.serialize_der());
    Ok(store.write(SECRET, digest(&SHA256, &der).as_ref(), Access::Private)?)
}

impl Authority {
    /// Returns 32 hexadecimal digits that the servers and their proxy share as a secret. They never
    /// change, so they need not be stored.
    pub fn word(&self, purpose: &str) -> String {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &self.secret), purpose.as_bytes());
        tag.as_ref()[..16].iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// Encrypts with AES-256-GCM, under a key for this `purpose`.
    ///
    /// # Errors
    /// Fails if no random nonce can be generated.
    pub fn conceal(
        &self,
        purpose: &str,
        plain: &[u8],
        random: &dyn Random,
    ) -> Result<Vec<u8>, String> {
        let mut nonce = [0; NONCE_LEN];
        random.fill(&mut nonce)?;
        let mut text = plain.to_vec();
        let key = self.concealing(purpose)?;
        let sealed = key.seal_in_place_append_tag(
            Nonce::assume_unique_for_key(nonce),
            Aad::from(purpose.as_bytes()),
            &mut text,
        );
        sealed.map_err(|_| "encryption failed".to_owned())?;
        Ok([&nonce[..], &text].concat())
    }

    /// Decrypts the output of [`conceal`](Self::conceal).
    ///
    /// # Errors
    /// Fails if the data was modified or encrypted by another CA.
    pub fn reveal(&self, purpose: &str, concealed: &[u8]) -> Result<Zeroizing<Vec<u8>>, String> {
        let odd = || "cannot decrypt: the data was modified, or belongs to another CA".to_owned();
        let (nonce, text) = concealed.split_first_chunk::<NONCE_LEN>().ok_or_else(odd)?;
        let mut text = Zeroizing::new(text.to_vec());
        let key = self.concealing(purpose)?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let plain = key.open_in_place(nonce, Aad::from(purpose.as_bytes()), &mut text);
        let length = plain.map_err(|_| odd())?.len();
        text.truncate(length);
        Ok(text)
    }

    fn concealing(&self, purpose: &str) -> Result<LessSafeKey, String> {
        let key = hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA256, &self.secret),
            format!("conceal {purpose}").as_bytes(),
        );
        let key = UnboundKey::new(&AES_256_GCM, key.as_ref());
        key.map(LessSafeKey::new).map_err(|_| "cannot derive the encryption key".to_owned())
    }
}
