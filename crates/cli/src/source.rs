//! The source of status for read-only commands: a running `up`, or the `VaultCluster`.

use vaultyard_api::Status;
use vaultyard_daemon as local;
use vaultyard_daemon::control::client::Control;
use vaultyard_runtime::failure::{Failure, failed};

use crate::arguments::{Common, Target};
use crate::kubernetes::find_cluster::{self, Found};

/// Where the status of a cluster is read.
pub(crate) enum Source {
    /// The `up` on this machine.
    Local(Control),
    /// The object that the cluster controller writes.
    Kubernetes(Found),
}

impl Source {
    /// Returns the source that the command line selects.
    pub(crate) async fn of(common: &Common, target: Target) -> Result<Self, Failure> {
        Ok(match target {
            Target::Local => Self::Local(local::state::control(common.state.as_deref())?),
            Target::Kubernetes => Self::Kubernetes(find_cluster::cluster(common).await?),
        })
    }

    /// Returns the cluster's status.
    pub(crate) async fn status(&self) -> Result<Status, Failure> {
        match self {
            Self::Local(control) => control.status().await.map_err(failed),
            Self::Kubernetes(found) => found.status().await,
        }
    }
}
