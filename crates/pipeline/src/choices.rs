//! Suggests the commands with which a waiting release continues.

use vaultyard_delivery::approval::{MissingApprovals, Obstacle};
use vaultyard_delivery::next_steps::{Next, Stage, Why};
use vaultyard_plan::rollback_class::RollbackClass;

/// Returns the user's options for an environment that is waiting for `release`. `rollback` is what a rollback of a
/// frozen environment requires.
pub fn choices(
    release: &str,
    stage: &Stage,
    needs_approvals: bool,
    rollback: Option<&RollbackClass>,
) -> Option<String> {
    let environment = &stage.environment;
    Some(match &stage.next {
        Next::Wait(Why::Approvals(MissingApprovals::Unattainable(Obstacle::TooFewPersons {
            ..
        }))) => format!(
            "too many approvers have changed the files: revert them to the release that {environment} runs, deliver \
             that, and let one person commit the change. Before the first release, add an approver instead"
        ),
        Next::Wait(Why::Approvals(_)) => format!(
            "an approver runs `vaultyard approve {release} --environment {environment} --reason TEXT`; the next \
             `vaultyard deliver` continues"
        ),
        Next::Wait(Why::Rejected { by, .. }) => {
            format!(
                "change the documents and run `vaultyard deliver`, or ask {by} to approve this release"
            )
        }
        Next::Wait(Why::Closed(_)) if needs_approvals => format!(
            "for a hot fix, each approver runs `vaultyard approve {release} --environment {environment} --exception --reason TEXT`"
        ),
        Next::Wait(Why::Closed(_)) => {
            format!(
                "for a hot fix, run `vaultyard promote {release} {environment} --exception --reason TEXT`"
            )
        }
        Next::Wait(Why::Frozen { .. }) => {
            let rollback = match rollback {
                Some(class) if class.is_safe() => {
                    format!("\n  - roll back: `vaultyard rollback {environment}`")
                }
                Some(RollbackClass::Restore { .. }) => format!(
                    "\n  - roll back version and data, and lose later writes: `vaultyard rollback {environment} --restore`\n    \
                     (a snapshot restore, so a protected environment needs `vaultyard maintenance {environment}` first)"
                ),
                _ => String::new(),
            };
            format!(
                "{environment} stays as it is until you choose:\n  \
                 - continue with this release, once the cause is fixed: `vaultyard promote {release} {environment}`\n  \
                 - roll forward: change the documents, run `vaultyard deliver`, and promote the release that it prints{rollback}"
            )
        }
        Next::Wait(Why::Maintenance(name, _)) => format!("to end the maintenance early, run `vaultyard maintenance {name} --end`"),
        Next::Wait(Why::Postponed(_)) => "the release has not failed, and keeps its approvals; run `vaultyard deliver` when the cause is fixed".to_owned(),
        Next::Wait(Why::Promotion) => {
            format!("run `vaultyard promote {release} {environment}` to continue")
        }
        Next::Wait(Why::RehearsalFailed { rehearsal: stopped, .. }) => {
            retry(release, stopped.as_str())
        }
        Next::Wait(Why::VerificationFailed { .. } | Why::RolledBack { .. }) => {
            retry(release, environment.as_str())
        }
        _ => return None,
    })
}

fn retry(release: &str, environment: &str) -> String {
    format!(
        "change the documents and run `vaultyard deliver`, or retry this release with `vaultyard promote {release} {environment}`"
    )
}
