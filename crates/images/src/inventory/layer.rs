//! Scans one image layer in a single streaming pass.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Read};

use super::archive::{Archive, Kind};
use super::compression::Unpacked;
use super::file;
use super::file_findings::FileFindings;
use super::refused::{LayerError, Limits};

const LIMITS: Limits = Limits { unpacked: 8 << 30, entries: 2_000_000, kept: 64 << 20 };

/// The whiteout prefix, which deletes a file of a lower layer, and the opaque whiteout, which hides a directory's
/// content (OCI image specification, layer.md, "Whiteouts").
const DELETED: &str = ".wh.";
const HIDDEN: &str = ".wh..wh..opq";

/// The scan result for one layer.
#[derive(Debug, Default)]
pub struct Layer {
    pub(super) files: Vec<FileFindings>,
    /// The index into `files` for each path. A file may have several paths.
    pub(super) names: BTreeMap<String, usize>,
    /// The sorted hashes of the paths that this layer replaces or deletes in lower layers.
    covers: Vec<u64>,
}

/// Scans a layer as stored in a registry, in one pass, with no writes and a few MiB of memory. Consumes the whole
/// input, so that a reader that counts or hashes it sees every byte.
///
/// # Errors
/// Fails if the layer is incomplete, is not an archive, or exceeds the limits.
pub fn read_layer(media_type: &str, input: impl Read) -> Result<Layer, LayerError> {
    read_limited(media_type, input, LIMITS)
}

pub(super) fn read_limited(
    media_type: &str,
    mut input: impl Read,
    limits: Limits,
) -> Result<Layer, LayerError> {
    // `application/vnd.oci.image.layer.v1.tar+gzip`, `application/vnd.docker.image.rootfs.diff.tar.gzip`, and others of these.
    let kind = media_type.split(';').next().unwrap_or_default();
    if !kind.contains(".tar") || kind.ends_with("+encrypted") {
        io::copy(&mut input, &mut io::sink())?;
        return Ok(Layer::unread(&format!("layers of type {media_type:?} are not supported")));
    }
    let mut input = Unpacked::new(input)?;
    if let Unpacked::Unknown(compression, _) = input {
        io::copy(&mut input, &mut io::sink())?;
        return Ok(Layer::unread(&format!("layers compressed by {compression} are not supported")));
    }
    let mut layer = Layer::default();
    let mut archive = Archive::new(input, limits);
    let mut kept = 0;
    let mut keep = |more: usize| {
        kept += more;
        if kept > limits.kept { Err(LayerError::TooMuch(limits.kept)) } else { Ok(()) }
    };
    while let Some(entry) = archive.next()? {
        let name = String::from_utf8_lossy(&entry.name);
        let Some(path) = inside(&name) else {
            let found = FileFindings::unread("its path is outside the image, so it was skipped");
            keep(layer.add(name.into_owned(), found))?;
            continue;
        };
        let (folder, last) = path.rsplit_once('/').unwrap_or(("", &path));
        if last == HIDDEN {
            layer.covers.push(below(folder));
            continue;
        }
        if let Some(deleted) = last.strip_prefix(DELETED) {
            layer.covers.push(exactly(&join(folder, deleted)));
            continue;
        }
        if matches!(entry.kind, Kind::Folder) {
            continue;
        }
        layer.covers.push(exactly(&path));
        layer.names.remove(&path);
        match entry.kind {
            Kind::File { size, sparse } => {
                let found = file::read(&path, size, sparse, &mut archive)?;
                if !found.is_empty() {
                    keep(layer.add(path, found))?;
                }
            }
            Kind::Link(target) => {
                let target = inside(&String::from_utf8_lossy(&target));
                let file = target.and_then(|it| layer.names.get(&it).copied());
                if let Some(file) = file {
                    keep(NAME + path.len())?;
                    layer.names.insert(path, file);
                }
            }
            Kind::Folder | Kind::Other => {}
        }
    }
    archive.finish()?;
    layer.covers.sort_unstable();
    layer.covers.dedup();
    Ok(layer)
}

/// The approximate memory use of a path, excluding its string.
const NAME: usize = 64;

impl Layer {
    /// Returns a layer that could not be scanned.
    fn unread(why: &str) -> Self {
        let mut layer = Self::default();
        layer.add(String::new(), FileFindings::unread(why));
        layer
    }

    /// Adds a file, and returns its approximate memory use.
    fn add(&mut self, path: String, found: FileFindings) -> usize {
        let size = NAME + path.len() + found.size();
        self.names.insert(path, self.files.len());
        self.files.push(found);
        size
    }

    /// Returns whether this layer replaces or deletes a lower layer's file, or one of its parent directories.
    pub(super) fn covers(&self, path: &str) -> bool {
        let has = |hash: u64| self.covers.binary_search(&hash).is_ok();
        let folders = path.match_indices('/').filter_map(|(end, _)| path.get(..end));
        has(exactly(path))
            || has(below(""))
            || folders.into_iter().any(|it| has(exactly(it)) || has(below(it)))
    }
}

/// Normalizes a path relative to the image root. Returns `None` if it contains `..`.
fn inside(name: &str) -> Option<String> {
    let parts: Vec<_> = name.split('/').filter(|it| !it.is_empty() && *it != ".").collect();
    (!parts.contains(&"..")).then(|| parts.join("/"))
}

fn join(folder: &str, name: &str) -> String {
    if folder.is_empty() { name.to_owned() } else { format!("{folder}/{name}") }
}

/// Hashes a path, because a layer may have a million. The hashes are compared only within one process.
fn exactly(path: &str) -> u64 {
    hash((path, false))
}

fn below(folder: &str) -> u64 {
    hash((folder, true))
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Calls `look` with the name and content of each file in a layer.
///
/// # Errors
/// Returns [`LayerError`], or the error from `look`.
pub fn each_file<E: From<LayerError>>(
    layer: impl Read,
    mut look: impl FnMut(&str, &mut dyn Read) -> Result<(), E>,
) -> Result<(), E> {
    let mut archive = Archive::new(Unpacked::new(layer).map_err(LayerError::from)?, LIMITS);
    while let Some(entry) = archive.next()? {
        if matches!(entry.kind, Kind::File { sparse: false, .. }) {
            look(&String::from_utf8_lossy(&entry.name), &mut archive)?;
        }
    }
    Ok(archive.finish()?)
}
