//! The plain `bao` client works at the address that `vaultyard env` prints.

use std::time::Duration;

use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, KeyPair};
use vaultyard_e2e::{Cluster, Home, wait};

/// Runs a shell command in the cluster's environment and returns its output.
fn said(home: &Home, line: &str) -> String {
    home.shell(&format!("eval \"$(vaultyard env)\"; {line}")).done().trim().to_owned()
}

#[test]
fn applications_log_in_by_their_own_certificates_and_snapshots_go_both_ways() {
    let mut cluster = Cluster::single_server();
    let home = cluster.home();
    let _ = said(home, "vaultyard login; bao secrets enable -path=secret -version=2 kv");
    an_application_logs_in_by_its_own_certificate(home);

    // Larger than the proxy's buffer, and hard to compress.
    let values = "for n in 1 2 3; do head -c 500000 /dev/urandom | base64 -w 0 > value; \
                  bao kv put secret/large/$n value=@value; done";
    let _ = said(home, values);
    let _ = said(
        home,
        "bao operator raft snapshot save own.snap; bao kv metadata delete secret/large/3",
    );
    assert!(std::fs::metadata(home.folder().join("own.snap")).unwrap().len() > 1 << 20);
    let _ = said(home, "bao operator raft snapshot restore own.snap");
    cluster.wait_until_ready();
    let last = "bao kv get -field=value secret/large/3 | cmp - value";
    wait("what was deleted is there again", Duration::from_secs(30), || {
        let read = cluster.home().shell(&format!("eval \"$(vaultyard env)\"; {last}"));
        (read.code == Some(0)).then_some(())
    });
}

pub(crate) fn an_application_logs_in_by_its_own_certificate(home: &Home) {
    let key = KeyPair::generate().unwrap();
    let mut wanted = CertificateParams::new(vec!["app".to_owned()]).unwrap();
    wanted.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    let certificate = wanted.self_signed(&key).unwrap();
    let _ = home.write("app.crt", &certificate.pem());
    let _ = home.write("app.key", &key.serialize_pem());
    let role = "bao auth enable -path=apps cert; \
                bao write auth/apps/certs/app certificate=@app.crt policies=default";
    let _ = said(home, role);
    let login = |by| {
        let line = format!("bao login -no-store -token-only -method=cert -path=apps {by} name=app");
        home.shell(&format!("eval \"$(vaultyard env)\"; {line}"))
    };
    assert!(!login("-client-cert=app.crt -client-key=app.key").done().trim().is_empty());
    // This login would reuse the proxy's connection to the server, on which Vault retains the certificate.
    let none = login("");
    let refusals = ["no client certificate", "client certificate must be supplied"];
    assert!(
        none.code != Some(0) && refusals.iter().any(|it| none.stderr.contains(it)),
        "{none:#?}"
    );
}
