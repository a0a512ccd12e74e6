//! Detects a file's format from its first bytes, and reads it.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

use flate2::bufread::MultiGzDecoder;
use zip::ZipArchive;

use super::ImportError;
use super::expansion::{self, Expansion};
use crate::advisories::build::{Build, is_utf16, without_bom};
use crate::advisories::exploits;
use crate::advisories::source::Source;
use crate::advisories::table::Contents;

/// The size limit for one file, in bytes. CISA's catalogue has 1.5 MB, and the largest advisory 10 MB.
const LARGEST: u64 = 64 << 20;
/// The maximum directory depth.
const DEEPEST: usize = 8;
/// The position of the magic bytes in a tar archive.
const TAR: std::ops::Range<usize> = 257..262;

/// The content of the input.
pub(super) enum ImportContent {
    /// Advisories, which were added to the [`Build`].
    Advisories,
    /// KEV or EPSS data.
    Exploits(Contents),
    /// Exported database files, extracted into the database directory under temporary names.
    Exported(Vec<(Source, PathBuf)>),
}

struct Reading<'a> {
    folder: &'a Path,
    brought: i64,
    build: &'a mut Build,
}

/// Reads a file or directory in any supported format.
pub(super) fn read(
    file: &Path,
    folder: &Path,
    brought: i64,
    build: &mut Build,
) -> Result<ImportContent, ImportError> {
    let mut reading = Reading { folder, brought, build };
    let found = match fs::metadata(file).map_err(ImportError::io(file))?.is_dir() {
        true => reading.folder(file, DEEPEST).map(|()| ImportContent::Advisories),
        false => reading.file(file),
    };
    found.map_err(|error| {
        let path = file.to_owned();
        match error.kind() {
            io::ErrorKind::FileTooLarge => ImportError::TooLarge { path },
            // These kinds come from invalid content; disk errors have others.
            io::ErrorKind::InvalidData
            | io::ErrorKind::InvalidInput
            | io::ErrorKind::UnexpectedEof
            | io::ErrorKind::Other => ImportError::Damaged { path, why: error.to_string() },
            _ => ImportError::Io { path, source: error },
        }
    })
}

impl Reading<'_> {
    fn folder(&mut self, folder: &Path, deeper: usize) -> io::Result<()> {
        let mut entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
        entries.sort_by_key(fs::DirEntry::file_name);
        for entry in entries {
            let (path, kind) = (entry.path(), entry.file_type()?);
            if kind.is_dir() && deeper > 0 {
                self.folder(&path, deeper - 1)?;
            } else if kind.is_file() && path.extension().is_some_and(|it| it == "json") {
                self.advisory(&path.to_string_lossy(), File::open(&path)?)?;
            }
        }
        Ok(())
    }

    fn file(&mut self, path: &Path) -> io::Result<ImportContent> {
        let file = File::open(path)?;
        let most = expansion::most(file.metadata()?.len());
        let mut file = BufReader::new(file);
        match file.fill_buf()? {
            [b'P', b'K', ..] => self.zip(file, most),
            [0x1f, 0x8b, ..] => {
                let unpacked = Expansion::new(MultiGzDecoder::new(file), most);
                self.plain(path, BufReader::new(unpacked))
            }
            _ => self.plain(path, file),
        }
    }

    fn zip(&mut self, file: BufReader<File>, most: u64) -> io::Result<ImportContent> {
        let mut archive = ZipArchive::new(file)?;
        let mut left = most;
        for place in 0..archive.len() {
            let entry = archive.by_index(place)?;
            let name = entry.name().map(|it| it.into_owned()).unwrap_or_default();
            if name.ends_with(".json") {
                let read = self.advisory(&name, Expansion::new(entry, left))?;
                left = left.saturating_sub(read);
            }
        }
        Ok(ImportContent::Advisories)
    }

    /// Reads uncompressed or decompressed input.
    fn plain(&mut self, path: &Path, file: impl BufRead) -> io::Result<ImportContent> {
        let mut head = Vec::new();
        let mut file = file;
        (&mut file).take(512).read_to_end(&mut head)?;
        let whole = io::Cursor::new(without_bom(&head)).chain(file);
        if head.get(TAR) == Some(b"ustar") {
            return self.tar(whole);
        }
        if without_bom(&head).trim_ascii_start().first() != Some(&b'{') && !is_utf16(&head) {
            let scores = exploits::scores(whole, self.brought)?;
            return Ok(scores.map_or(ImportContent::Advisories, ImportContent::Exploits));
        }
        let json = bounded(whole)?;
        let Some(catalogue) = exploits::catalogue(&json, self.brought) else {
            self.build.add(&path.to_string_lossy(), &json)?;
            return Ok(ImportContent::Advisories);
        };
        Ok(ImportContent::Exploits(catalogue))
    }

    fn tar(&mut self, file: impl Read) -> io::Result<ImportContent> {
        let mut exported = Vec::new();
        let mut archive = tar::Archive::new(file);
        for entry in archive.entries()? {
            let mut entry = entry?;
            if !entry.header().entry_type().is_file() {
                continue;
            }
            let name = entry.path()?.to_string_lossy().into_owned();
            if let Some(source) = Source::ALL.into_iter().find(|it| it.file() == name) {
                let path = source.path(self.folder).with_extension("imported");
                let mut to = File::create(&path)?;
                io::copy(&mut entry, &mut to)?;
                to.sync_all()?;
                exported.push((source, path));
            } else if name.ends_with(".json") {
                self.advisory(&name, entry)?;
            }
        }
        Ok(if exported.is_empty() {
            ImportContent::Advisories
        } else {
            ImportContent::Exported(exported)
        })
    }

    /// Adds one advisory, and returns its size in bytes.
    fn advisory(&mut self, name: &str, file: impl Read) -> io::Result<u64> {
        let json = bounded(file)?;
        self.build.add(name, &json)?;
        Ok(json.len() as u64)
    }
}

fn bounded(file: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.take(LARGEST + 1).read_to_end(&mut bytes)?;
    match bytes.len() as u64 > LARGEST {
        true => Err(io::ErrorKind::FileTooLarge.into()),
        false => Ok(bytes),
    }
}
