//! Reads integers in either byte order.

/// A file's byte order.
#[derive(Clone, Copy)]
pub(super) struct Numbers {
    /// Whether the most significant byte comes first.
    pub(super) big_endian: bool,
}

impl Numbers {
    /// Reads an integer of `size` bytes at offset `place`, if it is in bounds.
    pub(super) fn read(self, bytes: &[u8], place: usize, size: usize) -> Option<u64> {
        let bytes = bytes.get(place..place.checked_add(size)?)?;
        let join = |sum: u64, byte: &u8| sum << 8 | u64::from(*byte);
        Some(match self.big_endian {
            true => bytes.iter().fold(0, join),
            false => bytes.iter().rev().fold(0, join),
        })
    }
}
