//! Hints that tell the user what to do about an error, including errors reported through `status` or by another
//! Vaultyard process. They are here because only this crate knows the commands.

use std::error::Error;

use vaultyard_admin::kubernetes::port_forward::ForwardError;
use vaultyard_controllers::error::ControllerError;
use vaultyard_controllers::protection::NotApproved;
use vaultyard_daemon::error::DaemonError;
use vaultyard_delivery::approval::{Refusal, Refused};
use vaultyard_delivery::log::Untrusted;
use vaultyard_pipeline::PipelineError;
use vaultyard_plan::versions::NoRollback;
use vaultyard_runtime::error::RuntimeError;

const RESTORES: &str = "run `vaultyard rollback --restore` to return to the old version and that snapshot; it asks for confirmation";
const WAITS: &str = "run `vaultyard why` to see what each server is waiting for";
/// The hint for when the key shares of the restored data could not be stored as the newest generation.
const OTHER_SHARES: &str = "the data is restored, but its key shares are not stored as the newest; run `vaultyard keys rekey`";

/// Returns the hint for an error, if it is one of ours and the user can act on it.
pub(crate) fn for_error(error: &(dyn Error + 'static)) -> Option<String> {
    if let Some(error) = error.downcast_ref::<RuntimeError>() {
        return for_runtime_error(error);
    }
    if let Some(error) = error.downcast_ref::<DaemonError>() {
        return for_daemon_error(error);
    }
    if let Some(error) = error.downcast_ref::<PipelineError>() {
        return for_pipeline_error(error);
    }
    if let Some(NotApproved { environment, .. }) = error.downcast_ref() {
        return Some(format!(
            "run `vaultyard deliver` to deploy a release, or `vaultyard maintenance {environment}` to allow manual changes"
        ));
    }
    if let Some(error) = error.downcast_ref::<ForwardError>() {
        let advice = match error {
            ForwardError::NoProxy { .. } => {
                "run `vaultyard status --target kubernetes` to check the cluster"
            }
            ForwardError::Forbidden { .. } => {
                "ask for a Role in that namespace with the rule {apiGroups: [\"\"], resources: [pods/portforward], verbs: [get, create]}"
            }
        };
        return Some(advice.to_owned());
    }
    error.downcast_ref::<ControllerError>().and_then(for_controller_error).map(str::to_owned)
}

fn for_pipeline_error(error: &PipelineError) -> Option<String> {
    use PipelineError as E;
    let advice = match error {
        E::NoImages => "set spec.images in the pipeline, or pass --image and --server-image",
        E::NoAuthor => "pass --author, or commit the files to Git",
        E::Outdated(newest, _) => {
            return Some(format!(
                "nothing was changed; update this checkout, for example with `git pull`. If these files are meant to \
                 replace that release, run `vaultyard deliver --supersede {newest}`"
            ));
        }
        E::Superseded(_, newest) => {
            return Some(format!(
                "run `vaultyard releases show {newest}` to review the newest release; to return to an earlier one, \
                 revert the files and deliver them"
            ));
        }
        E::OtherPipeline { .. } => {
            "nothing was changed; choose another kubernetes.namespace, or hand the cluster over by removing the annotation vaultyard.dev/pipeline from its VaultCluster"
        }
        E::OtherCluster { id: None, .. } => {
            "nothing was changed; run the command on the machine or with the context that has this cluster"
        }
        E::NothingBefore(environment) => {
            return Some(format!(
                "if `vaultyard history` shows a release that passed there, run `vaultyard rollback {environment} RELEASE`"
            ));
        }
        E::OtherCluster { environment, id: Some(id), .. } => {
            return Some(format!(
                "nothing was changed; run the command on the machine or with the context that has this cluster. If \
                 {environment} is meant to use another cluster or an empty one, add `replacesCluster: \"{id}\"` to it in \
                 the pipeline"
            ));
        }
        E::FileChanged(_) => {
            "restore the file, and deliver the new one under another path. To start the servers with the file as it is, \
             run `vaultyard up --detach`"
        }
        E::WasRolledBack(release, environment) => {
            return Some(format!(
                "to try it again, make it the newest release and run `vaultyard promote {release} {environment}`"
            ));
        }
        E::Abandoned(name) => {
            return Some(format!(
                "if you renamed it, add `renamedFrom: {name}` to the environment; to stop managing it, add \
                 `removed: [{name}]` to the pipeline's spec"
            ));
        }
        E::ExceptionNeedsApprovals(release, environment) => {
            return Some(format!(
                "each approver runs `vaultyard approve {release} --environment {environment} --exception --reason TEXT`"
            ));
        }
        E::NoRelease(_) | E::Ambiguous(_) => {
            "`vaultyard releases` shows the newest release, and `vaultyard history` lists earlier ones"
        }
        E::DoesNotCount(Refused { why: Refusal::UnknownKey, .. }) => {
            "a new key is valid only after the current approvers have approved the release that adds it"
        }
        E::WhichEnvironment(_) => "select one with --environment",
        E::NeverVerified { .. } => {
            "to deploy another release, change the files and run `vaultyard deliver`"
        }
        E::NoRollback { environment, restores: true, .. } => {
            return Some(format!(
                "run `vaultyard rollback {environment} --restore`; it asks for confirmation"
            ));
        }
        E::NeedsMaintenance(environment) | E::NoMaintenance(environment, _) => {
            return Some(format!(
                "run `vaultyard approve maintenance --environment {environment} --reason TEXT \
                 --valid-for 1h`, then `vaultyard maintenance {environment}`"
            ));
        }
        E::Untrusted(_, Untrusted::Unsigned | Untrusted::Stranger(_)) => {
            "if you have just changed spec.signing or its signers, run `vaultyard history sign` to sign the logs as they are"
        }
        _ => return None,
    };
    Some(advice.to_owned())
}

fn for_runtime_error(error: &RuntimeError) -> Option<String> {
    use RuntimeError as E;
    let advice = match error {
        E::ChangedMeanwhile(_) => "nothing was changed; try again",
        E::NotASnapshot(_) => "run `vaultyard snapshot list` to see the available snapshots",
        E::DataInBucket(_) => {
            "turn on object versioning for the bucket; restore older versions while every server is stopped"
        }
        E::NotIntact(_) => {
            "`vaultyard snapshot list` shows the other snapshots; `vaultyard snapshot take` takes a new one"
        }
        E::SnapshotWithoutKeys { lacks, .. } => {
            let lacks = lacks.as_ref().map_or_else(String::new, |why| format!("{why}; "));
            return Some(format!("{lacks}restore them from a backup of the key store"));
        }
        E::NotTaken(_) => "the server's data was not changed",
        E::NotInPlace(_) => WAITS,
        E::SharesNotKept(_) => OTHER_SHARES,
        E::Sealed => "import it without spec.seal, and add spec.seal afterwards",
        E::OtherSeal => "the snapshot may predate spec.seal or its current key; use a newer one",
        E::NothingToUndo => "to change anything else, run `vaultyard apply`",
        E::NoRollback(NoRollback::NotChanged { .. }) => {
            "to change to another version, run `vaultyard upgrade --to VERSION`"
        }
        E::NoRollback(NoRollback::Passed { snapshot: Some(_), .. }) => RESTORES,
        E::NotOfSnapshot { .. } => "a restore can only undo the last upgrade; nothing was changed",
        E::KeysBesideCluster => {
            "store the keys in googleStorage, s3 or azureBlob, with an encryption other than local"
        }
        E::NoAddress { .. } => {
            "specify scheme, host and port, or unset it; http is allowed only for this machine"
        }
        E::ProgramDoesNotRun { .. } => "nothing was changed; install a working binary at that path",
        E::NoTemporaryFolder { .. } => "set TMPDIR to use another directory for temporary files",
        E::Unreadable { .. }
        | E::UnusableFile { .. }
        | E::Document(_)
        | E::NotText(_)
        | E::NoLogins(_)
        | E::NoKeys
        | E::ThrowAwayServer { .. }
        | E::NoRollback(_)
        | E::CannotListen { .. }
        | E::ProxyEnded
        | E::NoOwnProgram => return None,
    };
    Some(advice.to_owned())
}

fn for_daemon_error(error: &DaemonError) -> Option<String> {
    use DaemonError as E;
    let advice = match error {
        E::NoHome => "specify a directory with --state DIR",
        E::NeverUp(_) => "run `vaultyard up`",
        E::InUse(_) => {
            "run `vaultyard status` to check it, `vaultyard down` to stop it, or `vaultyard apply -f FILE` to apply \
             another document"
        }
        E::AddressesTaken { kept: false, .. } => {
            "stop the process that uses them, or choose others: --address auto, or --address 127.0.1.10"
        }
        E::AddressesTaken { kept: true, .. } => {
            "stop the process that uses them: an existing cluster cannot change its addresses"
        }
        E::ListenAddress(_) => {
            "set it to a free port at an address of this machine (`ip address` lists them); a NAT address belongs in \
             advertiseAddress, and ports below 1024 need CAP_NET_BIND_SERVICE"
        }
        E::WrongBinary(_) => {
            "set spec.servers.binary to a binary of the version in spec.servers.version; to upgrade, change both and \
             run `vaultyard apply -f FILE`"
        }
        E::NotFetched { .. } => "run `vaultyard binaries fetch` to download it",
        E::NoProgram { software, fetched, .. } => {
            let fetched = match fetched.as_slice() {
                // HashiCorp's licence forbids distributing Vault with a competing product.
                [] => format!(
                    "put {} of that version on the PATH that `vaultyard up` was started with",
                    software.program()
                ),
                versions => format!(
                    "set spec.servers.version to one that can be fetched ({})",
                    versions.join(", ")
                ),
            };
            return Some(format!(
                "{fetched}, or set spec.servers.binary to the path of its binary"
            ));
        }
        E::BeyondServers => {
            "to apply everything, run `vaultyard down` and then `vaultyard up -f FILE`"
        }
        E::NotFollowed(_) => "undo these changes, or create another cluster with another --state",
        E::UnknownVersions(_) => {
            "start the cluster once with the previous document, then change the version"
        }
        E::VersionRefused { .. } => "nothing was changed",
        E::WouldLose(lost) if lost.entries.is_empty() => {
            "their plugins are declared but do not serve them yet; run `vaultyard status` to see why"
        }
        E::WouldLose(lost) => {
            let entries: String = lost.entries.iter().map(|it| format!("\n  {it}")).collect();
            return Some(format!(
                "add this to spec.servers.plugins, with the values that OpenBao publishes, and run the command again:{entries}"
            ));
        }
        E::EndsWithLineBreak(_) => "write it with `printf %s`",
        E::SnapshotOfOtherVersion { taken, .. } => {
            return Some(format!("first run `vaultyard up -f FILE` with {taken} in the document"));
        }
        E::SettingsRefused { .. } => {
            "set it as described in the server's configuration reference, or remove it"
        }
        E::SealFileUnreadable { .. } => "the servers read this file directly; create it first",
        E::NotAToken { .. } => {
            "the server uses every byte of the file as the token: write it without a newline, as \
             `printf %s TOKEN` does"
        }
        E::KeysDoNotOpen(_) => {
            "keep the old encryption in spec.keys.formerEncryption until `vaultyard keys rewrap` has run; nothing was changed"
        }
        E::KeysNotCopied { .. } => {
            "run `vaultyard keys copy -f FILE` to copy the keys there; nothing was changed"
        }
        E::LoginDamaged(_) => {
            "run `vaultyard keys repair-login` to restore it with the stored keys"
        }
        E::NobodyLeads(_) => "run `vaultyard status` to check the cluster",
        E::NotReplaced(_) => "run `vaultyard up` to resume",
        E::TaskEnded(_) | E::TaskFailed(..) => {
            "this is a bug in Vaultyard; run `up` again to resume"
        }
        E::NotBegun
        | E::Interrupted
        | E::NoThrowAwayServer
        | E::NoClient(_)
        | E::NotReady { .. }
        | E::ThrowAwayServerEnded(_)
        | E::GaveUp(_) => {
            return None;
        }
    };
    Some(advice.to_owned())
}

fn for_controller_error(error: &ControllerError) -> Option<&'static str> {
    use ControllerError as E;
    Some(match error {
        E::NoVariable(_) => {
            "this command runs only in pods created by `vaultyard up --target kubernetes`"
        }
        E::NoTrust(_) => {
            "the certificates controller writes it; run `vaultyard status --target kubernetes` to check \
             the cluster, or `vaultyard up` to update an older one"
        }
        E::HasData | E::NotAllEmpty(_) => WAITS,
        E::SharesNotKept(_) => OTHER_SHARES,
        E::OlderProgram { .. } => "an older version cannot read data written by a newer one",
        E::NoRoom { .. } => "free up space on the server's volume",
        E::ThrowAwayServerStays(_) => "run `kubectl logs POD -c prover` to see why",
        E::ThrowAwayServerInUse => "try again when it has finished",
        E::NoProviderFile { .. }
        | E::Stranger { .. }
        | E::Unreadable { .. }
        | E::NoClient(_)
        | E::DocumentRefused(_)
        | E::AuthorityLost { .. }
        | E::TaskEnded(_)
        | E::Fault(_)
        | E::NobodyLeads
        | E::SnapshotElsewhere(_)
        | E::NoServerHere
        | E::NoThrowAwayServer(_) => return None,
    })
}
