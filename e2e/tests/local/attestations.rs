//! An image with a build attestation, laid out as OpenBao publishes its own.

use std::net::Ipv4Addr;

use serde_json::{Value, json};
use vaultyard_e2e::images::{sample, succeed, vaultyard};
use vaultyard_e2e::kubernetes::with_attestation;
use vaultyard_emulators::registry::Registry;

#[test]
fn an_attestation_is_copied_but_is_not_a_platform() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let registry = runtime.block_on(Registry::start(Ipv4Addr::LOCALHOST.into()));
    let folder = tempfile::tempdir().unwrap();
    let images = |words: &[&str]| vaultyard(folder.path(), words);
    let mirror = |words: &[&str]| -> Value {
        let words = [&["mirror", "--output", "json"], words].concat();
        serde_json::from_slice(&succeed(&mut images(&words))).unwrap()
    };
    sample::write_with_files(&folder.path().join("plain"), &[("etc/motd", b"hello")]);
    let plain = mirror(&["oci:plain", &format!("{}/openbao:1", registry.address)]);
    let official = with_attestation(plain["image"].as_str().unwrap());

    // As for a policy, the layers are scanned in transit.
    let copy = mirror(&[&official, "oci:copy:1", "--sbom", "sbom.json"]);
    assert_eq!(copy["platforms"], json!(["linux/amd64"]));
    assert!(folder.path().join("sbom.json").exists(), "there is one SBOM");
    let again = mirror(&["oci:copy:1", &format!("{}/copy:1", registry.address)]);
    assert_eq!(again["image"].as_str().unwrap().rsplit('@').next(), official.rsplit('@').next());
    let chosen = mirror(&[&official, "oci:chosen:1", "--platform", "linux/amd64"]);
    assert_eq!(chosen["companions"].as_array().unwrap().len(), 1);

    for words in [&["list", &official][..], &["mirror", &official, "oci:none:1"]] {
        let refused = images(words).args(["--platform", "unknown/unknown"]).output().unwrap();
        let why = String::from_utf8_lossy(&refused.stderr);
        assert!(why.contains("has no image for unknown/unknown; it has linux/amd64\n"), "{why}");
    }
}
