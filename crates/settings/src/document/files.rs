//! Reads the documents, and the files that they include.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use vaultyard_manifest::{Encoding, syntax};

use super::node::Node;
use super::report::Report;
use super::{KIND, MAX_FILE_SIZE};
use crate::{Diagnostic, Origin};

/// The files of one set of settings.
pub(super) struct Files<'a> {
    read: &'a dyn Fn(&Path) -> io::Result<Vec<u8>>,
    /// The directories of the documents. Included files must be below one of them.
    roots: Vec<PathBuf>,
    documents: BTreeSet<PathBuf>,
    included: BTreeMap<PathBuf, Result<Arc<str>, String>>,
}

impl<'a> Files<'a> {
    pub(super) fn new<'p>(
        documents: impl Iterator<Item = &'p Path>,
        read: &'a dyn Fn(&Path) -> io::Result<Vec<u8>>,
    ) -> Self {
        let roots = documents.filter_map(Path::parent).map(normalized).collect();
        Self { read, roots, documents: BTreeSet::new(), included: BTreeMap::new() }
    }

    /// Parses a file. A file that is listed twice is read once.
    pub(super) fn documents(&mut self, path: &Path, report: &mut Report) -> Vec<Node> {
        if !self.documents.insert(path.to_owned()) {
            return Vec::new();
        }
        let file: Arc<str> = path.to_string_lossy().into();
        let nowhere = Origin { file: file.clone(), ..Origin::default() };
        match (self.read)(path).map(|content| parse(&file, &content)) {
            Ok(Ok(documents)) if !documents.is_empty() => return documents,
            Ok(Ok(_)) => report.hinted(
                &nowhere,
                format!("{file} contains no {KIND} document"),
                "remove the file from the list, or declare an empty `spec: {}`",
            ),
            Ok(Err(errors)) => errors.into_iter().for_each(|error| report.add(error)),
            Err(error) => report.error(&nowhere, format!("cannot read {file}: {error}")),
        }
        Vec::new()
    }

    /// Returns the start and the text of the file `name`, relative to the file of `from`.
    pub(super) fn include(
        &mut self,
        name: &str,
        from: &Origin,
    ) -> Result<(Origin, Arc<str>), String> {
        let directory = Path::new(&*from.file).parent().unwrap_or(Path::new(""));
        let path = normalized(&directory.join(name));
        let is_below = |root| {
            let rest = path.strip_prefix(root);
            rest.is_ok_and(|rest| rest.components().all(|it| matches!(it, Component::Normal(_))))
        };
        if Path::new(name).has_root() || !self.roots.iter().any(is_below) {
            return Err(
                "the path must be relative, and within the directory of the settings".into()
            );
        }
        let origin = Origin { file: path.to_string_lossy().into(), line: 1, column: 1 };
        let text = self.included.entry(path).or_insert_with_key(|path| {
            decode(&(self.read)(path).map_err(|error| error.to_string())?)
        });
        Ok((origin, text.clone()?))
    }

    /// Returns the paths of all files that were read.
    pub(super) fn into_paths(mut self) -> Vec<PathBuf> {
        self.documents.extend(self.included.into_keys());
        self.documents.into_iter().collect()
    }
}

/// Parses YAML. The errors omit the offending line, which may contain a secret.
pub(crate) fn parse(file: &Arc<str>, content: &[u8]) -> Result<Vec<Node>, Vec<Diagnostic>> {
    let diagnostic = |finding: &vaultyard_manifest::Finding| {
        let origin = Origin { file: file.clone(), line: finding.line, column: finding.column };
        let subject = if finding.path.is_empty() { "the file" } else { &finding.path };
        let error = Diagnostic::new(&origin, format!("{subject} {}", finding.problem));
        Diagnostic { hint: finding.hint.clone(), ..error }
    };
    match syntax::documents(file, content, MAX_FILE_SIZE) {
        Ok(roots) => Ok(roots.into_iter().map(|root| Node::from_yaml(root, file)).collect()),
        Err(findings) => Err(findings.iter().map(diagnostic).collect()),
    }
}

/// Decodes text, so that it is the same in a checkout on any operating system.
fn decode(content: &[u8]) -> Result<Arc<str>, String> {
    if content.len() > MAX_FILE_SIZE {
        return Err(format!("it has {} bytes; the limit is {MAX_FILE_SIZE}", content.len()));
    }
    let text = Encoding::detect(content).decode(content).ok_or("it is not UTF-8 or UTF-16 text")?;
    Ok(text.trim_start_matches('\u{feff}').replace("\r\n", "\n").into())
}

/// Resolves `.` and `..` without accessing the file system.
fn normalized(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if result.file_name().is_some() => _ = result.pop(),
            other => result.push(other),
        }
    }
    result
}
