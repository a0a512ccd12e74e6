//! Exports all advisories to one file, for air-gapped machines.

use std::fs::{self, File};
use std::io::{self, BufWriter};
use std::path::Path;

use vaultyard_durable as durable;

use super::source::Source;
use super::table::{About, Table, TableError};

/// Writes a tar archive for [`super::import`], and returns the metadata of its sources.
///
/// # Errors
/// Returns [`TableError`] if a database file cannot be used or the archive cannot be written.
pub fn export(folder: &Path, file: &Path) -> Result<Vec<About>, TableError> {
    let mut sources = Vec::new();
    for source in Source::ALL {
        sources.extend(Table::open(&source.path(folder))?.map(|table| table.about));
    }
    let mut new = file.as_os_str().to_owned();
    new.push(".new");
    let new = Path::new(&new);
    let written = write(folder, new, &sources).and_then(|()| durable::rename(new, file));
    written.map_err(|error| {
        // Remove the partial file, and report the original error.
        let _ = fs::remove_file(new);
        TableError::io(file)(error)
    })?;
    Ok(sources)
}

fn write(folder: &Path, to: &Path, sources: &[About]) -> io::Result<()> {
    let mut archive = tar::Builder::new(BufWriter::new(File::create(to)?));
    for about in sources {
        let file = File::open(about.source.path(folder))?;
        let mut header = tar::Header::new_ustar();
        header.set_size(file.metadata()?.len());
        header.set_mode(0o644);
        header.set_mtime(about.brought.try_into().unwrap_or(0));
        archive.append_data(&mut header, about.source.file(), file)?;
    }
    let file = archive.into_inner()?.into_inner().map_err(io::IntoInnerError::into_error)?;
    file.sync_all()
}
