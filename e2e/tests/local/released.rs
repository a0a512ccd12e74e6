//! The current binary reads everything that released versions have stored.

use jiff::Timestamp;
use serde_json::Value;
use vaultyard_e2e::{Cluster, Home};

use crate::delivery::{delivery_state, in_production};

/// The releases in the pipeline of 00bb33f7, in the order of delivery.
const RELEASES: [&str; 2] = ["vault-a07a180d1c20", "vault-7efe720ddc89"];
/// The head of each of its logs.
const HEADS: [(&str, &str); 3] = [
    ("acceptance", "sha256:73f718f6bb6fe854666554bec5709625ec7ee0699bb0ac2add0b15081105935b"),
    ("rehearsal", "sha256:951a4d1b6d3f3ffb1fac64a51c69b35375d232c9a36060207f32a4d3f392c935"),
    ("production", "sha256:4405f7f3e2dc8e01c5939229d87d3be56f93d2e66732be98682f644b597a6915"),
];
/// Its snapshot of production.
const SNAPSHOT: &str = "20261225T225339Z";

/// The state has three servers with secrets and four snapshots, three of them from before a rekey.
#[test]
fn a_state_directory_of_6dde5c0_opens_with_its_keys_secrets_and_snapshots() {
    let mut cluster = Cluster::from_parts(Home::from_release("6dde5c0"), &[]);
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

/// Verifies that each log is signed and extends the released one, and returns the entries of all logs.
#[track_caller]
fn verified_history(home: &Home) -> Vec<Value> {
    for (environment, head) in HEADS {
        let _ =
            home.run(&["history", "verify", "--environment", environment, "--expect", head]).done();
    }
    serde_json::from_str(&home.run(&["history", "--output", "json"]).done()).unwrap()
}

/// Returns the reason of every approval in the history.
fn approval_reasons(history: &[Value]) -> Vec<&str> {
    let approvals = history.iter().filter_map(|entry| entry["event"]["approvals"].as_array());
    approvals.flatten().map(|approval| approval["reason"].as_str().unwrap()).collect()
}

/// The pipeline delivered two releases to acceptance and production, with signed logs, and was then stopped.
#[test]
fn a_pipeline_of_00bb33f7_opens_with_its_logs_releases_and_approvals_and_delivers_again() {
    let home = Home::from_released_pipeline("00bb33f7");
    let deliver = || home.run(&["deliver", "--author", "author@example.com", "--output", "json"]);
    let approve = |release: &str| {
        home.run(&["approve", release, "--key", "approver-key", "--reason", "third release"])
    };
    let history = verified_history(&home);
    assert_eq!(history.len(), 22);
    assert_eq!(approval_reasons(&history), ["first release", "second release"]);

    let unchanged = deliver();
    assert_eq!(unchanged.code, Some(0), "{unchanged:#?}");
    assert_eq!(delivery_state(&unchanged), (RELEASES[1].to_owned(), vec![true; 3]));
    assert_eq!(verified_history(&home)[..history.len()], history);

    for environment in ["acceptance", "production"] {
        let vaultyard = format!("vaultyard --state \"$VAULTYARD_STATE/{environment}\"");
        let _ = home.shell(&format!("{vaultyard} status; {vaultyard} keys verify")).done();
    }
    let secret = || in_production(&home, "bao kv get -field=v secret/kept");
    assert_eq!(secret().trim(), "a");
    let production = home.state().join("production").display().to_string();
    let _ = home.run(&["--state", &production, "snapshot", "verify", SNAPSHOT, "--restore"]).done();

    let _ = home.shell("sed -i 's/log_level: warn/log_level: info/' vaultyard.yaml").done();
    let waiting = deliver();
    let (release, done) = delivery_state(&waiting);
    assert_eq!((waiting.code, done), (Some(5), vec![true, true, false]), "{waiting:#?}");
    let _ = approve(&release).done();
    let delivered = deliver();
    assert_eq!(
        (delivered.code, delivery_state(&delivered)),
        (Some(0), (release, vec![true; 3])),
        "{delivered:#?}"
    );
    assert_eq!(secret().trim(), "a");
    let history = verified_history(&home);
    assert_eq!(approval_reasons(&history), ["first release", "second release", "third release"]);

    for release in RELEASES {
        let plan = home.run(&["releases", "show", release]).done();
        assert!(plan.contains("superseded by") && plan.contains("log_level"), "{plan}");
    }
}

/// The pipeline delivered a release with settings. A second one was approved, but not delivered.
#[test]
fn a_pipeline_of_85dc8bab_delivers_its_approved_release_and_keeps_what_its_settings_generated() {
    let home = Home::from_released_pipeline("85dc8bab");
    let _ = home.run(&["history", "verify"]).done();
    let _ = home.shell("cd state; vaultyard --state production up --detach").done();
    // The approval has expired since. Only `deliver` goes back in time, because the servers need current certificates.
    let approved: Timestamp = "2026-12-29T05:00:00Z".parse().unwrap();
    let _ = home.write("past", &approved.duration_since(Timestamp::now()).as_secs().to_string());
    let delivered = home.shell(
        "VAULTYARD_FAULT_CLOCK=past vaultyard deliver --author author@example.com --output json",
    );
    let expected = ("vault-15748641e0e1".to_owned(), vec![true]);
    assert_eq!((delivered.code, delivery_state(&delivered)), (Some(0), expected), "{delivered:#?}");

    let read = "bao kv get secret/kept >&2; bao read -field=token_ttl auth/approle/role/a; echo
        bao read -field=role_id auth/approle/role/a/role-id; echo
        bao read -field=latest_version transit/keys/a; echo; bao read -field=issuer_id pki/issuer/root";
    let generated = home.shell("cat pipeline-a/expected").done();
    assert_eq!(in_production(&home, read), format!("1200\n{}", generated.trim()));
    let _ = home.run(&["history", "verify"]).done();
    let _ = home.run(&["plan", "--environment", "production", "--detailed-exitcode"]).done();
}
