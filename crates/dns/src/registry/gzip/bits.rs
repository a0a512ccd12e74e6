//! Writes bits in deflate order, least significant first.

/// A bit writer.
#[derive(Default)]
pub(super) struct Bits {
    bytes: Vec<u8>,
    /// The pending bits of an incomplete byte; `filled` is their count.
    rest: u32,
    filled: u8,
}

impl Bits {
    /// Adds a number of `count` bits, 16 at most.
    pub(super) fn push(&mut self, number: u16, count: u8) {
        self.rest |= u32::from(number) << self.filled;
        self.filled += count;
        while self.filled >= 8 {
            self.bytes.push(self.rest as u8);
            self.rest >>= 8;
            self.filled -= 8;
        }
    }

    /// Pads with zeros to a byte boundary, then appends whole bytes.
    pub(super) fn extend(&mut self, bytes: &[u8]) {
        if self.filled > 0 {
            self.push(0, 8 - self.filled);
        }
        self.bytes.extend_from_slice(bytes);
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }
}
