//! Guards against decompression bombs.

use std::io::{self, Read};

/// The maximum compression ratio. JSON with long version lists reaches 50.
const TIMES: u64 = 200;
/// An additional allowance, for small archives.
const ALWAYS: u64 = 64 << 20;

/// A reader that fails with [`io::ErrorKind::FileTooLarge`] once it exceeds its limit.
pub(super) struct Expansion<R> {
    inner: R,
    left: u64,
}

/// Returns the uncompressed size limit for an archive of this size.
pub(super) fn most(size: u64) -> u64 {
    size.saturating_mul(TIMES).saturating_add(ALWAYS)
}

impl<R> Expansion<R> {
    pub(super) fn new(inner: R, most: u64) -> Self {
        Self { inner, left: most }
    }
}

impl<R: Read> Read for Expansion<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.inner.read(buffer)?;
        self.left = self.left.checked_sub(read as u64).ok_or(io::ErrorKind::FileTooLarge)?;
        Ok(read)
    }
}
