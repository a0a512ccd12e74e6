use std::collections::BTreeMap;
use std::path::Path;

use aws_lc_rs::encoding::{AsDer, Pkcs8V1Der, PublicKeyX509Der};
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RsaKeyPair,
};
use jiff::Timestamp;
use proptest::prelude::*;
use serde::Deserialize;
use vaultyard_model::Secret;

use super::*;
use crate::gate::sample::whole;
use vaultyard_registry::manifest::OCI_MANIFEST;

/// The registry content after cosign 3.0.4 signed an image with three keys in both formats.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Cosign {
    image: Digest,
    keys: BTreeMap<String, String>,
    private_key: String,
    password: String,
    attached: Vec<Attached>,
    message_signature: String,
}

#[derive(Deserialize)]
struct Attached {
    manifest: Manifest,
    blobs: Vec<String>,
}

fn cosign() -> Cosign {
    serde_json::from_str(include_str!("cosign.json")).unwrap()
}

impl Cosign {
    fn key(&self, name: &str) -> PublicKey {
        PublicKey::read(Path::new(name), self.keys[name].as_bytes()).unwrap()
    }

    fn attached(&self) -> Vec<(Manifest, Vec<Vec<u8>>)> {
        let blobs = |it: &Attached| it.blobs.iter().map(|it| it.clone().into_bytes()).collect();
        self.attached.iter().map(|it| (it.manifest.clone(), blobs(it))).collect()
    }
}

#[test]
fn a_cosign_signature_is_valid() {
    let cosign = cosign();
    for name in ["ecdsa", "rsa"] {
        // The first manifest has the older form.
        for attached in [&cosign.attached()[..1], &cosign.attached()[1..]] {
            let checked = check(cosign.image, &[cosign.key(name)], attached);
            assert_eq!(checked.signed_by, [Path::new(name)], "{:?}", checked.ignored);
        }
    }
}

#[test]
fn a_signature_for_another_key_image_or_statement_is_rejected() {
    let cosign = cosign();
    let reasons = |image, keys: &[PublicKey]| {
        let checked = check(image, keys, &cosign.attached());
        assert_eq!(checked.signed_by, Vec::<PathBuf>::new());
        checked.ignored.into_iter().map(|it| it.1.to_string()).collect::<Vec<_>>()
    };
    let none = "it does not match any of the given keys".to_owned();
    assert_eq!(reasons(cosign.image, &[ecdsa().1]), vec![none.clone(); 7]);
    assert_eq!(reasons(cosign.image, &[]), vec![none; 7]);
    let other = reasons(Digest::compute(b"another"), &[cosign.key("ecdsa"), cosign.key("rsa")]);
    assert_eq!(other.iter().filter(|it| *it == "it is for another image").count(), 4);
    // The same key signed a scan of the image, which does not approve it.
    let scan = "it is a statement of the type \"https://example.com/scan\", not a signature";
    assert_eq!(other.iter().filter(|it| *it == scan).count(), 1);
}

#[test]
fn a_modified_payload_is_rejected() {
    let cosign = cosign();
    let keys = [cosign.key("ecdsa"), cosign.key("rsa")];
    for (at, (mut manifest, mut blobs)) in cosign.attached().into_iter().enumerate() {
        // An attacker with write access to the registry can put any digest in the manifest.
        for (layer, blob) in manifest.layers.iter_mut().zip(&mut blobs) {
            let text = String::from_utf8(blob.clone()).unwrap();
            *blob = text.replace("081e", "181e").replace("eyJf", "eyJg").into_bytes();
            layer.digest = Digest::compute(blob);
        }
        let checked = check(cosign.image, &keys, &[(manifest, blobs.clone())]);
        assert_eq!(checked.signed_by, Vec::<PathBuf>::new(), "{at}");
        // Content that does not match the manifest's digest is ignored.
        let (manifest, _) = cosign.attached().swap_remove(at);
        let checked = check(cosign.image, &keys, &[(manifest, blobs)]);
        assert!(checked.ignored.iter().all(|it| matches!(it.1, Invalid::Missing)), "{at}");
    }
}

/// Verifies a bundle as if it were attached to the image.
fn check_bundle(image: Digest, key: PublicKey, text: &str) -> Result<PathBuf, String> {
    let layer = sign::descriptor(BUNDLE, text.as_bytes());
    let manifest = Manifest {
        schema_version: 2,
        media_type: None,
        artifact_type: None,
        config: layer.clone(),
        layers: vec![layer],
        subject: None,
        annotations: BTreeMap::new(),
    };
    let mut checked = check(image, &[key], &[(manifest, vec![text.as_bytes().to_vec()])]);
    checked.signed_by.pop().ok_or_else(|| whole(&checked.ignored.remove(0).1))
}

#[test]
fn a_signature_of_the_manifest_itself_is_valid() {
    let cosign = cosign();
    let key = || cosign.key("ecdsa");
    assert_eq!(check_bundle(cosign.image, key(), &cosign.message_signature), Ok("ecdsa".into()));
    assert!(check_bundle(Digest::compute(b""), key(), &cosign.message_signature).is_err());
}

#[test]
fn invalid_bundles_are_refused_with_the_reason() {
    let cosign = cosign();
    let good = &cosign.attached[1].blobs[0];
    let why = |text: &str| check_bundle(cosign.image, cosign.key("ecdsa"), text).unwrap_err();
    assert_eq!(check_bundle(cosign.image, cosign.key("ecdsa"), good), Ok("ecdsa".into()));
    // Cut off in the middle of a group of four.
    assert_eq!(why(&good.replace("\"}]}}", "A\"}]}}")), "its signature is not valid base64");
    assert_eq!(
        why(&good.replace("\"payload\":\"", "\"payload\":\"A")),
        "its statement is not valid base64"
    );
    let sig = &good[good.find("{\"sig\"").unwrap()..good.find("]}}").unwrap()];
    let twice = good.replace(sig, &format!("{sig}, {sig}"));
    assert_eq!(why(&twice), "it has 2 signatures, expected exactly one");
    assert_eq!(why(&good.replace(sig, "")), "it has 0 signatures, expected exactly one");
    assert_eq!(why("{}"), "it has 0 signatures, expected exactly one");
    let deep = format!("{{\"a\": {}{}}}", "[".repeat(10_000), "]".repeat(10_000));
    assert!(why(&deep).contains("nested more than 64 levels"));
    assert!(why(&good[..good.len() - 1]).contains("expected form"));
}

/// Reads a key pair from the PEM format that other tools write.
fn read_pair(private: &[u8], public: &[u8]) -> (SigningKey, PublicKey) {
    let pem = |tag, content: &[u8]| pem::encode(&pem::Pem::new(tag, content));
    let private = Secret::from(pem("PRIVATE KEY", private));
    let public = PublicKey::read(Path::new("new"), pem("PUBLIC KEY", public).as_bytes());
    (SigningKey::read(&private, &Secret::new(Vec::new())).unwrap(), public.unwrap())
}

fn ecdsa() -> (SigningKey, PublicKey) {
    let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).unwrap();
    let public = AsDer::<PublicKeyX509Der<'_>>::as_der(pair.public_key()).unwrap();
    read_pair(pair.to_pkcs8v1().unwrap().as_ref(), public.as_ref())
}

fn ed25519() -> (SigningKey, PublicKey) {
    let pair = Ed25519KeyPair::generate().unwrap();
    let public = AsDer::<PublicKeyX509Der<'_>>::as_der(pair.public_key()).unwrap();
    read_pair(pair.to_pkcs8v1().unwrap().as_ref(), public.as_ref())
}

fn rsa() -> (SigningKey, PublicKey) {
    let pair = RsaKeyPair::generate(KeySize::Rsa2048).unwrap();
    let public = AsDer::<PublicKeyX509Der<'_>>::as_der(pair.public_key()).unwrap();
    let private = AsDer::<Pkcs8V1Der<'_>>::as_der(&pair).unwrap();
    read_pair(private.as_ref(), public.as_ref())
}

fn image(digest: Digest) -> Descriptor {
    Descriptor { digest, ..sign::descriptor(OCI_MANIFEST, b"") }
}

#[test]
fn a_signature_created_here_is_valid() {
    let cosign = cosign();
    let now = Timestamp::from_second(1_800_000_000).unwrap();
    let password = Secret::from(cosign.password.clone());
    let encrypted = SigningKey::read(&Secret::from(cosign.private_key.clone()), &password).unwrap();
    for (private, public) in [(encrypted, cosign.key("ecdsa")), ecdsa(), ed25519(), rsa()] {
        let made = sign(&private, &image(cosign.image), "vault/openbao", now).unwrap();
        assert_eq!(made.descriptor.digest, Digest::compute(&made.manifest));
        let manifest: Manifest = serde_json::from_slice(&made.manifest).unwrap();
        assert_eq!(manifest.subject, Some(image(cosign.image)));
        let attached = [(manifest, made.blobs)];
        let path = public.path.clone();
        let checked = check(cosign.image, &[public], &attached);
        assert_eq!(checked.signed_by, [path], "{:?}", checked.ignored);
    }
}

/// A file is signed in the same way as an image's manifest.
#[test]
fn a_signed_file_is_identified_by_its_digest() {
    for (private, public) in [ecdsa(), rsa()] {
        let bundle = String::from_utf8(sign_file(&private, b"a package").unwrap()).unwrap();
        assert_eq!(check_bundle(Digest::compute(b"a package"), public, &bundle), Ok("new".into()));
    }
}

#[test]
fn invalid_keys_are_refused_with_the_reason() {
    let cosign = cosign();
    let read = |key: &str, password: &str| {
        let key =
            SigningKey::read(&Secret::from(key.to_owned()), &Secret::from(password.to_owned()));
        key.err().map(|it| it.to_string())
    };
    let why = read(&cosign.private_key, "open").unwrap();
    assert_eq!(why, "cannot decrypt the private key: wrong password");
    assert!(read(&cosign.keys["ecdsa"], "").unwrap().contains("not a supported private key"));
    assert!(read("", "").unwrap().contains("not a supported private key"));
    // A cost that would exhaust memory.
    let pem = pem::parse(&cosign.private_key).unwrap();
    let costly = String::from_utf8(pem.contents().to_vec()).unwrap().replace("65536", "1073741824");
    let costly = pem::encode(&pem::Pem::new(pem.tag(), costly));
    assert!(read(&costly, &cosign.password).unwrap().contains("only cosign's encryption"));
    for wrong in
        ["", "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n", &cosign.private_key]
    {
        let why = PublicKey::read(Path::new("a.pub"), wrong.as_bytes()).err().unwrap().to_string();
        assert!(why.starts_with("a.pub does not contain a supported public key"), "{why}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    /// An attacker with write access to the registry can modify a bundle arbitrarily.
    #[test]
    fn no_change_of_a_bundle_makes_it_valid_for_another_image(place in 0_usize..700, byte in any::<u8>(), end in 0_usize..1400) {
        let cosign = cosign();
        let mut text = cosign.attached[1].blobs[0].clone().into_bytes();
        if let Some(old) = text.get_mut(place) {
            *old = byte;
        }
        text.truncate(end);
        prop_assert!(bundle::check(Digest::compute(b"another"), &[cosign.key("ecdsa")], &text).is_err());
    }
}
