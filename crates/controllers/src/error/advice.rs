//! The hints for [`ControllerError`].

use vaultyard_runtime::error::advice::{OTHER_SHARES, WAITS};
use vaultyard_runtime::failure::Advice;

use super::ControllerError;

impl Advice for ControllerError {
    fn advice(&self) -> Option<String> {
        let advice = match self {
            Self::NoVariable(_) => {
                "this command runs only in pods created by `vaultyard up --target kubernetes`"
            }
            Self::NoTrust(_) => {
                "the certificates controller writes it; run `vaultyard status --target kubernetes` to check \
             the cluster, or `vaultyard up` to update an older one"
            }
            Self::HasData | Self::NotAllEmpty(_) => WAITS,
            Self::SharesNotKept(_) => OTHER_SHARES,
            Self::OlderProgram { .. } => "an older version cannot read data written by a newer one",
            Self::NoRoom { .. } => "free up space on the server's volume",
            Self::ThrowAwayServerStays(_) => "run `kubectl logs POD -c prover` to see why",
            Self::ThrowAwayServerInUse => "try again when it has finished",
            Self::NoProviderFile { .. }
            | Self::Stranger { .. }
            | Self::Unreadable { .. }
            | Self::NoClient(_)
            | Self::DocumentRefused(_)
            | Self::AuthorityLost { .. }
            | Self::TaskEnded(_)
            | Self::Fault(_)
            | Self::NobodyLeads
            | Self::SnapshotElsewhere(_)
            | Self::NoServerHere
            | Self::NoThrowAwayServer(_) => return None,
        };
        Some(advice.to_owned())
    }
}
