//! Determines which servers have applied everything that the leader has committed.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep};
use vaultyard_model::ServerName;
use vaultyard_model::observed::LeaderSeen;
use vaultyard_model::port::server::Server;

/// How long followers get to catch up. A follower learns of a commit with the next write, or after up to 100 ms
/// (`CommitTimeout` of hashicorp/raft), so under write load it is nearly always behind the leader.
const TIMEOUT: Duration = Duration::from_millis(500);
const PAUSE: Duration = Duration::from_millis(50);

type Asked<'a> = (&'a ServerName, &'a Arc<dyn Server>);
type Logs<'a> = Vec<(&'a ServerName, LeaderSeen)>;

/// Returns the raft state of the servers that respond.
pub(super) async fn logs_of<'a>(servers: &[Asked<'a>]) -> Logs<'a> {
    let log = |(name, server): &Asked<'a>| {
        let (name, server) = (*name, *server);
        async move { Some((name, server.leader().await.ok()?)) }
    };
    join_all(servers.iter().map(log)).await.into_iter().flatten().collect()
}

/// Returns the servers that soon apply the current commit index, or none if there is no leader among them.
pub(super) async fn caught_up<'a, F: Future<Output = Logs<'a>>>(
    ask: impl Fn() -> F,
) -> Vec<&'a ServerName> {
    let mut logs = ask().await;
    let Some(goal) = committed(&logs) else { return Vec::new() };
    let began = Instant::now();
    while logs.iter().any(|(_, log)| log.applied < goal) && began.elapsed() < TIMEOUT {
        sleep(PAUSE).await;
        logs = ask().await;
    }
    let is_led = committed(&logs).is_some();
    logs.iter().filter(|(_, log)| is_led && log.applied >= goal).map(|(name, _)| *name).collect()
}

/// Returns the leader's commit index.
fn committed(logs: &Logs<'_>) -> Option<u64> {
    logs.iter().find(|(_, log)| log.is_self).map(|(_, leader)| leader.committed)
}

#[cfg(test)]
mod tests {
    use vaultyard_model::ClusterName;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_follower_one_write_behind_is_caught_up_and_a_stalled_one_is_not() {
        let cluster = ClusterName::new("vault").unwrap();
        let [leader, follower, stuck] = &[0, 1, 2].map(|index| cluster.server(index));
        let log = |is_self, applied| LeaderSeen {
            is_self,
            leader_address: String::new(),
            committed: applied,
            applied,
        };
        let began = Instant::now();
        let ask = || async {
            let written = 100 + u64::try_from(began.elapsed().as_millis()).unwrap() / 25;
            vec![
                (leader, log(true, written)),
                (follower, log(false, written - 1)),
                (stuck, log(false, 99)),
            ]
        };
        assert_eq!(caught_up(ask).await, [leader, follower]);
    }
}
