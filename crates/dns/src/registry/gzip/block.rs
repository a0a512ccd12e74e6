//! Encodes a deflate block in the shortest of its three forms (RFC 1951, section 3.2.3).

use super::bits::Bits;
use super::codes::Codes;
use super::head::Head;
use super::matches::{LONGEST, Piece, pieces};

/// The size of the literal/length alphabet, including the end-of-block symbol.
const LETTERS: usize = 286;
const END: usize = 256;
const DISTANCES: usize = 30;

/// A symbol with its extra bits.
#[derive(Debug, Clone, Copy)]
pub(super) struct Symbol {
    pub(super) symbol: usize,
    pub(super) number: u16,
    pub(super) bits: u8,
}

impl Symbol {
    pub(super) fn plain(symbol: usize) -> Self {
        Self { symbol, number: 0, bits: 0 }
    }

    /// Encodes a value. Each symbol covers a range, whose width doubles after every `2^fine` symbols.
    fn new(value: usize, fine: u32) -> Self {
        let bits = value.checked_ilog2().unwrap_or_default().saturating_sub(fine);
        let symbol = ((bits as usize) << fine) + (value >> bits);
        Self { symbol, number: (value & ((1 << bits) - 1)) as u16, bits: bits as u8 }
    }

    pub(super) fn write(self, codes: &Codes, to: &mut Bits) {
        codes.write(self.symbol, to);
        to.push(self.number, self.bits);
    }
}

/// Writes a text as a block that is not the last.
pub(super) fn write(text: &[u8], to: &mut Bits) {
    let symbols: Vec<_> = pieces(text).into_iter().map(symbols).collect();
    let (mut letters, mut distances) = ([0; LETTERS], [0; DISTANCES]);
    letters[END] = 1;
    for (letter, distance) in &symbols {
        letters[letter.symbol] += 1;
        if let Some(distance) = distance {
            distances[distance.symbol] += 1;
        }
    }
    if distances.iter().all(|count| *count == 0) {
        // A distance code is required, and Go counts it for every block form.
        distances[0] = 1;
    }
    let numbers = symbols.iter().flat_map(|(letter, distance)| [Some(*letter), *distance]);
    let numbers: u32 = numbers.flatten().map(|it| u32::from(it.bits)).sum();
    let size = |(of_letters, of_distances): &(Codes, Codes)| {
        3 + of_letters.size(&letters) + of_distances.size(&distances) + numbers
    };
    let (fixed, own) = (fixed(), (Codes::shortest(&letters, 15), Codes::shortest(&distances, 15)));
    let head = Head::new(&own.0, &own.1);
    let (of_fixed, of_own) = (size(&fixed), head.size() + size(&own));
    if 8 * (text.len() as u32 + 5) < of_fixed.min(of_own) {
        return stored(text, false, to);
    }
    let (of_letters, of_distances) = if of_own < of_fixed {
        to.push(0b100, 3);
        head.write(to);
        own
    } else {
        to.push(0b010, 3);
        fixed
    };
    for (letter, distance) in symbols {
        letter.write(&of_letters, to);
        if let Some(distance) = distance {
            distance.write(&of_distances, to);
        }
    }
    of_letters.write(END, to);
}

/// Writes an uncompressed block of fewer than 65536 bytes.
pub(super) fn stored(bytes: &[u8], is_last: bool, to: &mut Bits) {
    to.push(u16::from(is_last), 3);
    let length = bytes.len() as u16;
    to.extend(&length.to_le_bytes());
    to.extend(&(!length).to_le_bytes());
    to.extend(bytes);
}

fn symbols(piece: Piece) -> (Symbol, Option<Symbol>) {
    match piece {
        Piece::Byte(byte) => (Symbol::plain(byte.into()), None),
        Piece::Again { length, distance } => {
            let mut letter = match length {
                LONGEST => Symbol::plain(28),
                _ => Symbol::new(length - 3, 2),
            };
            letter.symbol += END + 1;
            (letter, Some(Symbol::new(distance - 1, 1)))
        }
    }
}

/// Returns the fixed Huffman codes (section 3.2.6).
fn fixed() -> (Codes, Codes) {
    let letters = [(8, 144), (9, 112), (7, 24), (8, 8)];
    let letters = letters.into_iter().flat_map(|(length, count)| vec![length; count]);
    (Codes::new(letters.collect()), Codes::new(vec![5; DISTANCES]))
}
