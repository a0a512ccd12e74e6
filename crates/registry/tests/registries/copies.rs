//! Tests of copying images.

use std::collections::BTreeMap;
use std::io::Read;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use bytes::Bytes;
use serde_json::json;
use vaultyard_emulators::registry::Registry;
use vaultyard_registry::Digest;
use vaultyard_registry::copy::{
    LayerWriter, Listener, Options, attach, attached, copy, layer_channel,
};
use vaultyard_registry::manifest::{Descriptor, OCI_MANIFEST};

use crate::proxy::{Act, Proxy};
use crate::sample::{
    HERE, at, blob, build, build_index, descriptor, digest, digest_by_skopeo, image, noise, oci,
    put, registries, skopeo,
};

#[tokio::test]
async fn an_index_arrives_whole_and_is_not_sent_twice() {
    let (one, two) = (Registry::start(HERE).await, Registry::start(HERE).await);
    let registries = registries();
    let source = at(&registries, one.address, "a/vault:1").await;
    let index = digest(&build_index(&source.store, "1").await);
    let target = at(&registries, two.address, "mirror/vault:1").await;
    let receipt = copy(&source, &target, &Options::default()).await.unwrap();
    assert_eq!((receipt.digest, receipt.sent_blobs), (index, 5), "{receipt:?}");
    assert_eq!(receipt.platforms.len(), 2);
    assert_eq!(digest_by_skopeo(&format!("{}/mirror/vault:1", two.address)), index);
    // Run it on another thread, as the daemon does.
    let again = async move { copy(&source, &target, &Options::default()).await };
    let again = tokio::spawn(again).await.unwrap().unwrap();
    assert_eq!((again.sent_blobs, again.sent_bytes, again.present_blobs), (0, 0, 5));
    // skopeo finds each blob.
    let folder = tempfile::tempdir().unwrap();
    let from = format!("docker://{}/mirror/vault:1", two.address);
    let to = oci(folder.path(), "x");
    skopeo(&["copy", "--all", "--preserve-digests", "--src-tls-verify=false", &from, &to]);
}

#[tokio::test]
async fn platforms_are_chosen_and_keep_their_digests() {
    let one = Registry::start(HERE).await;
    let registries = registries();
    let source = at(&registries, one.address, "a:1").await;
    build_index(&source.store, "1").await;
    let target = at(&registries, one.address, "b:1").await;
    let options = |platform: &str| Options {
        platforms: vec![platform.parse().unwrap()],
        ..Options::default()
    };
    let receipt = copy(&source, &target, &options("linux/arm64")).await.unwrap();
    // The same registry already has all blobs.
    assert_eq!((receipt.sent_blobs, receipt.present_blobs), (0, 3), "{receipt:?}");
    assert_eq!(receipt.platforms, ["linux/arm64".parse().unwrap()]);
    let words =
        ["inspect", "--override-arch=arm64", "--tls-verify=false", "--format={{.Architecture}}"];
    let name = format!("docker://{}/b:1", one.address);
    assert_eq!(skopeo(&[&words[..], &[&name]].concat()), b"arm64\n");
    let lacking = copy(&source, &target, &options("linux/s390x")).await.unwrap_err().to_string();
    assert!(lacking.ends_with("it has linux/amd64, linux/arm64"), "{lacking}");
}

#[tokio::test]
async fn directories_and_archives_can_be_copied_too() {
    let one = Registry::start(HERE).await;
    let registries = registries();
    let source = at(&registries, one.address, "a:1").await;
    let made = digest(&build_index(&source.store, "1").await);
    let folder = tempfile::tempdir().unwrap();
    let name = oci(&folder.path().join("ours"), "1");
    let ours = image(&registries, &name).await;
    copy(&source, &ours, &Options::default()).await.unwrap();
    // skopeo converts the layout to an archive, which is then read back.
    let archive = folder.path().join("image.tar");
    let words = ["copy", "--all", "--preserve-digests", &name];
    skopeo(&[&words[..], &[&format!("oci-archive:{}:1", archive.display())]].concat());
    let back = at(&registries, one.address, "back:1").await;
    let archive = image(&registries, &format!("oci:{}", archive.display())).await;
    let receipt = copy(&archive, &back, &Options::default()).await.unwrap();
    assert_eq!(receipt.digest, made);
    assert_eq!(digest_by_skopeo(&format!("{}/back:1", one.address)), made);
    let refused = copy(&source, &archive, &Options::default()).await.unwrap_err().to_string();
    assert!(refused.contains("archives are read-only; specify a directory"), "{refused}");
}

#[tokio::test]
async fn referrers_are_copied_with_their_image() {
    let (one, two) = (Registry::start(HERE).await, Registry::start(HERE).await);
    let registries = registries();
    let source = at(&registries, one.address, "a:1").await;
    let made = build(&source.store, "amd64", &[noise(1, 1000)], Some("1")).await;
    let subject: Descriptor = serde_json::from_value(made.clone()).unwrap();
    let (kind, sbom) = ("application/vnd.cyclonedx+json", Bytes::from_static(b"{\"a\": 1}"));
    let first = attach(&source.store, &subject, kind, kind, sbom.clone()).await.unwrap();
    // A signature whose subject is the SBOM, not the image.
    attach(&source.store, &first, "signature", "text/plain", Bytes::from_static(b"s"))
        .await
        .unwrap();
    // The older kind of signature, under a tag.
    let config = blob(&source.store, "application/vnd.oci.image.config.v1+json", "{}".into()).await;
    let signature =
        json!({"schemaVersion": 2, "mediaType": OCI_MANIFEST, "config": config, "layers": []});
    let tag = format!("sha256-{}.sig", subject.digest.hex());
    let signature = digest(&put(&source.store, OCI_MANIFEST, &signature, Some(&tag)).await);
    let folder = tempfile::tempdir().unwrap();
    let between = image(&registries, &oci(folder.path(), "1")).await;
    let target = at(&registries, two.address, "b:1").await;
    for (from, to) in [(&source, &between), (&between, &target)] {
        let receipt = copy(from, to, &Options::default()).await.unwrap();
        assert_eq!(receipt.companions.len(), 3, "{receipt:?}");
        let found = attached(&to.store, &subject.digest, kind).await.unwrap();
        assert_eq!(found.len(), 1);
        assert_eq!((found[0].0.digest, &found[0].1), (first.digest, &sbom));
        assert_eq!(attached(&to.store, &first.digest, "signature").await.unwrap()[0].1, "s");
    }
    assert_eq!(digest_by_skopeo(&format!("{}/b:{tag}", two.address)), signature);
}

/// docker-registry has no referrers API, so the proxy simulates it.
#[tokio::test]
async fn lists_of_referrers_are_read_to_their_last_page() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    let proxy = Proxy::start(one.address, |it| {
        let page = |content: &str| {
            let listed = descriptor(OCI_MANIFEST, content.as_bytes());
            json!({"schemaVersion": 2, "manifests": [listed]}).to_string()
        };
        match it.line.split(' ').nth(1).unwrap() {
            path if path.ends_with("?page=2") => Act::Body("200 OK".to_owned(), page("second")),
            path if path.contains("/referrers/") => {
                let link = format!("200 OK\r\nlink: <{path}?page=2>; rel=\"next\"");
                Act::Body(link, page("first"))
            }
            _ => Act::Pass,
        }
    });
    let proxy = proxy.await;
    let store = at(&registries, proxy.address, "a:1").await.store;
    let found = store.referrers(&Digest::compute(b"image")).await.unwrap();
    let found: Vec<Digest> = found.iter().map(|it| it.digest).collect();
    assert_eq!(found, [Digest::compute(b"first"), Digest::compute(b"second")]);
}

/// Simulates the registry of go-containerregistry (`pkg/registry/manifest.go`).
#[tokio::test]
async fn a_document_is_found_whatever_type_the_registry_lists() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    let own = at(&registries, one.address, "a:1").await.store;
    let image = build(&own, "amd64", &[noise(1, 100)], Some("1")).await;
    let image: Descriptor = serde_json::from_value(image).unwrap();
    let mut listed = attach(&own, &image, "a/b", "text/plain", "hello".into()).await.unwrap();
    listed.artifact_type = Some("application/vnd.oci.empty.v1+json".to_owned());
    let list = json!({"schemaVersion": 2, "manifests": [listed]}).to_string();
    let proxy = Proxy::start(one.address, move |it| match it.line.contains("/referrers/") {
        true => Act::Body("200 OK".to_owned(), list.clone()),
        false => Act::Pass,
    });
    let proxy = proxy.await;
    let store = at(&registries, proxy.address, "a:1").await.store;
    assert_eq!(attached(&store, &image.digest, "a/b").await.unwrap()[0].1, "hello");
    assert_eq!(attached(&store, &image.digest, "a/c").await.unwrap(), []);
}

type HashTasks = Mutex<BTreeMap<(Digest, usize), JoinHandle<Option<Digest>>>>;

#[derive(Default)]
struct Hearing(HashTasks);

impl Listener for Hearing {
    fn layer(&self, image: &Descriptor, at: usize, _: &Descriptor) -> Option<LayerWriter> {
        let (writer, mut reader) = layer_channel();
        let read = std::thread::spawn(move || {
            let mut bytes = Vec::new();
            reader.read_to_end(&mut bytes).ok().map(|_| Digest::compute(&bytes))
        });
        assert!(self.0.lock().unwrap().insert((image.digest, at), read).is_none(), "asked twice");
        Some(writer)
    }
}

#[tokio::test]
async fn the_listener_gets_each_layer_once_whether_it_is_sent_or_not() {
    let (one, two) = (Registry::start(HERE).await, Registry::start(HERE).await);
    let registries = registries();
    let source = at(&registries, one.address, "a:1").await;
    build_index(&source.store, "1").await;
    let target = at(&registries, two.address, "a:1").await;
    for sent in [5, 0] {
        let hearing = Arc::new(Hearing::default());
        let options = Options { listener: Some(hearing.clone()), ..Options::default() };
        let receipt = copy(&source, &target, &options).await.unwrap();
        assert_eq!(receipt.sent_blobs, sent);
        let heard = std::mem::take(&mut *hearing.0.lock().unwrap());
        assert_eq!(heard.len(), 4);
        for ((_, at), heard) in heard {
            let expected = [noise(9, 100_000), noise(1, 50_000), noise(2, 50_000)]
                .map(|it| Digest::compute(&it));
            let heard = heard.join().unwrap().unwrap();
            assert!(if at == 0 { heard == expected[0] } else { expected[1..].contains(&heard) });
        }
    }
}
