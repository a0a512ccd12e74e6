//! Keeps data from before a recovery from returning, as when a missing disk is mounted again. Two servers with such data
//! would elect a leader and overwrite the survivor.
//!
//! The state directory records the time of the last recovery, and each data directory the last recovery that it took
//! part in.

use std::io;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use vaultyard_durable as durable;

use crate::state::paths::{Paths, ServerFolder};

pub(crate) const RECORD: &str = "last-recovery";
const MARK: &str = ".vaultyard-recovery";

/// Records a recovery. Every server must be the survivor or empty.
///
/// # Errors
/// Fails on an I/O error. It is safe to retry.
pub fn record(paths: &Paths, now: Timestamp) -> io::Result<()> {
    let record = paths.root().join(RECORD);
    // The clock may have been set back.
    let time =
        read(&record)?.map_or(now, |last| now.max(last + jiff::SignedDuration::from_secs(1)));
    for folder in paths.server_folders().iter().filter(|folder| folder.data().exists()) {
        write(&folder.data().join(MARK), time)?;
    }
    write(&record, time)
}

/// Marks a server's new data as current.
pub(crate) fn admit(folder: &ServerFolder, data: &Path) -> io::Result<()> {
    read(&record_of(folder))?.map_or(Ok(()), |time| write(&data.join(MARK), time))
}

/// Returns the time of the last recovery if the server's data predates it.
pub(crate) fn missed(folder: &ServerFolder) -> io::Result<Option<Timestamp>> {
    let mark = read(&folder.data().join(MARK))?;
    Ok(read(&record_of(folder))?.filter(|last| mark < Some(*last)))
}

fn record_of(folder: &ServerFolder) -> PathBuf {
    folder.path().ancestors().nth(2).unwrap_or(folder.path()).join(RECORD)
}

fn read(file: &Path) -> io::Result<Option<Timestamp>> {
    let parse =
        |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).trim().parse().map_err(io::Error::other);
    durable::read(file)?.map(parse).transpose()
}

fn write(file: &Path, time: Timestamp) -> io::Result<()> {
    durable::replace(file, time.to_string().as_bytes(), durable::PRIVATE)
}
