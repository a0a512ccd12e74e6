//! Decides which tests get their turn in a run of limited length.

use std::time::{Duration, Instant};

use super::catalog::{Suite, Test};
use crate::cache;

/// The time that one suite has.
#[derive(Clone, Copy)]
pub(super) struct Window {
    /// No further test starts after this.
    pub(super) last_start: Instant,
    /// Running tests are stopped at this time, which is the same for all suites.
    pub(super) deadline: Instant,
}

impl Window {
    pub(super) fn admits(&self, test: &Test, now: Instant) -> bool {
        now <= self.last_start && now + test.allowance() <= self.deadline
    }
}

/// Groups the tests by suite, and shuffles the groups and their tests by the commit.
pub(super) fn turns<'a>(tests: &'a [Test], commit: &[u8]) -> Vec<Vec<&'a Test>> {
    let rank = |name: &str| cache::key([commit, name.as_bytes()]);
    let (mut suites, mut tests) = (Suite::ALL, Vec::from_iter(tests));
    // Contract tests go first, because they can finish early and leave their time to the others.
    suites.sort_by_key(|it| (*it != Suite::Crates, rank(it.heading())));
    tests.sort_by_cached_key(|it| rank(&it.name));
    let turn = |suite| tests.iter().copied().filter(|it| it.suite == suite).collect::<Vec<_>>();
    suites.into_iter().map(turn).filter(|it| !it.is_empty()).collect()
}

/// Returns the window of the first of the remaining turns. Each gets time in proportion to its work on two cores.
pub(super) fn window(turns: &[Vec<&Test>], now: Instant, deadline: Instant) -> Window {
    let work = |turn: &Vec<&Test>| -> f64 {
        turn.iter().map(|it| 1.0 / it.suite.concurrency(2) as f64).sum()
    };
    let share = work(&turns[0]) / turns.iter().map(work).sum::<f64>();
    Window { last_start: now + deadline.saturating_duration_since(now).mul_f64(share), deadline }
}

/// Names the tests that no order lets run in this time.
pub(super) fn too_long(tests: &[Test], budget: Duration) -> String {
    let long = tests.iter().filter(|it| it.allowance() >= budget);
    let lines: String = long.map(|it| format!("    make test-all ONLY={}\n", it.name)).collect();
    let minutes = budget.as_secs() / 60;
    if lines.is_empty() {
        return format!("\n== no test is too long for a rotation of {minutes} minutes\n");
    }
    format!("\n== too long for a rotation of {minutes} minutes\n{lines}")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const LONG: &str = "e2e/kubernetes::soak::external_secrets_operator";

    fn tests() -> [Test; 4] {
        ["e2e/local::a", "e2e/local::b", "e2e/kubernetes::c", LONG]
            .map(|it| Test::new(it, "x".as_ref(), &[], "/".as_ref()))
    }

    #[test]
    fn the_commit_decides_the_order_and_every_test_is_first_for_some_commit() {
        let tests = tests();
        let order =
            |commit| Vec::from_iter(turns(&tests, &[commit]).concat().iter().map(|it| &it.name));
        assert_eq!((order(1), order(1).len()), (order(1), tests.len()));
        assert_eq!((0..50).map(|it| order(it)[0]).collect::<BTreeSet<_>>().len(), tests.len());
    }

    #[test]
    fn a_test_starts_only_within_its_suites_share_and_if_it_can_finish() {
        let (tests, now, minutes) = (tests(), Instant::now(), Duration::from_mins);
        let window = window(&[vec![&tests[0], &tests[1]], vec![&tests[2]]], now, now + minutes(10));
        assert!(window.admits(&tests[0], now + minutes(5)));
        assert!(!window.admits(&tests[0], now + minutes(6)) && !window.admits(&tests[3], now));
        assert!(
            too_long(&tests, minutes(10))
                .ends_with(&format!("minutes\n    make test-all ONLY={LONG}\n"))
        );
    }
}
