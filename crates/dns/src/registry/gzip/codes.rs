//! Length-limited Huffman codes for deflate (RFC 1951, section 3.2.2).

use super::bits::Bits;

/// A code for each symbol.
pub(super) struct Codes {
    /// The length of each code in bits, or 0 for an unused symbol.
    pub(super) lengths: Vec<u8>,
    /// The codes, with the first bit least significant.
    bits: Vec<u16>,
}

impl Codes {
    /// Builds the canonical codes for these lengths, which are at most 15.
    pub(super) fn new(lengths: Vec<u8>) -> Self {
        let mut bits = vec![0; lengths.len()];
        let mut next = 0_u16;
        for length in 1..=15 {
            next <<= 1;
            for (_, bits) in lengths.iter().zip(&mut bits).filter(|(it, _)| **it == length) {
                *bits = next.reverse_bits() >> (16 - length);
                next += 1;
            }
        }
        Self { lengths, bits }
    }

    /// Builds optimal codes of at most `most` bits for these symbol counts.
    ///
    /// Uses package-merge: each row holds the symbols and pairs of items from the previous row. The lightest items of
    /// the last row are selected, including the contents of each pair. A code's length is the number of times its
    /// symbol was selected.
    pub(super) fn shortest(counts: &[u32], most: usize) -> Self {
        let mut symbols: Vec<_> = (0..counts.len()).filter(|it| counts[*it] > 0).collect();
        symbols.sort_by_key(|symbol| counts[*symbol]);
        let mut rows: Vec<Vec<(u32, bool)>> = Vec::new();
        for _ in 0..most {
            let pairs = rows.last().map_or(&[][..], Vec::as_slice).chunks_exact(2);
            // On equal weight, pairs come first. This breaks ties between equally good codes.
            let pairs = pairs.map(|pair| (pair[0].0 + pair[1].0, true));
            let alone = symbols.iter().map(|symbol| (counts[*symbol], false));
            let mut row: Vec<_> = pairs.chain(alone).collect();
            row.sort_by_key(|(weight, _)| *weight);
            rows.push(row);
        }
        let mut lengths = vec![0; counts.len()];
        // A single symbol has a code too.
        let mut taken = (2 * symbols.len()).saturating_sub(2).max(1);
        for row in rows.iter().rev() {
            let pairs = row.iter().take(taken).filter(|(_, is_pair)| *is_pair).count();
            for symbol in symbols.iter().take(taken - pairs) {
                lengths[*symbol] += 1;
            }
            taken = 2 * pairs;
        }
        Self::new(lengths)
    }

    /// Returns the encoded size in bits for these symbol counts.
    pub(super) fn size(&self, counts: &[u32]) -> u32 {
        counts.iter().zip(&self.lengths).map(|(count, length)| count * u32::from(*length)).sum()
    }

    pub(super) fn write(&self, symbol: usize, to: &mut Bits) {
        to.push(self.bits[symbol], self.lengths[symbol]);
    }
}
