//! Creates the certificate signing request (RFC 2986) with which a company's CA signs the cluster's CA. No I/O.

use std::str::FromStr;

use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, KeyUsagePurpose};
use vaultyard_model::{ClusterName, Secret};
use yasna::Tag;
use yasna::models::{ObjectIdentifier, TaggedDerValue};
use yasna::tags::{TAG_IA5STRING, TAG_PRINTABLESTRING, TAG_UTF8STRING};

use crate::sign;
use crate::supplied::{self, Defect, SuppliedError, SuppliedFile};

/// The attributes of a subject, with their identifiers, string types and length limits (RFC 5280, appendix A.1).
const ATTRIBUTES: [(&str, &[u64], Tag, usize); 8] = [
    ("C", &[2, 5, 4, 6], TAG_PRINTABLESTRING, 2),
    ("ST", &[2, 5, 4, 8], TAG_UTF8STRING, 128),
    ("L", &[2, 5, 4, 7], TAG_UTF8STRING, 128),
    ("O", &[2, 5, 4, 10], TAG_UTF8STRING, 64),
    ("OU", &[2, 5, 4, 11], TAG_UTF8STRING, 64),
    ("CN", &[2, 5, 4, 3], TAG_UTF8STRING, 64),
    ("DC", &[0, 9, 2342, 19_200_300, 100, 1, 25], TAG_IA5STRING, 63),
    ("emailAddress", &[1, 2, 840, 113_549, 1, 9, 1], TAG_IA5STRING, 255),
];
/// The position of the subject in a `CertificationRequestInfo`.
const SUBJECT_FIELD: usize = 1;

/// A distinguished name in DER. Its text form is OpenSSL's: `/DC=com/DC=example/CN=Vault CA`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject(Vec<u8>);

impl Subject {
    /// Returns the text form of a cluster's default subject.
    pub fn default_for(cluster: &ClusterName) -> String {
        format!("/O=Vaultyard/CN={cluster} CA")
    }
}

impl FromStr for Subject {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts =
            text.strip_prefix('/').ok_or("expected a subject like /O=Example/CN=Vault CA")?;
        let attributes: Vec<_> = parts.split('/').map(attribute).collect::<Result<_, _>>()?;
        Ok(Self(sign::sequence(&attributes)))
    }
}

/// Encodes `NAME=VALUE` as a relative distinguished name.
fn attribute(text: &str) -> Result<Vec<u8>, String> {
    let (name, value) =
        text.split_once('=').ok_or_else(|| format!("{text:?} is not NAME=VALUE"))?;
    let known = ATTRIBUTES.into_iter().find(|(known, ..)| known.eq_ignore_ascii_case(name));
    let (name, id, tag, longest) = known.ok_or_else(|| {
        format!("unknown attribute {name:?}; use {}", ATTRIBUTES.map(|it| it.0).join(", "))
    })?;
    if name == "C" && !(value.len() == 2 && value.bytes().all(|it| it.is_ascii_alphabetic())) {
        return Err("C must be a country code of two letters".to_owned());
    }
    if !(1..=longest).contains(&value.chars().count()) {
        return Err(format!("{name} must have 1 to {longest} characters"));
    }
    if tag != TAG_UTF8STRING && !value.is_ascii() {
        return Err(format!("{name} must be ASCII"));
    }
    Ok(yasna::construct_der(|writer| {
        writer.write_set(|set| {
            set.next().write_sequence(|pair| {
                pair.next().write_oid(&ObjectIdentifier::from_slice(id));
                pair.next()
                    .write_tagged_der(&TaggedDerValue::from_tag_and_bytes(tag, value.into()));
            });
        });
    }))
}

/// Generates a P-256 key, in PEM.
///
/// # Errors
/// Fails if the random number generator fails.
pub fn new_key() -> Result<Secret, rcgen::Error> {
    Ok(Secret::from(KeyPair::generate()?.serialize_pem()))
}

/// Returns a request for a CA certificate with this key, in PEM. It asks for a path length of 0, which is all that the
/// cluster needs and fits below more CAs than any other.
///
/// # Errors
/// Fails if the key cannot be used.
pub fn for_authority(key: &SuppliedFile, subject: &Subject) -> Result<String, SuppliedError> {
    let (_, pair) = key.key()?;
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let request = params.serialize_request(&pair);
    let der = request.and_then(|it| sign::with_name(it.der(), SUBJECT_FIELD, &subject.0, &pair));
    let der = der.map_err(|_| key.error("key", Defect::UnsupportedKey))?;
    Ok(supplied::block("CERTIFICATE REQUEST", &der))
}
