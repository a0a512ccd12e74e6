//! The header of a dynamic Huffman block: the code lengths, themselves Huffman-coded (RFC 1951, section 3.2.7).

use super::bits::Bits;
use super::block::Symbol;
use super::codes::Codes;

/// The order in which the code lengths of the code length alphabet are written.
const ORDER: [usize; 19] = [16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15];

/// A block header.
pub(super) struct Head {
    /// The number of literal/length and distance codes written, up to the last one used.
    letters: usize,
    distances: usize,
    lengths: Vec<Symbol>,
    counts: [u32; ORDER.len()],
    codes: Codes,
}

impl Head {
    pub(super) fn new(letters: &Codes, distances: &Codes) -> Self {
        let used = |codes: &Codes| 1 + codes.lengths.iter().rposition(|it| *it > 0).unwrap_or(0);
        let (of_letters, of_distances) = (used(letters), used(distances));
        let all = [&letters.lengths[..of_letters], &distances.lengths[..of_distances]].concat();
        let lengths: Vec<_> = all.chunk_by(|one, next| one == next).flat_map(run).collect();
        let mut counts = [0; ORDER.len()];
        for length in &lengths {
            counts[length.symbol] += 1;
        }
        let codes = Codes::shortest(&counts, 7);
        Self { letters: of_letters, distances: of_distances, lengths, counts, codes }
    }

    /// Returns the code length symbols to write, at least four.
    fn ordered(&self) -> &'static [usize] {
        let last = ORDER.iter().rposition(|it| self.counts[*it] > 0).unwrap_or(0);
        &ORDER[..last.max(3) + 1]
    }

    /// Returns the size in bits.
    pub(super) fn size(&self) -> u32 {
        let numbers: u32 = self.lengths.iter().map(|it| u32::from(it.bits)).sum();
        5 + 5 + 4 + 3 * self.ordered().len() as u32 + self.codes.size(&self.counts) + numbers
    }

    pub(super) fn write(&self, to: &mut Bits) {
        to.push((self.letters - 257) as u16, 5);
        to.push((self.distances - 1) as u16, 5);
        to.push((self.ordered().len() - 4) as u16, 4);
        for length in self.ordered() {
            to.push(self.codes.lengths[*length].into(), 3);
        }
        for length in &self.lengths {
            length.write(&self.codes, to);
        }
    }
}

/// Run-length encodes a sequence of equal code lengths.
fn run(lengths: &[u8]) -> Vec<Symbol> {
    let plain = Symbol::plain(lengths[0].into());
    let mut left = lengths.len();
    let mut symbols = Vec::new();
    if plain.symbol > 0 {
        // A repeat symbol refers to the previous length.
        symbols.push(plain);
        left -= 1;
    }
    while left >= 3 {
        let (symbol, least, most, bits) = match (plain.symbol, left) {
            (1.., _) => (16, 3, 6, 2),
            (0, ..11) => (17, 3, 10, 3),
            (0, _) => (18, 11, 138, 7),
        };
        let count = left.min(most);
        symbols.push(Symbol { symbol, number: (count - least) as u16, bits });
        left -= count;
    }
    symbols.extend(vec![plain; left]);
    symbols
}
