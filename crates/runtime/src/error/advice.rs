//! The hints for [`RuntimeError`].

use vaultyard_plan::versions::NoRollback;

use super::RuntimeError;
use crate::failure::Advice;

const RESTORES: &str = "run `vaultyard rollback --restore` to return to the old version and that snapshot; it asks for confirmation";
/// The hint for servers that are not ready.
pub const WAITS: &str = "run `vaultyard why` to see what each server is waiting for";
/// The hint for when the key shares of the restored data could not be stored as the newest generation.
pub const OTHER_SHARES: &str = "the data is restored, but its key shares are not stored as the newest; run `vaultyard keys rekey`";

impl Advice for RuntimeError {
    fn advice(&self) -> Option<String> {
        let advice = match self {
            Self::ChangedMeanwhile(_) => "nothing was changed; try again",
            Self::NotASnapshot(_) => "run `vaultyard snapshot list` to see the available snapshots",
            Self::DataInBucket(_) => {
                "turn on object versioning for the bucket; restore older versions while every server is stopped"
            }
            Self::NotIntact(_) => {
                "`vaultyard snapshot list` shows the other snapshots; `vaultyard snapshot take` takes a new one"
            }
            Self::SnapshotWithoutKeys { lacks, .. } => {
                let lacks = lacks.as_ref().map_or_else(String::new, |why| format!("{why}; "));
                return Some(format!("{lacks}restore them from a backup of the key store"));
            }
            Self::NotTaken(_) => "the server's data was not changed",
            Self::NotInPlace(_) => WAITS,
            Self::SharesNotKept(_) => OTHER_SHARES,
            Self::Sealed => "import it without spec.seal, and add spec.seal afterwards",
            Self::OtherSeal => {
                "the snapshot may predate spec.seal or its current key; use a newer one"
            }
            Self::NothingToUndo => "to change anything else, run `vaultyard apply`",
            Self::NoRollback(NoRollback::NotChanged { .. }) => {
                "to change to another version, run `vaultyard upgrade --to VERSION`"
            }
            Self::NoRollback(NoRollback::Passed { snapshot: Some(_), .. }) => RESTORES,
            Self::NotOfSnapshot { .. } => {
                "a restore can only undo the last upgrade; nothing was changed"
            }
            Self::KeysBesideCluster => {
                "store the keys in googleStorage, s3 or azureBlob, with an encryption other than local"
            }
            Self::NoAddress { .. } => {
                "specify scheme, host and port, or unset it; http is allowed only for this machine"
            }
            Self::ProgramDoesNotRun { .. } => {
                "nothing was changed; install a working binary at that path"
            }
            Self::NoTemporaryFolder { .. } => {
                "set TMPDIR to use another directory for temporary files"
            }
            Self::Unreadable { .. }
            | Self::UnusableFile { .. }
            | Self::Document(_)
            | Self::NotText(_)
            | Self::NoLogins(_)
            | Self::NoKeys
            | Self::ThrowAwayServer { .. }
            | Self::NoRollback(_)
            | Self::CannotListen { .. }
            | Self::ProxyEnded
            | Self::NoOwnProgram => return None,
        };
        Some(advice.to_owned())
    }
}
