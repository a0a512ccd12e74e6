//! Public keys for verifying signatures, and private keys for signing.

use std::path::{Path, PathBuf};

use aws_lc_rs::digest::{Digest as Sum, SHA256};
use aws_lc_rs::encoding::{AsDer, PublicKeyX509Der};
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1, ECDSA_P256_SHA256_ASN1_SIGNING, ED25519, EcdsaKeyPair, Ed25519KeyPair,
    KeyPair, ParsedPublicKey, RSA_PKCS1_2048_8192_SHA256, RSA_PKCS1_SHA256, RsaKeyPair,
    VerificationAlgorithm,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crypto_secretbox::aead::Aead;
use crypto_secretbox::{KeyInit, Nonce, XSalsa20Poly1305};
use serde::Deserialize;
use vaultyard_model::Secret;
use zeroize::Zeroizing;

use crate::json;
use vaultyard_registry::digest::Digest;

/// The supported algorithms. cosign uses ECDSA P-256 unless given another key. With Ed25519 it signs a digest
/// (Ed25519ph), which neither aws-lc-rs nor, in bundles, cosign 3.0 can verify. Plain Ed25519 works in both.
const ALGORITHMS: [&dyn VerificationAlgorithm; 3] =
    [&ECDSA_P256_SHA256_ASN1, &RSA_PKCS1_2048_8192_SHA256, &ED25519];

/// The size limit for a key file.
const LARGEST: usize = 64 << 10;

/// The public key of a trusted signer.
pub struct PublicKey {
    /// The file that it was read from, which identifies it.
    pub path: PathBuf,
    key: ParsedPublicKey,
}

/// A private signing key.
pub struct SigningKey(Pair);

enum Pair {
    Ecdsa(EcdsaKeyPair),
    Rsa(Box<RsaKeyPair>),
    Ed25519(Ed25519KeyPair),
}

/// An error reading a key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The file is not a supported public key.
    #[error(
        "{path} does not contain a supported public key: expected a PEM PUBLIC KEY, as written by \
         `cosign generate-key-pair`, for ECDSA P-256, RSA with at least 2048 bits, or Ed25519"
    )]
    Public {
        /// The path of the key file.
        path: PathBuf,
    },
    /// The input is not a supported private key.
    #[error(
        "not a supported private key: expected a PEM ENCRYPTED SIGSTORE PRIVATE KEY or PRIVATE KEY (PKCS #8), \
         for ECDSA P-256, RSA with at least 2048 bits, or Ed25519"
    )]
    Private,
    /// The key's encryption is not supported.
    #[error("cannot decrypt the private key: only cosign's encryption is supported")]
    Encryption,
    /// The password is wrong.
    #[error("cannot decrypt the private key: wrong password")]
    Password,
}

impl PublicKey {
    /// Parses the content of a public key file.
    ///
    /// # Errors
    /// Returns [`KeyError::Public`] if it is not a supported public key.
    pub fn read(path: &Path, pem: &[u8]) -> Result<Self, KeyError> {
        let wrong = || KeyError::Public { path: path.to_owned() };
        let pem = Some(pem).filter(|it| it.len() <= LARGEST).ok_or_else(wrong)?;
        let pem = pem::parse(pem).ok().filter(|it| it.tag() == "PUBLIC KEY").ok_or_else(wrong)?;
        let mut keys =
            ALGORITHMS.iter().filter_map(|it| ParsedPublicKey::new(*it, pem.contents()).ok());
        Ok(Self { path: path.to_owned(), key: keys.next().ok_or_else(wrong)? })
    }

    /// Verifies a signature of these bytes.
    pub(super) fn has_signed(&self, message: &[u8], signature: &[u8]) -> bool {
        self.key.verify_sig(message, signature).is_ok()
    }

    /// Verifies a signature given only the message's digest. This always fails for Ed25519.
    pub(super) fn has_signed_digest(&self, digest: Digest, signature: &[u8]) -> bool {
        let sum = Sum::import_less_safe(digest.as_bytes(), &SHA256);
        sum.is_ok_and(|sum| self.key.verify_digest_sig(&sum, signature).is_ok())
    }
}

/// The content of a PEM block with cosign's encryption (go-securesystemslib, `encrypted`).
#[derive(Deserialize)]
struct Encrypted {
    kdf: Kdf,
    cipher: Cipher,
    ciphertext: String,
}

#[derive(Deserialize)]
struct Kdf {
    name: String,
    params: Params,
    salt: String,
}

#[derive(Deserialize)]
struct Params {
    #[serde(rename = "N")]
    n: u32,
    r: u32,
    p: u32,
}

#[derive(Deserialize)]
struct Cipher {
    name: String,
    nonce: String,
}

impl SigningKey {
    /// Parses a private key file: cosign's format, which needs the password, or PKCS #8, which does not.
    ///
    /// # Errors
    /// Returns [`KeyError`] if the key is not supported or the password is wrong.
    pub fn read(pem: &Secret, password: &Secret) -> Result<Self, KeyError> {
        let pem = Some(pem.expose()).filter(|it| it.len() <= LARGEST).ok_or(KeyError::Private)?;
        let pem = pem::parse(pem).map_err(|_| KeyError::Private)?;
        let tag = pem.tag().to_owned();
        let content = Zeroizing::new(pem.into_contents());
        let key = match tag.as_str() {
            "PRIVATE KEY" => content,
            "ENCRYPTED SIGSTORE PRIVATE KEY" | "ENCRYPTED COSIGN PRIVATE KEY" => {
                decrypt(&content, password)?
            }
            _ => return Err(KeyError::Private),
        };
        let ecdsa = || EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_ASN1_SIGNING, &key).ok();
        let rsa = || RsaKeyPair::from_pkcs8(&key).ok().map(Box::new);
        let ed25519 = || Ed25519KeyPair::from_pkcs8(&key).ok();
        let pair = ecdsa().map(Pair::Ecdsa).or_else(|| rsa().map(Pair::Rsa));
        pair.or_else(|| ed25519().map(Pair::Ed25519)).map(Self).ok_or(KeyError::Private)
    }

    /// Returns the key hint for bundles: the digest of the public key, as in cosign.
    pub(super) fn hint(&self) -> Option<String> {
        let public = match &self.0 {
            Pair::Ecdsa(pair) => AsDer::<PublicKeyX509Der<'_>>::as_der(pair.public_key()),
            Pair::Rsa(pair) => AsDer::<PublicKeyX509Der<'_>>::as_der(pair.public_key()),
            Pair::Ed25519(pair) => AsDer::<PublicKeyX509Der<'_>>::as_der(pair.public_key()),
        };
        Some(STANDARD.encode(Digest::compute(public.ok()?.as_ref()).as_bytes()))
    }

    /// Signs these bytes. Returns `None` if signing fails.
    pub(super) fn sign(&self, message: &[u8]) -> Option<Vec<u8>> {
        let random = SystemRandom::new();
        match &self.0 {
            Pair::Ecdsa(pair) => pair.sign(&random, message).ok().map(|it| it.as_ref().to_vec()),
            Pair::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature).ok()?;
                Some(signature)
            }
            Pair::Ed25519(pair) => pair.try_sign(message).ok().map(|it| it.as_ref().to_vec()),
        }
    }
}

fn decrypt(content: &[u8], password: &Secret) -> Result<Zeroizing<Vec<u8>>, KeyError> {
    let Encrypted { kdf, cipher, ciphertext } =
        json::read(content, LARGEST).map_err(|_| KeyError::Encryption)?;
    // Accept only the costs that cosign has used. Others could need unbounded time and memory.
    let cost = match (kdf.params.n, kdf.params.r, kdf.params.p) {
        (32_768, 8, 1) => 15,
        (65_536, 8, 1) => 16,
        (131_072, 8, 1) => 17,
        _ => return Err(KeyError::Encryption),
    };
    if kdf.name != "scrypt" || cipher.name != "nacl/secretbox" {
        return Err(KeyError::Encryption);
    }
    let bytes = |text: &str| STANDARD.decode(text).map_err(|_| KeyError::Encryption);
    let (salt, nonce, ciphertext) = (bytes(&kdf.salt)?, bytes(&cipher.nonce)?, bytes(&ciphertext)?);
    let nonce: [u8; 24] = nonce.try_into().map_err(|_| KeyError::Encryption)?;
    let params = scrypt::Params::new(cost, 8, 1, 32).map_err(|_| KeyError::Encryption)?;
    let mut key = Zeroizing::new([0; 32]);
    scrypt::scrypt(password.expose(), &salt, &params, key.as_mut())
        .map_err(|_| KeyError::Encryption)?;
    let cipher =
        XSalsa20Poly1305::new_from_slice(key.as_ref()).map_err(|_| KeyError::Encryption)?;
    let plain = cipher.decrypt(Nonce::from_slice(&nonce), ciphertext.as_slice());
    plain.map(Zeroizing::new).map_err(|_| KeyError::Password)
}
