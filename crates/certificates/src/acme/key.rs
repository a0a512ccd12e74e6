//! Generates the key and the CSR of an order, and identifies the key of a certificate.

use rcgen::{
    CertificateParams, DistinguishedName, KeyPair, PKCS_ECDSA_P256_SHA256, PKCS_ECDSA_P384_SHA384,
    PKCS_RSA_SHA256, RsaKeySize,
};
use vaultyard_model::Secret;
use vaultyard_model::cluster::KeyType;
use x509_parser::prelude::{FromDer, X509Certificate};
use x509_parser::public_key::PublicKey;

use crate::tls;

/// Generates a key and a CSR (DER). The CSR has no common name, because only the SANs count. An RSA key can take
/// seconds.
pub(super) fn generate(
    names: Vec<String>,
    kind: KeyType,
) -> Result<(Secret, Vec<u8>), rcgen::Error> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name = DistinguishedName::new();
    let key = match kind {
        KeyType::EcdsaP256 => KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256),
        KeyType::EcdsaP384 => KeyPair::generate_for(&PKCS_ECDSA_P384_SHA384),
        KeyType::Rsa2048 => KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_2048),
        KeyType::Rsa3072 => KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_3072),
        KeyType::Rsa4096 => KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, RsaKeySize::_4096),
    }?;
    let request = params.serialize_request(&key)?;
    Ok((Secret::new(key.serialize_pem().into_bytes()), request.der().to_vec()))
}

/// Returns the key type of the first certificate in a chain (PEM), if the document could specify it.
pub fn key_type(chain: &str) -> Option<KeyType> {
    let leaf = tls::certificates(chain.as_bytes()).ok()?.into_iter().next()?;
    let (_, leaf) = X509Certificate::from_der(&leaf).ok()?;
    let key = leaf.public_key().parsed().ok()?;
    match (&key, key.key_size()) {
        (PublicKey::EC(_), 256) => Some(KeyType::EcdsaP256),
        (PublicKey::EC(_), 384) => Some(KeyType::EcdsaP384),
        (PublicKey::RSA(_), 2_048) => Some(KeyType::Rsa2048),
        (PublicKey::RSA(_), 3_072) => Some(KeyType::Rsa3072),
        (PublicKey::RSA(_), 4_096) => Some(KeyType::Rsa4096),
        _ => None,
    }
}
