//! Restart backoff for servers that exited.

use std::time::Duration;

use vaultyard_model::observed::Exit;

use crate::health_issue::LEAST_FREE_BYTES;

/// The uptime after which the backoff resets.
pub const STABLE_AFTER: Duration = Duration::from_secs(60);

const FIRST: Duration = Duration::from_millis(500);
const LONGEST: Duration = Duration::from_secs(30);
/// The restart delay after a full disk. Until space is freed, each start writes and panics again.
const NO_SPACE: Duration = Duration::from_secs(60);

/// Returns the delay before restarting a server after `times` consecutive exits (counted from 1, see
/// [`STABLE_AFTER`]).
///
/// The first restart is immediate, so that a killed standby returns quickly. After that the delay doubles, up to 30 s.
pub fn delay(exit: &Exit, times: u32) -> Duration {
    if exit.no_space {
        return NO_SPACE;
    }
    match times {
        0 | 1 => Duration::ZERO,
        more => FIRST.saturating_mul(1 << (more - 2).min(10)).min(LONGEST),
    }
}

/// Returns whether the disk was full when the server exited and has space now, so the delay can be skipped. Both
/// arguments are free bytes. If there was space all along, an unmonitored disk is full and the delay applies.
pub fn has_room_again(then: Option<u64>, now: Option<u64>) -> bool {
    let was_full = then.is_some_and(|free| free < LEAST_FREE_BYTES);
    was_full && now.is_some_and(|free| free >= LEAST_FREE_BYTES)
}

/// Returns the number of consecutive exits, given the previous count and the process's uptime.
pub fn times_in_a_row(before: u32, lived: Duration) -> u32 {
    if lived >= STABLE_AFTER { 1 } else { before.saturating_add(1) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn killed() -> Exit {
        Exit { code: None, signal: Some(9), reason: None, no_space: false }
    }

    #[test]
    fn the_first_restart_is_immediate_and_later_ones_back_off() {
        let waits: Vec<u64> =
            (1..=9).map(|times| delay(&killed(), times).as_millis() as u64).collect();
        assert_eq!(waits, [0, 500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000]);
        assert_eq!(delay(&killed(), u32::MAX), LONGEST);
    }

    #[test]
    fn a_full_disk_is_given_a_minute() {
        let exit = Exit { code: Some(2), no_space: true, ..killed() };
        assert_eq!(delay(&exit, 1), NO_SPACE);
    }

    #[test]
    fn free_space_ends_the_wait_only_after_a_full_disk() {
        let (full, room) = (Some(LEAST_FREE_BYTES - 1), Some(LEAST_FREE_BYTES));
        assert!(has_room_again(full, room));
        for (then, now) in [(full, full), (room, room), (full, None), (None, room)] {
            assert!(!has_room_again(then, now), "{then:?} {now:?}");
        }
    }

    #[test]
    fn a_minute_of_uptime_resets_the_backoff() {
        assert_eq!(times_in_a_row(4, Duration::from_secs(59)), 5);
        assert_eq!(times_in_a_row(4, Duration::from_secs(60)), 1);
    }
}
