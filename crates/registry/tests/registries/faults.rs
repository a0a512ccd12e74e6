//! Tests of network and registry failures.

use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::json;
use tokio::sync::watch;
use vaultyard_emulators::registry::Registry;
use vaultyard_registry::Digest;
use vaultyard_registry::client::{Registries, Settings};
use vaultyard_registry::copy::{CopyError, Options, Progress, copy};
use vaultyard_registry::logins::LoginFiles;
use vaultyard_registry::manifest::Descriptor;
use vaultyard_registry::store::{Arrival, Image, StoreError};

use crate::proxy::{Act, Proxy, Seen, first, only};
use crate::sample::{
    HERE, at, build, descriptor, digest, noise, put, registries, settings, skopeo,
};

const MIB: usize = 1 << 20;
/// Large enough to be streamed.
pub(crate) const LARGE: usize = 20 * MIB;

/// Returns two registries, an image with one large layer in the first, and its digest.
pub(crate) async fn large(registries: &Registries) -> (Registry, Registry, Image, Digest) {
    let (one, two) = (Registry::start(HERE).await, Registry::start(HERE).await);
    let source = at(registries, one.address, "a:1").await;
    let made = build(&source.store, "amd64", &[noise(7, LARGE)], Some("1")).await;
    (one, two, source, digest(&made))
}

#[tokio::test]
async fn an_interrupted_download_resumes() {
    let registries = registries();
    let (one, two, _, made) = large(&registries).await;
    let layer = Digest::compute(&noise(7, LARGE)).to_string();
    let cut = first(2);
    let is_layer = move |it: &Seen| it.line.starts_with("GET") && it.line.contains(&layer);
    let proxy = Proxy::start(one.address, move |it| match is_layer(it) && cut() {
        true => Act::CutAnswer(9 * MIB),
        false => Act::Pass,
    });
    let proxy = proxy.await;
    let source = at(&registries, proxy.address, "a:1").await;
    let target = at(&registries, two.address, "a:1").await;
    let receipt = copy(&source, &target, &Options::default()).await.unwrap();
    assert_eq!(receipt.digest, made);
    let ranges = proxy.seen().iter().filter(|it| it.headers.contains("range: bytes=")).count();
    assert_eq!(ranges, 2);
    // The interruptions did not affect the upload.
    assert!(receipt.sent_bytes < LARGE as u64 + 1000, "{receipt:?}");
}

#[tokio::test]
async fn an_upload_that_is_cut_off_is_restarted() {
    let registries = registries();
    let (_one, two, source, made) = large(&registries).await;
    let cut = only(1);
    let proxy = Proxy::start(two.address, move |it| match it.line.starts_with("PATCH") && cut() {
        true => Act::CutBoth(3 * MIB),
        false => Act::Pass,
    });
    let proxy = proxy.await;
    let target = at(&registries, proxy.address, "a:1").await;
    assert_eq!(copy(&source, &target, &Options::default()).await.unwrap().digest, made);
}

#[tokio::test]
async fn a_later_process_resumes_an_upload() {
    let folder = tempfile::tempdir().unwrap();
    let settings = Settings {
        uploads: Some(folder.path().join("uploads")),
        time_limit: Duration::from_secs(1),
        ..settings()
    };
    let process = || Registries::new(settings.clone(), Arc::new(LoginFiles::default())).unwrap();
    let (_one, two, source, made) = large(&process()).await;
    // The registry goes down before the request that completes the upload, and recovers later.
    let is_gone = Arc::new(std::sync::atomic::AtomicBool::new(true));
    let gone = is_gone.clone();
    let proxy = Proxy::start(two.address, move |it| {
        let completes = it.line.starts_with("PUT") && it.headers.contains("content-length: 0\r");
        match completes && gone.load(std::sync::atomic::Ordering::Relaxed) {
            true => Act::CutRequest(0),
            false => Act::Pass,
        }
    });
    let proxy = proxy.await;
    let target = at(&process(), proxy.address, "a:1").await;
    let failed = copy(&source, &target, &Options::default()).await.unwrap_err();
    assert!(matches!(failed, CopyError::Store(StoreError::Unavailable { .. })), "{failed}");
    is_gone.store(false, std::sync::atomic::Ordering::Relaxed);
    let target = at(&process(), proxy.address, "a:1").await;
    let receipt = copy(&source, &target, &Options::default()).await.unwrap();
    assert_eq!((receipt.digest, receipt.sent_bytes), (made, 0));
    assert_eq!(std::fs::read_dir(folder.path().join("uploads")).unwrap().count(), 0);
}

/// Uploads directly to docker-registry, which discards uploads that are cut off.
#[tokio::test]
async fn a_copy_that_is_stopped_loses_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let settings = Settings { uploads: Some(folder.path().to_owned()), ..settings() };
    let registries = Registries::new(settings, Arc::new(LoginFiles::default())).unwrap();
    let (one, two, _, made) = large(&registries).await;
    let slow = Proxy::start(one.address, |it| match it.line.contains("/blobs/") {
        true => Act::Slow(Duration::from_millis(5)),
        false => Act::Pass,
    });
    let slow = slow.await;
    let source = at(&registries, slow.address, "a:1").await;
    let target = at(&registries, two.address, "a:1").await;
    let (stop, stopped) = watch::channel(false);
    let reached = Arc::new(Reached { byte: 12 * MIB as u64, stop });
    let options = Options { progress: Some(reached), stop: Some(stopped), ..Options::default() };
    let failed = copy(&source, &target, &options).await.unwrap_err();
    assert!(matches!(failed, CopyError::Store(StoreError::Stopped)), "{failed}");
    let receipt = copy(&source, &target, &Options::default()).await.unwrap();
    assert_eq!(receipt.digest, made);
    assert!(receipt.sent_bytes <= 8 * MIB as u64 + 1000, "{receipt:?}");
}

/// Stops a copy at a given offset.
struct Reached {
    byte: u64,
    stop: watch::Sender<bool>,
}

impl Progress for Reached {
    fn at(&self, _: &Descriptor, byte: u64) {
        if byte > self.byte {
            self.stop.send_replace(true);
        }
    }

    fn done(&self, _: &Descriptor, _: Arrival) {}
}

#[tokio::test]
async fn a_busy_registry_is_retried_after_the_requested_delay() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    let source = at(&registries, one.address, "a:1").await;
    let made = digest(&build(&source.store, "amd64", &[noise(1, 100)], Some("1")).await);
    let (busy, broken) = (first(1), first(2));
    let proxy = Proxy::start(one.address, move |it| {
        if it.line.contains("/manifests/1") && busy() {
            Act::Answer("429 Too Many Requests\r\nretry-after: 1".to_owned())
        } else if it.line.contains("/blobs/") && broken() {
            Act::Answer("503 Service Unavailable".to_owned())
        } else {
            Act::Pass
        }
    });
    let proxy = proxy.await;
    let begun = Instant::now();
    let (from, to) =
        (at(&registries, proxy.address, "a:1").await, at(&registries, proxy.address, "b:1").await);
    assert_eq!(copy(&from, &to, &Options::default()).await.unwrap().digest, made);
    assert!(begun.elapsed() >= Duration::from_secs(1));
    // A `Retry-After` beyond the retry timeout is not honored.
    let busy = "429 Too Many Requests\r\nretry-after: 86400".to_owned();
    let proxy = Proxy::start(one.address, move |_| Act::Answer(busy.clone())).await;
    let failed = at(&registries, proxy.address, "a:1").await.resolve().await.unwrap_err();
    assert!(failed.to_string().contains("429"), "{failed}");
}

#[tokio::test]
async fn bytes_that_do_not_match_the_digest_are_never_stored() {
    let (one, two) = (Registry::start(HERE).await, Registry::start(HERE).await);
    let registries = registries();
    let source = at(&registries, one.address, "a:1").await;
    let made = build(&source.store, "amd64", &["the layer as it was".into()], Some("1")).await;
    let made = digest(&made).to_string();
    for (from, to, path, says) in [
        ("as it was", "as it is!", "/blobs/", "its digest is sha256:"),
        ("content-length: 19", "content-length: 18", "/blobs/", "it has 18 bytes, expected 19"),
        ("linux", "plan9", "/blobs/", "its digest is sha256:"),
        ("layers", "Layers", &made, "its digest is sha256:"),
    ] {
        let (from, to) =
            (from.replace("content-l", "Content-L"), to.replace("content-l", "Content-L"));
        let path = path.to_owned();
        let proxy = Proxy::start(one.address, move |it| match it.line.contains(&path) {
            true => Act::Replace(from.clone(), to.clone()),
            false => Act::Pass,
        });
        let proxy = proxy.await;
        let source = at(&registries, proxy.address, &format!("a@{made}")).await;
        let target = at(&registries, two.address, "a:1").await;
        let failed = copy(&source, &target, &Options::default()).await.unwrap_err();
        assert!(matches!(failed, CopyError::Store(StoreError::Damaged { .. })), "{failed}");
        assert!(failed.to_string().contains(says), "{failed}");
        assert!(matches!(target.resolve().await, Err(StoreError::Missing { .. })));
    }
}

#[tokio::test]
async fn a_slow_registry_causes_no_failure() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    let source = at(&registries, one.address, "a:1").await;
    build(&source.store, "amd64", &[noise(1, 2 * MIB)], Some("1")).await;
    let slow = |_: &Seen| Act::Slow(Duration::from_millis(10));
    let proxy = Proxy::start(one.address, slow).await;
    let folder = tempfile::tempdir().unwrap();
    let source = at(&registries, proxy.address, "a:1").await;
    let target = crate::sample::image(&registries, &crate::sample::oci(folder.path(), "1")).await;
    copy(&source, &target, &Options::default()).await.unwrap();
}

#[tokio::test]
async fn an_unknown_ca_is_reported_and_a_known_one_is_trusted() {
    let one = Registry::with_tls(HERE).await;
    let failed = at(&registries(), one.address, "a:1").await.resolve().await.unwrap_err();
    assert!(failed.to_string().contains("certificate"), "{failed}");
    let authorities = std::fs::read(one.authority_file()).unwrap();
    let settings = Settings { authorities, ..settings() };
    let registries = Registries::new(settings, Arc::new(LoginFiles::default())).unwrap();
    let image = at(&registries, one.address, "a:1").await;
    build(&image.store, "amd64", &[noise(1, 100)], Some("1")).await;
    image.resolve().await.unwrap();
}

#[tokio::test]
async fn invalid_or_cyclic_manifests_fail_the_copy() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    let source = at(&registries, one.address, "a:1").await;
    let target = at(&registries, one.address, "b:1").await;
    let made = build(&source.store, "amd64", &[noise(1, 100)], Some("1")).await;
    // A referrers list with the image itself and a deleted manifest.
    let gone = build(&source.store, "arm64", &[noise(2, 100)], Some("gone")).await;
    let kind = "application/vnd.oci.image.index.v1+json";
    let index = json!({"schemaVersion": 2, "mediaType": kind, "manifests": [made, gone]});
    let tag = format!("sha256-{}", digest(&made).hex());
    put(&source.store, kind, &index, Some(&tag)).await;
    let name = format!("docker://{}/a:gone", one.address);
    skopeo(&["delete", "--tls-verify=false", &name]);
    let receipt = copy(&source, &target, &Options::default()).await.unwrap();
    assert_eq!((receipt.companions.len(), receipt.left.len()), (1, 1), "{receipt:?}");
    // An oversized index.
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("index.json"), vec![b' '; 5 * MIB]).unwrap();
    let large = format!("oci:{}", folder.path().display());
    let large = crate::sample::image(&registries, &large).await.resolve().await.unwrap_err();
    assert!(large.to_string().contains("larger than 4194304 bytes"), "{large}");
    // An image in Docker's schema 1.
    let odd = r#"{"schemaVersion": 1, "name": "a", "fsLayers": []}"#;
    let path = descriptor("", odd.as_bytes());
    let folder = tempfile::tempdir().unwrap();
    let name = digest(&path).hex();
    let blobs = folder.path().join("blobs/sha256");
    std::fs::create_dir_all(&blobs).unwrap();
    std::fs::write(blobs.join(name), odd).unwrap();
    let listed = descriptor("application/vnd.docker.distribution.manifest.v1+json", odd.as_bytes());
    let index = json!({"schemaVersion": 2, "manifests": [listed]});
    std::fs::write(folder.path().join("index.json"), index.to_string()).unwrap();
    let old = format!("oci:{}", folder.path().display());
    let old = crate::sample::image(&registries, &old).await;
    let failed = copy(&old, &target, &Options::default()).await.unwrap_err();
    assert!(failed.to_string().contains("manifest.v1+json"), "{failed}");
}
