//! Single observations of servers, and requests for them.

use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;
use vaultyard_model::observed::{Observed, ProcessSeen, ServerSeen};
use vaultyard_model::port::server::{CallError, Server};

use super::Watched;

/// The timeout for each response in a round.
const DEADLINE: Duration = Duration::from_millis(500);
/// The number of slow retries before an unresponsive server is restarted. On an overloaded machine, a healthy server
/// is slow.
const LAST_ASKED: u32 = 2;
/// The capacity of the request queue.
const WAITING: usize = 16;

/// A handle that requests a fresh observation from the watcher.
#[derive(Debug, Clone)]
pub struct Looks(mpsc::Sender<oneshot::Sender<Observed>>);

/// The watcher's end of the request queue.
#[derive(Debug)]
pub struct Asked {
    asks: mpsc::Receiver<oneshot::Sender<Observed>>,
    waiting: Vec<oneshot::Sender<Observed>>,
}

/// The requests that the current observation will answer.
pub(super) struct Waiting(Vec<oneshot::Sender<Observed>>);

impl Looks {
    /// Creates both ends of the queue.
    #[must_use]
    pub fn new() -> (Self, Asked) {
        let (ask, asks) = mpsc::channel(WAITING);
        (Self(ask), Asked { asks, waiting: Vec::new() })
    }

    /// Returns an observation that started after this call, or `None` if the watcher has stopped.
    pub async fn fresh(&self) -> Option<Observed> {
        let (answer, answered) = oneshot::channel();
        self.0.send(answer).await.ok()?;
        answered.await.ok()
    }
}

impl Asked {
    /// Waits for a request.
    pub(super) async fn wait(&mut self) {
        match self.asks.recv().await {
            Some(ask) => self.waiting.push(ask),
            None => std::future::pending().await,
        }
    }

    /// Takes all pending requests.
    pub(super) fn taken(&mut self) -> Waiting {
        while let Ok(ask) = self.asks.try_recv() {
            self.waiting.push(ask);
        }
        Waiting(std::mem::take(&mut self.waiting))
    }
}

impl Waiting {
    pub(super) fn answer(self, seen: &Observed) {
        for ask in self.0 {
            // The caller may have timed out.
            let _ = ask.send(seen.clone());
        }
    }
}

/// Observes one server.
pub(super) async fn look(watched: &Watched) -> ServerSeen {
    let seen = at_most_health(watched).await;
    let unsealed = seen.health.as_ref().is_ok_and(|health| health.state.is_unsealed());
    let raft = match unsealed {
        true => timeout(DEADLINE, watched.api.leader()).await.ok().and_then(Result::ok),
        false => None,
    };
    ServerSeen { raft, usage: watched.host.as_ref().and_then(|host| host.usage()), ..seen }
}

/// Checks cheaply whether a server still matches `seen`. Servers on other machines are not polled.
pub(super) async fn glance(watched: &Watched, seen: &ServerSeen) -> bool {
    if watched.host.is_none() {
        return true;
    }
    let now = at_most_health(watched).await;
    (&now.process, &now.health) == (&seen.process, &seen.health)
}

/// Returns the host's view of a server, and its health if it is running.
async fn at_most_health(watched: &Watched) -> ServerSeen {
    let host = watched.host.as_deref();
    let process = host.map_or(ProcessSeen::Elsewhere, |host| host.process());
    let free_bytes = host.and_then(|host| host.free_bytes().ok());
    let last_end = host.and_then(|host| host.last_end());
    let runs = matches!(process, ProcessSeen::Running { .. } | ProcessSeen::Elsewhere);
    let health = match runs {
        false => Err("is not running".to_owned()),
        true => match timeout(DEADLINE, watched.api.health()).await {
            Ok(answer) => answer.map_err(|error| error.to_string()),
            Err(_) => Err(format!("did not respond within {DEADLINE:?}")),
        },
    };
    ServerSeen { process, health, raft: None, reached: true, last_end, free_bytes, usage: None }
}

/// Returns whether a server responds at all, even with an error, given the full timeout.
pub(super) async fn answers(api: &dyn Server) -> bool {
    for _ in 0..LAST_ASKED {
        match api.health().await {
            Err(CallError::NoAnswer(_) | CallError::Unreachable(_)) => {}
            Ok(_) | Err(CallError::Refused { .. } | CallError::Malformed(_)) => return true,
        }
    }
    false
}

#[cfg(test)]
pub(crate) mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use async_trait::async_trait;
    use tokio::sync::Semaphore;
    use vaultyard_model::observed::{Health, LeaderSeen, SealStatus, State};
    use vaultyard_model::port::server::{InitialKeys, KeyKind};
    use vaultyard_model::{ClusterName, Secret, Version};
    use vaultyard_testkit::fake_launcher::FakeLauncher;
    use vaultyard_testkit::fixed::FixedClock;

    use super::*;
    use crate::supervisor::supervise;

    /// A fake server that answers health requests when permitted, and never answers any other.
    pub(in crate::watcher) struct Says {
        answer: Result<State, CallError>,
        /// The number of requests, which it reports as its patch version.
        pub(in crate::watcher) asked: AtomicU32,
        /// The permits for responses.
        pub(in crate::watcher) may: Semaphore,
    }

    impl Says {
        /// Always returns this answer.
        pub(in crate::watcher) fn always(answer: Result<State, CallError>) -> Self {
            Self { may: Semaphore::new(Semaphore::MAX_PERMITS), ..Self::held(answer) }
        }

        /// Returns this answer once a permit is added.
        pub(in crate::watcher) fn held(answer: Result<State, CallError>) -> Self {
            Self { answer, asked: AtomicU32::new(0), may: Semaphore::new(0) }
        }
    }

    #[async_trait]
    impl Server for Says {
        async fn health(&self) -> Result<Health, CallError> {
            let number = self.asked.fetch_add(1, Ordering::Relaxed) + 1;
            self.may.acquire().await.unwrap().forget();
            let version = Version::new(&format!("1.0.{number}")).ok();
            self.answer.clone().map(|state| Health { state, version })
        }

        async fn seal_status(&self) -> Result<SealStatus, CallError> {
            std::future::pending().await
        }

        async fn leader(&self) -> Result<LeaderSeen, CallError> {
            std::future::pending().await
        }

        async fn initialise(&self, _: KeyKind, _: u8, _: u8) -> Result<InitialKeys, CallError> {
            std::future::pending().await
        }

        async fn join(&self, _: &str, _: &str) -> Result<(), CallError> {
            std::future::pending().await
        }

        async fn reset_unseal(&self) -> Result<SealStatus, CallError> {
            std::future::pending().await
        }

        async fn unseal(&self, _: &Secret, _: bool) -> Result<SealStatus, CallError> {
            std::future::pending().await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_health_response_counts_even_if_the_leader_query_times_out() {
        let launcher = Arc::new(FakeLauncher::default());
        let name = ClusterName::new("vault").unwrap().server(0);
        let clock = Arc::new(FixedClock::default());
        let (process, supervisor) = supervise(name, launcher, clock);
        tokio::spawn(supervisor.run());
        let runs = |seen: &ProcessSeen| matches!(seen, ProcessSeen::Running { .. });
        process.watch_process().wait_for(runs).await.unwrap();
        let seen = look(&Watched {
            api: Arc::new(Says::always(Ok(State::Active))),
            host: Some(Arc::new(process)),
        })
        .await;
        assert_eq!((seen.state(), seen.raft), (Some(State::Active), None));
    }

    #[tokio::test]
    async fn only_a_server_that_does_not_respond_at_all_is_silent() {
        let refused = CallError::Refused { status: 500, errors: Vec::new() };
        assert!(answers(&Says::always(Err(refused))).await);
        assert!(answers(&Says::always(Ok(State::Sealed))).await);
        assert!(!answers(&Says::always(Err(CallError::NoAnswer("deadline".to_owned())))).await);
        assert!(!answers(&Says::always(Err(CallError::Unreachable("refused".to_owned())))).await);
    }

    #[tokio::test]
    async fn a_request_is_answered_with_an_observation_that_started_later() {
        let (looks, mut asked) = Looks::new();
        let fresh = tokio::spawn(async move { looks.fresh().await });
        asked.wait().await;
        let seen = vaultyard_testkit::sample::observed(3);
        asked.taken().answer(&seen);
        assert_eq!(fresh.await.unwrap(), Some(seen));
        let nobody_watches = Looks::new().0;
        assert_eq!(nobody_watches.fresh().await, None);
    }

    #[tokio::test]
    async fn a_quick_check_polls_only_local_servers_and_detects_a_state_change() {
        let elsewhere = Watched { api: Arc::new(Says::always(Ok(State::Sealed))), host: None };
        let mut seen = look(&elsewhere).await;
        seen.health = Ok(Health { state: State::Active, version: None });
        assert!(glance(&elsewhere, &seen).await);
        let (process, _supervisor) = supervise(
            ClusterName::new("vault").unwrap().server(0),
            Arc::new(FakeLauncher::default()),
            Arc::new(FixedClock::default()),
        );
        let here = Watched { host: Some(Arc::new(process)), ..elsewhere };
        let seen = look(&here).await;
        assert!(glance(&here, &seen).await);
        let other = ServerSeen { process: ProcessSeen::Stopped, ..seen };
        assert!(!glance(&here, &other).await);
    }
}
