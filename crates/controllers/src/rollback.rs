//! The controllers' part of `vaultyard rollback --restore`.
//!
//! The command annotates the `VaultCluster`, stops the servers and declares the old version. The
//! cluster controller accepts that version and publishes the request with the document. Each new
//! pod then discards its data, once, and the cluster is restored like one that has lost its volumes.

use std::path::Path;

use serde_json::Value;
use vaultyard_api::object::VaultCluster;
pub use vaultyard_api::object::annotation::ROLLBACK;
use vaultyard_durable as durable;
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::config_map::ROLLBACK_FILE;
use vaultyard_render::kubernetes::pod::DOCUMENT_FOLDER;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::rollback::restore::{Decision, Restore, decide};
use vaultyard_target_kubernetes::pod::{Paths, files};

use crate::version_change;

/// Returns the snapshot name in the annotation.
pub fn annotated(object: &Value) -> Option<&str> {
    VaultCluster::new(object).annotations.rollback
}

/// Returns the rollback that this `VaultCluster` requests, if `old` has the version that it
/// returns to. A left-over annotation names the snapshot of an earlier upgrade and requests nothing.
pub fn requested(object: &Value, old: &Cluster) -> Option<Restore> {
    let snapshot = annotated(object)?;
    match decide(version_change::read(object).as_ref(), old) {
        Ok(Decision::Unfinished(restore)) if restore.snapshot == snapshot => Some(restore),
        _ => None,
    }
}

/// Discards the data of this pod's server if a rollback requests it.
pub(crate) fn discard_data(paths: &Paths) -> Result<(), Failure> {
    let file = Path::new(DOCUMENT_FOLDER).join(ROLLBACK_FILE);
    match durable::read(&file).map_err(cannot("read", &file))? {
        Some(snapshot) => files::discard_once(paths, &snapshot).map_err(failed),
        None => Ok(()),
    }
}
