//! Selects the API server and the cluster that a location refers to.

use std::path::PathBuf;

use jiff::Timestamp;
use serde_json::Value;
use vaultyard_api as api;
use vaultyard_controllers::declared::{self, status};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::ConditionType;
use vaultyard_model::{ClusterName, Namespace};
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::{LEASE, NAMESPACE, VAULT_CLUSTER};
use vaultyard_target_kubernetes::lease::{self, Pulse};
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use super::{install, waiting};
use crate::KubernetesLocation;

/// Creates the API client for a location, without sending a request.
pub(crate) async fn api(location: &KubernetesLocation) -> Result<Api, Failure> {
    let paths = paths(location);
    // Like kubectl, fall back to the in-cluster configuration, for example on a CI runner.
    let named = location.kubeconfig.is_some() || location.context.is_some();
    let in_pod = system::variable("KUBERNETES_SERVICE_HOST").is_some();
    if in_pod && !named && !paths.iter().any(|path| path.exists()) {
        return Api::in_cluster().map_err(bad_input);
    }
    let api = Api::from_kubeconfig(&paths, location.context.as_deref()).await;
    api.map_err(bad_input)
}

/// Classifies an error of the first request, which may indicate a bad kubeconfig.
pub(crate) fn refused(error: ApiError) -> Failure {
    match error.reason {
        Reason::Credentials { .. } | Reason::Strange { .. } => bad_input(error),
        _ => failed(error),
    }
}

/// The oldest minor version of Kubernetes with every kind that `up` writes. ValidatingAdmissionPolicy became `v1` in it
/// (<https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/>).
const OLDEST: u32 = 30;

/// Returns the version of the API server, or an error if it is too old.
pub async fn version(api: &Api) -> Result<String, Failure> {
    let version = api.version().await.map_err(refused)?;
    if is_too_old(&version) {
        let what = format!("Kubernetes {version} at {} is too old", api.address());
        return Err(Failure::text(Kind::BadInput, what)
            .hint(format!("Vaultyard needs Kubernetes 1.{OLDEST} or later; upgrade it, or select another one with --context")));
    }
    Ok(version)
}

/// Checks a version such as `v1.29.4-gke.1043002`. A version in any other format is accepted.
fn is_too_old(version: &str) -> bool {
    let mut parts = version.trim_start_matches('v').split('.').map(|part| part.parse::<u32>().ok());
    matches!((parts.next().flatten(), parts.next().flatten()), (Some(1), Some(minor)) if minor < OLDEST)
}

/// Returns whether the default kubeconfig has this context.
pub fn has_context(name: &str) -> bool {
    Api::contexts(&kubeconfigs()).iter().any(|context| context == name)
}

/// Returns the kubeconfig paths of a location.
pub(super) fn paths(location: &KubernetesLocation) -> Vec<PathBuf> {
    location.kubeconfig.clone().map_or_else(kubeconfigs, |path| vec![path])
}

/// Returns the kubeconfig paths that kubectl uses.
fn kubeconfigs() -> Vec<PathBuf> {
    match system::variable("KUBECONFIG") {
        Some(paths) => std::env::split_paths(&paths).collect(),
        None => system::home().into_iter().map(|home| home.join(".kube/config")).collect(),
    }
}

/// A handle to an existing cluster.
#[derive(Clone)]
pub struct ClusterHandle {
    /// The API client.
    pub api: Api,
    /// The names of the cluster's objects.
    pub names: Names,
}

/// Finds the only cluster in the given namespace, or in all namespaces.
pub(super) async fn find(api: &Api, namespace: Option<&str>) -> Result<ClusterHandle, Failure> {
    let all = api.list(VAULT_CLUSTER, namespace, &[]).await.map_err(|error| {
        let everywhere = namespace.is_none() && matches!(error.reason, Reason::Forbidden { .. });
        let failure = refused(error);
        if everywhere {
            failure.hint("specify the cluster's namespace with --namespace")
        } else {
            failure
        }
    })?;
    let names = only(names(&all)?, namespace)?;
    Ok(ClusterHandle { api: api.clone(), names })
}

/// Returns whether there is a cluster in the given namespace, or in any namespace.
pub(super) async fn any(api: &Api, namespace: Option<&str>) -> Result<bool, Failure> {
    match api.list(VAULT_CLUSTER, namespace, &[]).await {
        Err(error) if matches!(error.reason, Reason::UnknownKind { .. }) => Ok(false),
        listed => Ok(!listed.map_err(refused)?.is_empty()),
    }
}

/// Returns the object names for each of these `VaultCluster`s.
pub(crate) fn names(declared: &[Value]) -> Result<Vec<Names>, Failure> {
    let names = |object: &Value| {
        let api::object::VaultCluster { name, namespace, .. } =
            api::object::VaultCluster::new(object);
        let (name, namespace) = (name.unwrap_or_default(), namespace.unwrap_or_default());
        Ok(Names::new(
            &ClusterName::new(name).map_err(failed)?,
            &Namespace::new(namespace).map_err(failed)?,
        ))
    };
    declared.iter().map(names).collect()
}

/// Returns the only cluster in `all`, or an error if there are none or several.
pub(crate) fn only(mut all: Vec<Names>, namespace: Option<&str>) -> Result<Names, Failure> {
    let place = namespace.map(|name| format!(" in the namespace {name}")).unwrap_or_default();
    match (all.pop(), all.as_slice()) {
        (None, _) => Err(Failure::text(Kind::BadInput, format!("there is no VaultCluster{place}"))
            .hint("run `vaultyard up --target kubernetes` to create one")),
        (Some(names), []) => Ok(names),
        (Some(last), others) => {
            let name = |names: &Names| format!("{} in {}", names.cluster(), names.namespace());
            let names: Vec<_> = others.iter().chain([&last]).map(name).collect();
            let what = format!("there are several clusters{place}: {}", names.join(", "));
            Err(Failure::text(Kind::BadInput, what).hint(match namespace {
                Some(_) => {
                    "commands select a cluster by its namespace, so each VaultCluster needs its own"
                }
                None => "select one with --namespace",
            }))
        }
    }
}

impl ClusterHandle {
    /// Returns the cluster's status, marked as unknown if no controller is updating it.
    pub async fn status(&self) -> Result<api::Status, Failure> {
        let silence = silence(&self.api, &self.names).await;
        let status = self.written_status().await?;
        Ok(match silence {
            Some(reason) => outdated(status, reason),
            None => waiting::explained(&self.api, &self.names, status).await,
        })
    }

    /// Returns the declared document.
    pub async fn document(&self) -> Result<Document, Failure> {
        declared::read(&self.read().await?, &self.names)
    }

    /// Returns the client for the `VaultCluster`.
    pub fn object(&self) -> ClusterObject {
        ClusterObject::new(self.api.clone(), &self.names)
    }

    /// Reads the `VaultCluster`.
    pub async fn read(&self) -> Result<Value, Failure> {
        let gone = || Failure::text(Kind::Failed, "the VaultCluster was deleted");
        self.object().read().await.map_err(failed)?.ok_or_else(gone)
    }

    /// Sets or removes an annotation of the `VaultCluster`.
    pub async fn annotate(&self, name: &str, value: Option<&str>) -> Result<(), Failure> {
        self.object().annotate(install::MANAGER, name, value).await.map(drop).map_err(failed)
    }

    /// Returns the status as last written by the controller.
    pub async fn written_status(&self) -> Result<api::Status, Failure> {
        let object = self.read().await?;
        let silent = || {
            Failure::text(Kind::Failed, "the cluster controller has not reported a status yet")
                .hint(format!(
                    "check its pods with `kubectl get pods --namespace {}`",
                    self.names.operations()
                ))
        };
        let mut status = status(&object).ok_or_else(silent)?;
        // The servers stop before the controller reports a seal.
        if let Some(reason) = vaultyard_controllers::holds::requested(&object)
            .why_sealed()
            .filter(|_| status.is_ready())
        {
            (status.phase, status.reason) = (api::Phase::Degraded, reason);
        }
        Ok(status)
    }
}

/// Returns a warning if the status is stale because no controller is running. Without permission to read Leases, the
/// status is assumed to be current.
pub async fn silence(api: &Api, names: &Names) -> Option<String> {
    let lease = Reference::within(LEASE, names.operations(), &names.cluster_controller());
    match lease::pulse(api, &lease, SystemClock.now()).await {
        Ok(Pulse::Still { .. }) if lacks_operations(api, names).await => {
            Some(operations_lost(names))
        }
        Ok(Pulse::Still { since }) => Some(silent_since(since, names.operations())),
        Ok(Pulse::Beats) | Err(_) => None,
    }
}

/// Returns whether the controllers' namespace is known not to exist.
pub(super) async fn lacks_operations(api: &Api, names: &Names) -> bool {
    matches!(api.get(&Reference::within(NAMESPACE, "", names.operations())).await, Ok(None))
}

pub(super) fn operations_lost(names: &Names) -> String {
    format!(
        "the namespace {} does not exist, so the controllers and the private CA are gone; run `vaultyard up`, and then \
         `vaultyard certificates restore-ca` for the Secret {}",
        names.operations(),
        names.authority()
    )
}

fn silent_since(since: Option<Timestamp>, operations: &str) -> String {
    let since = since.map(|since| format!(" since {since:.0}")).unwrap_or_default();
    format!(
        "no cluster controller has run{since}, and the status is stale: check \
         its pods in the namespace {operations}, and whether they can reach the API server"
    )
}

/// Marks a status as stale. The servers keep their last observed state.
fn outdated(status: api::Status, reason: String) -> api::Status {
    let ready = api::Condition {
        kind: ConditionType::Ready.name().into(),
        status: "Unknown".into(),
        reason: "ControllerSilent".into(),
        message: reason.clone(),
        remedy: None,
    };
    let others = status.conditions.into_iter().filter(|condition| condition.kind != ready.kind);
    let conditions = std::iter::once(ready.clone()).chain(others).collect();
    api::Status { phase: api::Phase::Unknown, reason, conditions, ..status }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_kubernetes_without_admission_policies_is_too_old() {
        for old in ["v1.29.4-gke.1043002", "v1.8.0"] {
            assert!(is_too_old(old), "{old}");
        }
        for right in ["v1.30.0", "v1.36.1+k3s1", "v2.0.0", "of another kind"] {
            assert!(!is_too_old(right), "{right}");
        }
    }

    #[test]
    fn a_status_that_nobody_keeps_true_is_not_ready_and_says_since_when() {
        let condition = |kind: &str| json!({"type": kind, "status": "True", "reason": "AllVoters", "message": "all"});
        let object = json!({"status": {
            "name": "vault", "target": "kubernetes", "phase": "Ready", "reason": "all servers vote",
            "address": "https://vault", "servers": [], "controllers": [],
            "conditions": [condition("Initialized"), condition("Ready")],
        }});
        let since = "2026-11-29T04:00:00.123456Z".parse().unwrap();
        let reason = silent_since(Some(since), "vault-operations");
        let old = outdated(status(&object).unwrap(), reason);
        assert_eq!(old.phase, api::Phase::Unknown);
        assert!(old.reason.contains("since 2026-11-29T04:00:00Z, and"), "{}", old.reason);
        assert!(old.reason.contains("namespace vault-operations"), "{}", old.reason);
        let conditions: Vec<_> =
            old.conditions.iter().map(|it| (it.kind.as_str(), it.status.as_str())).collect();
        assert_eq!(conditions, [("Ready", "Unknown"), ("Initialized", "True")]);
    }
}
