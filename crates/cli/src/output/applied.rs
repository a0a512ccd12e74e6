//! The summary of an applied document.

use vaultyard_admin::{Applied, ServerChange};
use vaultyard_model::Cluster;
use vaultyard_model::duration::Short;
use vaultyard_model::status::ConditionType;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::system;

use crate::arguments::{Common, Target};
use crate::shell::SameCluster;

pub(crate) fn summary(common: &Common, cluster: &Cluster, applied: &Applied) -> String {
    let Applied { timeline, held_requests, took, .. } = applied;
    let result = match (common.target, applied.servers) {
        (Target::Kubernetes, _) => {
            ready_on_kubernetes(common, &Names::for_cluster(cluster), applied)
        }
        (_, ServerChange::None) => "no server had to be replaced".to_owned(),
        (_, ServerChange::Reload) => {
            "the servers reload their configuration; no server had to be replaced".to_owned()
        }
        (_, ServerChange::Rollout) => {
            format!("all servers are up to date after {:.1} s", took.as_secs_f64())
        }
    };
    format!("{timeline}{}{result}", held_requests.as_deref().unwrap_or_default())
}

fn ready_on_kubernetes(
    common: &Common,
    names: &Names,
    Applied { status, took, .. }: &Applied,
) -> String {
    let (same, namespace) = (SameCluster::new(common, system::variable), names.namespace());
    let keys =
        status.conditions.iter().find(|condition| condition.kind == ConditionType::KeyBesideData);
    let mut lines = vec![
        format!("\n{} is ready after {}.\n", status.name, Short(*took)),
        format!("  Address    {} (within Kubernetes)", status.address),
        format!("  Namespace  {namespace}, and {} for its operations", names.operations()),
    ];
    lines.extend(keys.map(|condition| format!("  Keys       {}", condition.message)));
    let ours = |command: &str| {
        same.command(&format!("{command} --target kubernetes --namespace {namespace}"))
    };
    lines.extend([
        "\nTo try it:".to_owned(),
        format!("  {}", ours("status")),
        format!("  {}", ours("login")),
        format!("  eval \"$({})\"", ours("env")),
        format!("  {}", same.kubectl(&format!("get vaultclusters,pods --namespace {namespace}"))),
    ]);
    lines.join("\n")
}
