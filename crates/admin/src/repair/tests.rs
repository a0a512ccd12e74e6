//! The order of the steps, and their resumption, on a fake cluster.

use std::cell::{Cell, RefCell};

use serde_json::json;
use vaultyard_api::keys::KeyProblem;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::operation::{Hazard, Operation};
use vaultyard_plan::quorum::Presence::{self, Damaged, Empty, Sealed, Unreachable, Unsealed};

use super::*;
use crate::guard::OperationLock;

struct Fake {
    servers: RefCell<Vec<Presence>>,
    leader: Cell<Option<usize>>,
    journal: RefCell<Option<String>>,
    performed: RefCell<Vec<String>>,
    /// The number of steps after which the command is interrupted.
    interrupted_after: Cell<Option<usize>>,
}

impl Fake {
    fn new(servers: &[Presence], leader: Option<usize>) -> Self {
        let (journal, performed, interrupted_after) = Default::default();
        Self {
            servers: servers.to_vec().into(),
            leader: leader.into(),
            journal,
            performed,
            interrupted_after,
        }
    }

    async fn recover(&self, from: Option<&str>) -> Result<()> {
        match recover::plan(self, from, &Progress::quiet()).await? {
            Some(plan) => recover::run(self, &plan, true, &Progress::quiet()).await,
            None => recover::finish(self, &Progress::quiet()).await,
        }
    }

    async fn compact(&self) -> Result<()> {
        compact::run(self, compact::plan(self).await?, &Progress::quiet()).await
    }
}

#[async_trait(?Send)]
impl Guarded for Fake {
    async fn hazards(&self) -> Vec<(Hazard, String)> {
        Vec::new()
    }

    async fn try_lock(&self, _: Operation) -> Result<Result<Box<dyn OperationLock>, String>> {
        Ok(Ok(Box::new(())))
    }

    async fn holds(&self) -> Result<Holds> {
        Ok(Holds::default())
    }

    async fn key_problem(&self) -> Option<KeyProblem> {
        None
    }

    async fn check_approval(&self, _: Operation) -> Result<()> {
        Ok(())
    }
}

#[async_trait(?Send)]
impl ServerAdmin for Fake {
    async fn observe_servers(&self) -> Result<Status> {
        let server = |(ordinal, presence): (usize, &Presence)| {
            let responds = !matches!(presence, Unreachable | Damaged);
            json!({"name": format!("vault-{ordinal}"), "address": "", "why": [],
                "role": if self.leader.get() == Some(ordinal) { "leader" } else { "standby" },
                "initialized": responds.then_some(*presence != Empty), "sealed": responds.then_some(*presence != Unsealed),
                "voter": true, "damaged": *presence == Damaged, "lastIndex": 100 + ordinal})
        };
        let servers: Vec<_> = self.servers.borrow().iter().enumerate().map(server).collect();
        let ready =
            self.leader.get().is_some() && self.servers.borrow().iter().all(|it| *it == Unsealed);
        let status = json!({"name": "vault", "target": "local", "phase": if ready { "Ready" } else { "Degraded" },
            "reason": "", "address": "", "servers": servers, "controllers": [], "conditions": []});
        Ok(serde_json::from_value(status).unwrap())
    }

    async fn uses_raft(&self) -> Result<bool> {
        Ok(true)
    }

    async fn perform(&self, step: RepairStep, server: &str, _: &Progress) -> Result<()> {
        let ordinal: usize = server.trim_start_matches("vault-").parse().unwrap();
        let mut servers = self.servers.borrow_mut();
        match step {
            RepairStep::Fence => servers[ordinal] = Empty,
            RepairStep::Promote => {
                assert_eq!(servers.iter().filter(|it| **it != Empty).count(), 1, "{servers:?}");
                servers.fill(Unsealed);
                self.leader.set(Some(ordinal));
            }
            RepairStep::HandOver => self.leader.set(Some((ordinal + 1) % servers.len())),
            RepairStep::Wipe => servers[ordinal] = Unsealed,
            RepairStep::Copy | RepairStep::TrimLog | RepairStep::DeleteCopies => {}
        }
        self.performed.borrow_mut().push(format!("{} {ordinal}", step.name()));
        match self.interrupted_after.get() == Some(self.performed.borrow().len()) {
            true => Err(Failure::text(Kind::Interrupted, "killed")),
            false => Ok(()),
        }
    }

    async fn replace_storage(&self, server: &str, progress: &Progress) -> Result<()> {
        self.perform(RepairStep::Wipe, server, progress).await
    }

    async fn journal(&self) -> Result<Option<String>> {
        Ok(self.journal.borrow().clone())
    }

    async fn set_journal(&self, text: Option<&str>) -> Result<()> {
        self.journal.replace(text.map(str::to_owned));
        Ok(())
    }
}

const TWO_OF_FIVE: [Presence; 5] = [Unreachable, Unsealed, Empty, Unsealed, Sealed];

#[tokio::test(start_paused = true)]
async fn the_newest_survivor_is_copied_first_and_promoted_last() {
    let fake = Fake::new(&TWO_OF_FIVE, None);
    fake.recover(None).await.unwrap();
    assert_eq!(*fake.performed.borrow(), ["copy 3", "fence 0", "fence 1", "fence 4", "promote 3"]);
    let fake = Fake::new(&TWO_OF_FIVE, None);
    fake.recover(Some("vault-1")).await.unwrap();
    assert_eq!(fake.leader.get(), Some(1));
}

#[tokio::test(start_paused = true)]
async fn choosing_an_older_survivor_is_warned_about() {
    for (from, warns) in [("vault-1", true), ("vault-3", false)] {
        let plan =
            recover::plan(&Fake::new(&TWO_OF_FIVE, None), Some(from), &Progress::quiet()).await;
        assert_eq!(plan.unwrap().unwrap().describe(true).contains("Warning: vault-3 has"), warns);
    }
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_recovery_resumes_after_every_step() {
    for steps in 1..=5 {
        let fake = Fake::new(&TWO_OF_FIVE, None);
        fake.interrupted_after.set(Some(steps));
        assert_eq!(fake.recover(None).await.unwrap_err().kind(), Kind::Interrupted);
        fake.recover(None).await.unwrap();
        assert_eq!((fake.leader.get(), fake.journal.take()), (Some(3), None));
    }
}

#[tokio::test(start_paused = true)]
async fn a_recovery_requires_lost_quorum_and_an_unsealed_survivor() {
    for (servers, leader, from, reason) in [
        ([Unsealed, Unsealed, Empty], Some(0), None, "quorum is not lost"),
        ([Unsealed, Unsealed, Empty], None, None, "a quorum of servers is unsealed"),
        ([Damaged, Sealed, Empty], None, None, "no server is unsealed"),
        ([Unsealed, Empty, Empty], None, Some("vault-1"), "vault-1 is not unsealed"),
        ([Unsealed, Empty, Empty], None, Some("vault-7"), "there is no server"),
    ] {
        let fake = Fake::new(&servers, leader);
        let refusal = fake.recover(from).await.unwrap_err();
        assert!(refusal.message().contains(reason), "{}", refusal.message());
        assert!(fake.performed.borrow().is_empty() && fake.journal.borrow().is_none());
    }
}

#[tokio::test(start_paused = true)]
async fn a_server_is_replaced_only_while_the_others_have_quorum() {
    for (servers, leader, server, refusal) in [
        (&[Unsealed, Unsealed, Damaged][..], Some(0), "vault-2", None),
        (&[Unsealed; 3], Some(0), "vault-1", None),
        (&[Unsealed, Unsealed, Damaged], Some(0), "vault-0", Some("it is the leader")),
        (&[Unsealed], Some(0), "vault-0", Some("must have quorum")),
        (&[Unsealed, Empty, Empty], None, "vault-2", Some("vaultyard recover")),
        (&[Unsealed; 3], Some(0), "vault-7", Some("the servers are vault-0, vault-1, vault-2")),
    ] {
        let fake = Fake::new(servers, leader);
        let failure =
            replace::run(&fake, server, &Progress::quiet()).await.err().map(|it| it.in_full());
        assert_eq!(fake.performed.borrow().is_empty(), refusal.is_some(), "{failure:?}");
        assert!(failure.unwrap_or_default().contains(refusal.unwrap_or_default()));
    }
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_compaction_repeats_only_its_last_step() {
    let fake = Fake::new(&[Unsealed; 3], Some(0));
    fake.interrupted_after.set(Some(5));
    fake.compact().await.unwrap_err();
    fake.compact().await.unwrap();
    let steps = "trim-log 1, trim-log 2, hand-over 0, wipe 0, wipe 2, wipe 2, hand-over 1, wipe 1";
    assert_eq!(fake.performed.borrow().join(", "), steps);
    let degraded = Fake::new(&[Unsealed, Unsealed, Sealed], Some(0));
    assert_eq!(degraded.compact().await.unwrap_err().kind(), Kind::Refused);
}

#[tokio::test(start_paused = true)]
async fn the_leader_hands_over_before_it_is_replaced() {
    let fake = Fake::new(&[Unsealed; 3], Some(0));
    replace::run(&fake, "vault-0", &Progress::quiet()).await.unwrap();
    assert_eq!(*fake.performed.borrow(), ["hand-over 0", "wipe 0"]);
}
