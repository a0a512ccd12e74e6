//! Keys whose encryption key is stored elsewhere: in files from a Secret, a cloud KMS, an HSM, or the transit engine of
//! another cluster.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::{
    BRIDGE, Container, Kube, Machines, More, OtherCluster, SINGLE, image, own_image, with,
};
use vaultyard_e2e::{Google, Said, wait};
use vaultyard_emulators::google_kms::KEY;
use vaultyard_testkit::parts;

/// Timeout for a snapshot to appear in the status.
const LISTED: Duration = Duration::from_secs(60);

/// Declares a cluster with this `spec.keys` and creates its namespaces.
fn declared(keys: &str) -> Kube {
    let cluster = Kube::declared(&format!("{SINGLE}  keys:\n    {keys}\n"));
    cluster.make_namespaces();
    cluster
}

/// Asserts that a snapshot is stored only in the bucket, and can be verified, restored and deleted there.
#[track_caller]
pub(crate) fn keeps_snapshots_elsewhere(cluster: &Kube, bucket: &str) {
    let run = |words: &[&str]| cluster.vaultyard(&[&["snapshot"], words].concat()).done();
    let name = run(&["take"]).trim().to_owned();
    let listed =
        || -> Vec<Value> { serde_json::from_str(&run(&["list", "--output", "json"])).unwrap() };
    let kept = wait("the snapshot is told of", LISTED, || listed().pop());
    assert_eq!((&kept["name"], kept["bucket"].as_str()), (&json!(name), Some(bucket)));
    let folder = cluster.files_of(&cluster.server(0), Container::Unsealer).join("vaultyard/data");
    let found =
        Said::from_command(Command::new("find").arg(folder).args(["-name", "*.snapshot"])).done();
    assert_eq!(found, "", "it lies on the volume too");
    let proven = run(&["verify", "--restore", &name]);
    assert!(proven.contains("unsealed with the cluster's keys"), "{proven}");
    let _ = run(&["restore", &name, "--yes", cluster.name()]);
    let _ = run(&["delete", &name, "--yes", cluster.name()]);
    wait("only the backup of the restore is listed", LISTED, || {
        matches!(&listed()[..], [it] if it["name"] != name).then_some(())
    });
}

/// Creates a Secret with these files, keyed by file name.
#[track_caller]
pub(crate) fn hand_in(cluster: &Kube, secret: &str, files: &[&Path]) {
    let from = files.iter().map(|file| format!("--from-file={}", file.display()));
    let from: Vec<_> = from.collect();
    let mut words = vec!["create", "secret", "generic", secret];
    words.extend(from.iter().map(String::as_str));
    let _ = cluster.kubectl(&words);
}

/// Asserts that the keys are in a Secret, their encryption key is not, and the cluster recovers from losing all pods.
#[track_caller]
fn keeps(cluster: &Kube, encryption: &str) {
    let status = cluster.wait_until_ready();
    assert_eq!(status.holds("KeyBesideData"), None, "{status:#?}");
    let secret = |name: &str| cluster.object(&["secret", &format!("{}-{name}", cluster.name())]);
    let keys = secret("keys-0001").expect("the keys are kept");
    assert_eq!(keys["immutable"], true);
    assert!(secret("key-encryption").is_none());
    let object = cluster.kubectl(&[
        "get",
        "secret",
        &format!("{}-keys-0001", cluster.name()),
        "-o",
        "go-template={{range .data}}{{. | base64decode}}{{end}}",
    ]);
    assert!(object.contains(encryption), "{object}");
    comes_back(cluster);
}

/// Asserts that the cluster is unsealed again without data loss after all its server pods are deleted.
#[track_caller]
pub(crate) fn comes_back(cluster: &Kube) {
    cluster.survives(|cluster| {
        let status = cluster.wait_until_ready();
        let all: Vec<_> = status.servers.iter().map(|server| server.name.as_str()).collect();
        cluster.delete_pods(&all);
    });
}

/// Starts a cluster whose keys are stored outside Kubernetes, with `more` added to the image.
#[track_caller]
pub(crate) fn up_with(cluster: &Kube, more: &More) {
    let image = own_image();
    let up = cluster.up(&["--image", &with(&image, more)]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    assert_eq!(cluster.wait_until_ready().holds("KeyBesideData"), None);
    let secrets = cluster.kubectl(&["get", "secrets", "-o", "name"]);
    assert!(!secrets.contains("-keys-") && !secrets.contains("-key-encryption"), "{secrets}");
}

/// Returns `spec` lines with these keys and with snapshots in the Google bucket.
fn at_google(google: &Google, keys: &str) -> String {
    let (store, egress) = (google.snapshots(), google.egress());
    format!("  keys: {keys}\n  snapshots: {{store: {store}}}\n  kubernetes: {egress}\n")
}

#[test]
fn a_bucket_and_a_key_of_google() {
    let _machines = Machines::shared();
    let google = Google::start(BRIDGE.into());
    let cluster = Kube::declared(&format!("{SINGLE}{}", at_google(&google, &google.keys())));
    let cluster = cluster.with_environment(google.environment());
    cluster.make_namespaces();
    up_with(&cluster, &More { environment: google.environment(), files: Vec::new() });
    let kept = google.object(cluster.name(), "keys-0001.json");
    assert!(kept.contains(&format!("\"{KEY}/cryptoKeyVersions/1\"")), "{kept}");
    let bucket = format!("bucket gs://vault-keys/{}/snapshots", cluster.name());
    keeps_snapshots_elsewhere(&cluster, &bucket);
    comes_back(&cluster);
    keys_move(&cluster, &google);
}

/// Follows the runbook "A region is lost": recovers from losing all volumes and everything in both namespaces, including the CA.
pub(crate) fn only_keys_and_a_snapshot_are_left_in_a_bucket(auto_unseal: bool) {
    let google = Google::start(BRIDGE.into());
    let seal = if auto_unseal { "  seal: {static: {current: {id: a, file: /key}}}\n" } else { "" };
    let spec = at_google(&google, &google.keys()) + seal;
    let cluster = Kube::declared(&spec).with_environment(google.environment());
    let key = cluster.write("key", &"a".repeat(64));
    let prepare = || {
        cluster.make_namespaces();
        if auto_unseal {
            hand_in(&cluster, &format!("{}-key-files", cluster.name()), &[Path::new(&key)]);
        }
    };
    prepare();
    let more = More { environment: google.environment(), files: Vec::new() };
    up_with(&cluster, &more);
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let journal = writing.stop();
    let name = cluster.vaultyard(&["snapshot", "take"]).done().trim().to_owned();
    let _ = cluster.vaultyard(&["destroy", "--yes", cluster.name(), "--volumes", "--keys"]).done();

    let _ = cluster.kubectl(&["delete", "namespace", "--ignore-not-found", cluster.name()]);
    prepare();
    let image = with(&own_image(), &more);
    let late = cluster.up_within("170s", &["--image", &image]);
    assert_eq!(late.code, Some(1), "{late:#?}");
    assert!(late.stderr.contains("has any data"), "{late:#?}");
    let _ = cluster.vaultyard(&["keys", "adopt", "--yes", cluster.name()]).done();
    wait("the snapshot is told of", LISTED, || {
        let listed = cluster.vaultyard(&["snapshot", "list"]).stdout;
        listed.contains(&name).then_some(())
    });
    let restored = cluster.vaultyard(&["snapshot", "restore", &name, "--yes", cluster.name()]);
    assert_eq!(restored.code, Some(0), "{restored:#?}\n{}", cluster.all_there_is());
    assert_eq!(cluster.faults_of(&journal), []);
    comes_back(&cluster);
}

/// Moves the keys to another prefix in the bucket.
fn keys_move(cluster: &Kube, google: &Google) {
    let before = cluster.pod(&cluster.server(0)).unwrap()["metadata"]["uid"].clone();
    let keys = google.keys().replace("{bucket: ", "{prefix: moved, bucket: ");
    cluster.declare(&format!("{SINGLE}{}", at_google(google, &keys)));
    let copied = cluster.vaultyard(&["keys", "copy", "-f", &cluster.document()]).done();
    assert!(copied.contains("holds all 2 objects"), "{copied}");
    let more = More { environment: google.environment(), files: Vec::new() };
    let applied = cluster.apply(&["--yes", "--image", &with(&own_image(), &more)]);
    assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.all_there_is());
    assert_ne!(cluster.pod(&cluster.server(0)).unwrap()["metadata"]["uid"], before);
    assert!(google.object("moved", "keys-0001.json").contains(KEY));
    comes_back(cluster);
}

pub(crate) fn an_identity_of_age_that_comes_later_than_the_cluster() {
    let _machines = Machines::shared();
    let folder = tempfile::tempdir().unwrap();
    let identity = folder.path().join("identity");
    parts::require("age");
    let _ = Said::from_command(Command::new("age-keygen").arg("-o").arg(&identity)).done();
    let recipient = Said::from_command(Command::new("age-keygen").arg("-y").arg(&identity)).done();
    let cluster = declared(&format!(
        "{{encryption: {{age: {{recipients: [{}], identityFile: /run/vaultyard/identity}}}}, \
         store: {{kubernetesSecret: {{}}}}}}",
        recipient.trim()
    ));
    let secret = format!("{}-key-files", cluster.name());
    let note = format!("no server can start until the Secret {secret} in the namespace");
    let checked = cluster.check(&[]);
    assert!(checked.code == Some(0) && checked.stdout.contains(&note), "{checked:#?}");

    let waiting = cluster.up_within("25s", &[]);
    assert_eq!(waiting.code, Some(4), "{waiting:#?}");
    assert!(waiting.stderr.contains(&note), "{waiting:#?}");
    let waits = format!("is waiting for the Secret {secret}");
    assert!(waiting.stderr.contains(&waits), "{waiting:#?}");

    hand_in(&cluster, &secret, &[&identity]);
    let up = cluster.up(&[]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    assert!(!up.stderr.contains("stored with data") && !up.stderr.contains(&note), "{up:#?}");
    keeps(&cluster, "\"age/");
    comes_to_another_identity(&cluster, recipient.trim());
}

/// Rewraps the same shares, so that the old identity is not needed afterwards.
#[track_caller]
fn comes_to_another_identity(cluster: &Kube, former: &str) {
    let folder = tempfile::tempdir().unwrap();
    let next = folder.path().join("next");
    let _ = Said::from_command(Command::new("age-keygen").arg("-o").arg(&next)).done();
    let recipient = Said::from_command(Command::new("age-keygen").arg("-y").arg(&next)).done();
    let text = std::fs::read_to_string(&next).unwrap();
    let patch = json!({"stringData": {"next": text}}).to_string();
    let secret = format!("{}-key-files", cluster.name());
    let _ = cluster.kubectl(&["patch", "secret", &secret, "--patch", &patch]);
    let age = |recipient: &str, file: &str| {
        format!("{{age: {{recipients: [{recipient}], identityFile: /run/vaultyard/{file}}}}}")
    };
    let declare = |former: &str| {
        let encryption = age(recipient.trim(), "next");
        let keys =
            format!("{{encryption: {encryption}{former}, store: {{kubernetesSecret: {{}}}}}}");
        cluster.declare(&format!("{SINGLE}  keys:\n    {keys}\n"));
        let applied = cluster.apply(&["--yes"]);
        assert_eq!(applied.code, Some(0), "{applied:#?}\n{}", cluster.all_there_is());
    };
    declare(&format!(", formerEncryption: {}", age(former, "identity")));
    let said = cluster.vaultyard(&["keys", "rewrap"]).done();
    assert!(said.contains("encrypted by age"), "{said}");
    declare("");
    comes_back(cluster);
}

/// Uses a hardware security module, which requires an image that contains its PKCS#11 module.
pub(crate) fn a_key_of_a_module_that_an_image_of_ones_own_brings() {
    let _machines = Machines::shared();
    let cluster = declared(
        "{encryption: {pkcs11: {module: /usr/lib/module.so, tokenLabel: vault, \
         keyLabel: unseal, pinFile: /run/vaultyard/pin}}}",
    );
    let folder = tempfile::tempdir().unwrap();
    let pin = folder.path().join("pin");
    std::fs::write(&pin, "5678\n").unwrap();
    hand_in(&cluster, &format!("{}-key-files", cluster.name()), &[&pin]);
    let up = cluster.up(&["--image", &image("module")]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    keeps(&cluster, "\"pkcs11/vault/unseal/01\"");
}

pub(crate) fn the_transit_engine_of_another_cluster_by_a_token() {
    let other = OtherCluster::start();
    let cluster = declared(&format!(
        "{{encryption: {{transit: {{address: '{}', key: unseal, caCert: /run/other/ca.pem, \
         auth: {{tokenFile: /run/other/token}}}}}}}}",
        other.address()
    ));
    let secret = format!("{}-key-files", cluster.name());
    hand_in(&cluster, &secret, &[&other.authority(), &other.token()]);
    let up = cluster.up(&[]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    keeps(&cluster, "\"transit/transit/unseal/v1\"");
}

/// The keys are decrypted by logging in as the servers' ServiceAccount, and the server's own seal uses a token.
pub(crate) fn the_transit_engine_of_another_cluster_opens_the_keys_and_the_server() {
    let _machines = Machines::shared();
    let other = OtherCluster::start();
    let cluster = declared(&format!(
        "{{encryption: {{transit: {{address: '{}', key: unseal, caCert: /run/other/ca.pem, \
         auth: {{kubernetes: {{role: unseal}}}}}}}}}}\n  \
         seal: {{transit: {{address: '{}', keyName: unseal, tokenFile: /run/other/token, \
         tlsCaCert: /run/other/ca.pem}}}}",
        other.address(),
        other.address()
    ));
    other.admit(&cluster);
    let files = [other.authority(), other.token()];
    hand_in(&cluster, &format!("{}-key-files", cluster.name()), &[&files[0], &files[1]]);
    let up = cluster.up(&[]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    keeps(&cluster, "\"transit/transit/unseal/v1\"");
}
