//! Parses PEM as leniently as RFC 7468 (section 3) permits, and identifies the formats that are mistaken for it.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use pem::{EncodeConfig, LineEnding, Pem};
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::prelude::FromDer;
use zeroize::Zeroizing;

use super::{Defect, LARGEST_FILE};
use crate::inspect::Certificate;

const CERTIFICATE: &str = "CERTIFICATE";
const KEY: &str = "PRIVATE KEY";

/// Returns the certificates of a file in their order. Other blocks and any text around them are ignored.
///
/// # Errors
/// Fails if a certificate is invalid. If there is none, the error names what the file contains instead.
pub fn certificates(bytes: &[u8]) -> Result<Vec<CertificateDer<'static>>, Defect> {
    let text = ascii(bytes)?;
    let is_certificate = |label: &str| matches!(label, CERTIFICATE | "X509 CERTIFICATE");
    let parse = |(_, rest)| {
        let der = decode(rest).ok_or(Defect::Damaged(CERTIFICATE))?;
        match Certificate::from_der(&der) {
            Ok(_) => Ok(CertificateDer::from(der.to_vec())),
            // Active Directory Certificate Services labels a PKCS #7 chain as a certificate.
            Err(_) if matches!(binary(&der), Some(Defect::Pkcs7(_))) => Err(Defect::Pkcs7("PEM")),
            Err(error) => Err(Defect::Invalid(error)),
        }
    };
    let all = blocks(&text).filter(|(label, _)| is_certificate(label)).map(parse);
    let all: Vec<_> = all.collect::<Result<_, _>>()?;
    if all.is_empty() { Err(instead(CERTIFICATE, bytes, &text)) } else { Ok(all) }
}

/// Returns the first private key of a file.
pub(super) fn key(bytes: &[u8]) -> Result<PrivateKeyDer<'static>, Defect> {
    let text = ascii(bytes)?;
    let block = blocks(&text).find(|(label, _)| label.ends_with(KEY));
    let (label, rest) = block.ok_or_else(|| instead(KEY, bytes, &text))?;
    // OpenSSL's traditional formats mark encryption with a header (RFC 1421, section 4.6.1.1).
    if label.starts_with("ENCRYPTED") || rest.contains("4,ENCRYPTED") {
        return Err(Defect::EncryptedKey);
    }
    let der = decode(rest).ok_or(Defect::Damaged(KEY))?;
    let key = PrivateKeyDer::try_from(der.as_slice()).map_err(|_| Defect::UnsupportedKey)?;
    Ok(key.clone_key())
}

/// Returns the ASCII characters. PEM has no others, so this removes byte order marks and converts UTF-16.
fn ascii(bytes: &[u8]) -> Result<Zeroizing<String>, Defect> {
    if bytes.len() > LARGEST_FILE {
        return Err(Defect::TooLarge);
    }
    let mut text = Zeroizing::new(String::with_capacity(bytes.len()));
    text.extend(bytes.iter().filter(|byte| (1..0x80).contains(*byte)).map(|it| char::from(*it)));
    Ok(text)
}

/// Returns each block's label, and the text from there to the next block.
fn blocks(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split("-----BEGIN ").skip(1).map(|it| it.split_once("-----").unwrap_or((it, "")))
}

fn decode(rest: &str) -> Option<Zeroizing<Vec<u8>>> {
    let mut base64 = Zeroizing::new(rest.split_once("-----END ")?.0.to_owned());
    base64.retain(|character| !character.is_whitespace());
    STANDARD.decode(base64.as_bytes()).ok().map(Zeroizing::new)
}

/// Identifies the content of a file that has no block with the `wanted` label.
fn instead(wanted: &'static str, bytes: &[u8], text: &str) -> Defect {
    let known = blocks(text).find_map(|(label, _)| match label {
        "PKCS7" | "CMS" | "PKCS #7 SIGNED DATA" => Some(Defect::Pkcs7("PEM")),
        "CERTIFICATE REQUEST" | "NEW CERTIFICATE REQUEST" => Some(Defect::Request),
        CERTIFICATE => Some(Defect::OnlyCertificate),
        _ => label.ends_with(KEY).then_some(Defect::OnlyKey),
    });
    known.or_else(|| binary(bytes)).unwrap_or(Defect::Missing(wanted))
}

/// Identifies an ASN.1 SEQUENCE by its first field.
fn binary(bytes: &[u8]) -> Option<Defect> {
    let [0x30, length, rest @ ..] = bytes else { return None };
    match rest.get(usize::from(length.saturating_sub(0x80))..)? {
        // The version of a PFX (RFC 7292, section 4).
        [0x02, 1, 3, ..] => Some(Defect::Pkcs12),
        [0x02, 1, 0 | 1, ..] => Some(Defect::Der("pkey")),
        // An object identifier below pkcs-7 (RFC 2315, section 14).
        [0x06, 9, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 7, ..] => Some(Defect::Pkcs7("DER")),
        // An encrypted key starts with its algorithm (RFC 5958, section 3).
        [0x30, _, 0x06, ..] => Some(Defect::Der("pkey")),
        _ if X509CertificationRequest::from_der(bytes).is_ok() => Some(Defect::Request),
        _ => Certificate::from_der(bytes).is_ok().then_some(Defect::Der("x509")),
    }
}

/// Encodes certificates as PEM.
pub(crate) fn encode<'a>(all: impl IntoIterator<Item = &'a CertificateDer<'static>>) -> String {
    all.into_iter().map(|der| block(CERTIFICATE, der)).collect()
}

/// Encodes a key as PEM.
pub(crate) fn encode_key(key: &PrivateKeyDer<'_>) -> String {
    let label = match key {
        PrivateKeyDer::Pkcs1(_) => "RSA PRIVATE KEY",
        PrivateKeyDer::Sec1(_) => "EC PRIVATE KEY",
        _ => KEY,
    };
    block(label, key.secret_der())
}

/// Encodes one PEM block.
pub(crate) fn block(label: &str, der: &[u8]) -> String {
    pem::encode_config(&Pem::new(label, der), EncodeConfig::new().set_line_ending(LineEnding::LF))
}
