//! Reads an audit file and its rotated predecessors as one sequence of entries, while a server writes them.
//!
//! No file stays open between calls, so rotation always frees its space. A file is identified by the digest of its
//! first line, because rotation changes its name, and file systems reuse inode numbers.

use std::fmt;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use vaultyard_durable::{absent, growing};
use vaultyard_model::cluster::AuditFile;

use crate::entry::{AuditEntry, EXCERPT};

/// The length above which an entry is replaced by an excerpt, in bytes. Collectors limit the size of a request.
const LONGEST: usize = 512 << 10;
/// The size of one read, in bytes.
const BLOCK: usize = 64 << 10;

/// The start of a line in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPosition {
    file: u64,
    offset: u64,
}

/// Always has the same length, so that it can be overwritten in place.
impl fmt::Display for LogPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}-{:016x}", self.file, self.offset)
    }
}

impl FromStr for LogPosition {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let number = |digits| u64::from_str_radix(digits, 16).ok();
        let parts =
            text.split_once('-').and_then(|(file, offset)| number(file).zip(number(offset)));
        parts.map(|(file, offset)| Self { file, offset }).ok_or("not a position in an audit log")
    }
}

/// Consecutive entries.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct LogPage {
    /// The entries, oldest first.
    pub entries: Vec<AuditEntry>,
    /// The position of the first entry; `None` while the log has never had one.
    pub start: Option<LogPosition>,
    /// The position after the last entry.
    pub end: Option<LogPosition>,
    /// The size of the log from `start` on, in bytes.
    pub pending_bytes: u64,
    /// The size of the log from `end` on, in bytes; 0 if no complete entry follows.
    pub remaining_bytes: u64,
    /// Whether the requested position was deleted, so that the page starts at the oldest retained entry.
    pub gap: bool,
}

/// The audit log whose current file has this path.
#[derive(Debug, Clone)]
pub struct AuditLog(pub PathBuf);

/// One open file of the log.
struct Segment {
    id: u64,
    file: File,
    length: u64,
}

impl AuditLog {
    /// Returns about `bytes` of entries from this position on, or from the oldest entry.
    ///
    /// # Errors
    /// Fails if a file cannot be read.
    pub fn read(&self, from: Option<LogPosition>, bytes: u64) -> io::Result<LogPage> {
        let mut segments = self.segments(from.map(|it| it.file))?;
        let Some(oldest) = segments.last() else {
            return Ok(LogPage { start: from, end: from, ..LogPage::default() });
        };
        let resumed = from.filter(|from| from.file == oldest.id);
        // A power loss can shorten the file.
        let offset = resumed.map_or(0, |it| it.offset.min(oldest.length));
        let mut at = LogPosition { file: oldest.id, offset };
        let pending_bytes = segments.iter().map(|it| it.length).sum::<u64>() - offset;
        let gap = from.is_some() && resumed.is_none();
        let mut page = LogPage { start: Some(at), pending_bytes, gap, ..LogPage::default() };
        let mut read = 0;
        while let Some(Segment { id, mut file, length }) = segments.pop() {
            if id != at.file {
                at = LogPosition { file: id, offset: 0 };
            }
            file.seek(SeekFrom::Start(at.offset))?;
            let mut lines = BufReader::with_capacity(BLOCK, file.take(length - at.offset));
            while read < bytes
                && let Some((entry, size)) = next_entry(&mut lines, segments.is_empty())?
            {
                page.entries.push(entry);
                (at.offset, read) = (at.offset + size, read + size);
            }
            if read >= bytes {
                page.remaining_bytes = pending_bytes - read;
                break;
            }
        }
        Ok(LogPage { end: Some(at), ..page })
    }

    /// Returns the position of the last `count` entries, or `None` if the log has no more than that.
    ///
    /// # Errors
    /// Fails if a file cannot be read.
    pub fn start_of_last(&self, mut count: usize) -> io::Result<Option<LogPosition>> {
        let mut block = vec![0; BLOCK];
        for Segment { id, file, length: mut end } in self.segments(None)? {
            while end > 0 {
                let start = end.saturating_sub(BLOCK as u64);
                let block = &mut block[..(end - start) as usize];
                file.read_exact_at(block, start)?;
                for (index, _) in block.iter().enumerate().rev().filter(|(_, it)| **it == b'\n') {
                    if count == 0 {
                        return Ok(Some(LogPosition {
                            file: id,
                            offset: start + index as u64 + 1,
                        }));
                    }
                    count -= 1;
                }
                end = start;
            }
        }
        Ok(None)
    }

    /// Opens the files that have an entry, from the newest to the one with this ID, or to the oldest.
    ///
    /// Rotation moves files in the same direction, so it can repeat one but not hide one. A server finishes a file
    /// before it writes to the next, so the length of every file but the first is final.
    fn segments(&self, until: Option<u64>) -> io::Result<Vec<Segment>> {
        let mut all: Vec<Segment> = Vec::new();
        let rotated = (1..=AuditFile::MOST_RETAINED).map(|number| growing::beside(&self.0, number));
        for path in [self.0.clone()].into_iter().chain(rotated) {
            let Some(file) = absent(File::open(path))? else { continue };
            let mut first = Vec::new();
            BufReader::new(&file).take(BLOCK as u64).read_until(b'\n', &mut first)?;
            let digest = Sha256::digest(&first);
            let id = digest.iter().take(8).fold(0, |id, byte| id << 8 | u64::from(*byte));
            let is_complete = first.ends_with(b"\n") || first.len() == BLOCK;
            if is_complete && all.iter().all(|known| known.id != id) {
                all.push(Segment { id, length: file.metadata()?.len(), file });
                if until == Some(id) {
                    break;
                }
            }
        }
        Ok(all)
    }
}

/// Returns the next entry and the size of its line. An unfinished line counts unless the file `is_growing`.
fn next_entry(lines: &mut impl BufRead, is_growing: bool) -> io::Result<Option<(AuditEntry, u64)>> {
    let mut line = Vec::new();
    let mut size = lines.take(LONGEST as u64).read_until(b'\n', &mut line)?;
    while size >= LONGEST && !line.ends_with(b"\n") {
        line.drain(EXCERPT..line.len() - EXCERPT);
        match lines.take(BLOCK as u64).read_until(b'\n', &mut line)? {
            0 => break,
            more => size += more,
        }
    }
    let is_finished = line.pop_if(|last| *last == b'\n').is_some();
    if size == 0 || is_growing && !is_finished {
        return Ok(None);
    }
    let entry = match size > LONGEST {
        true => AuditEntry::excerpt(&line, size as u64),
        false => AuditEntry::parse(&line),
    };
    Ok(Some((entry, size as u64)))
}

#[cfg(test)]
pub(crate) mod tests;
