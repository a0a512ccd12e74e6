//! Tests of the behaviour of hosted registries, which a proxy simulates in front of docker-registry.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use vaultyard_emulators::registry::Registry;
use vaultyard_registry::client::Registries;
use vaultyard_registry::copy::{Options, attach, copy};
use vaultyard_registry::store::Image;

use crate::faults::{LARGE, large};
use crate::logins::Fixed;
use crate::proxy::{Act, Proxy, Seen};
use crate::sample::{HERE, at, build, build_index, digest, noise, registries, settings};

/// Copies a large layer through a proxy with this rule, and returns the requests that carried parts of it.
async fn upload(rule: fn(&Seen) -> Act) -> Vec<Seen> {
    let registries = registries();
    let (_one, two, source, made) = large(&registries).await;
    let proxy = Proxy::start(two.address, rule).await;
    let target = at(&registries, proxy.address, "a:1").await;
    assert_eq!(copy(&source, &target, &Options::default()).await.unwrap().digest, made);
    proxy.seen().into_iter().filter(|it| it.body > 10_000).collect()
}

/// Stores a small image with two referrers.
async fn signed(registries: &Registries, registry: &Registry) -> Image {
    let image = at(registries, registry.address, "source:1").await;
    let made = build(&image.store, "amd64", &[noise(1, 100)], Some("1")).await;
    let subject = serde_json::from_value(made).unwrap();
    for kind in ["a/signature", "a/sbom"] {
        attach(&image.store, &subject, kind, kind, kind.into()).await.unwrap();
    }
    image
}

/// ECR's `Range` header does not advance (aws/containers-roadmap#2831).
#[tokio::test]
async fn a_blob_is_sent_in_one_request_whatever_range_is_reported() {
    let sent =
        upload(|_| Act::Replace("Range: 0-20971519".into(), "Range: 0-00000099".into())).await;
    assert_eq!(sent.iter().map(|it| it.body).collect::<Vec<_>>(), [LARGE]);
}

/// The distribution specification, "Pushing a blob in chunks", requires a length with each `PATCH`.
#[tokio::test]
async fn a_registry_that_requires_a_length_gets_one_put() {
    let sent = upload(|it| match it.headers.contains("transfer-encoding") {
        true => Act::Answer("411 Length Required".to_owned()),
        false => Act::Pass,
    });
    let sent = sent.await;
    assert!(
        matches!(&sent[..], [only] if only.line.starts_with("PUT") && only.body == LARGE),
        "{sent:?}"
    );
}

#[tokio::test]
async fn a_proxy_that_limits_requests_gets_chunks_with_length_and_range() {
    let sent = upload(|it| {
        match it.headers.contains("transfer-encoding")
            || it.headers.contains(&format!("length: {LARGE}"))
        {
            true => Act::Answer("413 Content Too Large".to_owned()),
            false => Act::Pass,
        }
    });
    let sent = sent.await;
    assert_eq!(sent.len(), 3);
    assert!(sent[0].headers.contains("content-range: 0-8388607"), "{sent:?}");
}

/// Quay creates a repository when it issues a token for pushing (quay/quay, `endpoints/v2/v2auth.py`).
#[tokio::test]
async fn a_repository_is_created_by_asking_for_a_token_to_push() {
    let (one, exists) = (Registry::start(HERE).await, AtomicBool::new(false));
    let proxy = Proxy::start(one.address, move |it| {
        if it.line.starts_with("GET /token") {
            exists.fetch_or(it.line.contains("push"), Ordering::Relaxed);
            let token = format!(r#"{{"token": "{}"}}"#, exists.load(Ordering::Relaxed));
            return Act::Body("200 OK".to_owned(), token);
        }
        match it.headers.contains("bearer true") {
            true => Act::Pass,
            false => Act::Answer("401 No\r\nwww-authenticate: Bearer realm=\"/token\"".to_owned()),
        }
    });
    let proxy = proxy.await;
    let registries = Registries::new(settings(), Arc::new(Fixed)).unwrap();
    let target = at(&registries, proxy.address, "new:1").await;
    copy(&signed(&registries, &one).await, &target, &Options::default()).await.unwrap();
}

/// GitLab answers the tag `sha256-HEX` with the manifest `sha256:HEX` (oras-project/oras-go#1396).
#[tokio::test]
async fn an_image_under_its_own_fallback_tag_has_no_referrers() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    let store = at(&registries, one.address, "a:1").await.store;
    let subjects =
        [build(&store, "amd64", &[noise(1, 100)], Some("1")).await, build_index(&store, "2").await];
    let proxy = Proxy::start(one.address, |it| match it.line.split(' ').nth(1).unwrap() {
        path if path.contains("/sha256-") => {
            Act::Answer(format!("307 Moved\r\nlocation: {}", path.replace('-', ":")))
        }
        _ => Act::Pass,
    });
    let proxy = proxy.await;
    let store = at(&registries, proxy.address, "a:1").await.store;
    for subject in subjects {
        assert_eq!(store.referrers(&digest(&subject)).await.unwrap(), []);
    }
}

/// Artifactory answers 403 for missing content (sigstore/cosign#2973), and older Harbor 401 for the referrers API
/// (goharbor/harbor#18305).
#[tokio::test]
async fn denials_that_mean_absence_do_not_fail_a_copy() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    signed(&registries, &one).await;
    let proxy = Proxy::start(one.address, |it| match it.line.contains("/referrers/") {
        true => Act::Answer("401 Unauthorized".to_owned()),
        false => Act::Replace("404 Not Found".to_owned(), "403 Forbidden".to_owned()),
    });
    let proxy = proxy.await;
    let source = at(&registries, proxy.address, "source:1").await;
    let target = at(&registries, proxy.address, "target:1").await;
    let receipt = copy(&source, &target, &Options::default()).await.unwrap();
    assert_eq!(target.store.referrers(&receipt.digest).await.unwrap().len(), 2);
}

/// ECR refuses to write an immutable tag again, even with the same content (aws/containers-roadmap#2179).
#[tokio::test]
async fn an_immutable_tag_is_written_once() {
    let (one, registries) = (Registry::start(HERE).await, registries());
    let source = signed(&registries, &one).await;
    let written = Mutex::new(BTreeSet::new());
    let proxy = Proxy::start(one.address, move |it| {
        let is_write = it.line.starts_with("PUT") && it.line.contains("/manifests/");
        match is_write && !written.lock().unwrap().insert(it.line.clone()) {
            true => Act::Answer("400 Bad Request".to_owned()),
            false => Act::Pass,
        }
    });
    let proxy = proxy.await;
    let target = at(&registries, proxy.address, "target:1").await;
    for _ in 0..2 {
        let receipt = copy(&source, &target, &Options::default()).await.unwrap();
        assert_eq!(target.store.referrers(&receipt.digest).await.unwrap().len(), 2);
    }
    build(&source.store, "arm64", &[noise(2, 100)], Some("1")).await;
    let refused = copy(&source, &target, &Options::default()).await.unwrap_err().to_string();
    assert!(refused.ends_with("if tags are immutable, use another tag"), "{refused}");
}
