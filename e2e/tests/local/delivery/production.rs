//! An environment with its own state: auth methods, secrets engines with external credentials, and new unseal keys.

use std::net::Ipv4Addr;

use serde_json::{Value, json};
use vaultyard_e2e::{Home, Outside};

use super::{PIPELINE, REFUSED, approve, declare, deliver, delivery_state, in_production, written};
use crate::seal::Other;

const SET_UP: &str = r#"
    umask 077; echo smoke > password
    bao auth enable userpass; bao auth enable jwt
    echo 'path "*" {capabilities = ["create", "read", "update", "delete"]}' | bao policy write smoke -
    bao write auth/userpass/users/smoke password=smoke policies=smoke
    bao namespace create team
    for namespace in "" team; do
        export BAO_NAMESPACE=$namespace VAULT_NAMESPACE=$namespace
        bao secrets enable -path=notes kv; bao write notes/hello name=world
        echo 'path "notes/*" {capabilities = ["read"]}' | bao policy write "reader$namespace" -
        BAO_TOKEN=$(bao token create -orphan -field=token -policy="reader$namespace") bao read notes/hello
        bao write notes/gone a=b; bao read notes/gone; bao delete notes/gone; bao list notes
        bao secrets enable database
        bao write database/config/shop plugin_name=postgresql-database-plugin verify_connection=false \
            connection_url=postgresql://127.0.0.1:1/shop
    done
    echo "$BAO_ADDR""#;

/// Returns checks that the copy has the secrets of the original, but not its database connection.
fn checks(password: &str, address: &str, outside: &Outside) -> String {
    let login = json!({"userpass": {"user": "smoke", "passwordFile": password}});
    let reads = |path: String, status: u16, environment: &str| {
        let (name, request) = (
            format!("{path} in {environment}"),
            json!({"path": path, "expect": {"status": status}}),
        );
        json!({"name": name, "login": login, "environments": [environment], "inRehearsal": false, "request": request})
    };
    let dns = json!({"name": "vault.vault.test", "server": format!("{address}:8053"), "network": format!("{address}/32")});
    let metric = json!({"name": "go_goroutines", "minimum": 1, "maximum": 100_000});
    let mut checks = vec![
        json!({"name": "the name", "environments": ["production"], "dns": dns}),
        json!({"name": "a metric", "login": login, "metric": metric}),
        json!({"name": "a way out", "login": login, "request": outside.request()}),
    ];
    for namespace in ["", "team/"] {
        checks.push(reads(format!("{namespace}notes/hello"), 200, "rehearsal"));
        checks.push(reads(format!("{namespace}database/config/shop"), 404, "rehearsal"));
        checks.push(reads(format!("{namespace}database/config/shop"), 200, "production"));
    }
    json!({"apiVersion": "vaultyard.dev/v1alpha1", "kind": "Verification", "metadata": {"name": "vault"}, "spec": {"checks": checks}}).to_string()
}

/// Imports an advisory for one vulnerability that affects the versions before `fixed`.
fn advise(home: &Home, fixed: &str) {
    let advisory = json!({"id": "CVE-2026-99999", "modified": jiff::Timestamp::now().to_string(), "affected": [{
        "package": {"ecosystem": "Go", "name": "github.com/openbao/openbao"},
        "ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}, {"fixed": fixed}]}],
    }]});
    let _ = home.write("advisory.json", &advisory.to_string());
    let _ = home.run(&["images", "advisories", "import", "advisory.json"]).done();
}

/// Delivers the first release to production with this overlay, through a rehearsal.
fn delivered(overlay: &str) -> Home {
    let home = written();
    let pipeline =
        PIPELINE.replace("  - {name: acceptance}\n", "").replace(", after: [acceptance]", "");
    let _ = home.write("pipeline.yaml", &pipeline);
    let _ = home.write("production.yaml", overlay);
    approve(&home, &delivery_state(&deliver(&home)).0);
    let _ = deliver(&home).done();
    home
}

pub(crate) fn with_auto_unseal_its_copy_reaches_the_seal_and_nothing_else() {
    let (seal, outside) = (Other::start(), Outside::at(Ipv4Addr::LOCALHOST.into(), 0));
    let home = delivered(&(seal.spec() + "  ingress: {proxy: {open: [metrics]}}\n"));
    let _ = in_production(&home, SET_UP);
    declare(&home, "2.7.2", REFUSED);
    let password = home.folder().join("password").display().to_string();
    let _ = home.write("checks.yaml", &checks(&password, "127.0.0.1", &outside));
    let waits = deliver(&home);
    assert_eq!((waits.code, delivery_state(&waits).1), (Some(5), vec![true, false]), "{waits:#?}");
    assert_eq!(outside.was_reached(), waits.stderr.contains("requires Linux 6.7"), "{waits:#?}");
}

#[test]
fn its_copy_reaches_nothing_elsewhere_and_people_change_it_only_when_that_is_approved() {
    let home = delivered("spec: {ingress: {proxy: {open: [metrics]}}}");
    let said = in_production(&home, SET_UP);
    let address = said.rsplit("https://").next().unwrap().split(':').next().unwrap();

    let state = home.state().join("production").display().to_string();
    let rekey = || home.run(&["--state", &state, "keys", "rekey", "--yes", "vault"]);
    let maintenance = || home.run(&["maintenance", "production"]);
    assert_eq!((rekey().code, maintenance().code), (Some(5), Some(5)));
    approve(&home, "maintenance");
    let _ = (maintenance().done(), rekey().done());
    assert!(home.run(&["history"]).done().contains("maintenance until"));
    let _ = home.run(&["maintenance", "production", "--end"]).done();
    assert_eq!(rekey().code, Some(5));

    advise(&home, "2.7.2");
    let _ = home.write("production.yaml", "spec: {images: {policy: {}}}");
    let refused = deliver(&home);
    assert!(refused.code == Some(5) && refused.stderr.contains("CVE-2026-99999"), "{refused:#?}");
    let gated = "spec: {ingress: {proxy: {open: [metrics]}}, images: {policy: {}}}";
    let _ = home.write("production.yaml", gated);

    let outside = Outside::at(Ipv4Addr::LOCALHOST.into(), 0);
    declare(&home, "2.7.2", REFUSED);
    let password = home.folder().join("password").display().to_string();
    let _ = home.write("checks.yaml", &checks(&password, address, &outside));
    let waits = deliver(&home);
    assert_eq!((waits.code, delivery_state(&waits).1), (Some(5), vec![true, false]), "{waits:#?}");
    assert!(waits.stderr.contains("checks passed while rehearsal changed"), "{waits:#?}");
    assert!(waits.stderr.contains("4 of 6 reads in the audit log"), "{waits:#?}");
    // An older kernel cannot block local connections, and the output reports that.
    assert_eq!(outside.was_reached(), waits.stderr.contains("requires Linux 6.7"), "{waits:#?}");
    let plan = &serde_json::from_str::<Value>(&waits.stdout).unwrap()["environments"][1];
    assert_eq!(plan["rollbackClass"], "restart", "{plan:#}");
    assert_eq!(plan["vulnerabilities"]["fixed"], json!(["CVE-2026-99999 (unknown)"]), "{plan:#}");
    assert!(plan["steps"].as_str().unwrap().contains("the cluster is restarted"), "{plan:#}");
    assert_eq!(plan["verdicts"], json!([{"of": "openbao 2.7.2", "vulnerabilities": {}}]));
    approve(&home, &delivery_state(&waits).0);

    // An advisory that arrives after the approval still blocks the release, and does not change its identity.
    advise(&home, "2.7.3");
    let refused = deliver(&home);
    assert!(refused.code == Some(5) && refused.stderr.contains("CVE-2026-99999"), "{refused:#?}");
    advise(&home, "2.7.2");
    let _ = deliver(&home).done();
    assert!(outside.was_reached(), "production does have that way");
}
