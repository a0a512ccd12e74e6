//! A minimal reader for one SQLite table (<https://www.sqlite.org/fileformat2.html>), for the rpm database. Using
//! SQLite itself would run a megabyte of C on untrusted input in a process that holds a cluster's keys.

/// The magic bytes of a database.
pub(super) const MAGIC: &[u8] = b"SQLite format 3\0";
/// The types of interior and leaf table pages.
const INNER: u8 = 5;
const LEAF: u8 = 13;
/// The offset of the first page's header, after the database header.
const FIRST: usize = 100;

/// A database in memory.
pub(super) struct Database<'a> {
    bytes: &'a [u8],
    page: usize,
    /// The usable size of a page.
    usable: usize,
}

/// A column value. Only the types in use are distinguished.
#[derive(Clone, Copy)]
pub(super) enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

impl<'a> Database<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Option<Self> {
        let page = match number(bytes.get(16..18)?) {
            1 => 65_536,
            size => usize::try_from(size).ok()?,
        };
        let usable = page.checked_sub((*bytes.get(20)?).into())?;
        // 480 is SQLite's own minimum.
        (bytes.starts_with(MAGIC) && usable >= 480).then_some(Self { bytes, page, usable })
    }

    /// Calls `each` with the values of each row of a table. `None` if the database is damaged or has no such table.
    pub(super) fn rows(&self, table: &[u8], mut each: impl FnMut(&[Value<'_>])) -> Option<()> {
        let mut root = None;
        // The first page has the schema table: type, name, table, root page, SQL.
        self.tree(1, |row| {
            if let [Value::Bytes(b"table"), Value::Bytes(name), _, Value::Number(place), ..] = row
                && *name == table
            {
                root = Some(*place);
            }
        })?;
        self.tree(usize::try_from(root?).ok()?, &mut each)
    }

    fn tree(&self, root: usize, mut each: impl FnMut(&[Value<'_>])) -> Option<()> {
        let mut left = vec![root];
        // A damaged file may have cycles, so never read more pages or copy more bytes than it has.
        let mut pages = self.bytes.len() / self.page;
        let mut room = self.bytes.len();
        while let Some(number) = left.pop() {
            pages = pages.checked_sub(1)?;
            let page = self.page(number)?;
            let start = if number == 1 { FIRST } else { 0 };
            let kind = *page.get(start)?;
            let count = usize::from(u16::from_be_bytes(array(page, start + 3)?));
            let header = if kind == INNER { 12 } else { 8 };
            for index in 0..count {
                let cell = u16::from_be_bytes(array(page, start + header + 2 * index)?);
                let cell = page.get(usize::from(cell)..self.usable)?;
                match kind {
                    INNER => left.push(u32::from_be_bytes(array(cell, 0)?) as usize),
                    LEAF => {
                        let row = self.row(cell, &mut room)?;
                        each(&values(&row)?);
                    }
                    _ => return None,
                }
            }
            if kind == INNER {
                left.push(u32::from_be_bytes(array(page, start + 8)?) as usize);
                if left.len() > pages {
                    return None;
                }
            }
        }
        Some(())
    }

    fn page(&self, number: usize) -> Option<&'a [u8]> {
        let start = number.checked_sub(1)?.checked_mul(self.page)?;
        self.bytes.get(start..start.checked_add(self.page)?)
    }

    /// Returns a row's payload, including its overflow pages.
    fn row(&self, mut cell: &[u8], room: &mut usize) -> Option<Vec<u8>> {
        let size = usize::try_from(variable(&mut cell)?).ok()?;
        let _row_number = variable(&mut cell)?;
        *room = room.checked_sub(size)?;
        let (most, least) = (self.usable - 35, (self.usable - 12) * 32 / 255 - 23);
        let mut here = size;
        if size > most {
            here = least + (size - least) % (self.usable - 4);
            if here > most {
                here = least;
            }
        }
        let mut row = cell.get(..here)?.to_vec();
        let mut next = if here < size { u32::from_be_bytes(array(cell, here)?) } else { 0 };
        while row.len() < size {
            let page = self.page(next as usize)?;
            let more = (size - row.len()).min(self.usable - 4);
            row.extend(page.get(4..4 + more)?);
            next = u32::from_be_bytes(array(page, 0)?);
        }
        Some(row)
    }
}

/// Parses a row: the types of all values, then their contents.
fn values(row: &[u8]) -> Option<Vec<Value<'_>>> {
    let mut kinds = row;
    let header = usize::try_from(variable(&mut kinds)?).ok()?;
    let mut kinds = row.get(row.len() - kinds.len()..header)?;
    let mut contents = row.get(header..)?;
    let mut found = Vec::new();
    while !kinds.is_empty() {
        let kind = variable(&mut kinds)?;
        let size = match kind {
            0 | 8 | 9 => 0,
            1..=4 => kind,
            5 => 6,
            6 | 7 => 8,
            _ => kind.checked_sub(12)? / 2,
        };
        let (value, rest) = contents.split_at_checked(usize::try_from(size).ok()?)?;
        contents = rest;
        found.push(if kind < 12 { Value::Number(number(value)) } else { Value::Bytes(value) });
    }
    Some(found)
}

/// Reads a varint of up to nine bytes. All but the ninth have seven data bits and a continuation bit.
fn variable(bytes: &mut &[u8]) -> Option<u64> {
    let mut sum = 0;
    for index in 0..9 {
        let (first, rest) = bytes.split_first()?;
        *bytes = rest;
        if index == 8 {
            return Some(sum << 8 | u64::from(*first));
        }
        sum = sum << 7 | u64::from(first & 0x7f);
        if first & 0x80 == 0 {
            break;
        }
    }
    Some(sum)
}

fn number(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |sum, byte| sum << 8 | u64::from(*byte))
}

pub(super) fn array<const N: usize>(bytes: &[u8], place: usize) -> Option<[u8; N]> {
    bytes.get(place..)?.first_chunk().copied()
}
