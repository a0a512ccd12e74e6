//! Finds LZ77 matches.

/// The minimum match length.
const SHORTEST: usize = 4;
/// The maximum match length in deflate.
pub(super) const LONGEST: usize = 258;

/// A literal or a match.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Piece {
    Byte(u8),
    /// A copy of `length` bytes from `distance` bytes back.
    Again {
        length: usize,
        distance: usize,
    },
}

/// Splits the input with lazy matching: a longer match that starts one byte later is preferred.
pub(super) fn pieces(text: &[u8]) -> Vec<Piece> {
    let mut pieces = Vec::new();
    let (mut at, mut here) = (0, None);
    while at < text.len() {
        let next = longest(text, at + 1);
        match here {
            Some((length, distance)) if next.is_none_or(|(later, _)| later <= length) => {
                pieces.push(Piece::Again { length, distance });
                at += length;
                here = longest(text, at);
            }
            _ => {
                pieces.push(Piece::Byte(text[at]));
                at += 1;
                here = next;
            }
        }
    }
    pieces
}

/// Returns the length and distance of the longest match, preferring the nearest. Inputs are short, so every earlier
/// position is checked.
fn longest(text: &[u8], at: usize) -> Option<(usize, usize)> {
    let rest = text.get(at..)?;
    let rest = &rest[..rest.len().min(LONGEST)];
    let (mut best, mut wanted) = (None, SHORTEST);
    for distance in 1..=at {
        let Some(last) = rest.get(wanted - 1) else { break };
        let before = &text[at - distance..];
        // This one byte rules out most positions.
        if before[wanted - 1] != *last {
            continue;
        }
        let length = rest.iter().zip(before).take_while(|(one, other)| one == other).count();
        if length >= wanted {
            best = Some((length, distance));
            wanted = length + 1;
        }
    }
    best
}
