//! Waiting for a condition with a deadline.

use std::thread::sleep;
use std::time::{Duration, Instant};

/// The minimum poll interval.
const PAUSE: Duration = Duration::from_millis(50);

/// Polls `look` until it returns a value. Slow polls run less often, to leave CPU time for the awaited work.
///
/// # Panics
/// If `within` elapses. `what` describes the awaited condition.
#[track_caller]
pub fn wait<T>(what: &str, within: Duration, mut look: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + within;
    loop {
        let began = Instant::now();
        if let Some(seen) = look() {
            return seen;
        }
        let took = began.elapsed();
        assert!(Instant::now() < deadline, "timed out after {within:?}: {what}");
        sleep(PAUSE.max(2 * took));
    }
}

/// Returns within a millisecond after `text` appears in a log file, for tests that interfere with a
/// server at an exact moment.
///
/// # Panics
/// If the text does not appear within three minutes.
#[track_caller]
pub fn wait_until_logged(log: &std::path::Path, text: &str) {
    let began = Instant::now();
    while !std::fs::read_to_string(log).is_ok_and(|log| log.contains(text)) {
        assert!(began.elapsed() < Duration::from_secs(180), "{} lacks {text:?}", log.display());
        std::thread::sleep(Duration::from_millis(1));
    }
}
