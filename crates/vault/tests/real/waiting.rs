//! Checks against servers that are temporarily or permanently unavailable.

use std::time::Duration;

use tokio::join;
use vaultyard_model::verification::{Check, Probe};
use vaultyard_vault::verification::{Came, Reason};

use crate::server::{RealServer, check, key_value, request};

/// Less than the check may take, and enough for it to meet a server that is not ready.
const WHILE: Duration = Duration::from_millis(500);

#[tokio::test]
async fn a_check_says_what_came_until_its_time_was_over() {
    let server = RealServer::leading().await;
    server.furnish().await;
    let certificate = Probe::ServedCertificate { valid_for: Duration::ZERO };
    let checks = [
        check("", server.user("ada", "password"), key_value("checks/one")),
        check("", None, certificate),
    ];
    let hasty = checks.map(|check| Check { within: WHILE, ..check }).to_vec();

    server.signal("-STOP");
    let held = server.run(hasty.clone()).await;
    server.signal("-CONT");
    for outcome in held {
        assert!(outcome.took >= WHILE);
        let reason = outcome.failed.unwrap().to_string();
        assert!(
            reason.contains("success, got no connection (")
                || reason.contains("TLS connection, got no response ("),
            "{reason}"
        );
    }

    server.end();
    server.start_again();
    let sealed = Came::Answer { status: 503, errors: vec!["Vault is sealed".to_owned()] };
    // On a busy machine the server may give no answer at all within one short check.
    for remaining in (0..20).rev() {
        let reason = server.run(hasty.clone()).await.remove(0).failed.unwrap();
        if matches!(&reason, Reason::Late { last, .. } if last.came == sealed) {
            break;
        }
        assert!(remaining > 0, "{reason}");
    }
}

#[tokio::test]
async fn a_refused_connection_is_tried_again_and_is_never_an_expected_refusal() {
    let server = RealServer::start();
    server.end();
    let refusal = Probe::Request(request("GET", "sys/health", 403, None));
    let checks = vec![Check { within: WHILE, ..check("", None, refusal) }];
    let reason = server.run(checks).await.remove(0).failed.unwrap();
    let refused = |came: &Came| matches!(came, Came::NoConnection(_));
    assert!(matches!(&reason, Reason::Late { last, .. } if refused(&last.came)), "{reason}");

    let starting = async {
        tokio::time::sleep(WHILE).await;
        server.start_again();
    };
    let health = Probe::Request(request("GET", "sys/health", 501, None));
    let (outcomes, ()) = join!(server.run(vec![check("", None, health)]), starting);
    assert_eq!(outcomes[0].failed, None);
    assert!(outcomes[0].took >= WHILE);
}
