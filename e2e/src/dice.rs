//! Seeded random numbers.

/// SplitMix64: the same seed gives the same numbers on every machine.
pub struct Dice(u64);

impl Dice {
    /// Returns a generator with a distinct sequence for each lane.
    #[must_use]
    pub fn new(seed: u64, lane: u64) -> Self {
        Self(seed.wrapping_add(lane.wrapping_mul(0x5851_f42d_4c95_7f2d)))
    }

    /// Returns a number below `end`.
    pub fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % end
    }
}
