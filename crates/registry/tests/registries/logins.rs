//! Tests of registry authentication.

use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use serde_json::json;
use vaultyard_emulators::registry::{PASSWORD, Registry, USER};
use vaultyard_model::Secret;
use vaultyard_registry::client::Registries;
use vaultyard_registry::copy::{Options, copy};
use vaultyard_registry::logins::{Credentials, Login, LoginError, LoginFiles, Logins};
use vaultyard_registry::store::StoreError;

use crate::proxy::{Act, Proxy, Seen};
use crate::sample::{HERE, at, build, digest, noise, registries, settings, skopeo};

#[tokio::test]
async fn credentials_stored_by_skopeo_are_used() {
    let one = Registry::with_password(HERE).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("auth.json");
    let words = ["login", "--tls-verify=false", "--username", USER, "--password", PASSWORD];
    let place = [format!("--authfile={}", file.display()), one.address.to_string()];
    skopeo(&[&words[..], &[&place[0], &place[1]]].concat());
    let variable = |name: &str| (name == "REGISTRY_AUTH_FILE").then(|| file.clone().into());
    let logins = LoginFiles::new(variable, None);
    let known = Registries::new(settings(), Arc::new(logins)).unwrap();
    let source = at(&known, one.address, "a:1").await;
    build(&source.store, "amd64", &[noise(1, 100)], Some("1")).await;
    let denied = at(&registries(), one.address, "a:1").await.resolve().await;
    assert!(matches!(denied, Err(StoreError::Denied { .. })), "{denied:?}");
}

#[tokio::test]
async fn a_credential_helper_is_queried() {
    let folder = tempfile::tempdir().unwrap();
    let name = "vaultyard-test-of-logins";
    let program = folder.path().join(format!("docker-credential-{name}"));
    let script = format!(
        "#!/bin/sh\nread server\n[ \"$1\" = get ] && echo \"{{\\\"ServerURL\\\": \\\"$server\\\", \
         \\\"Username\\\": \\\"{USER}\\\", \\\"Secret\\\": \\\"{PASSWORD}\\\"}}\"\n"
    );
    std::fs::write(&program, script).unwrap();
    std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o700)).unwrap();
    std::fs::write(folder.path().join("config.json"), format!("{{\"credsStore\": \"{name}\"}}"))
        .unwrap();
    let variable = |name: &str| match name {
        "DOCKER_CONFIG" => Some(folder.path().into()),
        "PATH" => Some(folder.path().into()),
        _ => None,
    };
    let found = LoginFiles::new(variable, None).login("r.example", "a").await.unwrap();
    let Credentials { login, origin } = found.unwrap();
    let Login::Password { user, password } = login else { panic!("no password") };
    assert!(origin.starts_with(&format!("docker-credential-{name} (credsStore in /")), "{origin}");
    assert_eq!((user.as_str(), password.expose()), (USER, PASSWORD.as_bytes()));
}

#[tokio::test]
async fn a_denial_names_the_origin_of_the_credentials() {
    let one = Registry::with_password(HERE).await;
    let folder = tempfile::tempdir().unwrap();
    let (host, file) = (one.address.to_string(), folder.path().join("config.json"));
    let empty = folder.path().join("docker-credential-empty");
    std::fs::write(&empty, "#!/bin/sh\necho '{\"Username\": \"\", \"Secret\": \"\"}'\n").unwrap();
    std::fs::set_permissions(&empty, std::fs::Permissions::from_mode(0o700)).unwrap();
    let variable =
        |name: &str| ["DOCKER_CONFIG", "PATH"].contains(&name).then(|| folder.path().into());
    let (auths, shown) = (json!({&host: {"username": USER, "password": "wrong"}}), file.display());
    for (content, expected) in [
        (json!({"credsStore": "empty"}), format!("no credentials were found in {shown}")),
        (
            json!({"credsStore": "absent"}),
            "cannot get credentials from docker-credential-absent".to_owned(),
        ),
        (
            json!({"credsStore": "absent", "auths": auths}),
            format!("the entry {host:?} of auths in {shown}"),
        ),
    ] {
        std::fs::write(&file, content.to_string()).unwrap();
        let logins = Arc::new(LoginFiles::new(variable, None));
        let registries = Registries::new(settings(), logins).unwrap();
        let denied = at(&registries, one.address, "a:1").await.resolve().await.unwrap_err();
        assert!(denied.to_string().contains(&expected), "{denied}");
    }
}

pub(crate) struct Fixed;

#[async_trait]
impl Logins for Fixed {
    async fn login(&self, _: &str, _: &str) -> Result<Option<Credentials>, LoginError> {
        let password = Secret::new(PASSWORD.into());
        let login = Login::Password { user: USER.to_owned(), password };
        Ok(Some(Credentials { login, origin: "the test".to_owned() }))
    }
}

/// The proxy simulates a token service, and a registry whose tokens are valid for two requests.
#[tokio::test]
async fn a_token_that_expires_in_the_middle_is_replaced() {
    let (one, two) = (Registry::start(HERE).await, Registry::start(HERE).await);
    // How often each was used.
    let tokens = Arc::new(Mutex::new(Vec::<usize>::new()));
    let given = tokens.clone();
    let proxy = Proxy::start(two.address, move |it: &Seen| {
        let mut given = given.lock().unwrap();
        if it.line.starts_with("GET /token") {
            assert!(it.line.contains("service=here"), "{it:?}");
            assert!(it.line.contains("scope=repository%3Aa%3Apull"), "{it:?}");
            assert!(it.headers.contains("authorization: basic "), "{it:?}");
            given.push(0);
            return Act::Body(
                "200 OK".to_owned(),
                format!("{{\"token\": \"number{}\"}}", given.len() - 1),
            );
        }
        let token = it.headers.split("authorization: bearer number").nth(1);
        let token = token.map(|rest| rest.lines().next().unwrap().parse::<usize>().unwrap());
        if let Some(used) = token.and_then(|token| given.get_mut(token)) {
            *used += 1;
            if *used <= 2 {
                return Act::Pass;
            }
        }
        let challenge = "Bearer realm=\"/token\",service=\"here\",scope=\"repository:a:pull\"";
        Act::Answer(format!("401 Unauthorized\r\nwww-authenticate: {challenge}"))
    });
    let proxy = proxy.await;
    let registries = Registries::new(settings(), Arc::new(Fixed)).unwrap();
    let source = at(&registries, one.address, "a:1").await;
    let made = build(&source.store, "amd64", &[noise(1, 30 << 20)], Some("1")).await;
    let target = at(&registries, proxy.address, "a:1").await;
    let options = Options { parallel: 1, ..Options::default() };
    assert_eq!(copy(&source, &target, &options).await.unwrap().digest, digest(&made));
    assert!(tokens.lock().unwrap().len() > 2);
    assert!(proxy.uploaded() < (31 << 20), "{}", proxy.uploaded());
}

/// Registries that store blobs in cloud storage redirect like this.
#[tokio::test]
async fn a_redirect_to_another_host_carries_no_credentials() {
    let one = Registry::with_password(HERE).await;
    let registries = Registries::new(settings(), Arc::new(Fixed)).unwrap();
    let source = at(&registries, one.address, "a:1").await;
    let made = build(&source.store, "amd64", &[noise(1, 1000)], Some("1")).await;
    let open = Registry::start(HERE).await;
    let elsewhere = at(&registries, open.address, "a:1").await;
    copy(&source, &elsewhere, &Options::default()).await.unwrap();
    let storage = Proxy::start(open.address, |_| Act::Pass).await;
    let to = storage.address;
    let proxy = Proxy::start(one.address, move |it| {
        let path = it.line.split(' ').nth(1).unwrap_or_default();
        match it.line.starts_with("GET") && path.contains("/blobs/") {
            true => Act::Answer(format!("307 Temporary Redirect\r\nlocation: http://{to}{path}")),
            false => Act::Pass,
        }
    });
    let proxy = proxy.await;
    let folder = tempfile::tempdir().unwrap();
    let source = at(&registries, proxy.address, "a:1").await;
    let target = crate::sample::image(&registries, &crate::sample::oci(folder.path(), "1")).await;
    assert_eq!(copy(&source, &target, &Options::default()).await.unwrap().digest, digest(&made));
    assert!(!storage.seen().is_empty());
    assert!(storage.seen().iter().all(|it| !it.headers.contains("authorization")));
    assert!(proxy.seen().iter().any(|it| it.headers.contains("authorization: basic")));
}
