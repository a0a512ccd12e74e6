//! No accepted change locks people out.

use std::fs;

use vaultyard_e2e::{Cluster, Home, contents, journal, write_approvers};

use super::{as_administrator, assert_refused, declare_one};
use crate::delivery::{deliver, production_alone, written};

/// Writes a new CA to `ca.crt` and `ca.key`, and returns the field of `spec` that names it.
fn company_ca(home: &Home, more: &str) -> String {
    // Guides use both commands, and `ecparam` writes the curve's parameters before the key.
    let generate = match home.folder().join("ca.key").exists() {
        false => "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256",
        true => "ecparam -name prime256v1 -genkey",
    };
    let line = format!(
        "umask 077; openssl {generate} -out ca.key
         openssl req -x509 -key ca.key -out ca.crt -subj /CN=company -days 90 \
         -addext keyUsage=critical,keyCertSign {more}"
    );
    let _ = home.shell(&line).done();
    let folder = home.folder().display();
    format!(
        "certificates: {{servers: {{existingCa: {{certificate: {folder}/ca.crt, key: {folder}/ca.key}}}}}}"
    )
}

#[test]
fn a_ca_is_verified_before_use_can_be_aborted_and_leaves_no_key_behind() {
    const CONSTRAINED: &str = "-addext 'nameConstraints=critical,permitted;DNS:example.test'";
    let home = Home::new();
    declare_one(&home, &company_ca(&home, CONSTRAINED));
    let up = home.run(&["up", "--detach", "--address", "auto", "--timeout", "20s"]);
    assert_refused(&up, "name constraints");

    company_ca(&home, "");
    let first_key = fs::read_to_string(home.folder().join("ca.key")).unwrap();
    let cluster = Cluster::from_parts(home, &[]);
    let (home, pki) = (cluster.home(), cluster.home().state().join("pki/ca"));
    let rotate = |words: &[&str]| home.run(&[&["certificates", "rotate-ca"], words].concat());
    let before = contents(&pki);
    company_ca(home, CONSTRAINED);
    assert_refused(&rotate(&[]), "name constraints");
    assert_eq!(contents(&pki), before);

    company_ca(home, "");
    journal::provide(&cluster.access());
    let writing = cluster.start_writing();
    let _ = rotate(&[]).done();
    let _ = rotate(&["--abort"]).done();
    writing.wait_for(20);
    writing.stop().expect_no_failure();
    assert!(!home.run(&["certificates"]).done().contains("next"));

    let _ = rotate(&[]).done();
    let _ = rotate(&["--finish"]).done();
    let _ = home.write("line", first_key.lines().nth(4).unwrap());
    let found = home.shell("grep -rlFf line state/pki");
    assert_eq!(found.code, Some(1), "{found:#?}");
    let _ = as_administrator(home, "bao secrets list").done();
}

#[test]
fn a_certificate_that_is_not_valid_yet_does_not_replace_the_valid_one() {
    let home = Home::new();
    let issue = |home: &Home, from: i32| {
        let mut leaf = rcgen::CertificateParams::new(["vault.example.test".to_owned()]).unwrap();
        (leaf.not_before, leaf.not_after) =
            (rcgen::date_time_ymd(from, 1, 1), rcgen::date_time_ymd(2120, 1, 1));
        let key = fs::read_to_string(home.folder().join("tls.key")).unwrap();
        let pem = leaf.self_signed(&rcgen::KeyPair::from_pem(&key).unwrap()).unwrap().pem();
        fs::rename(home.write("new.crt", &pem), home.folder().join("tls.crt")).unwrap();
        pem
    };
    let _ = home
        .shell("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out tls.key")
        .done();
    let valid = issue(&home, 2020);
    let files = format!("certificate: {0}/tls.crt, key: {0}/tls.key", home.folder().display());
    let public = format!("certificates: {{public: {{existing: {{files: {{{files}}}}}}}}}");
    declare_one(&home, &format!("{public}, dns: {{zone: example.test}}"));
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.wait_for("served", |_, status| status.holds("PublicCertificate") == Some(true));

    issue(cluster.home(), 2119);
    cluster.wait_for("reported", |_, status| {
        status.conditions.iter().any(|it| it.message.contains("2119"))
    });
    let address = cluster.home().address();
    let line = format!(
        "openssl s_client -connect {address}:8200 -servername vault.example.test < /dev/null | openssl x509"
    );
    assert_eq!(cluster.home().shell(&line).done().trim(), valid.trim());
}

#[test]
fn servers_keep_serving_without_vaultyards_login_until_it_is_repaired() {
    let mut cluster = Cluster::single_server();
    let token = as_administrator(cluster.home(), "bao token create -orphan -field=token").done();
    for (damage, missing) in [
        ("policy delete vaultyard", "the policy vaultyard"),
        ("secrets disable vaultyard", "the KV mount vaultyard/"),
        ("auth disable cert", "auth/cert"),
    ] {
        // Disabling the auth method also revokes the token that asks for it.
        let _ = as_administrator(cluster.home(), &format!("bao {damage}"));
        let explains = |_: &Home, status: &vaultyard_e2e::Status| {
            status.reason.contains(missing) && status.reason.contains("vaultyard keys repair-login")
        };
        cluster.wait_for(missing, explains);
        if damage.starts_with("auth") {
            cluster = Cluster::starting(cluster.stop(), &["--timeout", "15s"]);
            cluster.wait_for("degraded", |home, it| it.phase == "Degraded" && explains(home, it));
            let lookup = format!("eval \"$(vaultyard env)\"; BAO_TOKEN={token} bao token lookup");
            let _ = cluster.home().shell(&lookup).done();
        }
        let _ = cluster.home().run(&["keys", "repair-login"]).done();
        cluster.wait_until_ready();
    }
    let _ = as_administrator(cluster.home(), "bao secrets list").done();
}

#[test]
fn a_release_with_fewer_approvers_than_required_is_refused() {
    let home = written();
    production_alone(&home, 2, "");
    write_approvers(&["bob", "cy"], |name, text| home.write(name, text));
    let (release, _) = crate::delivery::delivery_state(&deliver(&home));
    for key in ["bob", "cy"] {
        let _ = home.run(&["approve", &release, "--key", key, "--reason", "seen"]).done();
    }
    let _ = deliver(&home).done();

    write_approvers(&["bob"], |name, text| home.write(name, text));
    assert_refused(&deliver(&home), "add approvers, or lower approvals.required");
}
