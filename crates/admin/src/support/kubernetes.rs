//! The sources of a support bundle on Kubernetes, read with the caller's permissions. No Secret or ConfigMap is read.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use serde_json::{Value, json};
use vaultyard_api::object::annotation::FORMER;
use vaultyard_controllers::probes;
use vaultyard_render::kubernetes::labels::INSTANCE;
use vaultyard_render::kubernetes::server_pod::UNSEALER;
use vaultyard_runtime::failure::{Kind as FailureKind, failed};
use vaultyard_target_kubernetes::kind::{self, Kind};
use vaultyard_target_kubernetes::{Api, ApiError, Reference};

use super::archive::last_lines;
use super::{Content, Entry, FILE_LIMIT, in_time, scrape, status_and_versions};
use crate::kubernetes::connect::ClusterHandle;
use crate::kubernetes::{Kubernetes, exec};
use crate::{KubernetesLocation, Result};

/// The kinds to collect in addition to pods, each with its file name.
const KINDS: [(&str, Kind); 6] = [
    ("statefulsets", kind::STATEFUL_SET),
    ("deployments", kind::DEPLOYMENT),
    ("services", kind::SERVICE),
    ("ingresses", kind::INGRESS),
    ("persistentvolumeclaims", kind::VOLUME_CLAIM),
    ("leases", kind::LEASE),
];
/// The number of lines to request from each log.
const LOG_LINES: usize = 5_000;
/// The number of most recent events to keep for each namespace.
const EVENTS: usize = 1_000;
/// The number of pods that are read concurrently.
const PODS_AT_ONCE: usize = 6;

pub(super) async fn collect(location: &KubernetesLocation) -> Result<Vec<Entry>> {
    let kubernetes = Kubernetes::new(location.clone());
    let cluster = match kubernetes.cluster().await {
        Ok(cluster) => cluster,
        Err(failure) if failure.kind() == FailureKind::BadInput => return Err(failure),
        // Without the API server, the error is all that can be collected.
        Err(failure) => return Ok(status_and_versions(Err(failure.in_full()), json!({})).into()),
    };
    let ClusterHandle { api, names } = cluster;
    let namespaces = [names.namespace(), names.operations()];
    let (status, version, declared, settings, listed) = tokio::join!(
        in_time(cluster.status()),
        in_time(api.version()),
        in_time(cluster.read()),
        in_time(settings_status(cluster)),
        join_all(namespaces.map(|namespace| objects(cluster, namespace))),
    );
    let (objects, pods): (Vec<_>, Vec<_>) = listed.into_iter().unzip();
    let pods: Vec<Value> = pods.into_iter().flatten().collect();
    let images: BTreeSet<_> =
        pods.iter().flat_map(containers).filter_map(|it| it["imageID"].as_str()).collect();
    let versions = json!({"kubernetes": version.ok(), "images": images});

    let mut entries = Vec::from(status_and_versions(status, versions));
    let former = declared.iter().find_map(|it| it["metadata"]["annotations"][FORMER].as_str());
    if let Some(former) = former.and_then(|text| serde_saphyr::from_str(text).ok()) {
        entries.push(Entry::new(
            "documents/previous.json",
            Ok::<_, String>(Content::Document(former)),
        ));
    }
    entries.push(Entry::new("documents/cluster.json", declared.map(Content::Document)));
    entries.extend(settings.transpose().map(|it| Entry::new("settings-status.json", it)));
    entries.extend(objects.into_iter().flatten());
    entries.push(Entry::new("objects/nodes.json", in_time(nodes(api, &pods)).await));
    let of_pods = stream::iter(&pods).map(|it| pod(cluster, it)).buffered(PODS_AT_ONCE);
    entries.extend(of_pods.concat().await);
    Ok(entries)
}

/// Returns the status of the `VaultSettings` object, if there is one. Its spec can contain credentials in any field.
async fn settings_status(ClusterHandle { api, names }: &ClusterHandle) -> Result<Option<Content>> {
    let object = Reference::within(kind::VAULT_SETTINGS, names.namespace(), names.cluster());
    Ok(api.get(&object).await.map_err(failed)?.map(|it| Content::json(&it["status"])))
}

/// Returns the files with the cluster's objects and events in a namespace, and its pods there.
async fn objects(cluster: &ClusterHandle, namespace: &str) -> (Vec<Entry>, Vec<Value>) {
    let (api, name) = (&cluster.api, cluster.names.cluster());
    let selector = format!("{INSTANCE}={name}");
    let ours = [("labelSelector", selector.as_str())];
    let list = |kind| in_time(api.list(kind, Some(namespace), &ours));
    let (pods, others, events) = tokio::join!(
        list(kind::POD),
        join_all(KINDS.map(|(_, kind)| list(kind))),
        in_time(api.list(kind::EVENT, Some(namespace), &[])),
    );
    let pods = pods.map(|all| all.into_iter().map(without_audit_entries).collect::<Vec<_>>());
    let events = events.map(|all| Content::json(summaries(&all, name)));
    let mut entries = vec![Entry::new(format!("events/{namespace}.json"), events)];
    let lists = KINDS.iter().map(|(file, _)| *file).zip(others).chain([("pods", pods.clone())]);
    for (file, list) in lists.filter(|(_, list)| !list.as_ref().is_ok_and(Vec::is_empty)) {
        let path = format!("objects/{namespace}/{file}.json");
        entries.push(Entry::new(path, list.map(Content::json)));
    }
    (entries, pods.unwrap_or_default())
}

/// Returns the most recent events about the objects that are named after the cluster, oldest first. Events have no
/// labels, and the namespace may be shared.
fn summaries(events: &[Value], cluster: &str) -> Vec<Value> {
    let summary = |event: &Value| {
        let (object, time) = (&event["involvedObject"], &event["lastTimestamp"]);
        let name = object["name"].as_str()?;
        format!("-{name}-").contains(&format!("-{cluster}-")).then(|| {
            json!({
                "time": if time.is_null() { &event["metadata"]["creationTimestamp"] } else { time },
                "kind": object["kind"], "name": name, "type": event["type"], "reason": event["reason"],
                "count": event["count"], "message": event["message"],
            })
        })
    };
    let mut all: Vec<_> = events.iter().filter_map(summary).collect();
    all.sort_by(|one, other| one["time"].as_str().cmp(&other["time"].as_str()));
    all.split_off(all.len().saturating_sub(EVENTS))
}

/// Returns the health and versions of the nodes that run these pods.
async fn nodes(api: &Api, pods: &[Value]) -> Result<Content, ApiError> {
    let names: BTreeSet<_> =
        pods.iter().filter_map(|pod| pod["spec"]["nodeName"].as_str()).collect();
    let mut nodes = Vec::new();
    for name in names {
        let node = api.get(&Reference::within(kind::NODE, "", name)).await?.unwrap_or_default();
        let status = &node["status"];
        nodes.push(json!({
            "name": name, "taints": node["spec"]["taints"], "conditions": status["conditions"],
            "allocatable": status["allocatable"], "nodeInfo": status["nodeInfo"],
        }));
    }
    Ok(Content::json(nodes))
}

/// Returns the status of each container of a pod.
fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    let lists = ["initContainerStatuses", "containerStatuses"].into_iter();
    lists.filter_map(|list| pod["status"][list].as_array()).flatten()
}

/// Returns the logs and metrics of a pod.
async fn pod(ClusterHandle { api, names }: &ClusterHandle, pod: &Value) -> Vec<Entry> {
    let [namespace, name] =
        ["namespace", "name"].map(|field| pod["metadata"][field].as_str().unwrap_or_default());
    let reference = &Reference::within(kind::POD, namespace, name);
    let mut logs = Vec::new();
    for status in containers(pod) {
        let container = status["name"].as_str().unwrap_or_default();
        logs.push((format!("logs/{name}/{container}.log"), container, false));
        if status["restartCount"].as_u64() > Some(0) {
            logs.push((format!("logs/{name}/{container}.previous.log"), container, true));
        }
    }
    let is_server = logs.iter().any(|(_, container, _)| *container == UNSEALER);
    let logs = logs.into_iter().map(async |(path, container, previous)| {
        Entry::new(path, in_time(log(api, reference, container, previous)).await)
    });
    let own = async {
        let stream = api.connect(reference, probes::PORT).await;
        scrape(stream.map_err(|error| error.to_string())?).await
    };
    let server = async {
        let printed = in_time(exec::run(api, (names, name), &["metrics"], None));
        let text = |it: vaultyard_model::Secret| String::from_utf8_lossy(it.expose()).into_owned();
        let printed = if is_server { printed.await } else { return None };
        Some(Entry::new(
            format!("metrics/{name}/server.txt"),
            printed.map(text).map(Content::Lines),
        ))
    };
    let (mut entries, own, server) = tokio::join!(join_all(logs), in_time(own), server);
    entries.push(Entry::new(format!("metrics/{name}/vaultyard.txt"), own));
    entries.extend(server);
    entries
}

async fn log(
    api: &Api,
    pod: &Reference,
    container: &str,
    previous: bool,
) -> Result<Content, ApiError> {
    let lines = api.log_of_instance(pod, container, LOG_LINES, false, previous).await?;
    let text = lines.try_fold(String::new(), async |mut text, line| {
        if container != UNSEALER || !is_audit_entry(&line) {
            text.extend([&line, "\n"]);
        }
        if text.len() > 2 * FILE_LIMIT {
            text = last_lines(&text, FILE_LIMIT).to_owned();
        }
        Ok(text)
    });
    text.await.map(Content::Lines)
}

/// Returns whether a line of an unsealer's output is from `spec.audit.stdout`. It may lack its beginning.
fn is_audit_entry(line: &str) -> bool {
    line.ends_with('}') && !line.starts_with("{\"timestamp\":")
}

/// Removes audit entries from the end of the unsealer's log, which the kubelet copies to the pod's status after a crash.
fn without_audit_entries(mut pod: Value) -> Value {
    let sidecars = pod.pointer_mut("/status/initContainerStatuses").and_then(Value::as_array_mut);
    for status in sidecars.into_iter().flatten() {
        for path in ["/state/terminated/message", "/lastState/terminated/message"] {
            if let Some(Value::String(log)) = status.pointer_mut(path) {
                *log =
                    log.lines().filter(|line| !is_audit_entry(line)).collect::<Vec<_>>().join("\n");
            }
        }
    }
    pod
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn audit_entries_are_removed_from_an_unsealers_last_output() {
        let pod = |log: &str| json!({"status": {"initContainerStatuses": [{"lastState": {"terminated": {"message": log}}}]}});
        let own = "{\"timestamp\":\"2027\"}\nError: a";
        let mixed = format!("th\":\"secret/a\"}}}}\n{{\"time\":\"2027\"}}\n{own}");
        assert_eq!(without_audit_entries(pod(&mixed)), pod(own));
    }

    #[test]
    fn only_the_events_of_the_cluster_are_kept_in_order() {
        let event = |name, time| json!({"involvedObject": {"name": name}, "lastTimestamp": time});
        let events = [("vault", "3"), ("vaulted-0", "2"), ("shop", "2"), ("data-vault-1", "1")]
            .map(|(name, time)| event(name, time));
        let names: Vec<_> =
            summaries(&events, "vault").iter().map(|it| it["name"].clone()).collect();
        assert_eq!(names, ["data-vault-1", "vault"]);
    }
}
