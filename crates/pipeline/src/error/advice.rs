//! The hints for [`PipelineError`].

use vaultyard_delivery::approval::{Refusal, Refused};
use vaultyard_delivery::log::Untrusted;
use vaultyard_runtime::failure::Advice;

use super::PipelineError;

impl Advice for PipelineError {
    fn advice(&self) -> Option<String> {
        let advice = match self {
            Self::NoImages => "set spec.images in the pipeline, or pass --image and --server-image",
            Self::Busy(..) => {
                "wait for it, or stop it with Ctrl-C or SIGTERM; that is safe, because its next run resumes"
            }
            Self::RebuildNeedsApprovals(environment, id) => {
                return Some(format!(
                    "nothing was changed. If that cluster is lost:\n  \
                     1. add `replacesCluster: \"{id}\"` to {environment} in the pipeline\n  \
                     2. run `vaultyard deliver`, have the release approved, and run it again\n  \
                     3. have a maintenance approved, and run `vaultyard maintenance {environment}`\n  \
                     4. run `vaultyard keys adopt` and `vaultyard snapshot restore NAME`\n  \
                     5. run `vaultyard maintenance {environment} --end` and `vaultyard deliver`"
                ));
            }
            Self::NoAuthor => "pass --author, or commit the files to Git",
            Self::Outdated(newest, _) => {
                return Some(format!(
                    "nothing was changed; update this checkout, for example with `git pull`. If these files are meant to \
                 replace that release, run `vaultyard deliver --supersede {newest}`"
                ));
            }
            Self::Superseded(_, newest) => {
                return Some(format!(
                    "run `vaultyard releases show {newest}` to review the newest release; to return to an earlier one, \
                 revert the files and deliver them"
                ));
            }
            Self::OtherPipeline { .. } => {
                "nothing was changed; choose another kubernetes.namespace, or hand the cluster over by removing the annotation vaultyard.dev/pipeline from its VaultCluster"
            }
            Self::OtherCluster { id: None, .. } => {
                "nothing was changed; run the command on the machine or with the context that has this cluster"
            }
            Self::NothingBefore(environment) => {
                return Some(format!(
                    "if `vaultyard history` shows a release that passed there, run `vaultyard rollback {environment} RELEASE`"
                ));
            }
            Self::OtherCluster { environment, id: Some(id), .. } => {
                return Some(format!(
                    "nothing was changed; run the command on the machine or with the context that has this cluster. If \
                 {environment} is meant to use another cluster or an empty one, add `replacesCluster: \"{id}\"` to it in \
                 the pipeline"
                ));
            }
            Self::FileChanged(_) => {
                "restore the file, and deliver the new one under another path. To start the servers with the file as it is, \
             run `vaultyard up --detach`"
            }
            Self::WasRolledBack(release, environment) => {
                return Some(format!(
                    "to try it again, make it the newest release and run `vaultyard promote {release} {environment}`"
                ));
            }
            Self::Abandoned(name) => {
                return Some(format!(
                    "if you renamed it, add `renamedFrom: {name}` to the environment; to stop managing it, add \
                 `removed: [{name}]` to the pipeline's spec"
                ));
            }
            Self::ExceptionNeedsApprovals(release, environment) => {
                return Some(format!(
                    "each approver runs `vaultyard approve {release} --environment {environment} --exception --reason TEXT`"
                ));
            }
            Self::NoRelease(_) | Self::Ambiguous(_) => {
                "`vaultyard releases` shows the newest release, and `vaultyard history` lists earlier ones"
            }
            Self::DoesNotCount(Refused { why: Refusal::UnknownKey, .. }) => {
                "a new key is valid only after the current approvers have approved the release that adds it; if their keys are lost, see `vaultyard reset-approvers --help`"
            }
            Self::WhichEnvironment(_) => "select one with --environment",
            Self::NeverVerified { .. } => {
                "to deploy another release, change the files and run `vaultyard deliver`"
            }
            Self::NoRollback { environment, restores: true, .. } => {
                return Some(format!(
                    "run `vaultyard rollback {environment} --restore`; it asks for confirmation"
                ));
            }
            Self::NeedsMaintenance(environment) | Self::NoMaintenance(environment, _) => {
                return Some(format!(
                    "run `vaultyard approve maintenance --environment {environment} --reason TEXT \
                 --valid-for 1h`, then `vaultyard maintenance {environment}`"
                ));
            }
            Self::Untrusted(_, Untrusted::Unsigned | Untrusted::Stranger(_)) => {
                "if you have just changed spec.signing or its signers, run `vaultyard history sign` to sign the logs as they are"
            }
            _ => return None,
        };
        Some(advice.to_owned())
    }
}
