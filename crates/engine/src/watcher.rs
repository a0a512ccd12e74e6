//! Observes all servers, restarts those that only appear healthy, and publishes the status.

mod observations;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};
use vaultyard_model::layout::Site;
use vaultyard_model::observed::{Observed, Probe, ServerSeen, State};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::Host;
use vaultyard_model::port::server::Server;
use vaultyard_model::status::{Phase, Status};
use vaultyard_model::{Cluster, ServerName};
use vaultyard_plan::history::History;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::reached::Reached;
use vaultyard_plan::status;
use vaultyard_plan::watchdog::{self, Ailment};

use crate::prober::Probed;
use crate::reports::Reports;

pub use observations::{Asked, Looks};
use observations::{answers, glance, look};

/// The poll interval while healthy, which keeps DNS and status current within a second. Each unsealer polls all
/// servers, so nine servers answer 81 polls per interval.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// The interval between quick health checks of local servers during that pause.
const QUICK_POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The longest poll interval while unhealthy.
const TROUBLED: Duration = Duration::from_millis(250);
/// The poll interval while something is changing. It backs off when nothing changes, because each poll costs an
/// already unhealthy cluster three responses.
const BUSY: Duration = Duration::from_millis(25);
/// The backoff divisor: the interval is the time since the last change divided by this.
const LOOKS: u32 = 20;

/// Monitors the servers and publishes the cluster status. Spawn [`run`](Self::run) as a task.
pub struct Watcher {
    /// The desired state.
    pub cluster: watch::Receiver<Cluster>,
    /// `local` or `kubernetes`.
    pub target: &'static str,
    /// The URL clients use.
    pub url: String,
    /// The servers' zones and addresses.
    pub sites: Vec<Site>,
    /// The API client and host of each server.
    pub servers: BTreeMap<ServerName, Watched>,
    /// The initial history.
    pub history: History,
    /// The other loops' reports.
    pub reconciler_reports: Reports,
    /// Whether a copy of the disk contains both the keys and their key-encryption key.
    pub key_beside_data: bool,
    /// Whether the wait for the first `Ready` has timed out.
    pub overdue: watch::Receiver<bool>,
    /// The seal and the pause, which suspend the watchdog.
    pub holds: watch::Receiver<Holds>,
    /// The prober's latest result.
    pub probed: watch::Receiver<Probed>,
    /// Requests for an immediate observation.
    pub asked: Asked,
    /// Where each round's observation is published.
    pub observed: watch::Sender<Option<Observed>>,
    /// Where the status is published.
    pub status: watch::Sender<Option<Status>>,
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// The start time of this cluster's first watcher, from which [`Observed::uptime`] is measured.
    pub began: Instant,
}

/// One server to watch.
pub struct Watched {
    /// Its API, without a token.
    pub api: Arc<dyn Server>,
    /// The host of its process; `None` if that is on another machine.
    pub host: Option<Arc<dyn Host>>,
}

impl Watcher {
    /// Runs the observation loop forever.
    pub async fn run(mut self) {
        let began = self.began;
        let (mut history, mut reached) = (std::mem::take(&mut self.history), Reached::default());
        let mut mending: Option<JoinHandle<()>> = None;
        let (mut shape, mut since) = (Vec::new(), Instant::now());
        loop {
            // Answer only the requests made before this observation starts.
            let asked = self.asked.taken();
            let mut seen = self.observe(&history, began).await;
            reached.note(&mut seen);
            let cluster = self.cluster.borrow().clone();
            history = history.after(&seen);
            let busy_mending = mending.as_ref().is_some_and(|task| !task.is_finished());
            let remedy = watchdog::remedy(&seen, &history, cluster.servers.time_limit());
            let holds = self.holds.borrow_and_update().clone();
            let may_mend = !busy_mending && holds.why_suspended(seen.at).is_none();
            if let Some(remedy) = remedy.filter(|_| may_mend) {
                history = history.after_remedy(&remedy, seen.uptime);
                mending = self.apply_remedy(remedy);
            }
            let mut status = self.compose(&cluster, &seen, &history);
            let is_stopped = |it: &ServerSeen| it.pid().is_none() && it.health.is_err();
            holds.show(&mut status, seen.at, |it| seen.servers.get(it).is_some_and(is_stopped));
            let settled = status.phase == Phase::Ready;
            let now = shape_of(&seen);
            if now != shape {
                (shape, since) = (now, Instant::now());
            }
            history = history.after_phase(status.phase, *self.overdue.borrow());
            asked.answer(&seen);
            self.observed.send_replace(Some(seen.clone()));
            self.status.send_if_modified(|last| {
                let changed = last.as_ref() != Some(&status);
                *last = Some(status);
                changed
            });
            let pause = pace(settled, since.elapsed());
            tokio::select! {
                () = sleep(pause) => {}
                () = changes(&self.servers, &seen), if settled => {}
                () = self.asked.wait() => {}
                Ok(()) = self.holds.changed() => {}
                Ok(()) = self.probed.changed() => sleep(BUSY).await,
            }
        }
    }

    /// Observes all servers once.
    async fn observe(&self, history: &History, began: Instant) -> Observed {
        let looks = self
            .servers
            .iter()
            .map(|(name, watched)| async { (name.clone(), look(watched).await) });
        let servers: BTreeMap<ServerName, ServerSeen> = join_all(looks).await.into_iter().collect();
        let Probed { peers, mut probe } = self.probed.borrow().clone();
        // The response says only "internal error"; the cause is in the log.
        if let Probe::Failing { leader, error, .. } = &mut probe
            && let Some(host) = self.servers.get(leader).and_then(|it| it.host.as_ref())
            && let Some(logged) = host.last_error()
        {
            *error = format!("{error}; last error in its log: {logged}");
        }
        let (at, uptime) = (self.clock.now(), began.elapsed());
        let elections_won = BTreeMap::new();
        let mut seen = Observed { at, uptime, servers, peers, probe, elections_won };
        if history.leaderless_since.is_some() {
            let won = |(name, watched): (&ServerName, &Watched)| {
                Some((name.clone(), watched.host.as_ref()?.election_won()?))
            };
            seen.elections_won = self.servers.iter().filter_map(won).collect();
        }
        seen
    }

    /// Restarts one process in a separate task, since that can take the whole grace period.
    fn apply_remedy(&self, remedy: watchdog::Remedy) -> Option<JoinHandle<()>> {
        let Watched { api, host } = self.servers.get(&remedy.server)?;
        let (api, host) = (api.clone(), host.clone()?);
        Some(tokio::spawn(async move {
            let watchdog::Remedy { server, pid, signal, why } = remedy;
            if matches!(why, Ailment::Silent(_)) && answers(api.as_ref()).await {
                tracing::warn!(%server, "the server responds, but slowly: the machine may be overloaded");
                return;
            }
            if let Err(error) = host.restart_process(pid, signal, &why.to_string()).await {
                tracing::warn!(%server, "{error}");
            }
        }))
    }

    fn compose(&self, cluster: &Cluster, seen: &Observed, history: &History) -> Status {
        let taken =
            self.reconciler_reports.proxy_leader.as_ref().map(|leader| leader.borrow().clone());
        let errs = |taken: Option<ServerName>| status::proxy_errs(seen.leader(), taken.as_ref());
        status::compose(status::Input {
            cluster,
            target: self.target,
            url: self.url.clone(),
            sites: &self.sites,
            seen,
            history,
            stopped: false,
            blocking_error: None,
            reconcilers: &self.reconciler_reports.reconcilers(),
            root_token: self.reconciler_reports.root_token.borrow().as_deref(),
            certificates: &self.reconciler_reports.served.borrow(),
            key_beside_data: self.key_beside_data,
            unreachable: taken.and_then(errs).as_deref(),
            proxy: self.reconciler_reports.proxy(),
        })
    }
}

/// Waits until a local server differs from `seen`.
async fn changes(servers: &BTreeMap<ServerName, Watched>, seen: &Observed) {
    loop {
        sleep(QUICK_POLL_INTERVAL).await;
        let glances = servers.iter().filter_map(|(name, watched)| {
            let seen = seen.servers.get(name)?;
            Some(glance(watched, seen))
        });
        if join_all(glances).await.contains(&false) {
            return;
        }
    }
}

/// Returns the delay until the next round.
fn pace(settled: bool, unchanged: Duration) -> Duration {
    if settled { IDLE_INTERVAL } else { (unchanged / LOOKS).clamp(BUSY, TROUBLED) }
}

/// Returns each server's process id and state, for detecting changes.
fn shape_of(seen: &Observed) -> Vec<(Option<u32>, Option<State>)> {
    seen.servers.values().map(|server| (server.pid(), server.state())).collect()
}

#[cfg(test)]
mod tests {
    use std::future::{Future, poll_fn};
    use std::sync::atomic::Ordering;
    use std::task::Poll;

    use vaultyard_model::Version;
    use vaultyard_model::port::server::CallError;
    use vaultyard_plan::holds::Hold;
    use vaultyard_testkit::fake_launcher::FakeLauncher;
    use vaultyard_testkit::fixed::FixedClock;
    use vaultyard_testkit::sample;

    use super::observations::tests::Says;
    use super::*;
    use crate::supervisor::supervise;

    fn fixed<T>(value: T) -> watch::Receiver<T> {
        watch::channel(value).1
    }

    fn watcher(api: Arc<dyn Server>, asked: Asked) -> Watcher {
        let cluster = sample::cluster(1);
        let name = cluster.name.server(0);
        Watcher {
            cluster: fixed(cluster),
            target: "local",
            url: String::new(),
            sites: Vec::new(),
            servers: BTreeMap::from([(name, Watched { api, host: None })]),
            history: History::default(),
            reconciler_reports: Reports {
                reconcilers: Vec::new(),
                proxy_leader: None,
                root_token: fixed(None),
                served: fixed(BTreeMap::new()),
            },
            key_beside_data: false,
            overdue: fixed(false),
            holds: fixed(Holds::default()),
            probed: fixed(Probed::default()),
            asked,
            observed: watch::channel(None).0,
            status: watch::channel(None).0,
            clock: Arc::new(FixedClock::default()),
            began: Instant::now(),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_hung_server_is_not_restarted_during_a_pause() {
        let (name, launcher) =
            (sample::cluster(1).name.server(0), Arc::new(FakeLauncher::default()));
        let (host, supervisor) = supervise(name.clone(), launcher, Arc::new(FixedClock::default()));
        tokio::spawn(supervisor.run());
        let holds = watch::Sender::new(Holds { seal: None, pause: Some(Hold::default()) });
        let hung = Arc::new(Says::always(Err(CallError::NoAnswer("deadline".to_owned()))));
        let mut watcher = Watcher { holds: holds.subscribe(), ..watcher(hung, Looks::new().1) };
        watcher.servers.get_mut(&name).unwrap().host = Some(Arc::new(host.clone()));
        tokio::spawn(watcher.run());
        sleep(Duration::from_secs(120)).await;
        assert_eq!(host.process().pid(), Some(1));
        holds.send_replace(Holds::default());
        sleep(Duration::from_secs(5)).await;
        assert_eq!(host.process().pid(), Some(2));
    }

    #[tokio::test]
    async fn an_observation_already_in_progress_does_not_satisfy_a_request() {
        let held = Arc::new(Says::held(Ok(State::Sealed)));
        let (looks, asked) = Looks::new();
        let watching = tokio::spawn(watcher(held.clone(), asked).run());
        while held.asked.load(Ordering::Relaxed) == 0 {
            tokio::task::yield_now().await;
        }
        let mut fresh = Box::pin(looks.fresh());
        let asked = poll_fn(|context| Poll::Ready(fresh.as_mut().poll(context).is_pending()));
        assert!(asked.await, "it is answered before anybody looks");
        held.may.add_permits(2);
        let seen = fresh.await.unwrap();
        let versions: Vec<_> = seen.servers.values().filter_map(ServerSeen::version).collect();
        assert_eq!(versions, [&Version::new("1.0.2").unwrap()]);
        watching.abort();
    }

    #[test]
    fn a_persistently_unhealthy_server_is_polled_with_backoff() {
        let paces = [0, 500, 1_000, 2_000, 5_000, 60_000]
            .map(|unchanged| pace(false, Duration::from_millis(unchanged)).as_millis());
        assert_eq!(paces, [25, 25, 50, 100, 250, 250]);
        assert_eq!(pace(true, Duration::ZERO), IDLE_INTERVAL);
    }
}
