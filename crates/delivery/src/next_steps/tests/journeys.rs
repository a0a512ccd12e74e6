//! Property tests that run releases through random pipelines, with failures, crashes and operator actions between
//! steps. Invariants are checked against an independent record of the actions, not against the release logs.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

/// What happens when the next step is due.
#[derive(Debug, Clone, Copy)]
enum Turn {
    Succeeds,
    Fails,
    /// Vaultyard exits before the step completes.
    Crashes,
    /// The user creates another release, which becomes the desired one.
    Changes,
    /// A person promotes the wanted release in this environment.
    Promotes(usize),
    /// An operator rolls this environment back, if no change is in progress anywhere.
    RollsBack(usize),
}

struct World {
    pipeline: Pipeline,
    logs: BTreeMap<ClusterName, Log>,
    promoted: BTreeSet<(ClusterName, Digest)>,
    /// The rehearsals that have passed since the last rollback of their original.
    rehearsed: BTreeSet<(ClusterName, Digest)>,
    wanted: Digest,
    releases: usize,
    minute: i64,
    /// The releases that have ever passed, by environment.
    passed: BTreeSet<(ClusterName, Digest)>,
    /// The releases that have failed since their last promotion, by environment.
    failed: BTreeSet<(ClusterName, Digest)>,
    /// The current fully applied release of each environment.
    applied: BTreeMap<ClusterName, Digest>,
    /// The current verified release of each environment.
    verified: BTreeMap<ClusterName, Digest>,
    /// The environments with a step in progress.
    changing: BTreeSet<ClusterName>,
}

impl World {
    fn new(pipeline: Pipeline) -> Self {
        let names = pipeline.environments.iter().map(|it| it.name.clone());
        let logs = names.map(|name| (name.clone(), Log::read(&name, "").unwrap())).collect();
        Self {
            pipeline,
            logs,
            promoted: BTreeSet::new(),
            rehearsed: BTreeSet::new(),
            wanted: release("0"),
            releases: 1,
            minute: 0,
            passed: BTreeSet::new(),
            failed: BTreeSet::new(),
            applied: BTreeMap::new(),
            verified: BTreeMap::new(),
            changing: BTreeSet::new(),
        }
    }

    fn stages(&self) -> Vec<Stage> {
        let situations = self.logs.iter().map(|(name, log)| (name.clone(), healthy(log))).collect();
        next_steps(&self.pipeline, &self.wanted, &situations, at(self.minute))
    }

    fn write(&mut self, environment: &ClusterName, release: &Digest, event: Event) {
        self.minute += 1;
        let log = self.logs.get_mut(environment).unwrap();
        let (_, line) = log.next(at(self.minute), Some(release.clone()), event).unwrap();
        log.push(line).unwrap();
    }

    fn name(&self, environment: usize) -> ClusterName {
        let environments = &self.pipeline.environments;
        environments[environment % environments.len()].name.clone()
    }

    fn promote(&mut self, environment: usize) {
        let key = (self.name(environment), self.wanted.clone());
        self.write(&key.0, &key.1, promoted());
        self.failed.remove(&key);
        self.promoted.insert(key);
    }

    fn roll_back(&mut self, environment: &ClusterName, left: &Digest, reason: &str) {
        if let Some(to) = self.logs[environment].environment_state().last_good {
            self.write(environment, left, rolled_back(to, reason));
            if *environment == self.name(self.pipeline.environments.len() - 1) {
                self.rehearsed.clear();
            }
            self.failed.insert((environment.clone(), left.clone()));
            self.verified.remove(environment);
            self.changing.insert(environment.clone());
        }
    }

    /// Returns the environment's transitive predecessors.
    fn predecessors(&self, environment: &Environment) -> BTreeSet<ClusterName> {
        let environments = self.pipeline.environments.iter();
        let before = environments.filter(|it| {
            let rehearses = it.rehearsal.as_ref().is_some_and(|it| it.of == environment.name);
            rehearses || environment.after.contains(&it.name)
        });
        before.flat_map(|it| self.predecessors(it).into_iter().chain([it.name.clone()])).collect()
    }

    /// Asserts the invariants that hold before every step.
    fn judge(&self, step: &Stage) {
        let place = (step.environment.clone(), step.release.clone());
        let is_here = |name: &ClusterName| *name == step.environment;
        assert!(self.changing.iter().all(is_here), "{step:?} beside {:?}", self.changing);
        if step.next == Next::Verify {
            assert_eq!(self.applied.get(&step.environment), Some(&step.release));
            return;
        }
        assert!(!self.failed.contains(&place), "{step:?} failed before");
        let environments = &self.pipeline.environments;
        let environment = environments.iter().find(|it| is_here(&it.name)).unwrap();
        for before in self.predecessors(environment) {
            let passed = self.passed.contains(&(before.clone(), step.release.clone()));
            assert!(passed, "{step:?} without {before}");
            // A step in progress may continue after a predecessor was rolled back.
            let is_good = self.verified.get(&before) == Some(&step.release);
            assert!(is_good || step.goes_on, "{step:?}, which {before} has lost");
        }
        if step.next == Next::Rehearse {
            assert!(!self.rehearsed.contains(&place), "{step:?} was done");
        } else {
            let is_there = self.applied.get(&step.environment) == Some(&step.release);
            let promoted = self.promoted.contains(&place);
            assert!(!is_there || promoted, "{step:?} is there");
        }
    }

    fn perform(&mut self, step: &Stage, turn: Turn) {
        let (environment, release) = (&step.environment, &step.release);
        let place = (environment.clone(), release.clone());
        let failure = "no answer".to_owned();
        if step.next != Next::Verify {
            self.write(environment, release, Event::Began);
            self.applied.remove(environment);
            self.verified.remove(environment);
            self.changing.insert(environment.clone());
            if matches!(turn, Turn::Crashes) {
                return;
            }
        }
        if step.next == Next::Apply {
            self.write(environment, release, Event::Applied);
            self.applied.insert(environment.clone(), release.clone());
            return;
        }
        if matches!(turn, Turn::Crashes) {
            return;
        }
        self.changing.remove(environment);
        if matches!(turn, Turn::Fails) {
            self.failed.insert(place);
            if step.next == Next::Rehearse {
                self.write(environment, release, Event::RehearsalFailed { reason: failure });
                return;
            }
            self.write(environment, release, Event::VerificationFailed { reason: failure });
            self.roll_back(environment, release, "no answer");
            return;
        }
        self.passed.insert(place.clone());
        self.verified.insert(environment.clone(), release.clone());
        let passed = if step.next == Next::Rehearse {
            self.rehearsed.insert(place);
            let original = &self.logs[&self.name(self.pipeline.environments.len() - 1)];
            Event::Rehearsed { rollbacks: original.environment_state().change.rollbacks }
        } else {
            Event::Verified { checks: 1 }
        };
        self.write(environment, release, passed);
    }

    fn turn(&mut self, turn: Turn) {
        match turn {
            Turn::Promotes(environment) => self.promote(environment),
            Turn::RollsBack(environment) => {
                let name = self.name(environment);
                let left = self.applied.get(&name).filter(|_| self.changing.is_empty()).cloned();
                if let Some(left) = left {
                    self.roll_back(&name, &left, "slow");
                }
            }
            Turn::Changes => {
                self.wanted = release(&self.releases.to_string());
                self.releases += 1;
                // A rehearsal of a superseded release is abandoned.
                for environment in &self.pipeline.environments {
                    if environment.rehearsal.is_some() {
                        self.changing.remove(&environment.name);
                    }
                }
            }
            Turn::Succeeds | Turn::Fails | Turn::Crashes => {
                let stages = self.stages();
                match first_step(&stages) {
                    Some(step) => {
                        self.judge(step);
                        self.perform(step, turn);
                    }
                    None => self.minute += 10,
                }
            }
        }
    }
}

/// Generates pipelines with random dependencies, rehearsals of the last environment, and manual promotions.
fn pipelines() -> impl Strategy<Value = Pipeline> {
    let drawn = (any::<[bool; 4]>(), any::<bool>(), any::<bool>(), 0..30_u64);
    prop::collection::vec(drawn, 1..5).prop_map(|drawn| {
        let last = drawn.len() - 1;
        let named = |index: usize| format!("e{index}");
        let environments =
            drawn.into_iter().enumerate().map(|(index, (after, tries, manual, soak))| {
                let after = (0..index).filter(|before| after[*before]).map(|it| name(&named(it)));
                let of = Rehearsal { of: name(&named(last)), time_limit: Duration::from_secs(1) };
                Environment {
                    after: after.collect(),
                    rehearsal: (tries && index < last).then_some(of),
                    promotion: if manual { Promotion::Manual } else { Promotion::Automatic },
                    soak: Duration::from_secs(60 * soak),
                    ..environment(&named(index), &[])
                }
            });
        pipeline(environments.collect())
    })
}

fn turns() -> impl Strategy<Value = Vec<Turn>> {
    let turn = prop_oneof![
        8 => Just(Turn::Succeeds),
        2 => Just(Turn::Fails),
        2 => Just(Turn::Crashes),
        1 => Just(Turn::Changes),
        2 => (0..4_usize).prop_map(Turn::Promotes),
        1 => (0..4_usize).prop_map(Turn::RollsBack),
    ];
    prop::collection::vec(turn, 0..60)
}

fn seeded() -> ProptestConfig {
    ProptestConfig {
        cases: 200,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(seeded())]

    /// No release skips an environment or rehearsal, is applied twice, or is retried automatically after a failure, and
    /// only one environment changes at a time. See [`World::judge`].
    #[test]
    fn no_step_breaks_a_rule_whatever_happens_between(pipeline in pipelines(), turns in turns()) {
        let mut world = World::new(pipeline);
        for turn in turns {
            world.turn(turn);
        }
    }

    /// A release that succeeds everywhere is fully deployed, even after earlier failures and crashes.
    #[test]
    fn with_success_everywhere_a_release_arrives(pipeline in pipelines(), past in turns()) {
        let mut world = World::new(pipeline);
        for turn in past {
            world.turn(turn);
        }
        world.turn(Turn::Changes);
        let environments = world.pipeline.environments.len();
        (0..environments).for_each(|environment| world.promote(environment));
        // An interrupted step may finish first; then each environment takes two steps and may wait for its soak time.
        for _ in 0..2 + 6 * environments {
            world.turn(Turn::Succeeds);
        }
        let stages = world.stages();
        prop_assert!(has_arrived(&world.pipeline, &stages), "{:?}", stages);
        prop_assert_eq!(first_step(&stages), None);
    }
}
