//! A sliding window over a streamed file.

use std::io::{self, BufRead, Read};

/// The window size.
const SIZE: usize = 128 << 10;

/// A reader with lookahead.
pub(super) struct Window<R> {
    input: R,
    buffer: Vec<u8>,
    start: usize,
    end: usize,
    /// The window's offset in the file.
    at: u64,
}

impl<R: Read> Window<R> {
    pub(super) fn new(input: R) -> Self {
        Self { input, buffer: vec![0; SIZE], start: 0, end: 0, at: 0 }
    }

    /// Returns the current offset in the file.
    pub(super) const fn at(&self) -> u64 {
        self.at
    }

    /// Peeks at `least` or more bytes, or fewer at the end of the file. The window holds at most 128 KiB.
    pub(super) fn look(&mut self, least: usize) -> io::Result<&[u8]> {
        if self.end - self.start < least {
            self.buffer.copy_within(self.start..self.end, 0);
            self.end -= self.start;
            self.start = 0;
            while self.end < least.min(SIZE) {
                let Some(free) = self.buffer.get_mut(self.end..) else { break };
                match self.input.read(free)? {
                    0 => break,
                    more => self.end += more,
                }
            }
        }
        Ok(self.buffer.get(self.start..self.end).unwrap_or_default())
    }

    /// Reads `count` bytes, or fewer at the end of the file.
    pub(super) fn bytes(&mut self, count: usize) -> io::Result<Vec<u8>> {
        let mut found = Vec::new();
        self.take(count as u64).read_to_end(&mut found)?;
        Ok(found)
    }
}

impl<R: Read> Read for Window<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut next = self.look(1)?;
        let got = next.read(buffer)?;
        self.consume(got);
        Ok(got)
    }
}

impl<R: Read> BufRead for Window<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.look(1)
    }

    fn consume(&mut self, count: usize) {
        let count = count.min(self.end - self.start);
        self.start += count;
        self.at += count as u64;
    }
}
