//! Probes the leader with an authenticated read, and fetches the raft configuration.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use vaultyard_model::ServerName;
use vaultyard_model::observed::{Observed, Peer, Probe, ServerSeen, State};
use vaultyard_model::port::server::{CallError, Operator};

/// The probe interval while healthy.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// The probe interval while servers are not yet voters, or nothing is known.
const BUSY: Duration = Duration::from_millis(100);
/// The interval between writes while the leader has not reached a server.
const ADVANCE: Duration = Duration::from_millis(200);
/// The number of consecutive failed reads after which the raft configuration counts as unknown.
const MISSES: u32 = 3;

/// The prober's latest result.
#[derive(Debug, Clone, PartialEq)]
pub struct Probed {
    /// The raft configuration, if it is known.
    pub peers: Option<Vec<Peer>>,
    /// The result of the read.
    pub probe: Probe,
}

impl Default for Probed {
    fn default() -> Self {
        Self { peers: None, probe: Probe::NotTried }
    }
}

/// The probe state of the current leader. It is reset when the leader changes.
struct Asked {
    leader: ServerName,
    /// When the first of the consecutive unanswered reads timed out, and their number.
    silence: Option<(Instant, u32)>,
    /// The start and number of consecutive reads that failed with a server error.
    failures: Option<(Instant, u32)>,
    peers: Option<Vec<Peer>>,
    /// The number of consecutive failures to fetch the peers.
    misses: u32,
}

/// Probes the leader in `observed`, forever.
pub async fn probe(
    operator: Arc<dyn Operator>,
    mut observed: watch::Receiver<Option<Observed>>,
    probed: watch::Sender<Probed>,
) {
    let (mut asked, mut advanced): (Option<Asked>, Option<Instant>) = (None, None);
    loop {
        let (leader, waits) = match observed.borrow_and_update().as_ref() {
            Some(seen) => (seen.leader().cloned(), waits_to_be_reached(seen)),
            None => (None, false),
        };
        let same = asked.take().filter(|asked| Some(&asked.leader) == leader.as_ref());
        asked = same.or_else(|| leader.clone().map(Asked::first));
        let next = match &mut asked {
            None => Probed::default(),
            Some(asked) => asked.again(operator.as_ref()).await,
        };
        // Only new commits show which servers the leader reaches.
        if waits && leader.is_some() && advanced.is_none_or(|then| then.elapsed() >= ADVANCE) {
            advanced = Some(Instant::now());
            if let Err(error) = operator.advance().await {
                tracing::debug!("cannot write to check which servers the leader reaches: {error}");
            }
        }
        let settled = !waits
            && matches!(next.probe, Probe::Read(_))
            && next.peers.as_ref().is_some_and(|peers| peers.iter().all(|peer| peer.voter));
        probed.send_replace(next);
        tokio::select! {
            () = tokio::time::sleep(if settled { IDLE_INTERVAL } else { BUSY }) => {}
            () = differs(&mut observed, leader.as_ref(), waits) => {}
        }
    }
}

impl Asked {
    /// Creates the state for a new leader.
    fn first(leader: ServerName) -> Self {
        Self { leader, silence: None, failures: None, peers: None, misses: 0 }
    }

    /// Probes the leader once.
    async fn again(&mut self, operator: &dyn Operator) -> Probed {
        let started = Instant::now();
        let result = operator.probe(&self.leader).await;
        let probe = self.judge(result, started.elapsed(), Instant::now());
        // A leader that does not answer a read will not answer this either.
        let peers = match probe {
            Probe::Silent { .. } => None,
            _ => operator.peers().await.ok(),
        };
        Probed { peers: self.remember(peers), probe }
    }

    /// Classifies the result of a read, and counts how long silence or server errors have lasted.
    fn judge(&mut self, result: Result<(), CallError>, took: Duration, now: Instant) -> Probe {
        let (silence, failures) = (self.silence.take(), self.failures.take());
        let one_more = |run: Option<(Instant, u32)>| {
            run.map_or((now, 1), |(since, times)| (since, times.saturating_add(1)))
        };
        let leader = self.leader.clone();
        match result {
            Ok(()) => Probe::Read(took),
            Err(CallError::NoAnswer(_)) => {
                let (since, times) = *self.silence.insert(one_more(silence));
                Probe::Silent { leader, lasted: now - since, times }
            }
            Err(error) if affects_clients(&error) => {
                let (since, times) = *self.failures.insert(one_more(failures));
                Probe::Failing { leader, lasted: now - since, times, error: error.to_string() }
            }
            // It may have stopped since it was observed. The next round will show that.
            Err(CallError::Unreachable(_)) => Probe::NotTried,
            Err(error) => Probe::Answered(error.to_string()),
        }
    }

    /// Returns the last known raft configuration, tolerating occasional failed reads.
    fn remember(&mut self, reported: Option<Vec<Peer>>) -> Option<Vec<Peer>> {
        if reported.is_some() {
            (self.peers, self.misses) = (reported, 0);
        } else {
            self.misses = self.misses.saturating_add(1);
            self.peers = self.peers.take().filter(|_| self.misses < MISSES);
        }
        self.peers.clone()
    }
}

/// Returns whether the error is a fault of the server. The `cert` auth method also answers 500 when
/// it cannot verify Vaultyard's certificate, which does not affect clients.
fn affects_clients(error: &CallError) -> bool {
    matches!(error, CallError::Refused { status: 500.., errors }
        if !errors.iter().any(|error| error.contains("certificate")))
}

/// Returns whether the leader is not yet known to reach some standby.
fn waits_to_be_reached(seen: &Observed) -> bool {
    let waits = |seen: &ServerSeen| seen.state() == Some(State::Standby) && !seen.reached;
    seen.servers.values().any(waits)
}

/// Waits until the leader changes, or a standby starts waiting to be reached.
async fn differs(
    observed: &mut watch::Receiver<Option<Observed>>,
    leader: Option<&ServerName>,
    waited: bool,
) {
    let other = |seen: &Option<Observed>| {
        seen.as_ref().and_then(Observed::leader) != leader
            || !waited && seen.as_ref().is_some_and(waits_to_be_reached)
    };
    if observed.wait_for(other).await.is_err() {
        // The watcher has stopped, so the process is exiting.
        std::future::pending::<()>().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultyard_model::ClusterName;

    fn asked() -> Asked {
        Asked::first(ClusterName::new("vault").unwrap().server(0))
    }

    #[test]
    fn missed_probes_are_counted_until_any_response_arrives() {
        let mut asked = asked();
        let leader = asked.leader.clone();
        let began = Instant::now();
        let mut judge = |result, second| {
            asked.judge(result, Duration::ZERO, began + Duration::from_secs(second))
        };
        let silent = || Err(CallError::NoAnswer("deadline".to_owned()));
        let lasting = |seconds, times| {
            let lasted = Duration::from_secs(seconds);
            Probe::Silent { leader: leader.clone(), lasted, times }
        };
        assert_eq!(judge(silent(), 5), lasting(0, 1));
        assert_eq!(judge(silent(), 9), lasting(4, 2));
        let refused = |status| Err(CallError::Refused { status, errors: vec!["no".to_owned()] });
        assert_eq!(judge(refused(403), 11), Probe::Answered("answered 403: no".to_owned()));
        assert_eq!(judge(silent(), 12), lasting(0, 1));
        assert!(matches!(judge(refused(500), 13), Probe::Failing { times: 1, .. }));
        assert!(matches!(judge(refused(500), 14), Probe::Failing { times: 2, .. }));
    }

    #[test]
    fn a_raft_configuration_is_cached_for_two_failed_reads_but_not_three() {
        let mut asked = asked();
        let peer = Peer { server: asked.leader.clone(), voter: true, leader: true };
        assert_eq!(asked.remember(None), None);
        let known = Some(vec![peer]);
        assert_eq!(asked.remember(known.clone()), known);
        assert_eq!(asked.remember(None), known);
        assert_eq!(asked.remember(None), known);
        assert_eq!(asked.remember(None), None);
    }
}
