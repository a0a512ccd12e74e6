//! Holds clients' requests in the proxies while plugins are reloaded.
//!
//! A server blocks only the requests of the mount that it reloads, but stops the process that all mounts of the plugin
//! share (OpenBao's vault/plugin_reload.go, `reloadBackendCommon`).

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};

use super::{Held, Site};

/// The time between two pauses, in which the held requests are served.
const BETWEEN: Duration = Duration::from_secs(1);

/// A series of pauses. Dropping it releases the requests.
pub(super) struct Pauses<'a> {
    site: &'a dyn Site,
    /// The longest pause. A plugin that hangs must not stop the requests to other mounts.
    longest: Duration,
    held: Option<Held>,
    /// The end of the latest pause.
    until: Option<Instant>,
}

impl<'a> Pauses<'a> {
    pub(super) fn new(site: &'a dyn Site, longest: Duration) -> Self {
        Self { site, longest, held: None, until: None }
    }

    /// Runs `work` while requests are held, as long as the limit allows.
    pub(super) async fn during<T>(&mut self, work: impl Future<Output = T>) -> T {
        let until = match self.until {
            Some(until) if Instant::now() + self.longest / 2 < until => until,
            earlier => {
                self.held = None;
                if earlier.is_some() {
                    sleep(BETWEEN).await;
                }
                self.held = Some(self.site.hold_requests().await);
                *self.until.insert(Instant::now() + self.longest)
            }
        };
        let mut work = std::pin::pin!(work);
        if let Ok(done) = timeout_at(until, &mut work).await {
            return done;
        }
        self.held = None;
        work.await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use async_trait::async_trait;
    use vaultyard_model::ServerName;
    use vaultyard_vault::Client;

    use super::super::Situation;
    use super::*;

    #[derive(Default)]
    struct Proxies(Arc<()>);

    impl Proxies {
        fn hold(&self) -> bool {
            Arc::strong_count(&self.0) > 1
        }
    }

    #[async_trait]
    impl Site for Proxies {
        fn situation(&self) -> Option<Situation> {
            None
        }

        fn administrator(&self, _: &ServerName) -> Option<Arc<Client>> {
            None
        }

        async fn hold_requests(&self) -> Held {
            Box::new(self.0.clone())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn requests_are_held_across_reloads_but_not_for_one_that_hangs() {
        let proxies = Proxies::default();
        let mut pauses = Pauses::new(&proxies, Duration::from_secs(10));
        let held_after = async |seconds| {
            sleep(Duration::from_secs(seconds)).await;
            proxies.hold()
        };
        assert!(pauses.during(held_after(1)).await);
        assert!(proxies.hold());
        assert!(!pauses.during(held_after(60)).await);
        assert!(pauses.during(held_after(9)).await);
        drop(pauses);
        assert!(!proxies.hold());
    }
}
