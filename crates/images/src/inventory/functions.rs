//! The compact set that stores a binary's functions.

use std::sync::Arc;

use aws_lc_rs::digest::{SHA256, digest};

use super::Functions;

/// The magic bytes of a serialized set.
const FORMAT: &[u8; 4] = b"VYF1";

/// An error parsing a stored set of functions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a stored set of functions is damaged; scan the image again")]
pub struct NoFunctions;

/// Returns the hash that represents a function in the set.
pub(super) fn hash(package: &str, symbol: &str) -> u64 {
    let hash = digest(&SHA256, format!("{package}.{symbol}").as_bytes());
    hash.as_ref().iter().take(8).fold(0, |sum, byte| sum << 8 | u64::from(*byte))
}

/// Elias-Fano encoding: `n` sorted hashes are divided into `n` buckets by their upper bits. The buckets come first,
/// with a one for each hash and a zero after each bucket, followed by the lower 16 bits of each hash.
impl Functions {
    pub(super) fn from_hashes(mut hashes: Vec<u64>) -> Self {
        hashes.sort_unstable();
        hashes.dedup();
        let count = hashes.len();
        let shelves = (2 * count).div_ceil(64);
        let mut bits = vec![0_u64; shelves];
        for (index, hash) in hashes.iter().enumerate() {
            let place = shelf(*hash, count) + index;
            if let Some(word) = bits.get_mut(place / 64) {
                *word |= 1 << (place % 64);
            }
        }
        let mut bytes = Vec::with_capacity(8 + 8 * shelves + 2 * count);
        bytes.extend(FORMAT);
        // The count is at most slightly above `MOST_FUNCTIONS`.
        bytes.extend(u32::try_from(count).unwrap_or_default().to_le_bytes());
        bytes.extend(bits.iter().flat_map(|it| it.to_le_bytes()));
        bytes.extend(hashes.iter().flat_map(|it| it.to_le_bytes().into_iter().take(2)));
        Self(bytes.into())
    }

    /// Returns whether the binary has this function. `package` is the import path, and `symbol` is as in advisories:
    /// `Parse`, `Decoder.Decode`.
    pub fn holds(&self, package: &str, symbol: &str) -> bool {
        self.find(hash(package, symbol)).unwrap_or(false)
    }

    /// Returns whether the binary has any function of this package, for advisories that list no symbols.
    pub fn holds_any(&self, package: &str) -> bool {
        self.holds(package, "")
    }

    /// Looks up a hash. Returns `None` if the bytes are not a valid set.
    fn find(&self, hash: u64) -> Option<bool> {
        let (count, bits, ends) = self.split()?;
        let mut zeros = shelf(hash, count);
        // The bucket starts after one zero for each preceding bucket.
        let mut place = 0_usize;
        for word in bits.chunks_exact(8) {
            let word = u64::from_le_bytes(word.try_into().ok()?);
            let here = word.count_zeros() as usize;
            if zeros > here {
                zeros -= here;
                place += 64;
                continue;
            }
            let mut rest = word;
            while zeros > 0 {
                zeros -= usize::from(rest & 1 == 0);
                rest >>= 1;
                place += 1;
            }
            break;
        }
        let mut index = place.checked_sub(shelf(hash, count))?;
        let wanted = hash.to_le_bytes();
        while bits.get(place / 8)? >> (place % 8) & 1 == 1 {
            if ends.get(2 * index..2 * index + 2)? == wanted.get(..2)? {
                return Some(true);
            }
            (index, place) = (index + 1, place + 1);
        }
        Some(false)
    }

    fn split(&self) -> Option<(usize, &[u8], &[u8])> {
        let (count, rest) = self.0.strip_prefix(FORMAT)?.split_first_chunk()?;
        let count = u32::from_le_bytes(*count) as usize;
        let (bits, ends) = rest.split_at_checked((2 * count).div_ceil(64) * 8)?;
        (ends.len() == 2 * count).then_some((count, bits, ends))
    }

    /// Returns the serialized set.
    pub fn to_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Parses a serialized set.
    ///
    /// # Errors
    /// Fails if the bytes are invalid or truncated.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, NoFunctions> {
        let found = Self(Arc::from(bytes));
        let whole = found.split().is_some_and(|(count, bits, _)| {
            bits.iter().map(|it| it.count_ones() as usize).sum::<usize>() == count
        });
        if whole { Ok(found) } else { Err(NoFunctions) }
    }
}

/// Returns a hash's bucket among `count`, preserving the order of hashes.
fn shelf(hash: u64, count: usize) -> usize {
    ((u128::from(hash) * count as u128) >> 64) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_has_no_false_negatives_and_few_false_positives() {
        let hashes: Vec<u64> = (0..50_000).map(|it| hash("there", &it.to_string())).collect();
        let set = Functions::from_hashes(hashes.clone());
        assert!(hashes.iter().all(|it| set.find(*it) == Some(true)));
        let wrong = (0..50_000).filter(|it| set.holds("elsewhere", &it.to_string())).count();
        assert!(wrong < 10, "{wrong}");
        assert!(set.to_bytes().len() < 50_000 * 9 / 4 + 100);
    }

    #[test]
    fn a_stored_set_is_loaded_completely_or_not_at_all() {
        let set = Functions::from_hashes(["F", "G", "T.M"].map(|it| hash("a", it)).to_vec());
        let bytes = set.to_bytes();
        assert_eq!(Functions::from_bytes(bytes), Ok(set.clone()));
        for end in 0..bytes.len() {
            assert_eq!(Functions::from_bytes(&bytes[..end]), Err(NoFunctions));
            // A malformed value must not cause a panic.
            assert!(!Functions(bytes[..end].into()).holds("a", "F"));
        }
    }
}
