//! Prints the prerequisites as an idempotent shell script.

mod grants;
mod resources;

use super::grant::{Member, Target};
use super::input::{Input, InputKind};
use super::list::Prerequisites;

const START: &str = r#"set -euf
FILE=$(mktemp)
trap 'rm -f "$FILE"' EXIT
"#;

/// The shell code that defines the principal prefix of the project's Kubernetes ServiceAccounts.
const WORKLOADS: &str = r#"NUMBER=$(gcloud projects describe "$PROJECT" --format='value(projectNumber)')
WORKLOADS="principal://iam.googleapis.com/projects/$NUMBER/locations/global/workloadIdentityPools/$PROJECT.svc.id.goog/subject"
"#;

/// Returns a script of `gcloud` commands that creates what is missing.
pub fn gcloud(all: &Prerequisites) -> String {
    if all.is_empty() {
        return all.header();
    }
    let header = all.header();
    let mut parts = vec![format!("#!/bin/sh\n{header}# This script is idempotent.\n{START}")];
    parts.push(all.inputs().into_iter().map(variable).collect());
    if all.grants.iter().any(|(_, grant)| matches!(grant.target, Target::Zone { .. })) {
        parts.push(include_str!("gcloud/zone.sh").to_owned());
    }
    parts.push(resources::apis(all));
    if let Some(gke) = &all.gke {
        let zones = Vec::from_iter(gke.zones.iter().cloned()).join(",");
        parts.push(format!("ZONES={zones}\n{}", include_str!("gcloud/gke.sh")));
    }
    parts.extend(all.resources.iter().map(|(_, resource)| resources::commands(all, resource)));
    if all.members().any(|member| matches!(member, Member::Workload(_))) {
        parts.push(WORKLOADS.to_owned());
    }
    parts.extend(all.grants.iter().map(|(_, grant)| grants::command(grant)));
    parts.join("\n")
}

fn variable(Input { name, description, kind }: Input) -> String {
    let name = name.to_uppercase();
    match kind {
        InputKind::Required => format!(": \"${{{name}:?{description}}}\"\n"),
        InputKind::Optional(default) => format!(": \"${{{name}:={default}}}\" # {description}.\n"),
        InputKind::Principals => {
            format!(": \"${{{name}:=}}\" # {description}, separated by spaces.\n")
        }
    }
}
