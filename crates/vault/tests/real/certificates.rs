//! Certificate checks at different times and with different names. They work on an uninitialised server.

use std::time::Duration;

use vaultyard_model::verification::Probe;

use crate::server::{HOST, RealServer, TIMEOUT, check, request};

#[tokio::test]
async fn a_certificate_that_clients_do_not_believe_fails_every_check_at_once() {
    let server = RealServer::start();
    let right = server.target(HOST, "ca.pem");
    let other_name = server.target("other.test", "ca.pem");
    let other_authority = server.target(HOST, "other-ca.pem");
    let (valid, over) = ("2089-01-01T00:00:00Z", "2090-01-01T00:00:00Z");
    let table = [
        (&right, valid, ""),
        (&right, over, "it expired at 2089-12-31T00:00:00Z"),
        (&right, "1970-01-01T00:00:00Z", "it is not valid before 1975-01-01T00:00:00Z"),
        (&other_name, valid, "it is valid for vault.test, not for other.test"),
        (&other_authority, valid, "it was not issued by a trusted CA"),
    ];
    for (target, now, expected) in table {
        let served = Probe::ServedCertificate { valid_for: Duration::ZERO };
        let health = Probe::Request(request("GET", "sys/health", 501, None));
        let checks = vec![check("", None, served), check("", None, health)];
        for outcome in server.run_at(target, now, checks).await {
            let reason = outcome.failed.map(|reason| reason.to_string()).unwrap_or_default();
            let said = reason.strip_prefix(&format!("the certificate at {}: ", server.address));
            assert_eq!(said.unwrap_or(&reason), expected);
            assert!(outcome.took < TIMEOUT / 2, "{:?}", outcome.took);
        }
    }
}

#[tokio::test]
async fn a_certificate_must_hold_for_as_long_as_the_check_says() {
    let server = RealServer::start();
    let target = server.target(HOST, "ca.pem");
    for (days, expected) in [
        (29, ""),
        (
            31,
            "it expires at 2089-12-31T00:00:00Z, \
             but must be valid until at least 2090-01-01T00:00:00Z",
        ),
    ] {
        let valid_for = Duration::from_secs(days * 24 * 3600);
        let checks = vec![check("", None, Probe::ServedCertificate { valid_for })];
        let outcomes = server.run_at(&target, "2089-12-01T00:00:00Z", checks).await;
        let reason = outcomes[0].failed.as_ref().map(ToString::to_string).unwrap_or_default();
        assert!(reason.ends_with(expected) && reason.is_empty() == expected.is_empty(), "{reason}");
    }
}
