//! Adds restores, manual changes, maintenances and outages to the sequences. Every difference in the fake production
//! must appear in the plan that enough approvers were shown.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestRunner};
use vaultyard_delivery::approval::Vote;
use vaultyard_settings::{Item, Settings};

use crate::tests::PROTECTED;
use crate::tests::fixture::{Fixture, cast};
use crate::{Plan, Subject};

const PATHS: [&str; 3] = ["kv/a", "kv/b", "kv/c"];

/// The content of a commit.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Files {
    has_engine: bool,
    /// The path that the only policy reads.
    path: &'static str,
    required: usize,
}

#[derive(Debug, Clone, Copy)]
enum Action {
    Commit(Files),
    /// Commits the files of the commit before the last.
    Revert,
    Deliver {
        outage: Option<&'static str>,
    },
    Approve(&'static str),
    RollBack,
    Promote,
    Maintenance {
        ends: bool,
    },
    /// Restores the settings of the first release.
    Restore,
    /// Creates a role with the policy, by hand.
    AddRole,
}

/// Returns rounds of commit, approval and delivery, with other actions between any two steps.
fn actions() -> impl Strategy<Value = Vec<Action>> {
    use Action::*;
    let files = (prop::bool::weighted(0.2), prop::sample::select(&PATHS), 0..3_usize);
    let commit = prop_oneof![4 => files.prop_map(|(has_engine, path, required)| Commit(Files { has_engine, path, required })), 1 => Just(Revert)];
    let others = [
        RollBack,
        Promote,
        Restore,
        AddRole,
        Maintenance { ends: false },
        Maintenance { ends: true },
        Deliver { outage: Some("production: up") },
        Deliver { outage: Some("production: apply") },
    ];
    let others = prop::collection::vec((0..7_usize, prop::sample::select(others.to_vec())), 1..5);
    // A change between the last approval and the delivery matters most, and a random position rarely hits that.
    let late = prop::sample::subsequence(vec![Restore, AddRole], 0..=1);
    let round = (commit, others, late).prop_map(|(commit, others, late)| {
        let deliver = Deliver { outage: None };
        let approvals = [Approve("bob"), Approve("cy")];
        let mut round =
            [&[Maintenance { ends: true }, commit, deliver][..], &approvals, &late, &[deliver]]
                .concat();
        if !late.is_empty() {
            round.extend(approvals.into_iter().chain([deliver]));
        }
        others.into_iter().for_each(|(at, action)| round.insert(at, action));
        round
    });
    prop::collection::vec(round, 3).prop_map(|it| it.concat())
}

#[derive(Default)]
struct Model {
    commits: Vec<Files>,
    /// The plans that were signed, with their files and their signer.
    signed: Vec<(Files, &'static str, String)>,
    /// The number of approvals that the rules in force require.
    required: usize,
    /// The files that were last let in, and the approvals that this required.
    admitted: Option<(Files, usize)>,
    snapshot: Settings,
    is_in_maintenance: bool,
    /// The number of differences that needed an approval.
    checked: usize,
}

impl Model {
    async fn play(&mut self, fixture: &Fixture, action: Action) {
        let world = &fixture.clusters.0;
        match action {
            Action::Commit(files) => self.commit(fixture, files),
            Action::Revert => {
                self.commit(fixture, self.commits[self.commits.len().saturating_sub(2)])
            }
            Action::Deliver { outage } => {
                world.borrow_mut().outage = outage;
                let failed = fixture.deliver().await.failed.concat();
                world.borrow_mut().outage = None;
                assert!(
                    !failed.contains("rolled back") && !failed.contains("is stopped"),
                    "{failed}"
                );
                assert!(
                    !self.is_in_maintenance || fixture.calls().is_empty(),
                    "the maintenance was disturbed"
                );
            }
            Action::Approve(person) => {
                let cast = fixture.at(fixture.head(), async |context, _| {
                    cast(context, person, Subject::Release(&context.release, Vote::Approval)).await
                });
                if let Ok((_, Some(Plan { risks, .. }))) = cast.await {
                    self.signed.push((self.commits[fixture.head()], person, format!("{risks:?}")));
                }
            }
            Action::RollBack => drop(fixture.roll_back(false).await),
            Action::Promote => drop(fixture.promote(fixture.head(), "production").await),
            Action::Maintenance { ends } if fixture.maintain(ends).await.is_ok() => {
                self.is_in_maintenance = !ends
            }
            Action::Maintenance { .. } => {
                assert_eq!(self.required, 0, "the maintenance was blocked")
            }
            Action::Restore => drop(
                world.borrow_mut().settings.insert("production".to_owned(), self.snapshot.clone()),
            ),
            Action::AddRole => {
                let manual = &mut world.borrow_mut().manual;
                let mut role = self
                    .snapshot
                    .items
                    .iter()
                    .find(|it| it.address.path.starts_with("auth/"))
                    .unwrap()
                    .clone();
                role.address.path += &manual.len().to_string();
                manual.push(role);
            }
        }
        if !fixture.calls().is_empty() || matches!(action, Action::Deliver { .. }) {
            self.check(fixture).await;
        }
    }

    fn commit(&mut self, fixture: &Fixture, files @ Files { has_engine, path, required }: Files) {
        let approvals = if required == 0 {
            String::new()
        } else {
            format!("approvals: {{required: {required}, approvers: approvers}}")
        };
        fixture.pipeline.replace(format!("environments: [{{name: production, {approvals}}}]"));
        let engine =
            if has_engine { "engines: {archive: {type: kv}}" } else { "remove: [engines/archive]" };
        fixture.commit_settings(&format!("{{{engine}, policies: {{app: {{{path}: [read]}}}}, paths: {{auth/token/roles/app: {{allowed_policies: [app]}}}}}}"));
        self.commits.push(files);
    }

    async fn check(&mut self, fixture: &Fixture) {
        let policy = fixture.at(fixture.head(), async |context, _| {
            let production = &crate::tests::fixture::named("production");
            context.folder.policy(production, &context.folder.state(production)?, None)
        });
        let (required, head) = (
            policy.await.unwrap().map_or(0, |it| it.required.into()),
            self.commits[fixture.head()],
        );
        let mut world = fixture.clusters.0.borrow_mut();
        assert_eq!(world.protected.contains("production"), required > 0);
        if required < self.required {
            self.require(
                |it| *it == head,
                if required == 0 { "no longer need approvals" } else { "approvals.required" },
                self.required,
            );
        }
        // An interrupted release keeps the approvals with which it was accepted.
        if required != self.required {
            self.admitted = Some((head, self.required.min(required)));
        }
        self.required = required;
        for ([before, after], options) in std::mem::take(&mut world.written) {
            let has_engine = |it: &Settings| it.items.iter().any(|it| it.name() == "archive");
            let path = |it: &Settings| {
                PATHS
                    .into_iter()
                    .find(|path| format!("{:?}", it.items).contains(path))
                    .unwrap_or_default()
            };
            let is_deleted = has_engine(&before) && !has_engine(&after);
            if options.rollback {
                assert!(!is_deleted, "a rollback or a drift repair has deleted data");
                continue;
            }
            let is_applied = |it: &Files| it.path == path(&after);
            let required = self.admitted.filter(|it| is_applied(&it.0)).map_or(required, |it| it.1);
            let gain = |role: &Item| format!("{} gains read on {}", role.address, path(&after));
            let gains = world.manual.iter().filter(|_| path(&before) != path(&after)).map(gain);
            for difference in
                gains.chain(is_deleted.then(|| "archive: deletes its data".to_owned()))
            {
                self.require(is_applied, &difference, required);
            }
            self.signed.retain(|it| !is_applied(&it.0) || it.0 == head);
        }
    }

    fn require(&mut self, is_release: impl Fn(&Files) -> bool, difference: &str, required: usize) {
        let informed = self
            .signed
            .iter()
            .filter(|(files, _, plan)| is_release(files) && plan.contains(difference));
        assert!(
            BTreeSet::from_iter(informed.map(|it| it.1)).len() >= required,
            "too few approvers saw {difference:?}"
        );
        self.checked += usize::from(required > 0);
    }
}

#[test]
fn every_difference_in_production_and_its_rules_is_in_a_signed_plan() {
    let config = ProptestConfig {
        cases: 10,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 30,
        ..Default::default()
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .start_paused(true)
        .build()
        .unwrap();
    let checked = std::cell::Cell::new(0);
    let play = async |actions: Vec<Action>| {
        let (fixture, mut model) = (Fixture::new(PROTECTED), Model::default());
        model.commit(&fixture, Files { has_engine: true, path: PATHS[0], required: 1 });
        fixture.deliver().await;
        fixture.approve().await;
        model.snapshot = fixture.clusters.0.borrow().settings["production"].clone();
        model.check(&fixture).await;
        for action in actions {
            model.play(&fixture, action).await;
        }
        checked.set(checked.get() + model.checked);
        Ok(())
    };
    TestRunner::new(config).run(&actions(), |actions| runtime.block_on(play(actions))).unwrap();
    assert!(checked.get() > 8, "only {} differences needed an approval", checked.get());
}
