//! Reads and writes one database file: named entries and their metadata.

use std::fs::{self, File};
use std::io::{self, BufReader, Read, Write};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use vaultyard_durable as durable;
use zip::result::ZipError;
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use super::source::Source;
use vaultyard_registry::digest::{Digest, Digesting};

/// The format version. Increase it when the meaning of entries changes.
const FORMAT: u32 = 1;
/// The metadata entry. It cannot collide with the others, whose names all have a slash.
const ABOUT: &str = "about.json";
/// The size limit for an entry, in bytes. The kernel entry of a Debian release has 2 MB.
const LARGEST: u64 = 256 << 20;

/// The metadata of a database file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct About {
    format: u32,
    /// The source that published the data.
    pub source: Source,
    /// The number of advisories.
    pub count: usize,
    /// The number of advisories that were skipped as invalid.
    pub skipped: usize,
    /// The time of the newest advisory, in seconds since 1970, or `None` if they are undated.
    pub newest: Option<i64>,
    /// The time of the fetch or import, in seconds since 1970.
    pub brought: i64,
    /// The server's `ETag` or `Last-Modified` value.
    pub(super) tag: Option<String>,
    /// The digest of all entry names, because zip checksums cover only the contents.
    names: Digest,
}

/// An error using a database file.
#[derive(Debug, thiserror::Error)]
pub enum TableError {
    /// A file system operation failed.
    #[error("{path}: {source}")]
    Io {
        /// The path of the database file.
        path: PathBuf,
        /// The OS error.
        source: io::Error,
    },
    /// The file is truncated or corrupt.
    #[error("{path} is damaged ({why}); update the advisories, or import them again")]
    Damaged {
        /// The path of the database file.
        path: PathBuf,
        /// A description of the damage.
        why: String,
    },
    /// The file has another format version.
    #[error(
        "{path} was written by another version of Vaultyard; update the advisories, or import them again"
    )]
    OtherFormat {
        /// The path of the database file.
        path: PathBuf,
    },
}

impl TableError {
    pub(super) fn io(path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self::Io { path: path.to_owned(), source }
    }
}

/// An open database file. Replacing the file does not affect this reader.
pub(super) struct Table {
    path: PathBuf,
    archive: Archive,
    pub(super) about: About,
}

type Archive = ZipArchive<BufReader<File>>;

impl Table {
    /// Opens a file. Returns `None` if it does not exist.
    pub(super) fn open(path: &Path) -> Result<Option<Self>, TableError> {
        let damaged = |why: String| TableError::Damaged { path: path.to_owned(), why };
        let Some(file) = durable::absent(File::open(path)).map_err(TableError::io(path))? else {
            return Ok(None);
        };
        let archive = ZipArchive::new(BufReader::new(file));
        let mut archive = archive.map_err(|it| damaged(it.to_string()))?;
        let about = text(&mut archive, ABOUT).map_err(|it| damaged(it.to_string()))?;
        let about = about.ok_or_else(|| damaged("its metadata is missing".to_owned()))?;
        let about: Value = serde_json::from_slice(&about).map_err(|it| damaged(it.to_string()))?;
        if about.get("format") != Some(&FORMAT.into()) {
            return Err(TableError::OtherFormat { path: path.to_owned() });
        }
        let about: About = serde_json::from_value(about).map_err(|it| damaged(it.to_string()))?;
        if about.names != digest_of(archive.file_names_raw()) {
            return Err(damaged("its entry names do not match their checksum".to_owned()));
        }
        Ok(Some(Self { path: path.to_owned(), archive, about }))
    }

    /// Returns whether any entry's name has this prefix.
    pub(super) fn has_any(&self, beginning: &str) -> bool {
        self.archive.file_names_raw().any(|name| name.starts_with(beginning.as_bytes()))
    }

    /// Records that the advisories were still current at `brought`, by rewriting the file with the same entries.
    pub(super) fn confirm(mut self, brought: i64) -> Result<(), TableError> {
        self.about.brought = brought;
        let Self { path, mut archive, about } = self;
        replace(&path, |new| {
            let mut copy = ZipWriter::new(io::BufWriter::new(File::create(new)?));
            for index in 0..archive.len() {
                let entry = archive.by_index_raw(index)?;
                if entry.name()? != ABOUT {
                    copy.raw_copy_file(entry)?;
                }
            }
            finish(copy, &about)
        })
    }

    /// Reads all entries into memory.
    pub(super) fn into_contents(mut self) -> Result<Contents, TableError> {
        let damaged =
            |why: ZipError| TableError::Damaged { path: self.path.clone(), why: why.to_string() };
        let names =
            self.archive.file_names_raw().map(|name| String::from_utf8_lossy(name).into_owned());
        let names: Vec<_> = names.filter(|name| name != ABOUT).collect();
        let mut texts = Vec::new();
        for name in names {
            texts.extend(text(&mut self.archive, &name).map_err(damaged)?.map(|text| (name, text)));
        }
        let About { source, count, skipped, newest, brought, tag, .. } = self.about;
        Ok(Contents { source, count, skipped, newest, brought, tag, texts })
    }

    /// Parses an entry's JSON lines. A missing entry has none.
    pub(super) fn lines<T: DeserializeOwned>(&mut self, name: &str) -> Result<Vec<T>, TableError> {
        let damaged = |why: String| TableError::Damaged { path: self.path.clone(), why };
        let text = text(&mut self.archive, name).map_err(|it| damaged(it.to_string()))?;
        let text = text.unwrap_or_default();
        let lines = text.split(|it| *it == b'\n').filter(|line| !line.is_empty());
        let lines = lines.map(serde_json::from_slice).collect::<Result<_, _>>();
        lines.map_err(|it| damaged(it.to_string()))
    }
}

fn text(archive: &mut Archive, name: &str) -> Result<Option<Vec<u8>>, ZipError> {
    let entry = match archive.by_name(name) {
        Err(ZipError::FileNotFound) => return Ok(None),
        entry => entry?,
    };
    let mut text = Vec::new();
    entry.take(LARGEST).read_to_end(&mut text)?;
    Ok(Some(text))
}

/// Returns the digest of all entry names except that of the metadata.
fn digest_of<'a>(names: impl Iterator<Item = &'a [u8]>) -> Digest {
    let mut digesting = Digesting::default();
    for name in names.filter(|name| *name != ABOUT.as_bytes()) {
        digesting.update(name);
        digesting.update(b"\n");
    }
    digesting.finish()
}

/// The contents of a database file, in memory.
pub(super) struct Contents {
    pub(super) source: Source,
    pub(super) count: usize,
    pub(super) skipped: usize,
    pub(super) newest: Option<i64>,
    pub(super) brought: i64,
    pub(super) tag: Option<String>,
    /// The entries, sorted by name.
    pub(super) texts: Vec<(String, Vec<u8>)>,
}

impl Contents {
    /// Writes the file, replacing the old one.
    pub(super) fn write(self, folder: &Path) -> Result<About, TableError> {
        let path = self.source.path(folder);
        let names = digest_of(self.texts.iter().map(|(name, _)| name.as_bytes()));
        let about = About {
            format: FORMAT,
            source: self.source,
            count: self.count,
            skipped: self.skipped,
            newest: self.newest,
            brought: self.brought,
            tag: self.tag,
            names,
        };
        replace(&path, |new| {
            let mut archive = ZipWriter::new(io::BufWriter::new(File::create(new)?));
            for (name, text) in &self.texts {
                archive.start_file(name, SimpleFileOptions::default())?;
                archive.write_all(text)?;
            }
            finish(archive, &about)
        })?;
        Ok(about)
    }
}

/// Writes a temporary file and renames it to `path`.
fn replace(path: &Path, write: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), TableError> {
    let new = path.with_extension("new");
    let written = write(&new).and_then(|()| durable::rename(&new, path));
    written.map_err(|source| {
        // Remove the partial file, and report the original error.
        let _ = fs::remove_file(&new);
        TableError::Io { path: path.to_owned(), source }
    })
}

fn finish(mut archive: ZipWriter<io::BufWriter<File>>, about: &About) -> io::Result<()> {
    archive.start_file(ABOUT, SimpleFileOptions::default())?;
    archive.write_all(&serde_json::to_vec(about)?)?;
    let file = archive.finish()?.into_inner().map_err(io::IntoInnerError::into_error)?;
    file.sync_all()
}
