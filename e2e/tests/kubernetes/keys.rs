//! Key store objects are deleted, changed and rolled back. A server that cannot be unsealed reports why and keeps its
//! data, and is unsealed once the right object is restored.

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::{Server, Status};
use vaultyard_render::kubernetes::deletion_policy::MAY_BE_DELETED;

/// The data key in a key store Secret.
const OBJECT: &str = "object";
/// The reasons for missing keys. The volume of the first initialised server records that keys existed.
const GONE: [&str; 2] = ["the store holds no keys", "are missing from the key store"];

/// Returns the current key store objects and the encryption key stored with them.
#[track_caller]
pub(crate) fn objects(cluster: &Kube) -> [Value; 3] {
    ["intent-0001", "keys-0001", "key-encryption"].map(|ending| {
        let name = format!("{}-{ending}", cluster.name());
        let object = cluster.object(&["secret", &name]).expect("the store holds it");
        json!({
            "apiVersion": "v1", "kind": "Secret", "type": object["type"],
            "immutable": object["immutable"], "data": object["data"],
            "metadata": {"name": object["metadata"]["name"], "labels": object["metadata"]["labels"]},
        })
    })
}

/// Applies `harm` to the key store and restarts a standby. Asserts that it stays sealed, with its data, for one of
/// `reasons` until the objects are restored.
#[track_caller]
fn stays_sealed(cluster: &Kube, harm: impl FnOnce(&Kube, &[Value; 3]), reasons: &[&str]) {
    let writing = cluster.start_writing();
    writing.wait_for(30);
    let objects = objects(cluster);
    harm(cluster, &objects);
    let standby = cluster.standby();
    cluster.delete_pods(&[&standby]);
    let standby_in = |status: &Status| -> Server {
        status.servers.iter().find(|it| it.name == standby).unwrap().clone()
    };
    let told = cluster.wait_for("reporting why it stays sealed", |status| {
        let why = standby_in(status).why.join(" ");
        standby_in(status).sealed == Some(true) && reasons.iter().any(|reason| why.contains(reason))
    });
    assert_eq!(standby_in(&told).initialized, Some(true), "its data was not touched");
    writing.wait_for(30);
    for object in &objects {
        put(cluster, object);
    }
    let _ = cluster.wait_until_ready();
    let journal = writing.stop();
    assert_eq!(cluster.faults_of(&journal), [], "{:#?}", journal.failed().collect::<Vec<_>>());
}

/// Creates the object, replacing any existing one.
#[track_caller]
pub(crate) fn put(cluster: &Kube, object: &Value) {
    delete(cluster, object);
    let file = cluster.write("object.json", &object.to_string());
    let _ = cluster.kubectl(&["create", "-f", &file]);
}

#[track_caller]
pub(crate) fn delete(cluster: &Kube, object: &Value) {
    let name = object["metadata"]["name"].as_str().unwrap();
    let meant = format!("{MAY_BE_DELETED}=true");
    let _ = cluster.try_kubectl(&["annotate", "secret", name, &meant]);
    let _ = cluster.kubectl(&["delete", "secret", name, "--ignore-not-found"]);
}

pub(crate) fn deleted_keys_are_reported_and_nothing_is_wiped(cluster: &Kube) {
    stays_sealed(cluster, keys_are_deleted, &GONE);
}

/// Runs the scenarios in sequence. The last one replaces the cluster.
pub(crate) fn lost_changed_and_rolled_back_objects_are_reported_and_nothing_is_wiped(
    cluster: &Kube,
) {
    let all = |cluster: &Kube, objects: &[Value; 3]| {
        objects[..2].iter().for_each(|object| delete(cluster, object));
    };
    stays_sealed(cluster, all, &GONE);
    stays_sealed(cluster, keys_are_tampered_with, &["keys-0001"]);
    the_store_is_rolled_back_to_an_older_cluster(cluster);
}

fn keys_are_deleted(cluster: &Kube, objects: &[Value; 3]) {
    delete(cluster, &objects[1]);
    // No server needs the keys yet. An unsealer checks them at startup and every few minutes.
    cluster.kill_pod(cluster.name(), &cluster.leader(), "unsealer");
    let noticed = |status: &Status| status.holds("KeysKept") == Some(false);
    let status = cluster.wait_for("noticed", noticed);
    let all = status.servers.iter().all(|server| server.sealed == Some(false));
    assert!(all && status.phase == "Degraded", "{status:#?}");
    let kept = status.conditions.iter().find(|it| it.kind == "KeysKept").unwrap();
    assert!(kept.message.contains("restart nothing"), "{}", kept.message);
}

fn keys_are_tampered_with(cluster: &Kube, objects: &[Value; 3]) {
    let mut tampered = objects[1].clone();
    let text = tampered["data"][OBJECT].as_str().unwrap();
    // Change a byte in the ciphertext.
    let (head, tail) = text.split_at(text.len() / 2);
    let other = if tail.starts_with('A') { 'B' } else { 'A' };
    tampered["data"][OBJECT] = format!("{head}{other}{}", &tail[1..]).into();
    put(cluster, &tampered);
}

/// Restores the key store of an earlier cluster with the same name.
#[track_caller]
fn the_store_is_rolled_back_to_an_older_cluster(cluster: &Kube) {
    let older = objects(cluster);
    let words = ["destroy", "--yes", cluster.name(), "--volumes", "--keys"];
    let _ = cluster.vaultyard(&words).done();
    let said = cluster.up(&[]);
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    stays_sealed(
        cluster,
        |cluster, _| older.iter().for_each(|object| put(cluster, object)),
        &["the server refuses the stored keys"],
    );
}
