//! Explains what a starting cluster is waiting for, from its pods and their events.

use serde_json::Value;
use vaultyard_api as api;
use vaultyard_api::Status;
use vaultyard_controllers::rollout::NOT_CREATED;
use vaultyard_render::kubernetes::labels::INSTANCE;
use vaultyard_render::kubernetes::server_pod::DATA;
use vaultyard_render::kubernetes::{Names, controllers};
use vaultyard_target_kubernetes::kind::{EVENT, NODE, POD};
use vaultyard_target_kubernetes::pods::{self, Waits};
use vaultyard_target_kubernetes::{Api, Reference};

/// Adds to the status why a pod is refused, and which nodes are not ready, if the user may read that.
pub(crate) async fn explained(api: &Api, names: &Names, mut status: Status) -> Status {
    let of_servers = |server: &api::Server| server.why.iter().any(|why| why == NOT_CREATED);
    if status.servers.iter().any(of_servers)
        && let Some(why) = first(api, names).await
    {
        let more = format!("{NOT_CREATED}: {why}");
        let explain = |text: &mut String| *text = text.replace(NOT_CREATED, &more);
        explain(&mut status.reason);
        status.conditions.iter_mut().for_each(|condition| explain(&mut condition.message));
        status.servers.iter_mut().flat_map(|server| &mut server.why).for_each(explain);
    }
    for server in status.servers.iter_mut().filter(|it| it.initialized.is_none()) {
        server.why.extend(
            unready_node(api, names, &server.name)
                .await
                .map(|it| format!("its node {it} is NotReady")),
        );
    }
    status
}

/// Returns the node of a server's pod.
pub(super) async fn node_name(api: &Api, names: &Names, server: &str) -> Option<String> {
    let pod = api.get(&Reference::within(POD, names.namespace(), server)).await.ok()??;
    pod["spec"]["nodeName"].as_str().map(str::to_owned)
}

async fn unready_node(api: &Api, names: &Names, server: &str) -> Option<String> {
    let name = node_name(api, names, server).await?;
    let node = api.get(&Reference::within(NODE, "", &name)).await.ok()??;
    let conditions = node["status"]["conditions"].as_array()?;
    conditions.iter().any(|it| it["type"] == "Ready" && it["status"] != "True").then_some(name)
}

/// Returns what the first unready pod is waiting for. Controllers are checked before servers.
pub(crate) async fn first(api: &Api, names: &Names) -> Option<String> {
    let label = format!("{INSTANCE}={}", names.cluster());
    let deployments = [
        (names.operations(), controllers::objects(names)),
        (names.namespace(), vec![names.proxy()]),
    ];
    for (namespace, deployments) in deployments {
        let pods = api.list(POD, Some(namespace), &[("labelSelector", &label)]).await.ok()?;
        let events = api.list(EVENT, Some(namespace), &[("fieldSelector", "type=Warning")]).await;
        // The pods' own status is useful even without events.
        let events = events.unwrap_or_default();
        let servers = if namespace == names.namespace() { names.every_server() } else { vec![] };
        let found = not_created(&pods, &events, &deployments, &servers);
        if let Some(waits) = found.or_else(|| not_ready(&pods, &events)) {
            return Some(waits);
        }
    }
    None
}

/// Describes a pod that Kubernetes refuses to create. Events outlive their cause, so only missing pods count.
fn not_created(
    pods: &[Value],
    events: &[Value],
    deployments: &[String],
    servers: &[String],
) -> Option<String> {
    let deployed = deployments.iter().filter_map(|deployment| {
        let own = format!("{deployment}-");
        let any = pods.iter().any(|pod| name(pod).starts_with(&own));
        let why = (!any).then(|| pods::none_created(deployment, events))??;
        Some(format!("a pod of {deployment} {why}"))
    });
    let placed = servers.iter().filter_map(|server| {
        let any = pods.iter().any(|pod| name(pod) == server);
        let why = (!any).then(|| pods::not_created(server, events))??;
        Some(format!("{server} {why}"))
    });
    deployed.chain(placed).next()
}

/// Describes an unready pod. One with a known cause comes first, because the others may only be waiting for it.
fn not_ready(pods: &[Value], events: &[Value]) -> Option<String> {
    let unready = pods.iter().filter_map(|pod| {
        let name = name(pod);
        let claim = format!("{DATA}-{name}");
        let about = events.iter().filter(|event| {
            let object = &event["involvedObject"]["name"];
            *object == *name || *object == *claim
        });
        let about: Vec<_> = about.cloned().collect();
        Some((name, pods::waits(pod, &about)?))
    });
    let (name, why) =
        unready.min_by_key(|(_, why)| matches!(why, Waits::Starting | Waits::NotReady { .. }))?;
    Some(format!("{name} {why}"))
}

fn name(pod: &Value) -> &str {
    pod["metadata"]["name"].as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn refused(kind: &str, name: &str, message: &str) -> Value {
        json!({"reason": "FailedCreate", "message": message,
            "involvedObject": {"kind": kind, "name": name}})
    }

    #[test]
    fn a_pod_that_is_refused_is_told_as_long_as_it_is_not_there() {
        let message = "create Pod vault-1 in StatefulSet vault failed error: pods \"vault-1\" is \
            forbidden: exceeded quota: q";
        let events = [refused("StatefulSet", "vault", message)];
        let servers = ["vault-0".to_owned(), "vault-1".to_owned()];
        let pod = |name: &str| json!({"metadata": {"name": name}});
        let why = not_created(&[pod("vault-0")], &events, &[], &servers).unwrap();
        assert!(why.starts_with("vault-1 cannot be created: pods \"vault-1\" is forbidden"));
        let both = [pod("vault-0"), pod("vault-1")];
        assert_eq!(not_created(&both, &events, &[], &servers), None);
    }

    #[test]
    fn an_unschedulable_pod_is_reported_before_one_that_waits_for_it() {
        let starting = json!({"metadata": {"name": "vault-0"}});
        let unschedulable = json!({"metadata": {"name": "vault-1"}, "status": {"conditions": [
            {"type": "PodScheduled", "status": "False", "message": "no volume is available"},
        ]}});
        let pods = [starting, unschedulable];
        let why = not_ready(&pods, &[]).unwrap();
        assert!(why.starts_with("vault-1 ") && why.contains("no volume is available"), "{why}");
        assert!(not_ready(&pods[..1], &[]).unwrap().starts_with("vault-0 "));
    }

    #[test]
    fn a_deployment_without_a_pod_says_why() {
        let message = "Error creating: pods \"vault-proxy-1-a\" is forbidden: exceeded quota: q";
        let events = [refused("ReplicaSet", "vault-proxy-1", message)];
        let proxy = ["vault-proxy".to_owned()];
        let why = not_created(&[], &events, &proxy, &[]).unwrap();
        assert!(why.starts_with("a pod of vault-proxy cannot be created: pods"), "{why}");
        let pod = json!({"metadata": {"name": "vault-proxy-1-b"}});
        assert_eq!(not_created(&[pod], &events, &proxy, &[]), None);
    }
}
