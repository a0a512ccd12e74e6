//! Replaces the key shares of a local cluster.

use vaultyard_daemon::login::{self, LoggedIn};
use vaultyard_daemon::snapshots;
use vaultyard_keys::envelope::Header;
use vaultyard_keys::rekey::{RekeyError, Wanted, rekey};
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::snapshots::Moment;
use vaultyard_runtime::system::SystemClock;

use super::Local;
use crate::wait::refuse_rekey_unless;
use crate::{ClusterAdmin, Guarded};

impl Local {
    /// Fails unless the shares may be replaced now. Lets a caller fail before it prompts.
    pub async fn check_rekey(&self) -> Result<(), Failure> {
        self.permit(Operation::Rekey).await?;
        let status = self.status().await?;
        refuse_rekey_unless(status.is_ready(), &status)
    }

    /// Generates and stores new shares, and returns their header.
    pub async fn rekey(&self, wanted: Wanted, progress: &Progress) -> Result<Header, Failure> {
        self.check_rekey().await?;
        let (known, key_storage) =
            &vaultyard_daemon::keys::open_from_state(self.state.as_deref()).await?;
        let cluster = &known.document.cluster;
        progress.waiting("taking a snapshot first");
        // The snapshot allows recovery if a server crashes during the rekey.
        let (repository, moment) =
            (snapshots::repository(known)?, Moment::asked(SystemClock.now()));
        let taken = snapshots::take(known, key_storage, &repository, moment).await?;
        progress.done(format!("snapshot {}", taken.name));
        let LoggedIn { login, server, client } = login::log_in(known).await?;
        progress.waiting(format!("generating new shares on {server}"));
        let ports = key_storage.ports(cluster, client.with_token(&login.token));
        let made = ports.leader.revoke_after(rekey(&ports, wanted, SystemClock.now())).await;
        made.map_err(|error| match error {
            RekeyError::Split { .. } => Failure::text(Kind::BadInput, error.to_string()),
            error => failed(error).hint("it is safe to run the command again"),
        })
    }
}
