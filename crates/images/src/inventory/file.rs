//! Recognizes and parses the files that describe an image's packages.

use std::io::{self, Read};

use super::file_findings::FileFindings;
use super::lines::MOST_PACKAGES;
use super::window::Window;
use super::{apk, dpkg, os_release, program, rpm};

/// The size limit for a database, about five times that of the largest images.
const LARGEST_DATABASE: u64 = 128 << 20;
/// The size limit for an rpm database, which is read into memory.
const LARGEST_RPM: u64 = 64 << 20;

/// The kinds of package database, recognized by path.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Database {
    OsRelease,
    Apk,
    Dpkg,
    /// A per-package dpkg status file, as used by distroless images.
    DpkgPart,
    Rpm,
    /// SQLite's write-ahead log, which is empty in nearly all images.
    RpmChanges,
}

/// Scans one file.
pub(super) fn read(
    path: &str,
    size: u64,
    sparse: bool,
    mut input: impl Read,
) -> io::Result<FileFindings> {
    let database = database(path);
    // In a sparse file, the sparse map may precede the content.
    let mut first = Vec::new();
    input.by_ref().take(if sparse { 64 << 10 } else { 4 }).read_to_end(&mut first)?;
    if database.is_none() && !first.chunks(512).any(|it| it.starts_with(program::MAGIC)) {
        return Ok(FileFindings::default());
    }
    if sparse {
        return Ok(FileFindings::unread("sparse files are not supported"));
    }
    let mut window = Window::new(first.chain(input));
    let Some(database) = database else { return program::read(&mut window, size) };
    let largest = if database == Database::Rpm { LARGEST_RPM } else { LARGEST_DATABASE };
    if size > largest {
        return Ok(FileFindings::unread("the package database is too large"));
    }
    let mut found = FileFindings::default();
    let packages = match database {
        Database::OsRelease => {
            found.distribution = os_release::read(&mut window)?;
            return Ok(found);
        }
        Database::Rpm => match rpm::read(&mut window)? {
            Some(packages) => packages,
            None => return Ok(FileFindings::unread("damaged rpm database")),
        },
        Database::RpmChanges if size == 0 => return Ok(found),
        Database::RpmChanges => {
            return Ok(FileFindings::unread("the rpm database's write-ahead log is not supported"));
        }
        Database::Apk => apk::read(&mut window)?,
        Database::Dpkg | Database::DpkgPart => dpkg::read(&mut window)?,
    };
    // A fresh Debian image has an empty database file.
    if packages.is_empty() && size > 0 {
        return Ok(FileFindings::unread("damaged database: it lists no packages"));
    }
    if packages.len() >= MOST_PACKAGES {
        found.unread.push("too many packages; only the first 20000 were read".to_owned());
    }
    found.packages = packages;
    Ok(found)
}

fn database(path: &str) -> Option<Database> {
    Some(match path {
        "etc/os-release" | "usr/lib/os-release" => Database::OsRelease,
        "lib/apk/db/installed" | "usr/lib/apk/db/installed" => Database::Apk,
        "var/lib/dpkg/status" => Database::Dpkg,
        _ => {
            let (folder, name) = path.rsplit_once('/')?;
            match folder {
                "var/lib/dpkg/status.d" if !name.ends_with(".md5sums") => Database::DpkgPart,
                "var/lib/rpm" | "usr/lib/sysimage/rpm" => match name {
                    "rpmdb.sqlite" | "Packages" | "Packages.db" => Database::Rpm,
                    "rpmdb.sqlite-wal" => Database::RpmChanges,
                    _ => return None,
                },
                _ => return None,
            }
        }
    })
}
