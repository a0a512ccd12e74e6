//! The images that pods start from.

use std::path::PathBuf;

use crate::cluster::layout::Layout;
use crate::cluster::services;
use crate::image::{self, Kind};
use crate::shell::write;

/// Image references, by digest.
pub(crate) struct References {
    /// The Vaultyard image.
    pub(crate) vaultyard: String,
    /// The server image.
    pub(crate) server: String,
}

/// Builds the Vaultyard and server images, pushes them and records their references. Unchanged images are skipped.
pub(super) fn load(layout: &Layout, with_faults: bool) -> Result<References, String> {
    let one = |kind| {
        let made = image::make(kind)?;
        services::push(&made.path, &made.name)
    };
    let ours = if with_faults { Kind::VaultyardWithFaults } else { Kind::Vaultyard };
    let made = References { vaultyard: one(ours)?, server: one(Kind::OpenBao)? };
    write(&note(layout), format!("{}\n{}\n", made.vaultyard, made.server))?;
    Ok(made)
}

/// Returns the references that were last loaded.
pub(super) fn loaded(layout: &Layout) -> Option<References> {
    let noted = std::fs::read_to_string(note(layout)).ok()?;
    let (vaultyard, server) = noted.trim_end().split_once('\n')?;
    Some(References { vaultyard: vaultyard.to_owned(), server: server.to_owned() })
}

/// Returns the path of the record. It is next to the registry's data and is removed with the cluster.
fn note(layout: &Layout) -> PathBuf {
    layout.state.join("registry/images")
}
