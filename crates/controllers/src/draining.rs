//! Drains the leader before a planned shutdown: the proxies hold new requests, and the server is stopped only when
//! none is in flight.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

/// How long a long poll stays open without a change.
const POLL: Duration = Duration::from_secs(10);
/// A proxy that has not polled for this long counts as down.
const GONE: Duration = Duration::from_secs(3);

/// The proxies known to an unsealer, and whether they must hold requests.
pub(crate) struct Draining {
    begun: watch::Sender<bool>,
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
        Self { begun: watch::channel(false).0, proxies: Mutex::default(), changed: Notify::new() }
    }
}

impl Draining {
    /// Handles a proxy's long poll. Returns `true` when it must hold requests, or `false` after a timeout.
    ///
    /// A proxy's first poll returns immediately, to confirm that it is registered.
    pub(crate) async fn is_to_hold(&self, proxy: &str) -> bool {
        let open = self.enter(proxy);
        let within = if open.is_first { Duration::ZERO } else { POLL };
        let mut begun = self.begun.subscribe();
        let answered = timeout(within, begun.wait_for(|begun| *begun)).await;
        matches!(answered, Ok(Ok(_)))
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
        self.begun.send_replace(true);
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
mod tests {
    use std::sync::Arc;

    use super::*;

    const LONG: Duration = Duration::from_secs(20);

    #[tokio::test(start_paused = true)]
    async fn a_drain_does_not_wait_when_no_proxy_polls() {
        let draining = Draining::default();
        let before = Instant::now();
        assert!(draining.drain(LONG).await.is_empty());
        assert_eq!(before.elapsed(), Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn a_proxys_first_poll_returns_at_once_and_its_next_one_on_a_change() {
        let draining = Draining::default();
        let before = Instant::now();
        assert!(!draining.is_to_hold("new").await);
        assert_eq!(before.elapsed(), Duration::ZERO);
        assert!(!draining.is_to_hold("new").await);
        assert_eq!(before.elapsed(), POLL);
    }

    #[tokio::test(start_paused = true)]
    async fn a_proxy_that_first_polls_during_a_drain_must_hold_requests() {
        let draining = Draining::default();
        assert!(draining.drain(LONG).await.is_empty());
        assert!(draining.is_to_hold("new").await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_drain_waits_for_every_polling_proxy() {
        let draining = Arc::new(Draining::default());
        let proxy = |name: &'static str, takes: u64| {
            let draining = draining.clone();
            tokio::spawn(async move {
                while !draining.is_to_hold(name).await {}
                tokio::time::sleep(Duration::from_secs(takes)).await;
                draining.holds(name);
            })
        };
        let (quick, slow) = (proxy("quick", 0), proxy("slow", 2));
        tokio::time::sleep(Duration::from_secs(25)).await;
        let before = Instant::now();
        assert!(draining.drain(LONG).await.is_empty());
        assert!(before.elapsed() >= Duration::from_secs(2), "{:?}", before.elapsed());
        quick.await.unwrap();
        slow.await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn a_proxy_that_never_holds_is_reported_and_a_removed_one_is_not() {
        let draining = Arc::new(Draining::default());
        let gone = {
            let draining = draining.clone();
            tokio::spawn(async move { draining.is_to_hold("gone").await })
        };
        tokio::task::yield_now().await;
        gone.abort();
        let deaf = draining.clone();
        let deaf = tokio::spawn(async move {
            loop {
                deaf.is_to_hold("deaf").await;
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        });
        tokio::task::yield_now().await;
        assert_eq!(draining.drain(LONG).await, ["deaf"]);
        deaf.abort();
    }
}
