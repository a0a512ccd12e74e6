//! Reads a tar archive of an OCI layout or from `docker save`. It indexes file offsets instead of extracting.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek};
use std::path::Path;

use bytes::Bytes;
use flate2::read::MultiGzDecoder;
use tempfile::{NamedTempFile, TempPath};

use super::{docker, no_layout};
use crate::store::StoreError;

/// The maximum number of files in an archive.
const MOST_FILES: usize = 100_000;
/// The maximum size of a compressed archive after decompression, in bytes.
const LARGEST_UNPACKED: u64 = 32 << 30;
/// The first bytes of a gzip stream (RFC 1952, 2.3.1).
pub(super) const GZIP: &[u8] = &[0x1f, 0x8b];
/// The first bytes of a zstd frame (RFC 8878, 3.1.1).
pub(super) const ZSTD: &[u8] = &[0x28, 0xb5, 0x2f, 0xfd];

/// The content of an archive.
pub(super) struct Archive {
    /// The offset and length of each file, by name.
    pub(super) files: BTreeMap<String, (u64, u64)>,
    /// The index and manifests that were generated for an archive in Docker's format, by name.
    pub(super) generated: BTreeMap<String, Bytes>,
    /// The decompressed copy of a compressed archive. It is deleted when dropped.
    unpacked: Option<TempPath>,
}

impl Archive {
    pub(super) async fn open(path: &Path) -> Result<Self, StoreError> {
        let owned = path.to_owned();
        let found = tokio::task::spawn_blocking(move || read(&owned)).await;
        found
            .unwrap_or_else(|ended| Err(io::Error::other(ended)))
            .map_err(|why| no_layout(path, why))
    }

    pub(super) fn find(&self, name: &str) -> Option<(u64, u64)> {
        self.files.get(name).copied()
    }

    /// Returns the file to which the offsets refer, if it is not the archive itself.
    pub(super) fn unpacked(&self) -> Option<&Path> {
        self.unpacked.as_deref()
    }
}

fn read(path: &Path) -> io::Result<Archive> {
    let (mut file, mut unpacked) = (File::open(path)?, None);
    let first = first_block(&mut file)?;
    file.rewind()?;
    if first.starts_with(GZIP) {
        let (copy, path) = unpack(file)?.into_parts();
        (file, unpacked) = (copy, Some(path));
    } else {
        require_tar(&first)?;
    }
    let mut archive = Archive { files: list(&file)?, generated: BTreeMap::new(), unpacked };
    if docker::needs_conversion(&file, &archive) {
        docker::convert(&file, &mut archive)?;
    }
    Ok(archive)
}

fn first_block(input: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut first = Vec::new();
    input.take(512).read_to_end(&mut first)?;
    Ok(first)
}

fn require_tar(first: &[u8]) -> io::Result<()> {
    if first.get(257..262) == Some(b"ustar") {
        return Ok(());
    }
    let formats: [(&[u8], &str); 3] = [(ZSTD, "zstd"), (b"\xfd7zXZ", "xz"), (b"BZh", "bzip2")];
    Err(match formats.iter().find(|(magic, _)| first.starts_with(magic)) {
        Some((_, format)) => {
            io::Error::other(format!("it is compressed with {format}; decompress it first"))
        }
        None => io::Error::other("it is not a tar archive"),
    })
}

/// Decompresses an archive into a temporary file, because blobs are read in any order.
fn unpack(file: File) -> io::Result<NamedTempFile> {
    let mut input = MultiGzDecoder::new(file);
    let first = first_block(&mut input)?;
    require_tar(&first)?;
    let failed =
        |why| io::Error::other(format!("cannot decompress it into a temporary file: {why}"));
    let mut copy = NamedTempFile::with_prefix("vaultyard-image-").map_err(failed)?;
    let mut input = first.as_slice().chain(input).take(LARGEST_UNPACKED);
    if io::copy(&mut input, &mut copy).map_err(failed)? == LARGEST_UNPACKED {
        return Err(io::Error::other("it expands to 32 GiB or more; decompress it first"));
    }
    copy.rewind()?;
    Ok(copy)
}

/// Returns the offset and length of each file.
fn list(file: &File) -> io::Result<BTreeMap<String, (u64, u64)>> {
    let size = file.metadata()?.len();
    let mut archive = tar::Archive::new(BufReader::new(file));
    let (mut files, mut links) = (BTreeMap::new(), Vec::new());
    // The tar crate's messages quote the damaged bytes.
    let damaged = || io::Error::other("the archive is truncated or damaged");
    for (count, entry) in archive.entries_with_seek()?.enumerate() {
        let entry = entry.map_err(|_| damaged())?;
        if count == MOST_FILES {
            return Err(io::Error::other(format!("it has more than {MOST_FILES} files")));
        }
        if entry.raw_file_position().saturating_add(entry.size()) > size {
            return Err(damaged());
        }
        let name = normalize(&String::from_utf8_lossy(&entry.path_bytes()));
        let kind = entry.header().entry_type();
        if kind.is_file() {
            files.insert(name, (entry.raw_file_position(), entry.size()));
        } else if let Some(target) = entry.link_name_bytes() {
            // `docker save` stores a repeated layer as a link.
            let base = if kind.is_symlink() { format!("{name}/..") } else { String::new() };
            links.push((name, normalize(&format!("{base}/{}", String::from_utf8_lossy(&target)))));
        }
    }
    for (name, target) in links {
        if let Some(place) = files.get(&target).copied() {
            files.insert(name, place);
        }
    }
    Ok(files)
}

/// Resolves `.` and `..` in a path within the archive.
pub(super) fn normalize(path: &str) -> String {
    let mut parts = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    parts.join("/")
}
