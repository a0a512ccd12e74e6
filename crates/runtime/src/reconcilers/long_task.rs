//! Background tasks that outlast a reconcile. Shutdown waits for the current reconcile, but not for these.

use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::timeout;

/// The maximum time that a reconcile waits for the task.
const ROUND: Duration = Duration::from_millis(250);

/// A reconciler's background task. Dropping it cancels the work.
pub struct LongTask<T>(JoinSet<T>);

impl<T> Default for LongTask<T> {
    fn default() -> Self {
        Self(JoinSet::new())
    }
}

impl<T: Send + 'static> LongTask<T> {
    /// Returns whether no work is running or has a result to collect.
    pub fn is_idle(&self) -> bool {
        self.0.is_empty()
    }

    /// Starts the work.
    pub fn start(&mut self, work: impl Future<Output = T> + Send + 'static) {
        self.0.spawn(work);
    }

    /// Waits briefly for the work, and returns its result if it has finished.
    pub async fn result(&mut self) -> Option<T> {
        timeout(ROUND, self.0.join_next()).await.ok()??.ok()
    }
}
