//! Removes a server from raft permanently.

use std::time::Duration;

use tokio::time::{Instant, sleep};
use tracing::warn;
use vaultyard_model::port::server::Operator;
use vaultyard_model::{ServerName, chain};

/// How long the server must stay out. Autopilot checks once a second for unknown servers that it has heard from.
const SETTLES: Duration = Duration::from_millis(2500);
/// The poll interval.
const PAUSE: Duration = Duration::from_millis(250);

/// Waits until a stopped server is out of raft and stays out.
///
/// The leader's autopilot re-adds any server that it hears from, and promotes it seconds later. A removed server must
/// therefore be stopped immediately, and even then its last message may arrive. A dead voter could cost quorum, so the
/// server's data must not be deleted before this returns.
pub async fn stays_out(server: &ServerName, operator: &dyn Operator) {
    let mut out_since: Option<Instant> = None;
    loop {
        match operator.peers().await {
            Ok(peers) if peers.iter().any(|peer| peer.server == *server) => {
                out_since = None;
                if let Err(error) = operator.remove_peer(server).await {
                    warn!(%server, "cannot remove the server from raft: {}", chain(&error));
                }
            }
            Ok(_) if out_since.get_or_insert_with(Instant::now).elapsed() >= SETTLES => return,
            Ok(_) => {}
            Err(error) => {
                warn!(%server, "cannot check whether the server is still a raft member: {}", chain(&error));
            }
        }
        sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, VecDeque};
    use std::sync::Mutex;

    use async_trait::async_trait;
    use vaultyard_model::observed::Peer;
    use vaultyard_model::port::server::CallError;
    use vaultyard_testkit::sample;

    use super::*;

    /// A fake that returns each member list in turn, then repeats the last.
    struct Raft {
        lists: Mutex<VecDeque<Result<Vec<Peer>, CallError>>>,
        removed: Mutex<u32>,
    }

    #[async_trait]
    impl Operator for Raft {
        async fn peers(&self) -> Result<Vec<Peer>, CallError> {
            let mut lists = self.lists.lock().unwrap();
            let more = lists.len() > 1;
            let list = if more { lists.pop_front() } else { None };
            list.unwrap_or_else(|| Ok(lists[0].as_ref().unwrap().clone()))
        }

        async fn probe(&self, _: &ServerName) -> Result<(), CallError> {
            Ok(())
        }

        async fn advance(&self) -> Result<(), CallError> {
            Ok(())
        }

        async fn read_own(&self, _: &str) -> Result<Option<BTreeMap<String, String>>, CallError> {
            Ok(None)
        }

        async fn remove_peer(&self, _: &ServerName) -> Result<(), CallError> {
            *self.removed.lock().unwrap() += 1;
            Ok(())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_peer_that_rejoins_is_removed_again_until_it_stays_out() {
        let all = sample::observed(3).peers.unwrap();
        let server = all[2].server.clone();
        let without = || Ok(all[..2].to_vec());
        let silent = Err(CallError::Unreachable("connection refused".to_owned()));
        let lists = [without(), Ok(all.clone()), silent, Ok(all.clone()), without()];
        let raft = Raft { lists: Mutex::new(lists.into()), removed: Mutex::new(0) };
        let began = Instant::now();
        stays_out(&server, &raft).await;
        assert_eq!(*raft.removed.lock().unwrap(), 2);
        assert!(began.elapsed() >= SETTLES, "{:?}", began.elapsed());
    }
}
