//! The current binary reads everything that released versions have stored.

use serde_json::Value;
use vaultyard_e2e::{Cluster, Home};

/// The state has three servers with secrets and four snapshots, three of them from before a rekey.
#[test]
fn a_state_directory_of_6dde5c0_opens_with_its_keys_secrets_and_snapshots() {
    let mut cluster = Cluster::of(Home::of_release("6dde5c0"), &[]);
    cluster.keys_verify();
    let bao = |cluster: &Cluster, line: &str| {
        let line = format!("eval \"$(vaultyard env)\"; vaultyard login; {line}");
        cluster.home().shell(&line).done()
    };
    let all = bao(&cluster, "bao kv list secret/; bao kv get secret/app1");
    for secret in ["app1", "app2", "app3", "app4", "app5", "after-rekey", "v1b"] {
        assert!(all.contains(secret), "{secret}: {all}");
    }
    let listed = cluster.home().run(&["snapshot", "list", "--output", "json"]).done();
    let listed: Value = serde_json::from_str(&listed).unwrap();
    let names: Vec<_> =
        listed.as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()).collect();
    assert_eq!(names.len(), 4, "{listed:#}");
    for name in &names {
        let _ = cluster.home().run(&["snapshot", "verify", name, "--restore"]).done();
    }
    let _ = cluster.home().run(&["snapshot", "restore", names[0], "--yes", "vault"]).done();
    assert!(cluster.wait_until_ready().is_ready());
    assert!(bao(&cluster, "bao kv list secret/").contains("app1"));
}
