//! Compiles `VaultSettings` documents to [`Settings`], reporting all errors at once.
//!
//! ```text
//! files ──node──▶ trees ──overlay──▶ ──blocks, expand──▶ blocks ──sections──▶ items ──lint──▶ Settings
//! ```

mod access;
mod blocks;
mod entities;
mod expand;
pub(crate) mod files;
mod groups;
pub(crate) mod items;
pub(crate) mod mounts;
mod moves;
pub(crate) mod node;
mod overlay;
mod policies;
mod removal;
pub(crate) mod report;
mod sections;
#[cfg(test)]
pub(crate) mod tests;

use std::io;
use std::path::{Path, PathBuf};

use vaultyard_manifest::API_VERSION;

use crate::{Diagnostic, Diagnostics, Origin, Settings, lint};
use files::Files;
use node::{Map, Node, Value};
use report::Report;

/// The `kind` of a settings document.
pub const KIND: &str = "VaultSettings";
/// The maximum number of items, and also of access tests.
pub const MAX_ITEMS: usize = 20_000;
/// The maximum size of one file, in bytes.
pub const MAX_FILE_SIZE: usize = 16 * 1024 * 1024;

/// Valid settings and the files they came from.
#[derive(Debug, Clone, PartialEq)]
pub struct Loaded {
    /// The compiled settings.
    pub settings: Settings,
    /// Declarations that are valid but probably unintended.
    pub warnings: Vec<Diagnostic>,
    /// Every file that was read, including the overlay and those named by `$(file PATH)`.
    pub files: Vec<PathBuf>,
}

/// Loads the documents in `files`, with `overlay` applied as a JSON merge patch. All input comes from `read`.
///
/// # Errors
/// Returns all errors that can be found offline, except unknown field names and failed access tests.
pub fn load(
    files: &[PathBuf],
    overlay: Option<&Path>,
    read: &dyn Fn(&Path) -> io::Result<Vec<u8>>,
) -> Result<Loaded, Diagnostics> {
    let mut report = Report::default();
    let mut source = Files::new(files.iter().map(PathBuf::as_path).chain(overlay), read);
    let mut specs = Vec::new();
    for file in files {
        let documents = source.documents(file, &mut report);
        specs.extend(documents.into_iter().filter_map(|root| spec(root, false, &mut report)));
    }
    for root in overlay.map(|file| source.documents(file, &mut report)).unwrap_or_default() {
        if let Some(patch) = spec(root, true, &mut report) {
            overlay::apply(specs.iter_mut().collect(), patch, &mut report);
        }
    }
    compile(specs, Some(source), report)
}

/// Loads a `VaultSettings` object of the Kubernetes API. `name` labels the diagnostics.
///
/// # Errors
/// As for [`load`]. An object cannot use `$(file PATH)`.
pub fn from_object(name: &str, object: &serde_json::Value) -> Result<Loaded, Diagnostics> {
    let mut report = Report::default();
    let root = Node::from_json(object, &Origin { file: name.into(), ..Origin::default() });
    let specs = spec(root, false, &mut report).into_iter().collect();
    compile(specs, None, report)
}

fn compile(
    specs: Vec<Map>,
    mut files: Option<Files<'_>>,
    mut report: Report,
) -> Result<Loaded, Diagnostics> {
    // Without one of the documents, every reference to its content would be a further error.
    report.check()?;
    let blocks = blocks::expand(specs, files.as_mut(), &mut report);
    let (settings, exemptions) = sections::compile(&blocks, &mut report);
    if !report.is_aborted() {
        lint::check(&settings, &exemptions, &mut report);
    }
    report.check()?;
    let files = files.map(Files::into_paths).unwrap_or_default();
    Ok(Loaded { settings, warnings: report.into_warnings(), files })
}

/// Validates the top level of a document and returns its `spec`. An overlay may omit `apiVersion` and `kind`.
fn spec(root: Node, is_overlay: bool, report: &mut Report) -> Option<Map> {
    let map = root.map(report)?;
    for (key, expected) in [("apiVersion", API_VERSION), ("kind", KIND)] {
        let origin = match map.get(key) {
            Some(entry) if entry.node.as_text() != Some(expected) => &entry.node.origin,
            None if !is_overlay => &root.origin,
            _ => continue,
        };
        report.error(origin, format!("{key} must be {expected}"));
        return None;
    }
    report.unknown_keys(map, &["apiVersion", "kind", "metadata", "spec", "status"]);
    let Value::Map(mut map) = root.value else { return None };
    let spec = map.remove("spec").map(|entry| entry.node);
    match spec {
        Some(Node { value: Value::Map(sections), .. }) => Some(sections),
        Some(other) => other.map(report).cloned(),
        None => Some(Map::new()),
    }
}
