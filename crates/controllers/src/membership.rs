//! The current number of servers, the joining server and the leaving server, as recorded in the `VaultCluster` status.
//! The cluster controller writes them and the other components follow.
//!
//! A joining server is counted only once its pod has a DNS record. An early query is cached as a negative answer for
//! several seconds, during which the leader cannot reach the server and backs off.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use tokio::sync::watch;
use tokio::time::timeout;
use vaultyard_api::object::{ClusterStatus, Field, Leaving, VaultCluster};
use vaultyard_model::{Cluster, ServerName};
use vaultyard_render::kubernetes::Names;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::STATEFUL_SET;
use vaultyard_target_kubernetes::{Api, ApiError, Reference};

use super::declared;
use super::pod::ServerPod;

/// How long to wait for the status at startup before falling back to the document's server count.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the current number of servers, or `None` if it was never recorded.
pub fn recorded_replicas(object: &Value) -> Option<u8> {
    let noted = VaultCluster::new(object).status().standing.into_option();
    noted.filter(|servers| (1..=9).contains(servers))
}

/// Returns whether no server has been initialised yet. Returns `false` if the object is unknown.
pub(crate) fn is_new(object: &Value) -> bool {
    let status = declared::status(object);
    let mut servers = status.iter().flat_map(|status| &status.servers);
    !object.is_null() && !servers.any(|server| server.initialized == Some(true))
}

/// Returns the larger of the current and the desired number of servers.
pub(crate) fn largest(object: Option<&Value>, cluster: &Cluster) -> u8 {
    let wanted = cluster.servers.replicas.count();
    object.and_then(recorded_replicas).map_or(wanted, |replica_count| replica_count.max(wanted))
}

/// Returns the joining server. It may already be a Raft member, so it finishes joining even if the document changes,
/// and is removed afterwards.
pub(crate) fn coming(object: &Value, cluster: &Cluster) -> Option<ServerName> {
    let coming = cluster.name.server_named(VaultCluster::new(object).status().coming.get()?)?;
    (recorded_replicas(object) == Some(coming.ordinal())).then_some(coming)
}

/// Returns the servers that the rollout works towards. None is removed while one joins: a StatefulSet has no gaps, so
/// that would also delete the joining server's pod, which may be a voter by then.
pub(crate) fn desired(object: &Value, cluster: &Cluster) -> BTreeSet<ServerName> {
    let running = coming(object, cluster).map_or(0, |server| server.ordinal() + 1);
    (0..running.max(cluster.servers.replicas.count())).map(|it| cluster.name.server(it)).collect()
}

/// Returns the leaving server, which must be the last one and absent from the document, so that write access to the
/// status is not enough to remove a server. A removal recorded for another generation is ignored.
pub fn leaving(object: &Value, names: &Names) -> Option<ServerName> {
    let view = VaultCluster::new(object);
    let Leaving { server, generation } = view.status().leaving.into_option()?;
    let cluster = declared::read(object, names).ok()?.cluster;
    let leaving = cluster.name.server_named(&server)?;
    let is_last = recorded_replicas(object)
        .is_none_or(|replica_count| leaving.ordinal() + 1 >= replica_count);
    let of_this = view.generation == Some(generation);
    (of_this && is_last && !cluster.wanted().contains(&leaving)).then_some(leaving)
}

/// Returns the current number of servers. If none is recorded, records the StatefulSet's replicas, or else the
/// document's. A recorded number below both cannot result from a removal, and is replaced.
pub(crate) async fn settle(
    api: &Api,
    names: &Names,
    object: &ClusterObject,
    declared: &Value,
    cluster: &Cluster,
    manager: &str,
) -> Result<u8, ApiError> {
    let set = Reference::within(STATEFUL_SET, names.namespace(), names.stateful_set());
    let set = api.get(&set).await?;
    let runs = set.and_then(|set| set["spec"]["replicas"].as_u64());
    let runs = runs.and_then(|runs| u8::try_from(runs).ok()).filter(|runs| *runs > 0);
    let wanted = cluster.servers.replicas.count();
    let noted = recorded_replicas(declared).filter(|noted| {
        let run = noted + u8::from(coming(declared, cluster).is_some());
        *noted >= wanted || runs.is_none_or(|runs| runs <= run)
    });
    let over =
        VaultCluster::new(declared).status().leaving.is_set() && leaving(declared, names).is_none();
    if let Some(replica_count) = noted {
        if over {
            let patch = ClusterStatus { leaving: Field::Null, ..Default::default() }.to_patch();
            object.patch_status(manager, &patch).await?;
        }
        return Ok(replica_count);
    }
    let replica_count = runs.unwrap_or(wanted);
    object.patch_status(manager, &replicas_patch(replica_count)).await?;
    Ok(replica_count)
}

/// Returns the status patch for this number of servers, with none joining or leaving.
pub fn replicas_patch(servers: u8) -> Value {
    let (standing, coming, leaving) = (Field::Valid(servers), Field::Null, Field::Null);
    ClusterStatus { standing, coming, leaving, ..Default::default() }.to_patch()
}

/// Returns the status patch that marks this server as joining.
pub fn comes(server: &ServerName) -> Value {
    ClusterStatus { coming: Field::Valid(server.to_string()), ..Default::default() }.to_patch()
}

/// Returns the status patch that marks this server as leaving in this generation.
pub fn leaves(server: &ServerName, generation: u64) -> Value {
    let leaving = Field::Valid(Leaving { server: server.to_string(), generation });
    ClusterStatus { leaving, ..Default::default() }.to_patch()
}

/// The membership that an unsealer runs with. It restarts when this changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Part {
    /// The number of servers.
    pub(crate) replica_count: u8,
    /// The role of this pod's server.
    pub(crate) role: Role,
}

/// A server's role in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// A current or joining member.
    Member,
    /// The leaving server.
    Leaves,
    /// Not a member. Its pod is unmanaged and will be deleted soon.
    Outside,
}

impl Part {
    /// Reads the membership from the status, or from the document if the status is not available in time.
    pub(crate) async fn first(mut declared: watch::Receiver<Value>, pod: &ServerPod) -> Self {
        let known = declared.wait_for(|object| !object.is_null());
        let known = timeout(STARTUP_TIMEOUT, known).await;
        let known = known.ok().and_then(Result::ok).map(|object| object.clone());
        Self::new(&known.unwrap_or_default(), pod)
    }

    fn new(object: &Value, pod: &ServerPod) -> Self {
        let (noted, own) = (recorded_replicas(object), &pod.server);
        let replica_count = noted.unwrap_or(pod.cluster.servers.replicas.count());
        if leaving(object, &pod.names).as_ref() == Some(own) {
            return Self { replica_count, role: Role::Leaves };
        }
        if noted.is_some_and(|noted| own.ordinal() >= noted) {
            if coming(object, &pod.cluster).as_ref() != Some(own) {
                return Self { replica_count, role: Role::Outside };
            }
            // A joining server counts itself.
            return Self { replica_count: replica_count + 1, role: Role::Member };
        }
        Self { replica_count, role: Role::Member }
    }

    /// Waits until the membership changes. A deleted object is ignored.
    pub(crate) async fn is_over(self, pod: &ServerPod, mut declared: watch::Receiver<Value>) {
        let other = |object: &Value| !object.is_null() && Self::new(object, pod) != self;
        if declared.wait_for(other).await.is_err() {
            std::future::pending().await
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_testkit::sample;

    use super::*;

    const STANDING: &str = "standing";
    const COMING: &str = "coming";
    const LEAVING: &str = "leaving";

    fn object(replicas: u8, status: &Value) -> Value {
        json!({
            "apiVersion": "vaultyard.dev/v1alpha1", "kind": "VaultCluster",
            "metadata": {"name": "vault", "namespace": "vault", "generation": 7},
            "spec": {"servers": {"replicas": replicas}}, "status": status,
        })
    }

    #[test]
    fn a_patch_has_only_its_own_fields() {
        let server = sample::cluster(1).name.server(3);
        assert_eq!(replicas_patch(3).to_string(), r#"{"standing":3,"coming":null,"leaving":null}"#);
        assert_eq!(comes(&server), json!({COMING: server.as_str()}));
        let leaving = json!({LEAVING: {"server": server.as_str(), "generation": 7}});
        assert_eq!(leaves(&server, 7), leaving);
    }

    #[test]
    fn a_recorded_replica_count_is_used_unless_it_is_invalid() {
        let noted =
            |replica_count: Value| recorded_replicas(&object(3, &json!({STANDING: replica_count})));
        assert_eq!(noted(json!(4)), Some(4));
        for wrong in [json!(0), json!(10), json!("4"), Value::Null] {
            assert_eq!(noted(wrong), None);
        }
        let cluster = sample::cluster(3);
        for (replica_count, expected) in [(5, 5), (3, 3), (1, 3)] {
            let object = object(3, &replicas_patch(replica_count));
            assert_eq!(largest(Some(&object), &cluster), expected);
        }
        assert_eq!(largest(None, &cluster), 3);
    }

    #[test]
    fn a_cluster_is_new_until_a_server_was_initialised() {
        let status = |initialized: Option<bool>| {
            let server = json!({"name": "vault-0", "address": "", "role": "none", "why": [],
                "initialized": initialized});
            object(
                3,
                &json!({"name": "vault", "target": "kubernetes", "phase": "Pending",
                "reason": "", "address": "", "servers": [server], "controllers": [],
                "conditions": [], "observedGeneration": 7}),
            )
        };
        assert!(is_new(&object(3, &Value::Null)) && is_new(&status(None)));
        assert!(is_new(&status(Some(false))) && !is_new(&status(Some(true))));
        assert!(!is_new(&Value::Null));
    }

    #[test]
    fn an_unsealer_ignores_a_server_that_is_neither_a_member_nor_joining() {
        let pod = |ordinal| ServerPod {
            cluster: sample::cluster(3),
            built_in: false,
            server: sample::cluster(1).name.server(ordinal),
            names: Names::for_cluster(&sample::cluster(3)),
        };
        let part = |status: &Value, ordinal| {
            let Part { replica_count, role } = Part::new(&object(3, status), &pod(ordinal));
            (replica_count, role)
        };
        assert_eq!(part(&json!({}), 2), (3, Role::Member));
        assert_eq!(part(&replicas_patch(2), 1), (2, Role::Member));
        assert_eq!(part(&replicas_patch(2), 2), (2, Role::Outside));
        let mut comes_too = replicas_patch(2);
        comes_too[COMING] = comes(&pod(2).server)[COMING].clone();
        assert_eq!(part(&comes_too, 2), (3, Role::Member));
        assert_eq!(part(&comes_too, 1), (2, Role::Member));
        let mut goes = replicas_patch(4);
        goes[LEAVING] = leaves(&pod(3).server, 7)[LEAVING].clone();
        assert_eq!(part(&goes, 3), (4, Role::Leaves));
    }

    #[test]
    fn only_the_next_server_joins_and_it_continues_when_no_longer_requested() {
        let cluster = sample::cluster(5);
        let server = |ordinal| cluster.name.server(ordinal);
        let comes = |replica_count, ordinal| {
            let mut status = replicas_patch(replica_count);
            status[COMING] = comes(&server(ordinal))[COMING].clone();
            object(5, &status)
        };
        assert_eq!(coming(&comes(3, 3), &cluster), Some(server(3)));
        assert_eq!(coming(&comes(3, 4), &cluster), None);
        assert_eq!(coming(&comes(3, 3), &sample::cluster(3)), Some(server(3)));
        assert_eq!(coming(&object(5, &replicas_patch(3)), &cluster), None);
    }

    #[test]
    fn no_server_is_removed_while_another_joins() {
        let ordinals = |replicas, status: &Value| {
            let servers = desired(&object(replicas, status), &sample::cluster(u64::from(replicas)));
            Vec::from_iter(servers.iter().map(ServerName::ordinal))
        };
        let joining = json!({STANDING: 2, COMING: "vault-2"});
        assert_eq!(ordinals(1, &joining), [0, 1, 2]);
        assert_eq!(ordinals(5, &joining), [0, 1, 2, 3, 4]);
        assert_eq!(ordinals(1, &replicas_patch(3)), [0]);
    }

    #[test]
    fn only_a_server_beyond_the_declared_replicas_can_leave() {
        let names = Names::for_cluster(&sample::cluster(3));
        let server = |ordinal| sample::cluster(1).name.server(ordinal);
        let by = |replicas, ordinal, generation| {
            let mut status = replicas_patch(5);
            status[LEAVING] = leaves(&server(ordinal), generation)[LEAVING].clone();
            leaving(&object(replicas, &status), &names)
        };
        assert_eq!(by(3, 4, 7), Some(server(4)));
        assert_eq!(by(3, 4, 6), None, "by another document");
        assert_eq!(by(5, 4, 7), None, "it is asked for");
        assert_eq!(by(3, 3, 7), None, "it is not the last one");
        assert_eq!(by(3, 0, 7), None);
        assert_eq!(leaving(&object(3, &replicas_patch(3)), &names), None);
    }
}
