//! Scrape configurations for a Prometheus that is configured with files. The servers have the cluster's name as their
//! `job`, because dashboards for Vault commonly select `job="vault"`.

use serde_json::{Value as Json, json};
use vaultyard_model::layout::ServerPlace;
use vaultyard_model::{Cluster, Layout};

use super::subject::LOCAL_LABEL;
use super::{EVERY, PATH, PORT, Subject, yaml};
use crate::kubernetes::Names;
use crate::kubernetes::labels::{Component, INSTANCE, NAME, VAULTYARD};

/// Renders the configuration for a local cluster.
pub fn scrape_machine(subject: &Subject<'_>, layout: &Layout) -> String {
    let target = |labels: Json| json!({"targets": [layout.metrics.to_string()], "labels": labels});
    let server = |place: &ServerPlace| {
        target(json!({
            LOCAL_LABEL: subject.title,
            "job": subject.cluster.name.as_str(),
            "instance": place.name.as_str(),
            "__metrics_path__": format!("{PATH}/{}", place.name),
        }))
    };
    let own = target(json!({LOCAL_LABEL: subject.title}));
    let targets = Vec::from_iter([own].into_iter().chain(layout.servers.iter().map(server)));
    let mut job = job(subject);
    job["static_configs"] = targets.into();
    yaml(&json!({"scrape_configs": [job]}))
}

/// Renders the configuration for a cluster on Kubernetes. It selects the same pods as the `PodMonitor`.
pub fn scrape_pods(cluster: &Cluster) -> String {
    let names = Names::for_cluster(cluster);
    let meta = |name: &str| [format!("__meta_kubernetes_{name}")];
    let mut job = job(&Subject::on_kubernetes(cluster));
    job["kubernetes_sd_configs"] = json!([{
        "role": "pod",
        "namespaces": {"names": [names.namespace(), names.operations()]},
        "selectors": [{"role": "pod", "label": format!("{NAME}={VAULTYARD},{INSTANCE}={}", names.cluster())}],
    }]);
    job["relabel_configs"] = json!([
        {"source_labels": meta("pod_container_port_name"), "regex": PORT, "action": "keep"},
        {"source_labels": meta("pod_phase"), "regex": "Failed|Succeeded", "action": "drop"},
        {"source_labels": meta("namespace"), "target_label": "namespace"},
        {"source_labels": meta("pod_name"), "target_label": "pod"},
        {
            "source_labels": meta("pod_label_app_kubernetes_io_component"),
            "regex": Component::Server.as_str(),
            "target_label": "job",
            "replacement": names.cluster(),
        },
    ]);
    yaml(&json!({"scrape_configs": [job]}))
}

fn job(subject: &Subject<'_>) -> Json {
    json!({"job_name": format!("vaultyard-{}", subject.title.replace('/', "-")), "scrape_interval": EVERY})
}
