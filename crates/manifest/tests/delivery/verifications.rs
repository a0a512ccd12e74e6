//! Tests parsing of `Verification` documents.

use std::path::PathBuf;
use std::time::Duration;

use vaultyard_manifest::verification;
use vaultyard_model::cluster::EnginePath;
use vaultyard_model::verification::{CheckLogin, ExpectedAnswer, KvVersion, Probe};

use crate::check_refusals;

#[test]
fn bad_verifications_are_refused_with_the_expected_words() {
    check_refusals("verifications/bad", |name, content| verification(name, content));
}

fn engine(path: &str) -> EnginePath {
    EnginePath::new(path).unwrap()
}

#[test]
fn every_check_arrives_with_its_defaults() {
    let text = include_str!("verifications/good/vault.yaml");
    let checks = verification("test.yaml", text).unwrap_or_else(|it| panic!("{it}")).checks;
    let [secrets, others, certificate, health, role, machine, token] = checks.as_slice() else {
        panic!("seven checks")
    };
    assert_eq!(secrets.name, "an application reads and writes its secrets");
    assert_eq!(secrets.within, Duration::from_secs(10));
    let path = "smoke".to_owned();
    assert_eq!(secrets.probe, Probe::KeyValue { mount: engine("secret"), path, version: None });
    assert_eq!((secrets.retries, secrets.in_rehearsal), (0, true));
    let smoke = CheckLogin::Userpass {
        mount: engine("userpass"),
        user: "smoke".to_owned(),
        password_file: PathBuf::from("/etc/vault/smoke.password"),
    };
    assert_eq!(secrets.login, Some(smoke));

    let refused = ExpectedAnswer {
        method: "GET".to_owned(),
        path: "secret/data/other".to_owned(),
        body: None,
        status: 403,
        error: Some("permission denied".to_owned()),
    };
    assert_eq!(others.probe, Probe::Request(refused));
    let week = Duration::from_secs(7 * 86_400);
    assert_eq!(certificate.probe, Probe::ServedCertificate { valid_for: week });
    assert_eq!((&health.login, health.within), (&None, Duration::from_millis(200)));
    assert!(matches!(&health.probe, Probe::Request(answer) if answer.status == 200));

    assert_eq!(role.probe, Probe::Login);
    assert!(
        matches!(&role.login, Some(CheckLogin::AppRole { mount, .. }) if *mount == engine("approle"))
    );
    assert_eq!(
        machine.probe,
        Probe::Transit { mount: engine("transit"), key: "orders".to_owned() }
    );
    assert!(
        matches!(&machine.login, Some(CheckLogin::Certificate { mount, .. }) if *mount == engine("cert"))
    );
    assert_eq!(token.login, Some(CheckLogin::Token { file: PathBuf::from("/etc/vault/token") }));
    let Probe::Request(create) = &token.probe else { panic!("a request") };
    assert_eq!(create.body.as_deref(), Some(r#"{"ttl":"1m","policies":["default"]}"#));
}

#[test]
fn commands_retries_and_kv_versions_are_parsed() {
    let text = include_str!("verifications/good/options.yaml");
    let checks = verification("test.yaml", text).unwrap_or_else(|it| panic!("{it}")).checks;
    let [command, secret] = checks.as_slice() else { panic!("two checks") };
    let words = vec!["./smoke.sh".to_owned(), "{environment}".to_owned()];
    assert_eq!(command.probe, Probe::Command(words));
    let file = PathBuf::from("/etc/vault/{environment}.token");
    assert_eq!(command.login, Some(CheckLogin::Token { file }));
    assert_eq!(command.within, Duration::from_secs(60));
    assert_eq!((command.retries, command.in_rehearsal), (2, false));
    assert!(matches!(secret.probe, Probe::KeyValue { version: Some(KvVersion::V1), .. }));
}
