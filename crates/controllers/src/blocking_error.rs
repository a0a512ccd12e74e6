//! The error that blocks a component, as reported by its probe endpoint and its Lease.

use std::sync::Arc;

use tokio::sync::watch;
use tracing::warn;

/// The current blocking error, if any. Clones share it.
#[derive(Clone)]
pub(crate) struct BlockingError(Arc<watch::Sender<Option<String>>>);

impl Default for BlockingError {
    fn default() -> Self {
        Self(Arc::new(watch::channel(None).0))
    }
}

impl BlockingError {
    /// Sets or clears the error. Logs it when it changes.
    pub(crate) fn set(&self, why: Option<String>) {
        self.0.send_if_modified(|before| {
            let news = *before != why;
            if let Some(why) = why.as_ref().filter(|_| news) {
                warn!("{why}");
            }
            *before = why;
            news
        });
    }

    /// Subscribes to changes.
    pub(crate) fn changes(&self) -> watch::Receiver<Option<String>> {
        self.0.subscribe()
    }

    /// Returns the current error, if any.
    pub(crate) fn get(&self) -> Option<String> {
        self.0.borrow().clone()
    }
}
