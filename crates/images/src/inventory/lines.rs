//! Reads line-based package databases.

use std::io::{self, BufRead, Read};

/// The package limit for one database, about five times that of the largest images.
pub(super) const MOST_PACKAGES: usize = 20_000;
/// The maximum length of a name or version, including its field name.
pub(super) const LONGEST_LINE: usize = 1024;

/// Calls `each` for every line, truncated to 1 KiB.
pub(super) fn each_line(input: &mut impl BufRead, mut each: impl FnMut(&str)) -> io::Result<()> {
    let mut line = Vec::new();
    loop {
        line.clear();
        if input.by_ref().take(LONGEST_LINE as u64).read_until(b'\n', &mut line)? == 0 {
            return Ok(());
        }
        if line.pop_if(|last| *last == b'\n').is_none() {
            input.skip_until(b'\n')?;
        }
        each(&String::from_utf8_lossy(&line));
    }
}
