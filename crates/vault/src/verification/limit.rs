//! The time limit of a check.

use std::time::Duration;

use tokio::time::{Instant, sleep};

/// The delay between retries. A leader change takes a second or more.
const PAUSE: Duration = Duration::from_millis(100);

/// The time budget of one check.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limit {
    began: Instant,
    pub(super) within: Duration,
}

impl Limit {
    /// Starts the timer.
    pub(super) fn begin(within: Duration) -> Self {
        Self { began: Instant::now(), within }
    }

    pub(super) fn took(&self) -> Duration {
        self.began.elapsed()
    }

    pub(super) fn left(&self) -> Duration {
        self.within.saturating_sub(self.took())
    }

    /// Waits before a retry. If too little time is left, waits until the limit and returns `false`: a retry that times
    /// out at once would only hide the previous error.
    pub(super) async fn allows_another_try(&self) -> bool {
        let left = self.left();
        let enough = left >= 2 * PAUSE;
        sleep(if enough { PAUSE } else { left }).await;
        enough
    }
}
