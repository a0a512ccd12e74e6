//! Releases are delivered from acceptance to production, on one machine.

mod approvals;
mod plans;
pub(crate) mod production;
mod shared;
mod team;

use std::fs;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::{Cluster, Home, Said, binary, wait, write_approvers};

const PIPELINE: &str = "\
apiVersion: vaultyard.dev/v1alpha1
kind: Pipeline
metadata: {name: vault}
spec:
  base: vaultyard.yaml
  environments:
  - {name: acceptance}
  - {name: rehearsal, rehearses: production, after: [acceptance]}
  - name: production
    overlay: production.yaml
    after: [rehearsal]
    protected: true
    approvals: {required: 1, approvers: approvers}
  verification: checks.yaml
";
/// The status that the last check expects for a request without a token.
pub(crate) const REFUSED: &str = "403";

/// Returns a home with the documents of a pipeline and one approver.
pub(crate) fn written() -> Home {
    let home = Home::new();
    for version in ["2.7.1", "2.7.2"] {
        home.has_fetched(version);
    }
    let _ = home.write("pipeline.yaml", PIPELINE);
    let _ = home.write("production.yaml", "spec: {keys: {shares: 3, threshold: 2}}\n");
    declare(&home, "2.7.1", REFUSED);
    write_approvers(&["bob"], |name, text| home.write(name, text));
    home
}

/// Writes a pipeline with only production, which needs `required` approvals. `more` is another field of its `spec`.
pub(crate) fn production_alone(home: &Home, required: u8, more: &str) {
    let pipeline = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: Pipeline\nmetadata: {{name: vault}}\nspec:\n  base: vaultyard.yaml\n  \
         {more}\n  environments: [{{name: production, approvals: {{required: {required}, approvers: approvers}}}}]\n"
    );
    let _ = home.write("pipeline.yaml", &pipeline);
}

pub(crate) fn declare(home: &Home, version: &str, refused: &str) {
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{version: {version}, replicas: 1}}\n"
    );
    let _ = home.write("vaultyard.yaml", &document);
    let checks = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: Verification\nmetadata: {{name: vault}}\nspec:\n  checks:\n  \
         - {{name: the certificate lasts, servedCertificate: {{validFor: 7d}}}}\n  \
         - {{name: nobody reads without a token, request: {{path: sys/mounts, expect: {{status: {refused}}}}}}}\n"
    );
    let _ = home.write("checks.yaml", &checks);
}

/// Returns a home with the files that `init` writes for version 2.7.1 and one approver.
pub(crate) fn initialised() -> Home {
    let home = Home::new();
    for version in ["2.7.1", "2.7.2"] {
        home.has_fetched(version);
    }
    write_approvers(&["bob"], |name, text| home.write(name, text));
    let line = "cut -d ' ' -f 2- approvers > bob.pub && rm approvers
        vaultyard init --server-version 2.7.1 --approver bob@example.com=bob.pub";
    let _ = home.shell(line).done();
    // One server is enough here, and is replaced sooner.
    edit(&home, "production.yaml", "replicas: 3", "replicas: 1");
    home
}

#[track_caller]
pub(crate) fn edit(home: &Home, file: &str, from: &str, to: &str) {
    let text = fs::read_to_string(home.folder().join(file)).unwrap();
    assert!(text.contains(from), "{text}");
    let _ = home.write(file, &text.replace(from, to));
}

pub(crate) fn deliver(home: &Home) -> Said {
    home.run(&["deliver", "--author", "ann@example.com", "--output", "json"])
}

/// Returns the name of the release and, for each environment, whether it is deployed there.
pub(crate) fn delivery_state(said: &Said) -> (String, Vec<bool>) {
    let report: Value = serde_json::from_str(&said.stdout).unwrap_or_else(|_| panic!("{said:#?}"));
    let environments = report["environments"].as_array().unwrap();
    let done = environments.iter().map(|it| it["done"].as_bool().unwrap());
    (report["release"].as_str().unwrap().to_owned(), done.collect())
}

#[track_caller]
pub(crate) fn approve(home: &Home, release: &str) {
    let words = ["approve", release, "--key", "bob", "--reason", "seen in acceptance"];
    let _ = home.run(&words).done();
}

/// Runs a shell command that is logged in to production.
pub(crate) fn in_production(home: &Home, command: &str) -> String {
    let state = home.state().join("production").display().to_string();
    let line = format!("eval \"$(vaultyard --state {state} env)\"; vaultyard login -q; {command}");
    home.shell(&line).done()
}

/// Starts a delivery and kills it once it has logged that the deployment to production began.
fn kill_while_production_changes(home: &Home) {
    let mut deliver = Command::new(binary());
    deliver.args(["deliver", "--author", "ann@example.com"]).current_dir(home.folder());
    deliver.env("VAULTYARD_STATE", home.state()).env("HOME", home.folder());
    let mut deliver = deliver.process_group(0).spawn().unwrap();
    let log = home.state().join("production.log");
    let begun = || fs::read_to_string(&log).unwrap_or_default().matches("\"began\"").count() == 2;
    wait("production changes", Duration::from_secs(60), || begun().then_some(()));
    deliver.kill().unwrap();
    let _ = deliver.wait().unwrap();
}

#[test]
fn a_version_change_reaches_production_through_a_rehearsal() {
    let home = initialised();
    let waits = deliver(&home);
    assert_eq!(waits.code, Some(5), "{waits:#?}");
    let (first, done) = delivery_state(&waits);
    assert_eq!(done, [true, true, false]);
    let plan = home.run(&["releases", "show", &first]).done();
    assert!(plan.contains("auth/userpass/users/checks gains"), "{plan}");
    approve(&home, &first);
    let arrived = deliver(&home);
    assert_eq!(
        (arrived.code, delivery_state(&arrived).1),
        (Some(0), vec![true; 3]),
        "{arrived:#?}"
    );
    let state = home.state().join("production").display().to_string();
    let by_hand = home.run(&["--state", &state, "upgrade", "--to", "2.7.2", "--yes"]);
    assert_eq!(by_hand.code, Some(5), "{by_hand:#?}");
    let _ = home.run(&["plan", "--environment", "production", "--detailed-exitcode"]).done();
    let _ = in_production(&home, "bao kv put secret/hello name=world; bao policy delete checks");

    edit(&home, "settings.yaml", "secret/checks/*", "secret/*");
    let widened = deliver(&home);
    assert!(widened.code == Some(2) && widened.stderr.contains("settings.yaml:"), "{widened:#?}");
    edit(&home, "settings.yaml", "{secret/*", "{secret/checks/*");

    edit(&home, "vaultyard.yaml", "2.7.1", "2.7.2");
    let waits = deliver(&home);
    assert!(waits.stderr.contains("production: drift in sys/policies/acl/checks"), "{waits:#?}");
    let (second, done) = delivery_state(&waits);
    assert_eq!((waits.code, done), (Some(5), vec![true, true, false]), "{waits:#?}");
    assert!(!home.state().join("rehearsal").exists(), "the copy was destroyed");
    assert!(waits.stdout.contains("the server is replaced"), "{waits:#?}");
    let around = home.run(&["rollback", "production", &second]);
    assert!(
        around.code == Some(5) && around.stderr.contains("never passed its checks"),
        "{around:#?}"
    );
    approve(&home, &second);
    kill_while_production_changes(&home);
    let arrived = deliver(&home);
    assert_eq!(
        (arrived.code, delivery_state(&arrived).1),
        (Some(0), vec![true; 3]),
        "{arrived:#?}"
    );
    assert!(in_production(&home, "bao status; bao kv get secret/hello").contains("2.7.2"));
    assert!(in_production(&home, "bao kv get -field=name secret/hello").contains("world"));

    // An approval is single-use: redeploying the first release needs a new one.
    edit(&home, "vaultyard.yaml", "2.7.2", "2.7.1");
    let waits = deliver(&home);
    assert_eq!((waits.code, delivery_state(&waits)), (Some(5), (first, vec![true, true, false])));

    // An edited log is detected.
    let heads = home.run(&["history", "verify", "--environment", "production"]).done();
    let head = heads.split_whitespace().last().unwrap().to_owned();
    let verify = ["history", "verify", "--environment", "production", "--expect", &head];
    let _ = home.run(&verify).done();
    let log = home.state().join("production.log");
    let text = fs::read_to_string(&log).unwrap();
    fs::write(&log, text.rsplit_once("\n{").unwrap().0.to_owned() + "\n").unwrap();
    assert_eq!(home.run(&verify).code, Some(1), "the end was cut off");
    fs::write(&log, text.replace("seen in acceptance", "seen in production")).unwrap();
    let broken = home.run(&["history"]);
    assert_eq!(broken.code, Some(1), "{broken:#?}");
    assert!(broken.stderr.contains("the digest of the previous line"), "{broken:#?}");
}

#[test]
fn a_saved_plan_is_applied_unchanged_or_not_at_all() {
    let home = Home::new();
    for version in ["2.7.1", "2.7.2"] {
        home.has_fetched(version);
    }
    declare(&home, "2.7.1", REFUSED);
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.wait_for("ready", |_, status| status.is_ready());
    let home = cluster.home();
    declare(home, "2.7.2", REFUSED);
    let _ = home.run(&["plan", "--out", "kept.json"]).done();
    let text = fs::read_to_string(home.folder().join("kept.json")).unwrap();
    let _ = home.write("edited.json", &text.replace("replicas: 1", "replicas: 3"));
    let edited = home.run(&["apply", "edited.json"]);
    assert_eq!(edited.code, Some(5), "{edited:#?}");
    let next_month = home.write("next-month", &(30 * 86_400).to_string());
    let expired = home.shell(&format!(
        "VAULTYARD_FAULT_CLOCK={} vaultyard apply kept.json",
        next_month.display()
    ));
    assert!(expired.code == Some(5) && expired.stderr.contains("expired"), "{expired:#?}");
    // Later edits to the document do not affect a saved plan.
    declare(home, "2.6.2", REFUSED);
    let _ = home.run(&["apply", "kept.json"]).done();
    assert!(home.run(&["status"]).done().contains("2.7.2"));
    let again = home.run(&["apply", "kept.json"]);
    assert_eq!(again.code, Some(5), "{again:#?}");
    assert!(again.stderr.contains("has changed since the plan was created"), "{again:#?}");
}

#[test]
fn a_release_that_fails_its_checks_is_rolled_back() {
    let home = written();
    let (good, _) = delivery_state(&deliver(&home));
    declare(&home, "2.7.2", "404");
    let failed = deliver(&home);
    assert_eq!((failed.code, delivery_state(&failed).1), (Some(1), vec![false; 3]), "{failed:#?}");
    for told in ["expected 404, got 403", &format!("acceptance is rolled back to {good}")] {
        assert!(failed.stderr.contains(told), "{failed:#?}");
    }
    let status = home.run(&["status", "--environment", "acceptance", "--output", "json"]).done();
    let status: Value = serde_json::from_str(&status).unwrap();
    assert_eq!(status["servers"][0]["version"], "2.7.1");
    // The release is not retried automatically, and fails until an operator decides.
    let waits = deliver(&home);
    assert!(waits.code == Some(1) && waits.stderr.contains("vaultyard promote"), "{waits:#?}");

    // An error in production's overlay is found in the rehearsal.
    declare(&home, "2.7.2", REFUSED);
    let wrong = "spec: {servers: {configuration: {default_lease_ttl: 2h, max_lease_ttl: 1h}}}\n";
    let _ = home.write("production.yaml", wrong);
    let failed = deliver(&home);
    assert_eq!((failed.code, delivery_state(&failed).1), (Some(1), vec![true, false, false]));
    assert!(failed.stderr.contains("max_lease_ttl"), "{failed:#?}");
    assert!(!home.state().join("production").exists());
}
