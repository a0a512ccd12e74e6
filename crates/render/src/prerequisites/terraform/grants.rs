//! The blocks that grant roles.

use std::collections::BTreeSet;

use super::block::{Block, quoted};
use super::resources::{project, reference};
use crate::prerequisites::grant::{Condition, Grant, Member, Target, Workload};
use crate::prerequisites::list::Prerequisites;
use crate::prerequisites::resource::{self, Key, KeyRing, Resource};

/// The principal prefix of the project's Kubernetes ServiceAccounts.
const WORKLOADS: &str = "principal://iam.googleapis.com/projects/${data.google_project.gke.number}\
                         /locations/global/workloadIdentityPools/${var.project}.svc.id.goog/subject";

/// Returns the data sources and local values that the grants refer to.
pub(super) fn lookups(all: &Prerequisites) -> Vec<Block> {
    let mut blocks = Vec::new();
    if all.members().any(|member| matches!(member, Member::Workload(_))) {
        blocks.push(Block::new(r#"data "google_project" "gke""#).set("project_id", "var.project"));
        blocks.push(Block::new("locals").text("workloads", WORKLOADS));
    }
    let accounts = all.grants.iter().filter_map(|(_, grant)| match &grant.target {
        Target::ServiceAccount(address) => Some(address),
        _ => None,
    });
    for address in accounts.collect::<BTreeSet<_>>() {
        let head = format!(r#"data "google_service_account" "{}""#, resource::label(&[address]));
        blocks.push(Block::new(head).text("account_id", address));
    }
    blocks
}

pub(super) fn block(all: &Prerequisites, label: &str, grant: &Grant) -> Block {
    let Grant { member, role, target, condition } = grant;
    let start = |kind: &str| {
        let each = if let Member::Each(input) = member { Some(input.name) } else { None };
        Block::resource(&format!("google_{kind}_iam_member"), label)
            .set_some("for_each", each.map(|name| format!("var.{name}")))
    };
    let block = match target {
        Target::Bucket(name) => start("storage_bucket")
            .set_some("bucket", reference(all, &Resource::Bucket(name.clone()), "name")),
        Target::Key(key) => start("kms_crypto_key").set("crypto_key_id", key_id(all, key)),
        Target::Repository(it) => start("artifact_registry_repository")
            .text("project", &it.project)
            .text("location", &it.location)
            .set_some("repository", reference(all, &Resource::Repository(it.clone()), "name")),
        Target::Zone { project, name } => {
            start("dns_managed_zone").text("project", project).text("managed_zone", name)
        }
        Target::Project(it) => start("project").set("project", project(it)),
        Target::ServiceAccount(address) => {
            let name = format!("data.google_service_account.{}.name", resource::label(&[address]));
            start("service_account").set("service_account_id", name)
        }
    };
    // IAM rejects a member of a workload identity pool that does not exist yet.
    let needs_pool = all.gke.is_some() && member.is_workload();
    block
        .text("role", format!("roles/{role}"))
        .set("member", principal(member))
        .set_some("depends_on", needs_pool.then_some("[google_container_cluster.gke]"))
        .nest(condition.iter().map(|Condition { title, expression }| {
            Block::new("condition").text("title", title).text("expression", expression)
        }))
}

fn key_id(all: &Prerequisites, key: &Key) -> String {
    let Key { ring: KeyRing { project, location, name: ring }, name } = key;
    reference(all, &Resource::Key(key.clone()), "id").unwrap_or_else(|| {
        quoted(format!("projects/{project}/locations/{location}/keyRings/{ring}/cryptoKeys/{name}"))
    })
}

fn principal(member: &Member) -> String {
    match member {
        Member::Workload(Workload { namespace, name }) => {
            quoted(format!("${{local.workloads}}/ns/{namespace}/sa/{name}"))
        }
        Member::Impersonator(Workload { namespace, name }) => {
            quoted(format!("serviceAccount:${{var.project}}.svc.id.goog[{namespace}/{name}]"))
        }
        Member::ServiceAccount(address) => quoted(format!("serviceAccount:{address}")),
        Member::Nodes => "google_service_account.nodes.member".to_owned(),
        Member::Each(_) => "each.value".to_owned(),
    }
}
