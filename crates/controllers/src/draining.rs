//! Drains the leader before a planned shutdown: the proxies hold new requests, and the server is stopped only when
//! none is in flight. A pause holds requests in the same way, but ends with the same leader.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

/// How long a long poll stays open without a change.
const POLL: Duration = Duration::from_secs(10);
/// How long a proxy holds requests for one confirmation of a pause.
const LONGEST_PAUSE: Duration = Duration::from_secs(14);
/// A proxy that has not polled for this long counts as down.
const GONE: Duration = Duration::from_secs(3);

/// What an unsealer asks of the proxies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Instruction {
    /// Forward requests.
    Forward,
    /// Hold requests until the unsealer ends the pause.
    Pause,
    /// Hold requests until another server is the leader.
    Hold,
}

impl Instruction {
    /// Returns the response to a poll.
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Forward => "go on",
            Self::Pause => "pause",
            Self::Hold => "hold",
        }
    }

    /// Parses the response to a poll.
    pub(crate) fn parse(body: &[u8]) -> Self {
        let known = [Self::Pause, Self::Hold].into_iter().find(|it| it.as_str().as_bytes() == body);
        known.unwrap_or(Self::Forward)
    }
}

/// The proxies known to an unsealer, and whether they must hold requests.
pub(crate) struct Draining {
    instruction: watch::Sender<Instruction>,
    proxies: Mutex<BTreeMap<String, Proxy>>,
    changed: Notify,
}

struct Proxy {
    /// The number of open polls.
    open: u32,
    last: Instant,
    holds: bool,
}

impl Default for Draining {
    fn default() -> Self {
        Self {
            instruction: watch::Sender::new(Instruction::Forward),
            proxies: Mutex::default(),
            changed: Notify::new(),
        }
    }
}

impl Draining {
    /// Handles a proxy's long poll. Returns as soon as it must hold requests, or after a timeout.
    ///
    /// A proxy's first poll returns immediately, to confirm that it is registered.
    pub(crate) async fn poll(&self, proxy: &str) -> Instruction {
        let open = self.enter(proxy);
        let within = if open.is_first { Duration::ZERO } else { POLL };
        self.wait_while(Instruction::Forward, within).await
    }

    /// Records that a proxy has paused and has no request in flight. Returns when the pause ends.
    pub(crate) async fn pauses(&self, proxy: &str) {
        let _open = self.enter(proxy);
        if let Some(proxy) = self.lock().get_mut(proxy) {
            // A late confirmation must not count for the next instruction.
            proxy.holds = *self.instruction.borrow() == Instruction::Pause;
        }
        self.changed.notify_waiters();
        self.wait_while(Instruction::Pause, LONGEST_PAUSE).await;
    }

    async fn wait_while(&self, current: Instruction, within: Duration) -> Instruction {
        let mut instruction = self.instruction.subscribe();
        timeout(within, instruction.wait_for(|it| *it != current)).await.ok();
        *instruction.borrow()
    }

    /// Changes the instruction, unless the server is terminating. Earlier confirmations no longer count.
    fn instruct(&self, new: Instruction) {
        let mut proxies = self.lock();
        if *self.instruction.borrow() != Instruction::Hold {
            proxies.values_mut().for_each(|proxy| proxy.holds = false);
            self.instruction.send_replace(new);
        }
    }

    /// Like [`Self::drain`], but only until the returned [`Pause`] is dropped.
    pub(crate) async fn pause(self: &Arc<Self>, within: Duration) -> (Pause, Vec<String>) {
        self.instruct(Instruction::Pause);
        let pause = Pause(self.clone());
        (pause, self.confirmations(within).await)
    }

    /// Records that a proxy is holding requests and has none in flight at this server.
    pub(crate) fn holds(&self, proxy: &str) {
        if let Some(proxy) = self.lock().get_mut(proxy) {
            proxy.holds = true;
        }
        self.changed.notify_waiters();
    }

    /// Signals all proxies to hold requests and waits for them. Returns those that did not confirm in time.
    pub(crate) async fn drain(&self, within: Duration) -> Vec<String> {
        self.instruct(Instruction::Hold);
        self.confirmations(within).await
    }

    async fn confirmations(&self, within: Duration) -> Vec<String> {
        let all_hold = async {
            loop {
                let changed = self.changed.notified();
                tokio::pin!(changed);
                changed.as_mut().enable();
                if self.missing().is_empty() {
                    return;
                }
                // Only a timeout detects a proxy that is down.
                timeout(GONE / 3, changed).await.ok();
            }
        };
        timeout(within, all_hold).await.ok();
        self.missing()
    }

    /// Returns the live proxies that are not holding requests.
    fn missing(&self) -> Vec<String> {
        let there = |proxy: &Proxy| proxy.open > 0 || proxy.last.elapsed() < GONE;
        let proxies = self.lock();
        let missing = proxies.iter().filter(|(_, proxy)| there(proxy) && !proxy.holds);
        missing.map(|(name, _)| name.clone()).collect()
    }

    fn enter<'a>(&'a self, proxy: &str) -> Open<'a> {
        let mut proxies = self.lock();
        let now = Instant::now();
        // Drop proxies that have stopped polling, or the names of deleted pods would accumulate.
        proxies.retain(|_, proxy| proxy.open > 0 || proxy.last.elapsed() < GONE);
        let is_first = !proxies.contains_key(proxy);
        let known = proxies.entry(proxy.to_owned());
        let known = known.or_insert(Proxy { open: 0, last: now, holds: false });
        known.open += 1;
        Open { draining: self, proxy: proxy.to_owned(), is_first }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Proxy>> {
        self.proxies.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends a pause when it is dropped.
pub(crate) struct Pause(Arc<Draining>);

impl Drop for Pause {
    fn drop(&mut self) {
        self.0.instruct(Instruction::Forward);
    }
}

/// A guard for an open poll, dropped when the poll returns or the proxy disconnects.
struct Open<'a> {
    draining: &'a Draining,
    proxy: String,
    is_first: bool,
}

impl Drop for Open<'_> {
    fn drop(&mut self) {
        if let Some(proxy) = self.draining.lock().get_mut(&self.proxy) {
            proxy.open = proxy.open.saturating_sub(1);
            proxy.last = Instant::now();
        }
    }
}

#[cfg(test)]
mod tests;
