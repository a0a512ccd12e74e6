//! Finds the document of a local cluster.

use std::path::{Path, PathBuf};

use vaultyard_manifest::Target;
use vaultyard_runtime::document::{self, Document, parse};
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_target_local::StateDirectory;

/// The file that `up` uses if none is specified.
const DEFAULT_FILE: &str = "vaultyard.yaml";

/// Reads the first of: the named file, `./vaultyard.yaml`, the document last applied in `folder`, the built-in one.
pub fn find(named: Option<&Path>, folder: &Path) -> Result<Document, Failure> {
    match file_for(named, folder) {
        Some(path) => from_file(&path),
        None => last_or_built_in(folder),
    }
}

/// Like [`named_or_default`], but an environment of a pipeline ignores `./vaultyard.yaml`, which lacks its overlay.
pub fn file_for(named: Option<&Path>, folder: &Path) -> Option<PathBuf> {
    named_or_default(named).filter(|_| named.is_some() || pipeline_directory(folder).is_none())
}

/// Returns the pipeline's state directory, if this directory belongs to one of its environments.
pub fn pipeline_directory(folder: &Path) -> Option<&Path> {
    let has_log = folder.with_extension("log").is_file();
    folder.parent().filter(|parent| has_log && parent.join("releases").is_dir())
}

/// Returns the named file, or else `./vaultyard.yaml` if it exists.
pub fn named_or_default(named: Option<&Path>) -> Option<PathBuf> {
    let default = || Some(PathBuf::from(DEFAULT_FILE)).filter(|path| path.exists());
    named.map(Path::to_owned).or_else(default)
}

/// Returns the document last applied in `folder`, or else the built-in one.
pub fn last_or_built_in(folder: &Path) -> Result<Document, Failure> {
    match StateDirectory::open(folder) {
        Ok(state) => from_state(&state)?.map_or_else(built_in, Ok),
        // Problems with the directory are reported when it is locked.
        Err(_) => built_in(),
    }
}

/// Returns the built-in document.
pub fn built_in() -> Result<Document, Failure> {
    document::built_in(Target::Local)
}

/// Reads a document from a file.
pub fn from_file(path: &Path) -> Result<Document, Failure> {
    document::from_file(path, Target::Local)
}

/// Returns the document last applied in this state directory.
pub fn from_state(state: &StateDirectory) -> Result<Option<Document>, Failure> {
    let name = state.paths().document().display().to_string();
    state.document().map_err(bad_input)?.map(|text| kept(&name, text)).transpose()
}

/// Returns the previous document. One that this version cannot parse counts as absent.
pub fn before(state: &StateDirectory) -> Result<Option<Document>, Failure> {
    let text = state.former_document().map_err(bad_input)?;
    Ok(text.and_then(|text| kept("the previous document", text).ok()))
}

/// Parses a document that was stored in a state directory.
pub fn kept(name: &str, text: String) -> Result<Document, Failure> {
    parse(name, text, Target::Local)
}

#[cfg(test)]
mod tests {
    use vaultyard_manifest::OWNED_SETTINGS;
    use vaultyard_render::server_configuration::OWNED;

    #[test]
    fn a_document_cannot_set_what_vaultyard_sets_itself() {
        for key in OWNED {
            assert!(OWNED_SETTINGS.iter().any(|setting| setting.name == key), "{key}");
        }
    }
}
