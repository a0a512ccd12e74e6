//! Prepares the document, data and load of the copy on which a release is rehearsed, on any target.

use std::fs::File;
use std::io::{BufReader, Write};
use std::path::Path;

use serde_json::{Map, Value};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use vaultyard_durable::growing;
use vaultyard_manifest::Target;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Seal;
use vaultyard_snapshots::archive::isolate;
use vaultyard_vault::Authorised;
use vaultyard_vault::audit_log::{Read, last_reads};
use vaultyard_vault::verification::replay::{Replayed, with_tokens};

use crate::document::{self, Document};
use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, cannot, failed};
use crate::isolation::{engines_to_keep, without_http};
use crate::progress::Progress;

/// The sections removed from a copy, which would otherwise impersonate the original or change its resources. The
/// listed fields of each are kept.
const OUTSIDE: [(&str, &[&str]); 14] = [
    ("/spec/audit", &["file"]),
    ("/spec/certificates/backup", &[]),
    ("/spec/certificates/public", &["privateCa"]),
    ("/spec/certificates/servers", &["privateCa"]),
    ("/spec/dns", &["zone", "host"]),
    ("/spec/images/watch", &[]),
    ("/spec/ingress", &["proxy"]),
    ("/spec/keys/store", &[]),
    ("/spec/kubernetes/egress", &[]),
    ("/spec/monitoring", &[]),
    ("/spec/servers/extraContainers", &[]),
    ("/spec/servers/extraVolumeMounts", &[]),
    ("/spec/servers/extraVolumes", &[]),
    ("/spec/snapshots", &[]),
];

/// Returns the document of a copy in this namespace. It uses the original's key encryption, and its servers can reach
/// the declared `seal`.
#[must_use]
pub fn declared(mut document: Value, namespace: &str, seal: Option<&Seal>) -> Value {
    for (path, kept) in OUTSIDE {
        let (parent, field) = path.rsplit_once('/').unwrap_or_default();
        let Some(Value::Object(parent)) = document.pointer_mut(parent) else { continue };
        let Some(Value::Object(part)) = parent.remove(field) else { continue };
        let left: Map<_, _> =
            part.into_iter().filter(|(name, _)| kept.contains(&&**name)).collect();
        if !left.is_empty() {
            parent.insert(field.to_owned(), left.into());
        }
    }
    document["metadata"]["namespace"] = namespace.into();
    document["spec"]["kubernetes"]["commonLabels"][Cluster::REHEARSAL] = "true".into();
    for (name, value) in without_http(namespace, seal) {
        document["spec"]["servers"]["environment"][name] = value.into();
    }
    document
}

/// Returns the document of a copy of `original`.
///
/// # Errors
/// Fails if the cluster cannot be copied.
pub fn copy_of(original: &Document, namespace: &str, target: Target) -> Result<Document, Failure> {
    crate::snapshots::refuse_a_bucket(&original.cluster)?;
    let name = "the copy's document";
    let read = vaultyard_manifest::overlaid((name, original.text.as_bytes()), None, target);
    let read = read.map_err(|findings| RuntimeError::Document(findings).bad_input())?;
    let copy = declared(read.document, namespace, original.cluster.asked_seal());
    document::parse(name, format!("{copy:#}"), target)
}

/// Takes a snapshot into an unnamed file, without data that reaches external systems. Revokes the administrator's
/// token.
///
/// # Errors
/// Fails if the leader does not return a snapshot.
pub async fn data(leader: Authorised<'_>, progress: &Progress) -> Result<File, Failure> {
    progress.waiting("taking a snapshot from the leader");
    let (to, mut pieces) = mpsc::channel::<bytes::Bytes>(16);
    let written = spawn_blocking(move || {
        let mut file = tempfile::tempfile()?;
        while let Some(piece) = pieces.blocking_recv() {
            file.write_all(&piece)?;
        }
        Ok::<_, std::io::Error>(file)
    });
    let (sent, mounts) = (leader.snapshot(to).await, leader.every_mount().await);
    leader.revoke_self().await.ok();
    let archive = written.await.map_err(failed)?.map_err(cannot("write", "a temporary file"))?;
    sent.map_err(failed)?;
    let (kept, notes) = engines_to_keep(mounts.map_err(failed)?);
    notes.iter().for_each(|note| progress.done(note));
    let isolated = spawn_blocking(move || isolate(archive, &kept)).await.map_err(failed)?;
    isolated.map_err(cannot("copy", "the snapshot"))
}

/// Returns the latest client reads in this audit file.
///
/// # Errors
/// Fails if the file cannot be read.
pub fn reads(audit: &Path) -> Result<Vec<Read>, Failure> {
    growing::recent(audit).map(BufReader::new).and_then(last_reads).map_err(cannot("read", audit))
}

/// Returns these reads with tokens for the copy. Revokes the administrator's token.
///
/// # Errors
/// Fails if the copy does not respond.
pub async fn load(copy: Authorised<'_>, reads: Vec<Read>) -> Result<Vec<Replayed>, Failure> {
    copy.revoke_after(with_tokens(copy, reads)).await.map_err(failed)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_copy_does_not_act_as_the_original_or_write_to_its_buckets() {
        let document = json!({"metadata": {"name": "vault"}, "spec": {
            "audit": {"file": {"retain": 1}, "stdout": {}, "socket": {}, "syslog": {}, "http": {}},
            "keys": {"store": {"s3": {}}, "encryption": {"awsKms": {}}},
            "dns": {"zone": "example.com", "provider": {"rfc2136": {}}},
            "ingress": {"className": "gce"},
            "kubernetes": {"egress": [{}]},
            "servers": {"environment": {"HTTPS_PROXY": "http://proxy.example.com"}, "extraContainers": [{}]},
            "snapshots": {"store": {"s3": {}}},
        }});
        let left = json!({"metadata": {"name": "vault", "namespace": "copy"}, "spec": {
            "audit": {"file": {"retain": 1}},
            "keys": {"encryption": {"awsKms": {}}},
            "dns": {"zone": "example.com"},
            "kubernetes": {"commonLabels": {"vaultyard.dev/rehearsal": "true"}},
            "servers": {"environment": Value::from_iter(without_http("copy", None))},
        }});
        assert_eq!(declared(document, "copy", None), left);
    }

    #[test]
    fn the_servers_of_a_copy_reach_their_seal_without_the_proxy() {
        let spec = json!({"servers": {"version": "2.6.2"}, "seal": {"azurekeyvault": {"tenantId": "t", "vaultName": "Corp", "keyName": "k"}}});
        let text = json!({"apiVersion": "vaultyard.dev/v1alpha1", "kind": "VaultCluster", "metadata": {"name": "vault"}, "spec": spec});
        let original = document::parse("the original", text.to_string(), Target::Local).unwrap();
        let copy = copy_of(&original, "copy", Target::Local).unwrap().cluster;
        assert_eq!(copy.seal, original.cluster.seal);
        let direct = &copy.servers.environment["NO_PROXY"];
        assert!(
            direct.ends_with(
                ",corp.vault.azure.net:443,login.microsoftonline.com:443,169.254.169.254:80"
            ),
            "{direct}"
        );
    }
}
