//! Determines what `vaultyard rollback` returns to, on any target.

pub mod restore;

use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::change::is_otherwise;
use vaultyard_plan::versions::{self, NoRollback};

use crate::document::Document;
use crate::error::RuntimeError;
use crate::failure::{Advice, Failure};

/// The state that a rollback restores.
pub enum Back {
    /// The previous document.
    Document(Box<Document>),
    /// The previous version: nothing else changed.
    Version(Version),
}

/// Returns the target of a rollback. `change` is the last version change, and `former` is the previous document.
pub fn back(
    change: Option<&VersionChange>,
    declared: &Cluster,
    former: Option<Document>,
) -> Result<Back, Failure> {
    match former.filter(|former| is_otherwise(&former.cluster, declared)) {
        None => version_before(change, declared).map(Back::Version),
        Some(former) => {
            if former.cluster.servers.version != declared.servers.version {
                version_before(change, declared)?;
            }
            Ok(Back::Document(Box::new(former)))
        }
    }
}

/// Returns the version that undoes the last version change.
fn version_before(change: Option<&VersionChange>, declared: &Cluster) -> Result<Version, Failure> {
    let servers = &declared.servers;
    let change = change.ok_or_else(|| RuntimeError::NothingToUndo.bad_input())?;
    versions::rollback_path(servers.software, change, &servers.version).map_err(|why| match why {
        NoRollback::NotChanged { .. } | NoRollback::Forward { .. } => {
            RuntimeError::NoRollback(why).bad_input()
        }
        NoRollback::Passed { .. } => RuntimeError::NoRollback(why).refused(),
    })
}
