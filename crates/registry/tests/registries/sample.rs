//! Sample images and clients for the tests.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};
use vaultyard_registry::Digest;
use vaultyard_registry::client::{Registries, Settings};
use vaultyard_registry::logins::LoginFiles;
use vaultyard_registry::manifest::{Descriptor, OCI_INDEX, OCI_MANIFEST};
use vaultyard_registry::store::{Feed, Image, Store};
use vaultyard_testkit::parts;

pub(crate) const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const LAYER: &str = "application/vnd.oci.image.layer.v1.tar+gzip";

/// Returns settings with a short retry timeout.
pub(crate) fn settings() -> Settings {
    Settings { time_limit: Duration::from_secs(5), ..Settings::default() }
}

pub(crate) fn registries() -> Registries {
    Registries::new(settings(), Arc::new(LoginFiles::default())).unwrap()
}

pub(crate) async fn image(registries: &Registries, name: &str) -> Image {
    Image::new(&name.parse().unwrap(), registries).await.unwrap()
}

pub(crate) async fn at(registries: &Registries, address: SocketAddr, name: &str) -> Image {
    image(registries, &format!("{address}/{name}")).await
}

/// Returns deterministic, incompressible bytes.
pub(crate) fn noise(seed: u64, length: usize) -> Bytes {
    let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
    let words = std::iter::repeat_with(|| {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state.to_le_bytes()
    });
    words.take(length.div_ceil(8)).flatten().take(length).collect::<Vec<u8>>().into()
}

pub(crate) fn descriptor(kind: &str, bytes: &[u8]) -> Value {
    json!({"mediaType": kind, "digest": Digest::compute(bytes), "size": bytes.len()})
}

/// Stores a blob and returns its descriptor.
pub(crate) async fn blob(store: &Store, kind: &str, bytes: Bytes) -> Value {
    let named = descriptor(kind, &bytes);
    let blob: Descriptor = serde_json::from_value(named.clone()).unwrap();
    store.put_blob(&mut Feed::from_bytes(bytes, &blob)).await.unwrap();
    named
}

/// Stores a manifest or an index.
pub(crate) async fn put(store: &Store, kind: &str, content: &Value, tag: Option<&str>) -> Value {
    let bytes = Bytes::from(content.to_string());
    let named = descriptor(kind, &bytes);
    let manifest: Descriptor = serde_json::from_value(named.clone()).unwrap();
    store.put_manifest(&manifest, &bytes, tag).await.unwrap();
    named
}

/// Stores an image with these layers.
pub(crate) async fn build(
    store: &Store,
    architecture: &str,
    layers: &[Bytes],
    tag: Option<&str>,
) -> Value {
    let config = json!({"os": "linux", "architecture": architecture,
                        "rootfs": {"type": "layers", "diff_ids": []}});
    let config = Bytes::from(config.to_string());
    let config = blob(store, "application/vnd.oci.image.config.v1+json", config).await;
    let mut named = Vec::new();
    for layer in layers {
        named.push(blob(store, LAYER, layer.clone()).await);
    }
    let manifest = json!({"schemaVersion": 2, "mediaType": OCI_MANIFEST, "config": config,
                          "layers": named});
    put(store, OCI_MANIFEST, &manifest, tag).await
}

/// Stores an index of two images that share a layer.
pub(crate) async fn build_index(store: &Store, tag: &str) -> Value {
    let mut images = Vec::new();
    for (seed, architecture) in [(1, "amd64"), (2, "arm64")] {
        let layers = [noise(9, 100_000), noise(seed, 50_000)];
        let mut image = build(store, architecture, &layers, None).await;
        image["platform"] = json!({"os": "linux", "architecture": architecture});
        images.push(image);
    }
    let index = json!({"schemaVersion": 2, "mediaType": OCI_INDEX, "manifests": images});
    put(store, OCI_INDEX, &index, Some(tag)).await
}

pub(crate) fn digest(named: &Value) -> Digest {
    named["digest"].as_str().unwrap().parse().unwrap()
}

/// Runs skopeo and returns its output.
pub(crate) fn skopeo(words: &[&str]) -> Vec<u8> {
    parts::require("registry");
    let done = Command::new("skopeo").args(words).output();
    let done = done.expect("skopeo is missing: apt-get install skopeo");
    assert!(done.status.success(), "{words:?}: {}", String::from_utf8_lossy(&done.stderr));
    done.stdout
}

/// Returns a manifest's digest according to skopeo.
pub(crate) fn digest_by_skopeo(name: &str) -> Digest {
    let words = ["inspect", "--raw", "--tls-verify=false", &format!("docker://{name}")];
    Digest::compute(&skopeo(&words))
}

pub(crate) fn oci(folder: &Path, tag: &str) -> String {
    format!("oci:{}:{tag}", folder.display())
}
