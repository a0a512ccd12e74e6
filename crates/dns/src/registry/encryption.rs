//! Encrypts ownership records like external-dns (its `endpoint/crypto.go`): gzip, AES-256-GCM, base64. No I/O.

use std::sync::Arc;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use vaultyard_model::port::clock::Random;
use zeroize::Zeroizing;

use super::gzip::{self, MOST};

/// The key length, in bytes.
const KEY: usize = 32;
/// The minimum length of an encrypted value: a nonce and a tag.
const LEAST: usize = NONCE_LEN + 16;

/// An encryption key for ownership records.
#[derive(Debug, Clone)]
pub struct TextKey(Arc<LessSafeKey>);

/// An error encrypting an ownership record.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EncryptError {
    /// The value is too long. Holds its length in bytes.
    #[error("cannot encrypt the ownership record: it has {0} bytes, and the limit is {MOST}")]
    TooLong(usize),
    /// The OS random number generator failed.
    #[error("cannot generate a nonce: {0}")]
    Random(String),
}

/// The reason why a TXT value yields no claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unread {
    /// The value is not a claim.
    #[error("contains an unrelated value")]
    NoClaim,
    /// It is encrypted, and there is no key.
    #[error("looks encrypted, but encryptionKeyFile is not set")]
    NoKey,
    /// It is encrypted with another key.
    #[error("looks encrypted, but cannot be decrypted with the key in encryptionKeyFile")]
    OtherKey,
    /// It decrypts, but the result is not text or is too long.
    #[error("does not decrypt to valid text of at most {MOST} bytes")]
    NoText,
}

impl TextKey {
    /// Parses a key file: 32 bytes, raw or in base64, as in external-dns.
    ///
    /// # Errors
    /// Returns a description of the problem that omits the file's content.
    pub fn parse(bytes: &[u8]) -> Result<Self, &'static str> {
        let line = if bytes.len() == KEY { bytes } else { bytes.trim_ascii() };
        let decoded = match line.len() {
            KEY => Zeroizing::new(line.to_vec()),
            _ => Zeroizing::new(STANDARD.decode(line).unwrap_or_default()),
        };
        let key = UnboundKey::new(&AES_256_GCM, &decoded);
        let key = key.map_err(|_| "the key must be 32 bytes, raw or base64-encoded")?;
        Ok(Self(Arc::new(LessSafeKey::new(key))))
    }

    /// Encrypts a value with a random nonce.
    ///
    /// # Errors
    /// Fails if the value is too long or no nonce can be generated.
    pub fn encrypt(&self, text: &str, random: &dyn Random) -> Result<String, EncryptError> {
        let mut nonce = [0; NONCE_LEN];
        random.fill(&mut nonce).map_err(EncryptError::Random)?;
        self.encrypt_with(text, nonce)
    }

    fn encrypt_with(&self, text: &str, nonce: [u8; NONCE_LEN]) -> Result<String, EncryptError> {
        let too_long = EncryptError::TooLong(text.len());
        if text.len() > MOST {
            return Err(too_long);
        }
        let mut bytes = gzip::compress(text.as_bytes());
        let once = Nonce::assume_unique_for_key(nonce);
        // Sealing fails only on excessive length.
        self.0.seal_in_place_append_tag(once, Aad::empty(), &mut bytes).map_err(|_| too_long)?;
        Ok(STANDARD.encode([&nonce[..], &bytes].concat()))
    }
}

/// Returns the plaintext of a TXT value, decrypting it if necessary.
pub(super) fn plain(text: &str, key: Option<&TextKey>) -> Result<String, Unread> {
    let text = text.trim_matches('"');
    let bytes = STANDARD.decode(text).ok().filter(|bytes| bytes.len() > LEAST);
    let Some(mut bytes) = bytes else { return Ok(text.to_owned()) };
    let TextKey(key) = key.ok_or(Unread::NoKey)?;
    let (nonce, sealed) = bytes.split_at_mut(NONCE_LEN);
    let nonce = Nonce::try_assume_unique_for_key(nonce).map_err(|_| Unread::OtherKey)?;
    let opened = key.open_in_place(nonce, Aad::empty(), sealed);
    let text = gzip::decompress(opened.map_err(|_| Unread::OtherKey)?);
    text.and_then(|text| String::from_utf8(text).ok()).ok_or(Unread::NoText)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const SECRET: &[u8; KEY] = b"0123456789abcdef0123456789abcdef";

    fn key() -> TextKey {
        TextKey::parse(SECRET).unwrap()
    }

    /// The file holds plaintexts and their output from `EncryptText` in external-dns 0.21, built with Go 1.26.
    #[test]
    fn encryption_matches_external_dns_bit_for_bit() {
        let all: Vec<(String, String)> =
            serde_json::from_str(include_str!("encryption/external-dns.json")).unwrap();
        for (text, encrypted) in all {
            let nonce = STANDARD.decode(&encrypted).unwrap()[..NONCE_LEN].try_into().unwrap();
            assert_eq!(key().encrypt_with(&text, nonce).unwrap(), encrypted, "{text}");
            assert_eq!(plain(&encrypted, Some(&key())), Ok(text));
        }
    }

    proptest! {
        #[test]
        fn encrypted_text_round_trips(text in "(.{0,9}[a-c]{0,30}){0,20}", nonce: [u8; 12]) {
            let encrypted = key().encrypt_with(&text, nonce).unwrap();
            prop_assert_eq!(plain(&format!("\"{encrypted}\""), Some(&key())), Ok(text));
        }
    }

    #[test]
    fn a_key_is_parsed_as_external_dns_parses_it() {
        let sealed = key().encrypt_with("text", [1; 12]).unwrap();
        for same in [&SECRET[..], b"MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=\n"] {
            assert_eq!(plain(&sealed, TextKey::parse(same).ok().as_ref()).as_deref(), Ok("text"));
        }
        for wrong in [&b""[..], &SECRET[1..], b"MDEyMzQ1Njc4OWFiY2RlZg=="] {
            assert!(TextKey::parse(wrong).unwrap_err().contains("32 bytes"));
        }
    }

    #[test]
    fn unreadable_text_is_reported_with_the_reason() {
        let sealed = key().encrypt_with("text", [1; 12]).unwrap();
        assert_eq!(plain(&sealed, None), Err(Unread::NoKey));
        let other = TextKey::parse(&[7; KEY]).unwrap();
        assert_eq!(plain(&sealed, Some(&other)), Err(Unread::OtherKey));
        assert_eq!(plain("v=spf1 -all", None).as_deref(), Ok("v=spf1 -all"));
        assert_eq!(
            key().encrypt_with(&"x".repeat(MOST + 1), [1; 12]),
            Err(EncryptError::TooLong(MOST + 1))
        );
        // A decompression bomb.
        let mut bytes = gzip::compress(&[b'x'; 2 * MOST]);
        let nonce = Nonce::assume_unique_for_key([1; 12]);
        key().0.seal_in_place_append_tag(nonce, Aad::empty(), &mut bytes).unwrap();
        let bomb = STANDARD.encode([&[1; 12][..], &bytes].concat());
        assert_eq!(plain(&bomb, Some(&key())), Err(Unread::NoText));
    }
}
