//! Reads and validates cluster documents.

use std::path::Path;

use vaultyard_manifest::{BUILT_IN, Encoding, Target};
use vaultyard_model::Cluster;

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure};

/// A validated document and its source.
#[derive(Clone)]
pub struct Document {
    /// The declared cluster.
    pub cluster: Cluster,
    /// The text, as stored in the state directory.
    pub text: String,
    /// The encoding of the source file.
    pub encoding: Encoding,
    /// Whether this is the built-in document.
    pub built_in: bool,
}

impl Document {
    /// Returns a one-line summary.
    pub fn headline(&self) -> String {
        let servers = &self.cluster.servers;
        let count = servers.replicas.count();
        format!(
            "{}: {count} {} of {} {}",
            self.cluster.name,
            if count == 1 { "server" } else { "servers" },
            servers.software,
            servers.version
        )
    }
}

/// Returns the built-in document.
pub fn built_in(target: Target) -> Result<Document, Failure> {
    parse("the built-in document", BUILT_IN.to_owned(), target)
}

/// Reads a document from a file.
pub fn from_file(path: &Path, target: Target) -> Result<Document, Failure> {
    let unreadable = |error: std::io::Error| {
        RuntimeError::Unreadable { file: path.to_owned(), error }.bad_input()
    };
    let bytes = std::fs::read(path).map_err(unreadable)?;
    let name = path.display().to_string();
    let encoding = Encoding::detect(&bytes);
    match encoding.decode(&bytes) {
        Some(text) => Ok(Document { encoding, ..parse(&name, text, target)? }),
        None => match vaultyard_manifest::parse(&name, &bytes, target) {
            Err(findings) => Err(RuntimeError::Document(findings).bad_input()),
            Ok(_) => Err(RuntimeError::NotText(name).bad_input()),
        },
    }
}

/// Parses a document. `name` identifies it in findings.
pub fn parse(name: &str, text: String, target: Target) -> Result<Document, Failure> {
    match vaultyard_manifest::parse(name, &text, target) {
        Ok(cluster) => {
            let (built_in, encoding) = (text == BUILT_IN, Encoding::Utf8);
            Ok(Document { cluster, text, encoding, built_in })
        }
        Err(findings) => Err(RuntimeError::Document(findings).bad_input()),
    }
}
