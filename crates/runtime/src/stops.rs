//! Stop requests for the process or one of its tasks.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag::register_conditional_default;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

use crate::failure::{Failure, cannot};

/// A signal that requests a stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stop {
    /// SIGINT: Ctrl-C, which the terminal sends to the whole foreground process group.
    Interrupt,
    /// SIGTERM.
    Terminate,
    /// SIGHUP: the terminal closed.
    Hangup,
}

/// A receiver of stop requests.
pub struct Stops(Source);

enum Source {
    Signals([Signal; 3]),
    Channel(watch::Receiver<bool>),
}

impl Stops {
    /// Installs the signal handlers.
    pub fn listen() -> Result<Self, Failure> {
        let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        let [interrupt, terminate, hangup] = kinds.map(signal);
        let signals = [
            interrupt.map_err(cannot("handle", "signals"))?,
            terminate.map_err(cannot("handle", "signals"))?,
            hangup.map_err(cannot("handle", "signals"))?,
        ];
        count_listeners(1);
        Ok(Self(Source::Signals(signals)))
    }

    /// Creates a receiver for a task, which stops when the sender sends `true` or is dropped.
    pub fn from_channel(stop: watch::Receiver<bool>) -> Self {
        Self(Source::Channel(stop))
    }

    /// Waits for the next stop request.
    pub async fn next(&mut self) -> Stop {
        let [interrupt, terminate, hangup] = match &mut self.0 {
            Source::Signals(signals) => signals,
            Source::Channel(stop) => {
                stop.wait_for(|stop| *stop).await.ok();
                return Stop::Terminate;
            }
        };
        tokio::select! {
            _ = interrupt.recv() => Stop::Interrupt,
            _ = terminate.recv() => Stop::Terminate,
            _ = hangup.recv() => Stop::Hangup,
        }
    }
}

impl Drop for Stops {
    fn drop(&mut self) {
        if matches!(self.0, Source::Signals(_)) {
            count_listeners(-1);
        }
    }
}

/// Tokio never removes a handler, so signals would be ignored once nothing listens. This restores their default action
/// for that time. SIGHUP is left alone, because of `nohup`.
fn count_listeners(change: i32) {
    static COUNT: Mutex<i32> = Mutex::new(0);
    static IS_UNHANDLED: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
        let flag = Arc::<AtomicBool>::default();
        for signal in [SIGINT, SIGTERM] {
            // This fails only for a signal that cannot be handled.
            register_conditional_default(signal, flag.clone()).ok();
        }
        flag
    });
    let mut count = COUNT.lock().unwrap_or_else(PoisonError::into_inner);
    *count += change;
    IS_UNHANDLED.store(*count == 0, Ordering::SeqCst);
}
