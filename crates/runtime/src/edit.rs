//! Edits the user's document file on behalf of a command.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use vaultyard_durable::replace;
use vaultyard_manifest::{Encoding, Target};
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::versions::plugins_come_first;

use crate::document::{self, Document};
use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, bad_input, cannot};

/// A pending edit of a file, applied after the user confirms.
pub struct Edit {
    file: PathBuf,
    encoding: Encoding,
    before: String,
}

impl Edit {
    /// Prepares an edit if the file contains exactly the declared document. Otherwise prints a note and returns `None`.
    pub fn from_declared(file: Option<PathBuf>, declared: &str) -> Option<Self> {
        let file = file?;
        let bytes = std::fs::read(&file).ok()?;
        let encoding = Encoding::detect(&bytes);
        let before = encoding.decode(&bytes)?;
        if before == declared {
            return Some(Self { file, encoding, before });
        }
        eprintln!("{}", stays(&file));
        None
    }

    /// Writes the new text, unless the file has changed since it was read.
    pub fn make(&self, text: &str) -> Result<(), Failure> {
        let present = std::fs::read(&self.file).map_err(cannot("read", &self.file))?;
        if present != self.encoding.encode(&self.before) {
            return Err(RuntimeError::ChangedMeanwhile(self.file.clone()).failed());
        }
        self.write(text)
    }

    /// Restores the previous text.
    pub fn undo(&self) -> Result<(), Failure> {
        self.write(&self.before)
    }

    /// Writes `text`, preserving the file's encoding and mode.
    fn write(&self, text: &str) -> Result<(), Failure> {
        // Preserve symlinks.
        let file = self.file.canonicalize().map_err(cannot("find", &self.file))?;
        let mode = std::fs::metadata(&file).map_err(cannot("find", &file))?.permissions().mode();
        replace(&file, &self.encoding.encode(text), mode & 0o7777).map_err(cannot("write", &file))
    }
}

/// Returns the note for a file that a rollback leaves unchanged.
pub fn stays(file: &Path) -> String {
    format!(
        "Note: {} is unchanged; running `apply` on it again would undo this rollback",
        file.display()
    )
}

/// Returns the document in `file` with another server version, and the edit that writes it. Without a file, uses
/// `kept`, the cluster's stored document.
pub fn with_version(
    file: Option<PathBuf>,
    kept: String,
    version: &Version,
    target: Target,
) -> Result<(Option<Edit>, Document), Failure> {
    let (name, before, encoding) = match &file {
        Some(file) => {
            let Document { text, encoding, .. } = document::from_file(file, target)?;
            (file.display().to_string(), text, encoding)
        }
        None => ("the cluster's document".to_owned(), kept, Encoding::Utf8),
    };
    let edited = vaultyard_manifest::with_version(&name, &before, version, target);
    let document = document::parse(&name, edited.map_err(bad_input)?, target)?;
    Ok((file.map(|file| Edit { file, encoding, before }), document))
}

/// Returns the new document with the old version, if its plugins must be rolled out before the upgrade.
pub fn plugins_first(
    old: &Cluster,
    new: &Document,
    target: Target,
) -> Result<Option<Document>, Failure> {
    if !plugins_come_first(&old.servers, &new.cluster.servers) {
        return Ok(None);
    }
    let (_, first) = with_version(None, new.text.clone(), &old.servers.version, target)?;
    if first.cluster.servers.binary == old.servers.binary {
        return Ok(Some(first));
    }
    // The new binary has the new version.
    let name = "the cluster's document";
    let read = vaultyard_manifest::overlaid((name, first.text.as_bytes()), None, target);
    let mut text = read.map_err(|findings| RuntimeError::Document(findings).bad_input())?.document;
    if let Some(servers) = text["spec"]["servers"].as_object_mut() {
        servers.remove("binary");
        let binary = old.servers.binary.as_ref();
        servers.extend(binary.map(|it| ("binary".to_owned(), it.to_string_lossy().into())));
    }
    document::parse(name, format!("{text:#}"), target).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plugins_are_installed_with_the_running_binary() {
        let declared = |servers: &str| {
            let text = format!(
                "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  servers: {{{servers}}}\n"
            );
            document::parse("test", text, Target::Local).unwrap()
        };
        let plugin = format!(
            "{{type: auth, name: ldap, version: v1.0.0, file: /a, sha256sum: {}}}",
            "ab".repeat(32)
        );
        let new = declared(&format!("version: 2.7.2, binary: /new, plugins: [{plugin}]"));
        for old in ["version: 2.6.2, binary: /old", "version: 2.6.2"] {
            let mut expected = declared(old).cluster;
            let first = plugins_first(&expected, &new, Target::Local).unwrap().unwrap();
            expected.servers.plugins.clone_from(&new.cluster.servers.plugins);
            assert_eq!(first.cluster, expected);
        }
    }
}
