//! Decides the next step of a compaction, which rebuilds every server from the leader.
//!
//! An empty server gets a compact copy only if the leader sends it a snapshot. A leader whose log still starts at index
//! 1 replays that log instead, which makes the files as large as before. The standbys therefore first drop their logs,
//! and one of them becomes the leader.

use std::collections::BTreeSet;

use crate::repair::RepairStep;

/// The progress of a compaction.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Compaction {
    /// The servers whose log no longer starts at index 1.
    pub trimmed: BTreeSet<String>,
    /// The servers that were rebuilt.
    pub wiped: BTreeSet<String>,
}

impl Compaction {
    /// Returns the next step in a healthy cluster, or `None` if the compaction is complete.
    pub fn next<'a>(&self, servers: &[&'a str], leader: &'a str) -> Option<(RepairStep, &'a str)> {
        let (step, done) = match self.trimmed.contains(leader) {
            true => (RepairStep::Wipe, &self.wiped),
            false => (RepairStep::TrimLog, &self.trimmed),
        };
        let standby = servers.iter().find(|server| **server != leader && !done.contains(**server));
        match standby {
            Some(standby) => Some((step, standby)),
            None => (!done.contains(leader)).then_some((RepairStep::HandOver, leader)),
        }
    }

    /// Records a completed step.
    pub fn record(&mut self, step: RepairStep, server: &str) {
        if step != RepairStep::HandOver {
            self.trimmed.insert(server.to_owned());
        }
        if step == RepairStep::Wipe {
            self.wiped.insert(server.to_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn every_server_is_rebuilt_once_from_a_leader_with_a_trimmed_log(
            count in prop::sample::select(vec![3, 5, 7]),
            // The winners of planned elections, and of unplanned ones before each step.
            winners in prop::collection::vec(any::<usize>(), 64),
            unplanned in prop::collection::vec(prop::option::weighted(0.1, any::<usize>()), 0..16),
        ) {
            let servers = &["a", "b", "c", "d", "e", "f", "g"][..count];
            let (mut compaction, mut leader) = (Compaction::default(), 0);
            let (mut short_log, mut rebuilt) = (BTreeSet::new(), Vec::new());
            for (round, winner) in winners.into_iter().enumerate() {
                leader = unplanned.get(round).copied().flatten().map_or(leader, |it| it % count);
                let Some((step, server)) = compaction.next(servers, servers[leader]) else { break };
                prop_assert_eq!(step == RepairStep::HandOver, server == servers[leader]);
                match step {
                    RepairStep::HandOver => leader = (leader + 1 + winner % (count - 1)) % count,
                    _ => drop(short_log.insert(server)),
                }
                if step == RepairStep::Wipe {
                    prop_assert!(short_log.contains(servers[leader]));
                    rebuilt.push(server);
                }
                compaction.record(step, server);
            }
            rebuilt.sort_unstable();
            prop_assert_eq!(rebuilt, servers);
        }
    }
}
