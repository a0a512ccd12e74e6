//! Divides a capacity among clients so that none can exhaust it. No I/O.

use std::collections::HashMap;
use std::hash::Hash;

/// The multiple of the free capacity that one client may hold.
///
/// A single client can reach 8/9 of the capacity, two greedy ones 8/17 each, and so on. A reserve always remains for a
/// new client, and the rest can be fully used. This is the dynamic threshold that switches use to share buffers.
const GREED: u64 = 8;

/// Each client's share of a capacity.
pub(crate) struct Shares<K> {
    capacity: u64,
    used: u64,
    held: HashMap<K, u64>,
}

impl<K: Eq + Hash + Copy> Shares<K> {
    /// Creates an unused capacity.
    pub(crate) fn new(capacity: u64) -> Self {
        Self { capacity, used: 0, held: HashMap::new() }
    }

    /// Reserves `amount` for `client` if it fits, and the client either holds nothing yet or would hold at most
    /// [`GREED`] times the remaining capacity.
    pub(crate) fn take(&mut self, client: K, amount: u64) -> bool {
        let held = self.held.get(&client).copied().unwrap_or(0);
        let Some(free) = self.capacity.checked_sub(self.used + amount) else {
            return false;
        };
        if held > 0 && held + amount > GREED.saturating_mul(free) {
            return false;
        }
        self.used += amount;
        self.held.insert(client, held + amount);
        true
    }

    /// Releases `amount`, up to what the client holds.
    pub(crate) fn give_back(&mut self, client: K, amount: u64) {
        let Some(held) = self.held.get_mut(&client) else { return };
        let amount = amount.min(*held);
        *held -= amount;
        self.used -= amount;
        if *held == 0 {
            self.held.remove(&client);
        }
    }

    /// Returns the total amount reserved.
    pub(crate) fn used(&self) -> u64 {
        self.used
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn taken(shares: &mut Shares<u8>, client: u8) -> u64 {
        (0..1000).filter(|_| shares.take(client, 1)).count() as u64
    }

    #[test]
    fn a_single_client_gets_eight_ninths() {
        assert_eq!(taken(&mut Shares::new(36), 1), 32);
        assert_eq!(taken(&mut Shares::new(4), 1), 3);
        assert_eq!(taken(&mut Shares::new(1), 1), 1);
    }

    #[test]
    fn capacity_left_by_a_greedy_client_is_available_to_others() {
        let mut shares = Shares::new(36);
        taken(&mut shares, 1);
        assert_eq!(taken(&mut shares, 2), 3);
        assert_eq!(taken(&mut shares, 3), 1);
        assert_eq!(shares.used(), 36);
    }

    #[test]
    fn released_capacity_can_be_reused() {
        let mut shares = Shares::new(2);
        assert!(shares.take(1, 2));
        assert!(!shares.take(2, 1));
        shares.give_back(1, 5);
        assert_eq!(shares.used(), 0);
        assert!(shares.take(2, 1));
    }

    proptest! {
        #[test]
        fn usage_never_exceeds_the_capacity_and_the_counters_agree(
            capacity in 1u64..100,
            steps in prop::collection::vec((0u8..6, 1u64..20, any::<bool>()), 0..200),
        ) {
            let mut shares = Shares::new(capacity);
            for (client, amount, take) in steps {
                if take {
                    shares.take(client, amount);
                } else {
                    shares.give_back(client, amount);
                }
                prop_assert!(shares.used() <= capacity);
                prop_assert_eq!(shares.used(), shares.held.values().sum::<u64>());
            }
        }
    }
}
