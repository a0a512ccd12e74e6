//! Reads package headers from the non-SQLite rpm databases: Berkeley DB, used up to Red Hat Enterprise Linux 8 (libdb,
//! `src/dbinc/db_page.h`), and rpm's ndb, used by SUSE (rpm, `lib/backend/ndb/rpmpkg.c`).

use super::numbers::Numbers;

/// The offset and value of the Berkeley DB hash magic, which also reveals the byte order.
const HASH: (usize, u64) = (12, 0x0006_1561);
/// The types of pages with keys and values; `REST` is an overflow page.
const KEYS: [u8; 2] = [2, 13];
const REST: u8 = 7;
/// The type of a value that is stored on overflow pages.
const ELSEWHERE: u8 = 3;
const PAGE_HEADER: usize = 26;

/// Calls `each` with every header in a Berkeley DB file. Returns `None` if it is damaged.
pub(super) fn berkeley(bytes: &[u8], mut each: impl FnMut(&[u8])) -> Option<()> {
    let is_hash = |it: &Numbers| it.read(bytes, HASH.0, 4) == Some(HASH.1);
    let numbers =
        [false, true].map(|big_endian| Numbers { big_endian }).into_iter().find(is_hash)?;
    let number = |bytes, place, size| Some(numbers.read(bytes, place, size)? as usize);
    let size = number(bytes, 20, 4).filter(|it| (512..=65_536).contains(it))?;
    // A damaged file may have cycles, so never copy more than its size.
    let mut room = bytes.len();
    for page in
        bytes.chunks_exact(size).filter(|it| it.get(25).is_some_and(|kind| KEYS.contains(kind)))
    {
        // Keys and values alternate.
        for index in (1..number(page, 20, 2)?).step_by(2) {
            let value = page.get(number(page, PAGE_HEADER + 2 * index, 2)?..)?;
            // Inline values are too small to be headers.
            if value.first() != Some(&ELSEWHERE) {
                continue;
            }
            let (mut next, length) = (number(value, 4, 4)?, number(value, 8, 4)?);
            room = room.checked_sub(length)?;
            let mut header = Vec::with_capacity(length);
            while header.len() < length {
                let start = next.checked_mul(size)?;
                let page = bytes.get(start..start.checked_add(size)?)?;
                let part = page.get(PAGE_HEADER..PAGE_HEADER + number(page, 22, 2)?)?;
                if page.get(25) != Some(&REST) || part.is_empty() {
                    return None;
                }
                header.extend(part);
                next = number(page, 16, 4)?;
            }
            each(&header);
        }
    }
    Some(())
}

/// The magic bytes of an ndb database.
const OWN: &[u8] = b"RpmP";
/// The size of the slot pages that list the packages' offsets; `ENTRY` is the size of a slot.
const LIST_PAGE: usize = 4096;
const ENTRY: usize = 16;

/// Calls `each` with every header in an ndb file. Returns `None` if it is damaged.
pub(super) fn own(bytes: &[u8], mut each: impl FnMut(&[u8])) -> Option<()> {
    let numbers = Numbers { big_endian: false };
    let number = |bytes, place| Some(numbers.read(bytes, place, 4)? as usize);
    let pages = number(bytes, 12).filter(|_| bytes.starts_with(OWN))?;
    let mut room = bytes.len();
    let list = bytes.get(2 * ENTRY..pages.checked_mul(LIST_PAGE)?)?;
    for entry in list.chunks_exact(ENTRY).filter(|it| it.starts_with(b"Slot")) {
        // Slots with the package number 0 are free.
        let package = number(entry, 4)?;
        if package == 0 {
            continue;
        }
        let found = bytes.get(number(entry, 8)?.checked_mul(ENTRY)?..)?;
        if !found.starts_with(b"BlbS") || number(found, 4)? != package {
            return None;
        }
        let length = number(found, 12)?;
        room = room.checked_sub(length)?;
        each(found.get(ENTRY..)?.get(..length)?);
    }
    Some(())
}
