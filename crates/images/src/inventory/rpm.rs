//! Parses the rpm database, which has one header for each package (rpm's `docs/manual/format_header.md`). It uses
//! SQLite since Fedora 33 and Red Hat Enterprise Linux 9.

use std::io::{self, Read};

use super::lines::{LONGEST_LINE, MOST_PACKAGES};
use super::sqlite::{Database, Value, array};
use super::{Ecosystem, Origin, Package, rpm_old};

/// The fields of a header that are used.
const NAME: u32 = 1000;
const VERSION: u32 = 1001;
const RELEASE: u32 = 1002;
const EPOCH: u32 = 1003;
const SOURCE: u32 = 1044;
/// The size of an index entry, which holds a field's tag and offset.
const FIELD: usize = 16;

/// Returns the installed packages, or `None` if the database is damaged. Reads it into memory, because its pages are in
/// arbitrary order.
pub(super) fn read(input: &mut impl Read) -> io::Result<Option<Vec<Package>>> {
    let mut bytes = Vec::new();
    input.read_to_end(&mut bytes)?;
    let mut found = Vec::new();
    let mut each = |header: &[u8]| {
        if found.len() < MOST_PACKAGES {
            found.extend(package(header));
        }
    };
    let whole = match Database::new(&bytes) {
        Some(database) => database.rows(b"Packages", |row| {
            if let [_, Value::Bytes(header), ..] = row {
                each(header);
            }
        }),
        None => rpm_old::own(&bytes, &mut each).or_else(|| rpm_old::berkeley(&bytes, &mut each)),
    };
    Ok(whole.map(|()| found))
}

fn package(header: &[u8]) -> Option<Package> {
    let count = u32::from_be_bytes(array(header, 0)?) as usize;
    let (fields, texts) = header.get(8..)?.split_at_checked(count.checked_mul(FIELD)?)?;
    let place = |wanted: u32| {
        let right = |it: &&[u8]| array(it, 0) == Some(wanted.to_be_bytes());
        let field = fields.chunks_exact(FIELD).find(right)?;
        texts.get(u32::from_be_bytes(array(field, 8)?) as usize..)
    };
    let text = |wanted| {
        let text = place(wanted)?.split(|it| *it == 0).next()?;
        let text = text.get(..LONGEST_LINE).unwrap_or(text);
        Some(String::from_utf8_lossy(text).into_owned())
    };
    let name = text(NAME)?;
    // Signing keys are stored as pseudo-packages.
    if name == "gpg-pubkey" {
        return None;
    }
    let mut version = format!("{}-{}", text(VERSION)?, text(RELEASE)?);
    if let Some(epoch) = place(EPOCH).and_then(|it| array(it, 0)).map(u32::from_be_bytes) {
        version = format!("{epoch}:{version}");
    }
    // `openssl-3.0.7-27.el9.src.rpm`
    let source = text(SOURCE).and_then(|file| {
        let mut parts = file.strip_suffix(".src.rpm")?.rsplitn(3, '-');
        let (release, version) = (parts.next()?, parts.next()?);
        Some((parts.next()?.to_owned(), format!("{version}-{release}")))
    });
    let (ecosystem, path) = (Ecosystem::Rpm, String::new());
    Some(Package {
        ecosystem,
        name,
        version,
        source,
        path,
        functions: None,
        origin: Origin::Release,
    })
}
