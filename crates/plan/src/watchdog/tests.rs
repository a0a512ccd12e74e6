use super::*;
use crate::health_issue::tests::{healthy, name};
use vaultyard_model::observed::ProcessSeen;
use vaultyard_model::usage::Usage;

const fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn all_standby() -> Observed {
    let mut seen = healthy();
    for of_it in seen.servers.values_mut() {
        of_it.health.as_mut().unwrap().state = State::Standby;
    }
    seen.probe = Probe::NotTried;
    seen
}

#[test]
fn a_healthy_cluster_needs_no_remedy() {
    assert_eq!(remedy(&healthy(), &History::default(), 1), None);
}

#[test]
fn a_leader_that_answers_health_but_no_read_is_killed() {
    let mut seen = healthy();
    seen.probe = Probe::Silent { leader: name(0), lasted: seconds(8), times: 4 };
    let remedy = remedy(&seen, &History::default(), 1).unwrap();
    assert_eq!((remedy.server, remedy.signal), (name(0), Signal::Kill));
}

#[test]
fn a_new_leader_does_not_inherit_the_old_leaders_missed_probes() {
    let mut seen = healthy();
    seen.probe = Probe::Silent { leader: name(2), lasted: seconds(30), times: 9 };
    assert_eq!(remedy(&seen, &History::default(), 1), None);
}

#[test]
fn two_missed_probes_are_not_enough_however_long_they_took() {
    let mut seen = healthy();
    seen.probe = Probe::Silent { leader: name(0), lasted: seconds(100), times: 2 };
    assert_eq!(remedy(&seen, &History::default(), 1), None);
}

#[test]
fn a_leader_that_refuses_vaultyards_login_is_left_alone() {
    let mut seen = healthy();
    seen.probe = Probe::Answered("403 permission denied".to_owned());
    seen.uptime = seconds(1_000);
    assert_eq!(remedy(&seen, &History::default(), 1), None);
}

#[test]
fn a_stopped_process_is_killed_after_its_timeout() {
    let mut seen = healthy();
    let mut history = History::default().after(&seen);
    seen.servers.get_mut(&name(1)).unwrap().health = Err("no answer".to_owned());
    for second in 0..=15 {
        seen.uptime = seconds(second);
        history = history.after(&seen);
        let expected = (second == 15).then(|| (name(1), 101));
        let found = remedy(&seen, &history, 1).map(|remedy| (remedy.server, remedy.pid));
        assert_eq!(found, expected, "{second}");
    }
}

#[test]
fn a_new_process_does_not_inherit_the_old_ones_missed_probes() {
    let mut seen = healthy();
    let server = seen.servers.get_mut(&name(1)).unwrap();
    server.health = Err("no answer".to_owned());
    let history = History::default().after(&seen);
    seen.uptime = seconds(20);
    let server = seen.servers.get_mut(&name(1)).unwrap();
    server.process = ProcessSeen::Running { pid: 201, since: seen.at };
    assert_eq!(remedy(&seen, &history.after(&seen), 1), None);
}

#[test]
fn without_a_leader_the_last_winner_is_restarted_first_and_then_the_others() {
    let mut seen = all_standby();
    seen.elections_won = [(name(1), seen.at - seconds(5)), (name(2), seen.at - seconds(60))].into();
    let mut history = History::default();
    let mut ended = Vec::new();
    for second in 0..100 {
        seen.uptime = seconds(second);
        history = history.after(&seen);
        if let Some(remedy) = remedy(&seen, &history, 1) {
            assert_eq!(remedy.signal, Signal::Terminate);
            ended.push((remedy.server.as_str().to_owned(), second));
            history = history.after_remedy(&remedy, seen.uptime);
        }
    }
    let expected = [("vault-1", 12), ("vault-2", 37), ("vault-0", 86)];
    assert_eq!(ended, expected.map(|(server, second)| (server.to_owned(), second)));
}

#[test]
fn slower_elections_get_a_longer_timeout() {
    let seen = |uptime: u64| Observed { uptime: seconds(uptime), ..all_standby() };
    let history = History { leaderless_since: Some(seconds(0)), ..History::default() };
    assert_eq!(remedy(&seen(59), &history, 5), None);
    assert!(remedy(&seen(60), &history, 5).is_some());
}

#[test]
fn a_server_with_a_full_disk_is_not_restarted_for_lack_of_a_leader() {
    let mut seen = all_standby();
    for of_it in seen.servers.values_mut() {
        of_it.free_bytes = Some(0);
    }
    seen.uptime = seconds(1_000);
    let history = History { leaderless_since: Some(seconds(0)), ..History::default() };
    assert_eq!(remedy(&seen, &history, 1), None);
}

#[test]
fn without_a_quorum_no_server_is_restarted_for_lack_of_a_leader() {
    let mut seen = all_standby();
    for ordinal in [0, 1] {
        let of_it = seen.servers.get_mut(&name(ordinal)).unwrap();
        of_it.health.as_mut().unwrap().state = State::Sealed;
    }
    let history = History { leaderless_since: Some(seconds(0)), ..History::default() };
    seen.uptime = seconds(100);
    assert_eq!(remedy(&seen, &history.after(&seen), 1), None);
}

#[test]
fn a_clock_change_triggers_no_remedy() {
    for jump in [-1_000, 1_000] {
        let mut seen = all_standby();
        seen.servers.get_mut(&name(1)).unwrap().health = Err("no answer".to_owned());
        let history = History::default().after(&seen);
        seen.at += jiff::SignedDuration::from_secs(jump);
        seen.uptime += seconds(1);
        assert_eq!(remedy(&seen, &history.after(&seen), 1), None);
    }
}

/// Plays one round a second, in which vault-0 writes 2 MiB while `works` holds. Returns the first
/// remedy and its second.
fn first_remedy(
    mut history: History,
    mut seen: Observed,
    works: impl Fn(u64) -> bool,
    script: impl Fn(&mut Observed, u64),
) -> Option<(Remedy, u64)> {
    let mut usage = Usage::default();
    (0..1_000).find_map(|second| {
        usage.io_bytes += u64::from(works(second)) * (2 << 20);
        seen.servers.get_mut(&name(0)).unwrap().usage = Some(usage);
        seen.uptime = seconds(second);
        script(&mut seen, second);
        history = std::mem::take(&mut history).after(&seen);
        Some((remedy(&seen, &history, 1)?, second))
    })
}

fn blocks_reads(seen: &mut Observed, second: u64) {
    seen.probe = Probe::Silent { leader: name(0), lasted: seconds(second), times: 3 };
}

fn locked(mut seen: Observed) -> Observed {
    seen.servers.get_mut(&name(0)).unwrap().raft = None;
    seen
}

#[test]
fn a_restore_may_take_any_time_while_it_makes_progress() {
    let killed_at = |seen, works: fn(u64) -> bool| {
        first_remedy(History::default(), seen, works, blocks_reads).map(|(_, second)| second)
    };
    assert_eq!(killed_at(locked(healthy()), |_| true), None);
    assert_eq!(killed_at(locked(healthy()), |second| second % 50 < 5), None);
    assert_eq!(killed_at(locked(healthy()), |second| second <= 300), Some(360));
    assert_eq!(killed_at(locked(healthy()), |_| false), Some(60));
    assert_eq!(killed_at(healthy(), |_| false), Some(8));
}

#[test]
fn a_slow_start_gets_twice_the_time_after_each_kill() {
    let starts = |seen: &mut Observed, _| {
        seen.servers.get_mut(&name(0)).unwrap().health = Err("connection refused".to_owned());
        seen.servers.get_mut(&name(1)).unwrap().health.as_mut().unwrap().state = State::Active;
    };
    assert_eq!(first_remedy(History::default(), healthy(), |_| true, starts), None);
    for (kills, second) in [(0, 60), (1, 120), (2, 240)] {
        let history = History { failed_starts: [(name(0), kills)].into(), ..History::default() };
        assert_eq!(first_remedy(history, healthy(), |_| false, starts).unwrap().1, second);
    }
}

#[test]
fn no_server_is_restarted_while_a_new_leader_migrates_or_loads_its_data() {
    let works = |second| second <= 200;
    let (remedy, second) =
        first_remedy(History::default(), locked(all_standby()), works, |_, _| {}).unwrap();
    assert_eq!((remedy.server, second), (name(0), 260));
}

#[test]
fn a_failing_leader_hands_over_once_and_only_to_a_healthy_quorum() {
    let fails = |seen: &mut Observed, second| {
        let (lasted, error) = (seconds(second), "failed to audit".to_owned());
        seen.probe = Probe::Failing { leader: name(0), lasted, times: 3, error };
    };
    let (remedy, second) = first_remedy(History::default(), healthy(), |_| false, fails).unwrap();
    assert_eq!((&remedy.server, remedy.signal, second), (&name(0), Signal::Terminate, 5));
    assert!(remedy.why.to_string().contains("failed to audit"));
    let history = History::default().after_remedy(&remedy, seconds(0));
    assert_eq!(first_remedy(history.clone(), healthy(), |_| false, fails), None);
    assert!(history.after(&healthy()).handed_over.is_empty());
    let mut short = healthy();
    short.servers.get_mut(&name(2)).unwrap().health.as_mut().unwrap().state = State::Sealed;
    assert_eq!(first_remedy(History::default(), short, |_| false, fails), None);
}

#[test]
fn a_deadlocked_standby_is_killed_unless_quorum_needs_it() {
    let mut seen = Observed { uptime: seconds(0), ..healthy() };
    seen.servers.get_mut(&name(1)).unwrap().raft = None;
    let history = History::default().after(&seen);
    let killed = |seen: &Observed, uptime| {
        let seen = Observed { uptime: seconds(uptime), ..seen.clone() };
        remedy(&seen, &history.clone().after(&seen), 1).map(|it| it.server)
    };
    assert_eq!([59, 60].map(|it| killed(&seen, it)), [None, Some(name(1))]);
    seen.servers.get_mut(&name(2)).unwrap().health.as_mut().unwrap().state = State::Sealed;
    assert_eq!(killed(&seen, 60), None);
}
