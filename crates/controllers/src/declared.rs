//! Reads a cluster's document from its `VaultCluster`.

use std::pin::Pin;

use futures_util::stream::{Stream, StreamExt};
use jiff::Timestamp;
use serde_json::{Value, json};
use tracing::warn;
use vaultyard_api as api;
use vaultyard_api::object::annotation::{FORMER, WITHOUT_SNAPSHOT};
use vaultyard_api::object::{Annotations, VaultCluster};
use vaultyard_delivery::protection::Protection;
use vaultyard_manifest::{API_VERSION, KIND, Target};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::change::{self, Violation};
use vaultyard_plan::holds::Holds;
use vaultyard_render::kubernetes::pod::DOCUMENT_FILE;
use vaultyard_render::kubernetes::{Names, Object};
use vaultyard_runtime::document::{self, Document};
use vaultyard_runtime::failure::{Advice, Failure, failed};
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::CONFIG_MAP;
use vaultyard_target_kubernetes::{Api, ApiError, Reference};

use super::protection::{self, Allowed};
use super::{holds, rollback, version_change, volumes};
use crate::error::ControllerError;

pub use vaultyard_api::object::annotation::{AUTHORITY, DNS_APPROVED, LEAVES, RESUMED, STOPPED};

/// The field manager for objects that the user applies.
pub const MANAGER: &str = "vaultyard";

/// Returns the status of a `VaultCluster`, or `None` if none has been written.
pub fn status(object: &Value) -> Option<api::Status> {
    VaultCluster::new(object).summary()
}

/// Saves the current document before `next` replaces it.
pub async fn keep_former(
    object: &ClusterObject,
    existing: &Value,
    names: &Names,
    next: &Document,
) -> Result<(), Failure> {
    // A document that this version cannot parse could not be reapplied either.
    let Ok(now) = read(existing, names) else { return Ok(()) };
    if now.cluster == next.cluster {
        return Ok(());
    }
    let written = object.annotate(MANAGER, FORMER, Some(&now.text)).await;
    written.map(drop).map_err(failed)
}

/// Returns the previous document, if there is one that this version can parse.
pub fn former(object: &Value) -> Option<Document> {
    let text = VaultCluster::new(object).annotations.former?;
    document::parse("the previous document", text.to_owned(), Target::Kubernetes).ok()
}

/// Records whether to take a snapshot before the change to this version.
pub async fn want_snapshot(
    object: &ClusterObject,
    existing: &Value,
    version: &Version,
    snapshot: bool,
) -> Result<(), Failure> {
    let said = VaultCluster::new(existing).annotations.without_snapshot.is_some();
    if snapshot && !said {
        return Ok(());
    }
    let without = (!snapshot).then(|| format!("{version} {}", SystemClock.now()));
    let written = object.annotate(MANAGER, WITHOUT_SNAPSHOT, without.as_deref()).await;
    written.map(drop).map_err(failed)
}

/// Returns whether to take a snapshot before the change to this version. A request to skip it expires once another
/// version change has started.
pub(crate) fn wants_snapshot(object: &Value, version: &Version) -> bool {
    let said = || {
        let (annotated, at) =
            VaultCluster::new(object).annotations.without_snapshot?.split_once(' ')?;
        let at: Timestamp = at.parse().ok()?;
        let is_open = version_change::read(object).is_none_or(|change| {
            change.taken < at || change.towards == *version && change.snapshot.is_none()
        });
        (annotated == version.to_string() && is_open).then_some(())
    };
    said().is_none()
}

/// Returns whether the user has stopped the cluster.
pub fn is_stopped(object: &Value) -> bool {
    VaultCluster::new(object).annotations.stopped
}

/// Parses the document in a `VaultCluster`.
pub fn read(object: &Value, names: &Names) -> Result<Document, Failure> {
    let title =
        format!("the VaultCluster {} in the namespace {}", names.cluster(), names.namespace());
    document::parse(&title, text(object), Target::Kubernetes)
}

/// Returns the document as the ConfigMap stores it. Keys are sorted and fields added by Kubernetes are omitted, so the
/// user's file and the API server's object give the same text.
pub fn text(object: &Value) -> String {
    let VaultCluster { name, namespace, spec, .. } = VaultCluster::new(object);
    let mut document = json!({
        "apiVersion": API_VERSION,
        "kind": KIND,
        "metadata": {"name": name, "namespace": namespace},
        "spec": spec,
    });
    document.sort_all_objects();
    format!("{document:#}\n")
}

/// Returns the text of the `VaultCluster` among these objects, as the cluster controller would write it.
pub fn text_of(installation: &[Object]) -> String {
    let declared = installation.iter().find(|object| object.kind == KIND);
    declared.map(|object| text(&object.body)).unwrap_or_default()
}

/// Returns the document that the cluster controller last accepted, from its ConfigMap. A document that this version
/// cannot parse counts as none.
pub async fn followed(api: &Api, names: &Names) -> Result<Option<Document>, ApiError> {
    let object = Reference::within(CONFIG_MAP, names.namespace(), &names.document());
    let Some(map) = api.get(&object).await? else { return Ok(None) };
    let Some(text) = map["data"][DOCUMENT_FILE].as_str() else { return Ok(None) };
    let read = document::parse(&object.to_string(), text.to_owned(), Target::Kubernetes);
    Ok(read.inspect_err(|failure| warn!("{}", failure.message())).ok())
}

/// The desired state: the declared document, or the previous one if that is rejected or deleted.
#[derive(Default)]
pub(crate) struct Followed {
    /// The accepted document, if any.
    pub(crate) document: Option<Document>,
    /// Why the declared document was rejected.
    pub(crate) refused: Option<String>,
    /// The approvals that a new document requires.
    pub(crate) protection: Option<Protection>,
    /// The rollback for which new pods discard their data.
    pub(crate) rollback: Option<Restore>,
    /// The seal and the pause.
    pub(crate) holds: Holds,
    /// Whether the declared document is valid, but is not accepted until the pause is over.
    pub(crate) deferred: bool,
}

impl Followed {
    /// Updates the desired state from the `VaultCluster`.
    pub(crate) async fn look(
        &mut self,
        api: &Api,
        names: &Names,
        declared: Option<&Value>,
    ) -> Result<(), Failure> {
        if self.document.is_none() {
            // A previous controller may have accepted an earlier document.
            self.protection = protection::kept(api, names).await?;
            self.holds.seal = holds::stored_seal(api, names).await?;
            self.document = followed(api, names).await.map_err(failed)?;
        }
        let object = declared.unwrap_or(&Value::Null);
        let allowed = Allowed::new(self.protection.take(), object, SystemClock.now());
        self.holds = holds::in_effect(self.holds.seal.take(), object, allowed.by_hand().is_ok());
        // A stopped cluster accepts its document, because a rollback with a restore changes it then.
        let defers = self.holds.pause_at(SystemClock.now()).is_some() && !is_stopped(object);
        self.deferred = false;
        self.refused = match declared.map(|object| read(object, names)) {
            None => None,
            Some(Err(failure)) => Some(failure.message().to_owned()),
            Some(Ok(document)) => {
                let before = self.document.as_ref();
                let mut approved =
                    allowed.document(before.map(|it| &it.cluster), &document.cluster);
                if rollback::requested(object, &document.cluster).is_some() {
                    approved = approved.and(allowed.by_hand());
                }
                let refused = match approved {
                    Ok(()) => cannot_follow(api, before, &document, declared).await,
                    Err(failure) => Some(failure.message().to_owned()),
                };
                let is_new = before.is_some_and(|before| before.cluster != document.cluster);
                self.deferred = defers && is_new && refused.is_none();
                if refused.is_none() && !self.deferred {
                    self.document = Some(document);
                }
                refused
            }
        };
        let followed = self.document.as_ref().filter(|_| self.refused.is_none());
        self.rollback = followed.and_then(|it| rollback::requested(object, &it.cluster));
        self.protection = allowed.protection;
        Ok(())
    }
}

/// Returns why the cluster cannot change from the accepted document to this one.
async fn cannot_follow(
    api: &Api,
    followed: Option<&Document>,
    document: &Document,
    object: Option<&Value>,
) -> Option<String> {
    let accepted = &followed?.cluster;
    let granted = volumes::as_granted(api, accepted, &document.cluster).await;
    let faults = unfollowed(granted.as_ref().unwrap_or(accepted), &document.cluster, object);
    let faults: Vec<_> = faults.iter().map(ToString::to_string).collect();
    (!faults.is_empty()).then(|| faults.join("; "))
}

/// Returns the changes from `old` to `new` that the cluster cannot make. `object` is its `VaultCluster`.
pub fn unfollowed(old: &Cluster, new: &Cluster, object: Option<&Value>) -> Vec<Violation> {
    let mut faults = change::refuse(old, new);
    // Check the upgrade path against the running versions instead of the old document.
    faults.retain(|fault| !fault.is_refused_upgrade());
    let wanted = &new.servers.version;
    let restores =
        object.is_some_and(|it| is_stopped(it) && rollback::requested(it, new).is_some());
    if old.servers.version != *wanted && !restores {
        let running = object.and_then(version_change::running);
        let running = running.unwrap_or_else(|| [old.servers.version.clone()].into());
        let change = object.and_then(version_change::read);
        let rollback_path = change.filter(|change| change.leads_back_to(wanted));
        let rollback_path = rollback_path.map(|change| change.towards);
        let others = running.iter().filter(|version| Some(*version) != rollback_path.as_ref());
        faults.extend(others.filter_map(|version| change::upgrade_path(old, new, version)));
        let at_rest = object.is_some_and(is_stopped);
        faults.extend(change::at_rest(old, new).filter(|_| at_rest));
    }
    faults.extend(change::shrunk(old, new));
    faults.extend(change::reclassed(old, new));
    faults
}

/// A stream of `VaultCluster` changes.
pub(crate) type Changes = Pin<Box<dyn Stream<Item = Result<Option<Value>, ApiError>> + Send>>;

/// Waits until the `VaultCluster` differs from `before` in its spec, its request annotations or its server count.
/// Other status changes are frequent and do not restart the reconcile loop.
pub async fn next(changes: &mut Changes, before: Option<&Value>) -> Result<Option<Value>, Failure> {
    loop {
        let ended = || ControllerError::TaskEnded("the VaultCluster watch").failed();
        let now = changes.next().await.ok_or_else(ended)?.map_err(failed)?;
        if before.zip(now.as_ref()).is_none_or(|(before, now)| inputs(before) != inputs(now)) {
            return Ok(now);
        }
    }
}

/// Returns the parts of a `VaultCluster` whose change restarts the reconcile loop.
fn inputs(object: &Value) -> impl PartialEq {
    let cluster = VaultCluster::new(object);
    let requests = Annotations { former: None, operation: None, ..cluster.annotations };
    let status = cluster.status();
    let servers = (status.standing.into_option(), status.coming.into_option());
    (cluster.uid, cluster.generation, requests, servers)
}

#[cfg(test)]
mod tests {
    use vaultyard_api::object::annotation::ROLLBACK;
    use vaultyard_model::port::rollout::VersionChange;

    use super::*;

    #[test]
    fn a_document_serialises_identically_regardless_of_key_order() {
        let written = json!({
            "kind": KIND, "apiVersion": API_VERSION, "metadata": {"name": "vault", "namespace": "vault"},
            "spec": {"servers": {"replicas": 5, "image": "i"}, "ingress": {"dns": [{"b": 1, "a": 2}]}},
        });
        let kept = json!({
            "apiVersion": API_VERSION, "kind": KIND,
            "metadata": {"namespace": "vault", "name": "vault", "uid": "7", "generation": 2},
            "spec": {"ingress": {"dns": [{"a": 2, "b": 1}]}, "servers": {"image": "i", "replicas": 5}},
            "status": {"phase": "Ready"},
        });
        assert_eq!(text(&written), text(&kept));
    }

    #[test]
    fn skipping_the_snapshot_applies_only_to_the_annotated_change() {
        let version = |text: &str| Version::new(text).unwrap();
        let mut object = json!({"metadata": {"annotations": {
            WITHOUT_SNAPSHOT: "2.7.2 2026-11-30T12:00:00Z",
        }}});
        assert!(!wants_snapshot(&object, &version("2.7.2")));
        assert!(wants_snapshot(&object, &version("2.7.1")));
        let mut last = |towards: &str, taken: &str, snapshot: Option<&str>| {
            let change = VersionChange {
                from: [version("2.6.2")].into(),
                towards: version(towards),
                snapshot: snapshot.map(str::to_owned),
                taken: taken.parse().unwrap(),
                led: false,
            };
            object["status"] = json!({"versionChange": version_change::write(&change)});
            wants_snapshot(&object, &version("2.7.2"))
        };
        assert!(!last("2.7.1", "2026-11-30T11:00:00Z", Some("s")), "before it was said");
        assert!(!last("2.7.2", "2026-11-30T12:01:00Z", None), "this one");
        assert!(last("2.7.1", "2026-11-30T13:00:00Z", Some("s")), "another one since");
        assert!(wants_snapshot(&json!({}), &version("2.7.2")));
    }

    #[test]
    fn the_running_versions_determine_the_allowed_target_version() {
        let cluster = |version: &str| {
            let text = format!(
                "{{apiVersion: {API_VERSION}, kind: {KIND}, metadata: {{name: vault}}, \
                 spec: {{servers: {{version: {version}}}}}}}"
            );
            let parsed = document::parse("a test", text, Target::Kubernetes);
            parsed.unwrap_or_else(|failure| panic!("{}", failure.message())).cluster
        };
        let (old, new) = (cluster("2.6.2"), cluster("2.7.2"));
        let refused = |from, to, object: &Value| {
            let faults = unfollowed(from, to, Some(object));
            faults.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
        };
        let run = |versions: &[Option<&str>]| {
            let servers: Vec<_> = versions.iter().map(|it| json!({"version": it})).collect();
            json!({"status": {"servers": servers}})
        };
        assert_eq!(refused(&old, &new, &run(&[Some("2.6.2"); 3])), "");
        // The version was declared but never reached a server.
        assert_eq!(refused(&new, &old, &run(&[Some("2.6.2"); 3])), "");
        let unknown = refused(&new, &old, &run(&[Some("2.6.2"), None]));
        assert!(unknown.contains("2.6 cannot read data"), "{unknown}");
        let mut half = run(&[Some("2.6.2"), Some("2.7.2")]);
        assert!(refused(&new, &old, &half).contains("2.6 cannot read data"));
        half["status"]["versionChange"] = json!({"from": ["2.6.2"], "towards": "2.7.2", "led": false,
            "snapshot": "20261129T225620Z", "taken": "2026-11-29T22:56:20Z"});
        assert_eq!(refused(&new, &old, &half), "");
        half["status"]["versionChange"]["led"] = json!(true);
        assert!(refused(&new, &old, &half).contains("2.6 cannot read data"));

        let snapshot = "20261129T225620Z";
        for (annotations, restores) in [
            (json!({ROLLBACK: snapshot, STOPPED: "true"}), true),
            (json!({ROLLBACK: snapshot}), false),
            (json!({ROLLBACK: "of an earlier upgrade", STOPPED: "true"}), false),
        ] {
            half["metadata"] = json!({"annotations": annotations});
            assert_eq!(refused(&new, &old, &half).is_empty(), restores, "{half}");
        }

        let mut stopped = run(&[Some("2.6.2")]);
        stopped["metadata"] = json!({"annotations": {STOPPED: "true"}});
        assert!(refused(&old, &new, &stopped).contains("are stopped"));
        assert_eq!(refused(&old, &old, &stopped), "");
    }
}
