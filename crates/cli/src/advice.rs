//! What a person can do about an error: the hints of commands, also where `status` or another Vaultyard tells them. Only here are
//! the commands known that help.

use std::error::Error;

use vaultyard_controllers::error::ControllerError;
use vaultyard_controllers::protection::NotApproved;
use vaultyard_daemon::error::DaemonError;
use vaultyard_delivery::approval::{Refusal, Refused};
use vaultyard_delivery::log::Untrusted;
use vaultyard_installer::forward::ForwardError;
use vaultyard_pipeline::PipelineError;
use vaultyard_plan::versions::NoWayBack;
use vaultyard_runtime::error::RuntimeError;

const RESTORES: &str =
    "`vaultyard rollback --restore` returns to the old version and that snapshot; it asks first";
const WAITS: &str = "`vaultyard why` says what each server waits for";
/// Where the shares of the data that was put in place could not be kept as the newest.
const OTHER_SHARES: &str = "the data is restored, but its key shares are not stored as the newest; run `vaultyard keys rekey`";

/// What to do about this error, if it is one of ours that a person can do something about.
pub(crate) fn of(error: &(dyn Error + 'static)) -> Option<String> {
    if let Some(error) = error.downcast_ref::<RuntimeError>() {
        return of_runtime(error);
    }
    if let Some(error) = error.downcast_ref::<DaemonError>() {
        return of_daemon(error);
    }
    if let Some(error) = error.downcast_ref::<PipelineError>() {
        return of_pipeline(error);
    }
    if let Some(NotApproved { environment, .. }) = error.downcast_ref() {
        return Some(format!(
            "`vaultyard deliver` brings releases to it, and `vaultyard maintenance {environment}` lets people change it"
        ));
    }
    if let Some(error) = error.downcast_ref::<ForwardError>() {
        let advice = match error {
            ForwardError::NoProxy { .. } => {
                "`vaultyard status --target kubernetes` says how the cluster is"
            }
            ForwardError::Forbidden { .. } => {
                "ask for a Role there with the rule {apiGroups: [\"\"], resources: [pods/portforward], verbs: [get, create]}"
            }
        };
        return Some(advice.to_owned());
    }
    error.downcast_ref::<ControllerError>().and_then(of_controller).map(str::to_owned)
}

fn of_pipeline(error: &PipelineError) -> Option<String> {
    use PipelineError as E;
    let advice = match error {
        E::NoImages => "write spec.images into the pipeline, or give --image and --server-image",
        E::NoAuthor => "give --author",
        E::NoRelease(_) | E::Ambiguous(_) => {
            "`vaultyard deliver` names the newest, `vaultyard history` earlier ones"
        }
        E::DoesNotCount(Refused { why: Refusal::UnknownKey, .. }) => {
            "a new key counts only after the present approvers have approved the release that adds it"
        }
        E::WhichEnvironment(_) => "name one with --environment",
        E::NeverVerified { .. } => "`vaultyard promote` brings another release, with its approvals",
        E::NoWayBack { environment, restores: true, .. } => {
            return Some(format!(
                "run `vaultyard rollback {environment} --restore`; it asks first"
            ));
        }
        E::NeedsMaintenance(environment) => {
            return Some(format!(
                "run `vaultyard approve maintenance --environment {environment} --key SSH_KEY --reason TEXT \
                 --valid-for 1h`, then `vaultyard maintenance {environment}`"
            ));
        }
        E::NoMaintenance(..) => {
            "`vaultyard approve maintenance --key SSH_KEY --reason TEXT --valid-for 1h`"
        }
        E::Untrusted(_, Untrusted::Unsigned | Untrusted::Stranger(_)) => {
            "if you have just changed spec.signing or its signers, `vaultyard history sign` vouches for the logs as they are"
        }
        _ => return None,
    };
    Some(advice.to_owned())
}

fn of_runtime(error: &RuntimeError) -> Option<String> {
    use RuntimeError as E;
    let advice = match error {
        E::ChangedMeanwhile(_) => "nothing was changed; try again",
        E::NotASnapshot(_) => "`vaultyard snapshot list` names those there are",
        E::DataInBucket(_) => {
            "turn on object versioning for the bucket; restore older versions while every server is stopped"
        }
        E::NotSound(_) => {
            "`vaultyard snapshot list` shows the others; `vaultyard snapshot take` takes a new one"
        }
        E::SnapshotWithoutKeys { lacks, .. } => {
            let lacks = lacks.as_ref().map_or_else(String::new, |why| format!("{why}; "));
            return Some(format!("{lacks}restore them from a backup of the key store"));
        }
        E::NotTaken(_) => "the server's data was not changed",
        E::NotInPlace(_) => WAITS,
        E::SharesNotKept(_) => OTHER_SHARES,
        E::ReachesOut(_) => "restore the snapshot on a machine that reaches nothing else",
        E::Sealed => "import it without spec.seal, and add that afterwards",
        E::OtherSeal => "it may be from before spec.seal or its present key; use a newer snapshot",
        E::NothingToUndo => "to change anything else, run `vaultyard apply`",
        E::NoWayBack(NoWayBack::NotChanged { .. }) => {
            "to change to another version, run `vaultyard upgrade --to VERSION`"
        }
        E::NoWayBack(NoWayBack::Passed { snapshot: Some(_), .. }) => RESTORES,
        E::NotOfSnapshot { .. } => "a restore can only undo the last upgrade; nothing was changed",
        E::KeysBesideCluster => "keep them in googleStorage or s3, encrypted by anything but local",
        E::NoAddress { .. } => {
            "write scheme, host and port, or unset it; http is for this machine only"
        }
        E::ProgramDoesNotRun { .. } => "nothing was changed; install a working program there",
        E::NoTemporaryFolder { .. } => "TMPDIR names another place for temporary files",
        E::Unreadable { .. }
        | E::UnusableAuthority { .. }
        | E::UnusableFile { .. }
        | E::Document(_)
        | E::NotText(_)
        | E::NoLogins(_)
        | E::NoKeys
        | E::ThrowAwayServer { .. }
        | E::NoWayBack(_)
        | E::CannotListen { .. }
        | E::ProxyEnded
        | E::NoOwnProgram => return None,
    };
    Some(advice.to_owned())
}

fn of_daemon(error: &DaemonError) -> Option<String> {
    use DaemonError as E;
    let advice = match error {
        E::NoHome => "name a folder with --state DIR",
        E::NeverUp(_) => "run `vaultyard up`",
        E::InUse(_) => {
            "`vaultyard status` shows how it is, `vaultyard down` stops it; `vaultyard apply -f FILE` has it follow \
             another document"
        }
        E::AddressesTaken { kept: false, .. } => {
            "stop what uses them, or choose others: --address auto, or --address 127.0.1.10"
        }
        E::AddressesTaken { kept: true, .. } => {
            "stop what uses them: a cluster stays at the addresses that it has"
        }
        E::NobodyWritesProofs => "name a provider in spec.dns.provider",
        E::NotFetched { .. } => "`vaultyard binaries fetch` downloads it",
        E::NoProgram { software, fetched, .. } => {
            let fetched = match fetched.as_slice() {
                // HashiCorp's licence lets nobody hand Vault on with something that competes with it.
                [] => format!("install {} of that version", software.program()),
                versions => format!(
                    "set spec.servers.version to one that can be fetched ({})",
                    versions.join(", ")
                ),
            };
            return Some(format!("{fetched}, or name its program in spec.servers.binary"));
        }
        E::BeyondServers => {
            "to apply everything, run `vaultyard down` and then `vaultyard up -f FILE`"
        }
        E::NotFollowed(_) => "undo these changes, or create another cluster with another --state",
        E::UnknownVersions(_) => {
            "start the cluster once with the document as it was; then change the version"
        }
        E::VersionRefused { .. } => "nothing was changed",
        E::WouldLose(lost) if lost.entries.is_empty() => {
            "their plugins are declared, and do not run them yet; `vaultyard status` says why"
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
            "set it as the server's documentation of the configuration file says, or leave it out"
        }
        E::SealFileUnreadable { .. } => "the servers read this file themselves; create it first",
        E::NotAToken { .. } => {
            "the server uses every byte of the file as the token: write it without a newline, as \
             `printf %s TOKEN` does"
        }
        E::KeysDoNotOpen(_) => {
            "keep the old encryption in spec.keys.formerEncryption until `vaultyard keys rewrap` has run; nothing was changed"
        }
        E::KeysNotCopied { .. } => {
            "`vaultyard keys copy -f FILE` copies the keys there; nothing was changed"
        }
        E::LoginDamaged(_) => {
            "run `vaultyard keys repair-login` to restore it with the stored keys"
        }
        E::NobodyLeads(_) => "`vaultyard status` says how the cluster is",
        E::SecretEnginesUnknown(_) => {
            "only the running cluster tells whether its secret engines reach others"
        }
        E::NotReplaced(_) => "`vaultyard up` continues where it stopped",
        E::TaskEnded(_) | E::TaskFailed(..) => {
            "this is a fault of Vaultyard; `up` again continues where it stopped"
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

fn of_controller(error: &ControllerError) -> Option<&'static str> {
    use ControllerError as E;
    Some(match error {
        E::NoVariable(_) => {
            "this command runs in pods that `vaultyard up --target kubernetes` makes"
        }
        E::NoTrust(_) => {
            "the certificates controller writes it; `vaultyard status --target kubernetes` says \
             how the cluster is, and `vaultyard up` brings an older one up to date"
        }
        E::HasData | E::NotAllEmpty(_) => WAITS,
        E::SharesNotKept(_) => OTHER_SHARES,
        E::OlderProgram { .. } => "an older version cannot read data written by a newer one",
        E::NoRoom { .. } => "make room on the server's volume",
        E::ThrowAwayServerStays(_) => "`kubectl logs POD -c prover` says why",
        E::NoProviderFile { .. }
        | E::Stranger { .. }
        | E::NobodyWritesProofs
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
