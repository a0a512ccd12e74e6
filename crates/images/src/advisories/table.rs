//! One file: texts by name, and what they are.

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

/// Changes with what the texts mean.
const FORMAT: u32 = 1;
/// No other entry is named so: they all have a slash.
const ABOUT: &str = "about.json";
/// The largest text that is read, in bytes. That of the kernel of a release of Debian has 2 MB.
const LARGEST: u64 = 256 << 20;

/// What a file of advisories holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct About {
    format: u32,
    /// Whose they are.
    pub source: Source,
    /// How many.
    pub count: usize,
    /// How many could not be read, and are missed.
    pub skipped: usize,
    /// When the newest was written, in seconds since 1970; `None` where they bear no dates.
    pub newest: Option<i64>,
    /// When they were brought here, in seconds since 1970.
    pub brought: i64,
    /// What the server calls this version of them.
    pub(super) tag: Option<String>,
    /// Of the names of all entries: the archive has sums of the texts alone.
    names: Digest,
}

/// A file of advisories that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TableError {
    /// The file system refuses.
    #[error("{path}: {source}")]
    Io {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// Bytes of it are lost or changed.
    #[error("{path} is damaged ({why}); update the advisories, or import them again")]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What is wrong with it.
        why: String,
    },
    /// It is of another version of this program.
    #[error(
        "{path} was written by another version of Vaultyard; update the advisories, or import them again"
    )]
    OtherFormat {
        /// The file.
        path: PathBuf,
    },
}

impl TableError {
    pub(super) fn io(path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self::Io { path: path.to_owned(), source }
    }
}

/// A file that is open. Who replaces it meanwhile does not change what is read.
pub(super) struct Table {
    path: PathBuf,
    archive: Archive,
    pub(super) about: About,
}

type Archive = ZipArchive<BufReader<File>>;

impl Table {
    /// `None`: there is none.
    pub(super) fn open(path: &Path) -> Result<Option<Self>, TableError> {
        let damaged = |why: String| TableError::Damaged { path: path.to_owned(), why };
        let Some(file) = durable::absent(File::open(path)).map_err(TableError::io(path))? else {
            return Ok(None);
        };
        let archive = ZipArchive::new(BufReader::new(file));
        let mut archive = archive.map_err(|it| damaged(it.to_string()))?;
        let about = text(&mut archive, ABOUT).map_err(|it| damaged(it.to_string()))?;
        let about = about.ok_or_else(|| damaged("it does not say what it is".to_owned()))?;
        let about: Value = serde_json::from_slice(&about).map_err(|it| damaged(it.to_string()))?;
        if about.get("format") != Some(&FORMAT.into()) {
            return Err(TableError::OtherFormat { path: path.to_owned() });
        }
        let about: About = serde_json::from_value(about).map_err(|it| damaged(it.to_string()))?;
        if about.names != digest_of(archive.file_names_raw()) {
            return Err(damaged("names in it have changed".to_owned()));
        }
        Ok(Some(Self { path: path.to_owned(), archive, about }))
    }

    /// Whether there is a text whose name begins so.
    pub(super) fn has_any(&self, beginning: &str) -> bool {
        self.archive.file_names_raw().any(|name| name.starts_with(beginning.as_bytes()))
    }

    /// Notes that nothing newer was published until this moment: the file is written anew with the same texts.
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

    /// Reads all of it.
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

    /// The lines of JSON of this name; none where there is no such text.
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

/// Of the names of all entries but that of what is said about them.
fn digest_of<'a>(names: impl Iterator<Item = &'a [u8]>) -> Digest {
    let mut digesting = Digesting::default();
    for name in names.filter(|name| *name != ABOUT.as_bytes()) {
        digesting.update(name);
        digesting.update(b"\n");
    }
    digesting.finish()
}

/// What is about to become a file.
pub(super) struct Contents {
    pub(super) source: Source,
    pub(super) count: usize,
    pub(super) skipped: usize,
    pub(super) newest: Option<i64>,
    pub(super) brought: i64,
    pub(super) tag: Option<String>,
    /// Sorted by their names.
    pub(super) texts: Vec<(String, Vec<u8>)>,
}

impl Contents {
    /// Writes the file, which then takes the place of the old one.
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

/// Has a file written beside this one, which then takes its place.
fn replace(path: &Path, write: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), TableError> {
    let new = path.with_extension("new");
    let written = write(&new).and_then(|()| durable::rename(&new, path));
    written.map_err(|source| {
        // What is half written is of no use; the error that is told is the first one.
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
