//! Stop requests for the process or one of its tasks.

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
        Ok(Self(Source::Signals([
            interrupt.map_err(cannot("handle", "signals"))?,
            terminate.map_err(cannot("handle", "signals"))?,
            hangup.map_err(cannot("handle", "signals"))?,
        ])))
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
