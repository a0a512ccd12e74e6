//! Lists the dependencies of an ELF binary. The section table is at the end and the file is streamed only once, so
//! sections are recognized by their first bytes.

use std::io::{self, BufRead, Read};
use std::ops::Range;

use memchr::memmem;

use super::build_info::{self, BuildInfo};
use super::crates;
use super::file_findings::FileFindings;
use super::function_names::Names;
use super::numbers::Numbers;
use super::window::Window;

/// The ELF magic bytes.
pub(super) const MAGIC: &[u8] = b"\x7fELF";
/// The number of bytes needed to recognize a section.
const SIGNATURE_LEN: usize = 1024;
/// The marker that the UPX packer writes after the first headers.
const PACKED: &[u8] = b"UPX!";

/// The sections that are recognized by their first bytes.
enum Part {
    Functions,
    BuildInfo,
    Crates,
}

/// The ELF header and program headers.
struct Head {
    numbers: Numbers,
    /// The writable segments, which contain the Go build information. Empty if unknown.
    writable: Vec<Range<u64>>,
    /// The end of the section table.
    end: u64,
}

/// Scans a binary of `size` bytes.
pub(super) fn read<R: Read>(window: &mut Window<R>, size: u64) -> io::Result<FileFindings> {
    let mut found = FileFindings::default();
    let first = window.look(4096)?;
    let Some(head) = head(first) else {
        found.unread.push("damaged binary: its header is truncated".to_owned());
        return Ok(found);
    };
    if head.end > size {
        found.unread.push("damaged binary: its section table is truncated".to_owned());
    }
    if memmem::find(first.get(..SIGNATURE_LEN).unwrap_or(first), PACKED).is_some() {
        found.unread.push("binaries packed by UPX are not supported".to_owned());
        return Ok(found);
    }
    let mut names = None;
    let mut info: Option<BuildInfo> = None;
    loop {
        let (at, bytes) = (window.at(), window.look(SIGNATURE_LEN)?);
        if bytes.is_empty() {
            break;
        }
        let in_go = names.is_some() || info.is_some();
        let Some((place, part)) = next_part(bytes, at, &head, info.is_some(), in_go) else {
            // A section may start in the last bytes of the window, so keep them unless the file ends here.
            let last = bytes.len() < SIGNATURE_LEN;
            let seen = if last { bytes.len() } else { bytes.len() + 1 - SIGNATURE_LEN };
            window.consume(seen);
            continue;
        };
        window.consume(place);
        match part {
            // A binary may embed another one. The functions of both count.
            Part::Functions => {
                names.get_or_insert_with(Names::default).read(window, head.numbers)?;
            }
            Part::BuildInfo => info = Some(build_info::read(window)?),
            Part::Crates => match crates::read(window)? {
                Some(packages) => found.packages.extend(packages),
                None => found.unread.push("the list of its crates is damaged".to_owned()),
            },
        }
    }
    match info {
        Some(info) => add_go(&mut found, info, names),
        None if names.is_some() => {
            found.unread.push("a Go binary without build information".to_owned());
        }
        None => {}
    }
    Ok(found)
}

fn add_go(found: &mut FileFindings, info: BuildInfo, names: Option<Names>) {
    let functions = names.and_then(|names| names.finish(&info.path));
    found.unread.extend(info.unread);
    if functions.is_none() && !info.packages.is_empty() {
        found.unread.push("its function table is unreadable or too large".to_owned());
    }
    found.packages.extend(info.packages.into_iter().map(|mut package| {
        package.functions.clone_from(&functions);
        package
    }));
}

fn next_part(
    bytes: &[u8],
    at: u64,
    head: &Head,
    has_info: bool,
    in_go: bool,
) -> Option<(usize, Part)> {
    let from = |place: usize| bytes.get(place..).unwrap_or_default();
    let magic: &[u8] = match head.numbers.big_endian {
        true => b"\xff\xff\xff",
        false => b"\xff\xff\xff\0\0",
    };
    let before = usize::from(!head.numbers.big_endian);
    let functions = memmem::find_iter(bytes, magic)
        .filter_map(|place| place.checked_sub(before))
        .find(|place| Names::begin_here(from(*place), head.numbers));
    let info = memmem::find_iter(bytes, build_info::MAGIC).find(|place| {
        let place = at + *place as u64;
        let writable = &head.writable;
        !has_info
            && place.is_multiple_of(16)
            && (writable.is_empty() || writable.iter().any(|it| it.contains(&place)))
    });
    // The two zlib headers for all but the fastest compression.
    let crates = (!in_go)
        .then(|| {
            memchr::memchr2_iter(0x9c, 0xda, bytes)
                .filter_map(|place| place.checked_sub(1))
                .filter(|place| bytes.get(*place) == Some(&0x78))
                .find(|place| crates::begin_here(from(*place)))
        })
        .flatten();
    let all = [(functions, Part::Functions), (info, Part::BuildInfo), (crates, Part::Crates)];
    let there = all.into_iter().filter_map(|(place, part)| Some((place?, part)));
    there.min_by_key(|(place, _)| *place)
}

/// Parses the headers (`elf(5)`). Offsets differ between 32-bit and 64-bit binaries.
fn head(bytes: &[u8]) -> Option<Head> {
    let (wide, big_endian) = (bytes.get(4)? == &2, bytes.get(5)? == &2);
    let numbers = Numbers { big_endian };
    let long = if wide { 8 } else { 4 };
    let number =
        |wide_place, place, size| numbers.read(bytes, if wide { wide_place } else { place }, size);
    let (parts, sections) = (number(32, 28, long)?, number(40, 32, long)?);
    let (part_size, part_count) = (number(54, 42, 2)?, number(56, 44, 2)?);
    let (section_size, section_count) = (number(58, 46, 2)?, number(60, 48, 2)?);
    let writable = (0..part_count).filter_map(|index| {
        let start = usize::try_from(parts.checked_add(index * part_size)?).ok()?;
        let field = |wide_place, place, size| {
            numbers.read(bytes, start.checked_add(if wide { wide_place } else { place })?, size)
        };
        let (kind, flags) = (field(0, 0, 4)?, field(4, 24, 4)?);
        let (place, size) = (field(8, 4, long)?, field(32, 16, long)?);
        (kind == 1 && flags & 2 != 0).then(|| place..place.saturating_add(size))
    });
    let end = sections.saturating_add(section_size * section_count);
    Some(Head { numbers, writable: writable.collect(), end })
}
