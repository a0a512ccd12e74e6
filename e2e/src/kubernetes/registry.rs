//! A minimal plain-HTTP client for the test cluster's registry.

use std::collections::BTreeMap;
use std::fs::File;
use std::sync::{Mutex, PoisonError};

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use vaultyard_testkit::parts;

use super::nodes::{lock, xtask};
use crate::home::Said;
use crate::plain::ask;

/// The images built so far.
static MADE: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());
const LAYER: &str = "application/vnd.oci.image.layer.v1.tar";
const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const INDEX: &str = "application/vnd.oci.image.index.v1+json";

/// Additions to Vaultyard's image for a test.
#[derive(Debug, Default)]
pub struct More {
    /// Environment variables for every container.
    pub environment: Vec<(String, String)>,
    /// Files, as a path without a leading slash and the content.
    pub files: Vec<(String, String)>,
}

/// Returns the Vaultyard image under test, by digest.
///
/// # Panics
/// If `VAULTYARD_IMAGE` is not set.
#[must_use]
#[track_caller]
pub fn own_image() -> String {
    std::env::var("VAULTYARD_IMAGE").expect("VAULTYARD_IMAGE is set by `cargo xtask test`")
}

/// Builds an image with `cargo xtask image`, and returns its reference in the test registry.
///
/// # Panics
/// If it cannot be built.
#[must_use]
#[track_caller]
pub fn image(kind: &str) -> String {
    let mut made = MADE.lock().unwrap_or_else(PoisonError::into_inner);
    made.entry(kind.to_owned()).or_insert_with(|| load(kind)).clone()
}

/// Returns the server image for this software and version. The default version is preloaded.
///
/// # Panics
/// If it cannot be built.
#[must_use]
#[track_caller]
pub fn server_image(software: &str, version: &str) -> String {
    match (software, version) {
        ("openbao", "2.7.2") => std::env::var("VAULTYARD_SERVER_IMAGE")
            .expect("VAULTYARD_SERVER_IMAGE is set by `cargo xtask test`"),
        _ => image(&format!("{software}-{version}")),
    }
}

#[track_caller]
fn load(kind: &str) -> String {
    match kind {
        "git" | "pause" => {}
        "module" => parts::require("softhsm"),
        _ => parts::require(kind),
    }
    // Two builds must not write the same file.
    let _lock = lock("images", File::lock);
    let made = Said::from_command(xtask().args(["image", kind])).done();
    let archive = made.lines().next().unwrap_or_default();
    // If the name includes a version, that is the tag.
    let (name, tag) = kind.split_once('-').unwrap_or((kind, "tests"));
    let name = format!("{name}:{tag}");
    let loaded = Said::from_command(xtask().args(["cluster", "load", archive, &name]));
    loaded.done().trim().to_owned()
}

/// Returns the same image under another digest, to simulate a later release. Only a manifest annotation differs.
///
/// # Panics
/// If the registry lacks the image or rejects the new one.
#[must_use]
#[track_caller]
pub fn another_digest(reference: &str) -> String {
    let image = Stored::from_reference(reference);
    let mut manifest = image.manifest();
    manifest["annotations"] = json!({"dev.vaultyard.test": "another"});
    image.put(&manifest)
}

/// Returns a copy of the image with `more` added.
///
/// # Panics
/// If the registry lacks the image or rejects the new one.
#[must_use]
#[track_caller]
pub fn with(reference: &str, more: &More) -> String {
    let image = Stored::from_reference(reference);
    let mut manifest = image.manifest();
    let digest = manifest["config"]["digest"].as_str().expect("a digest");
    let mut configuration: Value = image.get(&format!("blobs/{digest}"));
    let said = more.environment.iter().map(|(name, value)| format!("{name}={value}"));
    configuration["config"]["Env"] = said.collect();
    if !more.files.is_empty() {
        let layer = layer(&more.files);
        let (size, digest) = (layer.len(), image.upload(&layer));
        let layers = manifest["layers"].as_array_mut().expect("layers");
        layers.push(json!({"mediaType": LAYER, "digest": digest, "size": size}));
        let unpacked = configuration["rootfs"]["diff_ids"].as_array_mut().expect("layers");
        unpacked.push(digest.into());
    }
    let blob = configuration.to_string();
    manifest["config"]["size"] = blob.len().into();
    manifest["config"]["digest"] = image.upload(blob.as_bytes()).into();
    image.put(&manifest)
}

/// Republishes a single-platform image as OpenBao publishes its own: an index of the image and of a build attestation
/// for the platform unknown/unknown (<https://docs.docker.com/build/metadata/attestations/attestation-storage/>).
/// Returns the index's reference by digest, in the same repository.
///
/// # Panics
/// If the registry lacks the image or rejects the index.
#[must_use]
#[track_caller]
pub fn with_attestation(reference: &str) -> String {
    let image = Stored::from_reference(reference);
    let manifest = image.text(&format!("manifests/{}", image.digest));
    let config = image.manifest()["config"]["digest"].clone();
    let config = image.get(&format!("blobs/{}", config.as_str().expect("a digest")));
    let mut listed = descriptor(MANIFEST, &manifest);
    listed["platform"] = json!({"os": config["os"], "architecture": config["architecture"]});

    let blob = |media_type, content: Value| {
        image.upload(content.to_string().as_bytes());
        descriptor(media_type, &content.to_string())
    };
    let unknown = json!({"os": "unknown", "architecture": "unknown"});
    let statement = json!({
        "_type": "https://in-toto.io/Statement/v0.1",
        "predicateType": "https://slsa.dev/provenance/v0.2",
        "subject": [{"name": image.path, "digest": {"sha256": hex(&Sha256::digest(&manifest))}}],
        "predicate": {},
    });
    let attestation = json!({
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": blob("application/vnd.oci.image.config.v1+json", unknown.clone()),
        "layers": [blob("application/vnd.in-toto+json", statement)],
    });
    image.put(&attestation);
    let mut attestation = descriptor(MANIFEST, &attestation.to_string());
    attestation["platform"] = unknown;
    attestation["annotations"] = json!({
        "vnd.docker.reference.type": "attestation-manifest",
        "vnd.docker.reference.digest": image.digest,
    });
    image.put(&json!({"schemaVersion": 2, "mediaType": INDEX, "manifests": [listed, attestation]}))
}

fn descriptor(media_type: &str, content: &str) -> Value {
    let digest = format!("sha256:{}", hex(&Sha256::digest(content)));
    json!({"mediaType": media_type, "digest": digest, "size": content.len()})
}

fn layer(files: &[(String, String)]) -> Vec<u8> {
    let mut archive = tar::Builder::new(Vec::new());
    for (path, content) in files {
        let mut header = tar::Header::new_ustar();
        header.set_mode(0o444);
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, path, content.as_bytes()).expect("it fits");
    }
    archive.into_inner().expect("a whole archive")
}

/// An image in the registry.
struct Stored<'a> {
    reference: &'a str,
    registry: &'a str,
    path: &'a str,
    digest: &'a str,
}

impl<'a> Stored<'a> {
    #[track_caller]
    fn from_reference(reference: &'a str) -> Self {
        let (repository, digest) = reference.split_once('@').expect("named by digest");
        let (registry, path) = repository.split_once('/').expect("named with its registry");
        Self { reference: repository, registry, path, digest }
    }

    #[track_caller]
    fn manifest(&self) -> Value {
        self.get(&format!("manifests/{}", self.digest))
    }

    #[track_caller]
    fn get(&self, what: &str) -> Value {
        serde_json::from_str(&self.text(what)).expect("JSON")
    }

    #[track_caller]
    fn text(&self, what: &str) -> String {
        let head = format!("GET /v2/{}/{what} HTTP/1.1\r\naccept: {MANIFEST}\r\n", self.path);
        ask(self.registry, &head, b"").1
    }

    /// Uploads a blob and returns its digest.
    #[track_caller]
    fn upload(&self, blob: &[u8]) -> String {
        let digest = format!("sha256:{}", hex(&Sha256::digest(blob)));
        let begin = format!("POST /v2/{}/blobs/uploads/ HTTP/1.1\r\n", self.path);
        let (head, _) = ask(self.registry, &begin, b"");
        let place = header(&head, "location");
        let place = place.trim_start_matches(&format!("http://{}", self.registry));
        let join = if place.contains('?') { '&' } else { '?' };
        let put = format!("PUT {place}{join}digest={digest} HTTP/1.1\r\n");
        let _ = ask(self.registry, &put, blob);
        digest
    }

    /// Uploads a manifest and returns its reference by digest.
    #[track_caller]
    fn put(&self, manifest: &Value) -> String {
        let text = manifest.to_string();
        let tag = hex(&Sha256::digest(&text));
        let put = format!("PUT /v2/{}/manifests/{tag} HTTP/1.1\r\n", self.path);
        let kind = manifest["mediaType"].as_str().unwrap_or(MANIFEST);
        let (head, _) =
            ask(self.registry, &format!("{put}content-type: {kind}\r\n"), text.as_bytes());
        format!("{}@{}", self.reference, header(&head, "docker-content-digest"))
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[track_caller]
fn header(head: &str, wanted: &str) -> String {
    let found = head.lines().find_map(|line| {
        let (name, value) = line.split_once(": ")?;
        name.eq_ignore_ascii_case(wanted).then(|| value.trim().to_owned())
    });
    found.unwrap_or_else(|| panic!("no {wanted} in {head}"))
}
