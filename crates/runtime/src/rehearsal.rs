//! The document, the data and the load of a copy on which a release is rehearsed; the same on every target.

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
use vaultyard_model::mount::{Purpose, keeps_to_itself};
use vaultyard_snapshots::archive::isolate;
use vaultyard_vault::Authorised;
use vaultyard_vault::audit_log::{Read, last_reads};
use vaultyard_vault::verification::replay::with_tokens;

use crate::document::{self, Document};
use crate::error::RuntimeError;
use crate::failure::{Failure, bad_input, cannot, failed};
use crate::progress::Progress;

/// What a copy must not have: it would speak for the original, or change what that uses. Of each part the named fields stay.
const OUTSIDE: [(&str, &[&str]); 9] = [
    ("/spec/certificates/public", &["privateCa"]),
    ("/spec/certificates/servers", &["privateCa"]),
    ("/spec/dns", &["zone", "host"]),
    ("/spec/images/watch", &[]),
    ("/spec/ingress", &["proxy"]),
    ("/spec/keys/store", &[]),
    ("/spec/kubernetes/egress", &[]),
    ("/spec/monitoring", &[]),
    ("/spec/snapshots", &[]),
];

/// The document of a copy in this namespace. Its keys stay encrypted by what encrypts those of the original, and its
/// servers reach the `seal` that the document declares.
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

/// Not every network enforces a NetworkPolicy, and the unsealer in the same pod may need a cloud's KMS. So servers and their plugins also
/// get a proxy that is not there, for all but each other, Kubernetes and their seal. Go prefers these names to those in lower case
/// (`httpproxy.FromEnvironment`), and kubelet fills in `$(...)`.
fn without_http(namespace: &str, seal: Option<&Seal>) -> [(&'static str, String); 3] {
    const NOWHERE: &str = "http://127.0.0.1:0";
    const KUBERNETES: &str = "$(KUBERNETES_SERVICE_HOST),kubernetes.default,kubernetes.default.svc,kubernetes.default.svc.cluster.local";
    let mut direct = vec![format!(".{namespace}.svc"), KUBERNETES.to_owned()];
    direct.extend(seal.into_iter().flat_map(Seal::services).map(|it| it.to_string()));
    [
        ("HTTP_PROXY", NOWHERE.to_owned()),
        ("HTTPS_PROXY", NOWHERE.to_owned()),
        ("NO_PROXY", direct.join(",")),
    ]
}

/// The same of what a cluster follows now.
///
/// # Errors
/// Such a cluster cannot be copied.
pub fn copy_of(original: &Document, namespace: &str, target: Target) -> Result<Document, Failure> {
    crate::snapshots::refuse_a_bucket(&original.cluster)?;
    let name = "the document of the copy";
    let read = vaultyard_manifest::overlaid((name, original.text.as_bytes()), None, target);
    let read = read.map_err(|findings| bad_input(RuntimeError::Document(findings)))?;
    let copy = declared(read.document, namespace, original.cluster.asked_seal());
    document::parse(name, format!("{copy:#}"), target)
}

/// A snapshot of now that reaches nothing elsewhere, in a file without a name. The administrator's login ends with it.
///
/// # Errors
/// The leader gives none.
pub async fn data(leader: Authorised<'_>, progress: &Progress) -> Result<File, Failure> {
    progress.waiting("the leader gives a snapshot");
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
    let engines = mounts.map_err(failed)?.into_iter().filter(|it| it.purpose == Purpose::Secrets);
    let (kept, emptied): (Vec<_>, Vec<_>) = engines.partition(|it| keeps_to_itself(&it.kind));
    for mount in emptied {
        progress.done(format!("{mount} is empty in the copy, which must revoke nothing elsewhere"));
    }
    let kept = kept.into_iter().map(|it| it.uuid).collect();
    let isolated = spawn_blocking(move || isolate(archive, &kept)).await.map_err(failed)?;
    isolated.map_err(cannot("copy", "the snapshot"))
}

/// The last reads of clients in this audit file.
///
/// # Errors
/// It cannot be read.
pub fn reads(audit: &Path) -> Result<Vec<Read>, Failure> {
    growing::recent(audit).map(BufReader::new).and_then(last_reads).map_err(cannot("read", audit))
}

/// These reads with tokens of the copy, as the JSON that the pipeline replays. The administrator's login ends with it.
///
/// # Errors
/// The copy does not answer.
pub async fn load(copy: Authorised<'_>, reads: Vec<Read>) -> Result<String, Failure> {
    serde_json::to_string(&copy.revoke_after(with_tokens(copy, reads)).await.map_err(failed)?)
        .map_err(failed)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_copy_does_not_speak_for_the_original_nor_write_into_its_buckets() {
        let document = json!({"metadata": {"name": "vault"}, "spec": {
            "keys": {"store": {"s3": {}}, "encryption": {"awsKms": {}}},
            "dns": {"zone": "example.com", "provider": {"rfc2136": {}}},
            "ingress": {"className": "gce"},
            "kubernetes": {"egress": [{}]},
            "servers": {"environment": {"HTTPS_PROXY": "http://proxy.example.com"}},
            "snapshots": {"store": {"s3": {}}},
        }});
        let left = json!({"metadata": {"name": "vault", "namespace": "copy"}, "spec": {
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
