//! The current set of servers, which the cluster-wide reconcilers read in each round.

use std::collections::BTreeMap;
use std::sync::Arc;

use vaultyard_engine::supervisor::Supervised;
use vaultyard_engine::watcher::Looks;
use vaultyard_model::ServerName;

use crate::state::LocalState;

/// The current servers.
#[derive(Clone)]
pub(crate) struct Members {
    /// Their document and layout.
    pub(crate) known: Arc<LocalState>,
    /// Their processes.
    pub(crate) processes: BTreeMap<ServerName, Supervised>,
    /// Requests a fresh observation of all of them.
    pub(crate) looks: Looks,
}
