//! What `vaultyard rollback` goes back to; the same on every target.

pub mod restore;

use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::change::is_otherwise;
use vaultyard_plan::versions::{self, NoWayBack};

use crate::document::Document;
use crate::error::RuntimeError;
use crate::failure::{Failure, bad_input, refused};

/// What undoes the last change.
pub enum Back {
    /// The document of before.
    Document(Box<Document>),
    /// Only the version was another one.
    Version(Version),
}

/// What undoes the last change: `change` is that of the version, and `former` the document before the one that is
/// `declared`.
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

/// The version that undoes the last change of version.
fn version_before(change: Option<&VersionChange>, declared: &Cluster) -> Result<Version, Failure> {
    let servers = &declared.servers;
    let change = change.ok_or_else(|| bad_input(RuntimeError::NothingToUndo))?;
    versions::way_back(servers.software, change, &servers.version).map_err(|why| match why {
        NoWayBack::NotChanged { .. } | NoWayBack::Forward { .. } => {
            bad_input(RuntimeError::NoWayBack(why))
        }
        NoWayBack::Passed { .. } => refused(RuntimeError::NoWayBack(why)),
    })
}
