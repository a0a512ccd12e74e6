//! Plays random sequences of a team's actions, and compares every change of production with a model that knows only
//! those actions, not the logs.

mod plans;

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::fixture::PEOPLE;
use super::*;

#[derive(Debug, Clone, Copy)]
enum Action {
    /// A person commits one of three contents, so reverts are frequent.
    Commit(usize, u16),
    /// A job delivers a checkout that is this many commits old. It may die right after it has changed production.
    Deliver {
        behind: usize,
        crashes: bool,
    },
    /// A person votes on the release of a checkout that is this many commits old.
    Vote {
        person: usize,
        behind: usize,
        vote: Vote,
    },
    RollBack,
    Promote,
    /// The clock jumps by these minutes.
    Clock(i64),
}

fn actions() -> impl Strategy<Value = Vec<Action>> {
    let behind = || prop_oneof![5 => Just(0), 1 => 1..3_usize];
    let vote = prop_oneof![8 => Just(Vote::Approval), 1 => Just(Vote::Rejection)];
    let action = prop_oneof![
        3 => (prop_oneof![5 => Just(0), 1 => Just(1)], 1..4_u16).prop_map(|(by, it)| Action::Commit(by, it)),
        7 => (behind(), prop::bool::weighted(0.2)).prop_map(|(behind, crashes)| Action::Deliver { behind, crashes }),
        7 => (0..3_usize, behind(), vote).prop_map(|(person, behind, vote)| Action::Vote { person, behind, vote }),
        1 => Just(Action::RollBack),
        2 => Just(Action::Promote),
        1 => (-120..120_i64).prop_map(Action::Clock),
    ];
    prop::collection::vec(action, 30..45)
}

#[derive(Default)]
struct Model {
    /// The author and the content of each commit.
    commits: Vec<(usize, u16)>,
    /// The latest commit that was delivered.
    newest: Option<usize>,
    /// The last commit whose content production has had approved.
    accepted: Option<usize>,
    /// Who has approved since the content of the newest commit or of production last changed.
    approvers: BTreeSet<usize>,
    running: Option<u16>,
    earlier: BTreeSet<u16>,
    /// The number of approved changes.
    changes: usize,
}

impl Model {
    fn content(&self, commit: Option<usize>) -> Option<u16> {
        Some(self.commits[commit?].1)
    }

    async fn play(&mut self, fixture: &Fixture, action: Action) {
        let checkout = |behind| fixture.head().saturating_sub(behind);
        match action {
            Action::Commit(author, content) => {
                fixture.commit(PEOPLE[author], &format!("{{snapshots: {{retain: {content}}}}}"));
                self.commits.push((author, content));
            }
            Action::Deliver { behind, crashes } => {
                let newest = self.newest.max(Some(checkout(behind)));
                if self.content(newest) != self.content(self.newest) {
                    self.approvers.clear();
                }
                self.newest = newest;
                fixture.clusters.0.borrow_mut().interrupts = crashes.then_some("production");
                fixture.deliver_at(checkout(behind)).await.ok();
                fixture.clusters.0.borrow_mut().interrupts = None;
            }
            Action::Vote { person, behind, vote } => {
                let is_stored =
                    fixture.vote_at(checkout(behind), PEOPLE[person], vote).await.is_ok();
                if is_stored && self.content(Some(checkout(behind))) == self.content(self.newest) {
                    self.approvers.remove(&person);
                    self.approvers.extend((vote == Vote::Approval).then_some(person));
                }
            }
            Action::RollBack => drop(fixture.roll_back(false).await),
            Action::Promote => drop(fixture.promote(fixture.head(), "production").await),
            Action::Clock(minutes) => fixture.move_clock(minutes),
        }
        let applied = std::mem::take(&mut fixture.clusters.0.borrow_mut().applied);
        for (_, document) in applied {
            self.check(document.cluster.snapshots.retain, action);
        }
    }

    fn check(&mut self, content: u16, action: Action) {
        if self.running == Some(content) {
            return;
        }
        if let Action::RollBack = action {
            assert!(self.earlier.contains(&content), "{content} has never run");
        } else {
            assert_eq!(Some(content), self.content(self.newest), "it is superseded");
            // The commit that brought in this content has an author who certainly must not count.
            let since = self.accepted.map_or(0, |commit| commit + 1);
            let same =
                self.commits[since.min(self.newest.unwrap())..=self.newest.unwrap()].iter().rev();
            let author = same
                .take_while(|it| it.1 == content)
                .last()
                .filter(|_| !self.earlier.contains(&content));
            self.approvers.retain(|person| author.is_none_or(|it| it.0 != *person));
            assert!(!self.approvers.is_empty(), "{content} has no fresh approval");
            (self.accepted, self.changes) = (self.newest, self.changes + 1);
        }
        self.approvers.clear();
        self.earlier.insert(content);
        self.running = Some(content);
    }
}

#[test]
fn a_protected_environment_changes_only_with_fresh_approvals_for_exactly_that_change() {
    let config = ProptestConfig {
        cases: 12,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 100,
        ..Default::default()
    };
    let (runtime, changes) = (tokio::runtime::Runtime::new().unwrap(), std::cell::Cell::new(0));
    let played = proptest::test_runner::TestRunner::new(config).run(&actions(), |actions| {
        let (fixture, mut model) = (Fixture::new(PROTECTED), Model::default());
        for action in [Action::Commit(0, 1)].into_iter().chain(actions) {
            runtime.block_on(model.play(&fixture, action));
        }
        changes.set(changes.get() + model.changes);
        Ok(())
    });
    played.unwrap();
    assert!(
        changes.get() > 12,
        "only {} changes were approved, so little was tested",
        changes.get()
    );
}
