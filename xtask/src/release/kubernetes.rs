//! The Helm chart and the kubectl manifest, which install a cluster without a local `vaultyard`. Both run
//! `vaultyard up` inside Kubernetes and contain no knowledge of what it installs.

use std::path::Path;

use super::VERSION;
use crate::image::layer::{self, Entry, Packing};
use crate::shell::{self, fault};

/// Where their templates are.
const FOLDER: &str = "xtask/src/release/kubernetes";

/// Returns the name and contents of the chart for this image digest (<https://helm.sh/docs/topics/charts/>).
pub(super) fn chart(digest: &str) -> Result<(String, Vec<u8>), String> {
    let name = format!("vaultyard-{VERSION}.tgz");
    let folder = shell::root().join(FOLDER).join("chart");
    let mut entries = Vec::new();
    for place in ["", "templates/"] {
        for file in files(&folder.join(place))? {
            let content = filled(&folder.join(place).join(&file), digest)?;
            let path = format!("vaultyard/{place}{file}");
            entries.push(Entry::with_mode(&path, content.into_bytes(), 0o644));
        }
    }
    let packed = layer::pack(&entries, Packing::Smallest);
    let packed = packed.map_err(|error| format!("{name}: {error}"))?;
    Ok((name, packed.compressed))
}

/// Returns the name and contents of the installer manifest or the pipeline manifest.
pub(super) fn manifest(which: &str, digest: &str) -> Result<(String, Vec<u8>), String> {
    let text = filled(&shell::root().join(FOLDER).join(format!("{which}.yaml")), digest)?;
    Ok((format!("vaultyard-{VERSION}-{which}.yaml"), text.into_bytes()))
}

/// Lists the file names in a directory.
fn files(folder: &Path) -> Result<Vec<String>, String> {
    let entries = std::fs::read_dir(folder).map_err(|error| fault(folder, &error))?;
    let mut names = Vec::new();
    for entry in entries {
        let entry = entry.map_err(|error| fault(folder, &error))?;
        if entry.path().is_file() {
            names.push(entry.file_name().to_string_lossy().into_owned());
        }
    }
    Ok(names)
}

/// Reads a template and substitutes the release's values.
fn filled(path: &Path, digest: &str) -> Result<String, String> {
    let text = std::fs::read_to_string(path).map_err(|error| fault(path, &error))?;
    Ok(text.replace("RELEASE_VERSION", VERSION).replace("RELEASE_DIGEST", digest))
}
