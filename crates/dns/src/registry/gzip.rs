//! A gzip encoder that is bit-identical to Go's at its best compression level, up to Go 1.26. No I/O.
//!
//! To delete an encrypted record, external-dns before 0.23 re-encrypts its value, so a differently compressed record
//! would never be deleted. Go searches 4096 earlier positions for each byte, which is all of them for inputs of up to
//! [`MOST`] bytes, so no hash table is needed here.

mod bits;
mod block;
mod codes;
mod head;
mod matches;

use std::io::Read;

use flate2::Crc;
use flate2::bufread::GzDecoder;

use bits::Bits;

/// The maximum input length, in bytes.
pub(super) const MOST: usize = 4096;

/// The header: no name, no time, best compression, unknown OS (RFC 1952, section 2.3).
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 2, 0xff];

/// Compresses a text of up to [`MOST`] bytes.
pub(super) fn compress(text: &[u8]) -> Vec<u8> {
    let mut bits = Bits::default();
    bits.extend(&HEADER);
    if !text.is_empty() {
        block::write(text, &mut bits);
    }
    // external-dns flushes, and then closes: each leaves an empty block.
    block::stored(&[], false, &mut bits);
    block::stored(&[], true, &mut bits);
    let mut sum = Crc::new();
    sum.update(text);
    bits.extend(&sum.sum().to_le_bytes());
    bits.extend(&sum.amount().to_le_bytes());
    bits.into_bytes()
}

/// Decompresses a value. Returns `None` if it is not gzip or expands beyond [`MOST`] bytes.
pub(super) fn decompress(bytes: &[u8]) -> Option<Vec<u8>> {
    let mut text = Vec::new();
    GzDecoder::new(bytes).take(MOST as u64 + 1).read_to_end(&mut text).ok()?;
    (text.len() <= MOST).then_some(text)
}
