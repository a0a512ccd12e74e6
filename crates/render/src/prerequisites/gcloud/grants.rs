//! The commands that grant roles.

use super::resources::{key, project, repository};
use crate::prerequisites::grant::{Condition, Grant, Member, Target, Workload};

pub(super) fn command(Grant { member, role, target, condition }: &Grant) -> String {
    let principal = principal(member);
    let condition = match condition {
        Some(Condition { title, expression }) => {
            format!("\\\n  --condition='title={title},expression={expression}'")
        }
        None => "--condition=None".to_owned(),
    };
    let bind = |group: &str, resource: &str| {
        format!(
            "gcloud {group} add-iam-policy-binding {resource} \\\n  \
             --member=\"{principal}\" --role=roles/{role} {condition}"
        )
    };
    let command = match target {
        Target::Bucket(name) => bind("storage buckets", &format!("gs://{name}")),
        Target::Key(it) => bind("kms keys", &key(it)),
        Target::Repository(it) => bind("artifacts repositories", &repository(it)),
        Target::Project(it) => bind("projects", project(it)),
        Target::ServiceAccount(address) => bind("iam service-accounts", address),
        Target::Zone { project, name } => {
            format!("grant_on_zone {name} {project} \"{principal}\" roles/{role}")
        }
    };
    match member {
        Member::Each(input) => {
            let (list, command) = (input.name.to_uppercase(), command.replace('\n', "\n  "));
            format!("for member in ${list}; do\n  {command}\ndone\n")
        }
        _ => command + "\n",
    }
}

fn principal(member: &Member) -> String {
    match member {
        Member::Workload(Workload { namespace, name }) => {
            format!("$WORKLOADS/ns/{namespace}/sa/{name}")
        }
        Member::Impersonator(Workload { namespace, name }) => {
            format!("serviceAccount:$PROJECT.svc.id.goog[{namespace}/{name}]")
        }
        Member::ServiceAccount(address) => format!("serviceAccount:{address}"),
        Member::Nodes => "serviceAccount:$NODE_ACCOUNT".to_owned(),
        Member::Each(_) => "$member".to_owned(),
    }
}
