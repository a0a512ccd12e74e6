//! Statistics of held requests: their number, and the longest holds of the last hour.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// How long history is retained.
const KEPT: Duration = Duration::from_secs(3600);

/// The record of finished holds.
#[derive(Debug, Default)]
pub(crate) struct Holds(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    count: u64,
    /// The end time and duration of each hold. A hold exceeded by a later one can never be the maximum and is dropped,
    /// so the first entry is the longest.
    longest: VecDeque<(Instant, Duration)>,
}

/// A summary of held requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Waits {
    /// The number of requests held since startup.
    pub count: u64,
    /// The longest time a request was held during the requested period.
    pub longest: Duration,
}

impl Holds {
    /// Records a hold that finished at `now`.
    pub(crate) fn note(&self, now: Instant, lasted: Duration) {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        state.count += 1;
        while state.longest.back().is_some_and(|(_, other)| *other <= lasted) {
            state.longest.pop_back();
        }
        state.longest.push_back((now, lasted));
        while state.longest.front().is_some_and(|(ended, _)| now.duration_since(*ended) > KEPT) {
            state.longest.pop_front();
        }
    }

    /// Summarises the holds that finished since `from`, at most an hour ago.
    pub(crate) fn since(&self, from: Instant) -> Waits {
        let state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut later = state.longest.iter().filter(|(ended, _)| *ended >= from);
        Waits {
            count: state.count,
            longest: later.next().map(|(_, lasted)| *lasted).unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_hold_in_the_requested_period_is_reported() {
        let (holds, began) = (Holds::default(), Instant::now());
        let at = |seconds| began + Duration::from_secs(seconds);
        assert_eq!(holds.since(began), Waits::default());
        for (ended, lasted) in [(1, 30), (2, 10), (3, 20), (4, 5)] {
            holds.note(at(ended), Duration::from_millis(lasted));
        }
        let longest = |from| holds.since(at(from)).longest.as_millis();
        assert_eq!([0, 2, 3, 4, 5].map(longest), [30, 20, 20, 5, 0]);
        assert_eq!(holds.since(at(9)).count, 4);
        holds.note(at(3602), Duration::from_millis(1));
        assert_eq!(longest(0), 20, "the first is forgotten");
    }
}
