use std::time::Duration;

use jiff::ToSpan as _;
use jiff::civil::{Time, Weekday};
use jiff::tz::TimeZone;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Promotion;

use super::*;

/// 2026-12-21, a Monday.
const MONDAY: &str = "2026-12-21T00:00:00Z";
const DAY: usize = 24 * 60;
const TWO_WEEKS: usize = 14 * DAY;

fn environment(windows: Vec<Window>, freezes: Vec<Freeze>) -> Environment {
    Environment {
        name: ClusterName::new("production").unwrap(),
        kubernetes: None,
        renamed_from: None,
        replaces_cluster: None,
        overlay: None,
        after: Vec::new(),
        rehearsal: None,
        promotion: Promotion::Automatic,
        soak: Duration::ZERO,
        approvals: None,
        windows,
        freezes,
    }
}

fn moment(text: &str) -> Timestamp {
    text.parse().unwrap()
}

fn window(days: &[Weekday], from: &str, until: &str) -> Window {
    Window {
        days: days.to_vec(),
        from: from.parse().unwrap(),
        until: until.parse().unwrap(),
        time_zone: TimeZone::UTC,
    }
}

fn christmas() -> Freeze {
    Freeze {
        from: moment("2026-12-24T00:00:00Z"),
        until: moment("2026-12-27T00:00:00Z"),
        reason: "Christmas".to_owned(),
    }
}

#[test]
fn without_windows_it_may_always_change() {
    assert_eq!(may_change(&environment(vec![], vec![]), moment(MONDAY)), Ok(()));
}

#[test]
fn a_window_is_open_from_its_first_moment_until_just_before_its_last() {
    let environment =
        environment(vec![window(&[Weekday::Tuesday], "09:00:00", "11:00:00")], vec![]);
    for (now, opens) in [
        ("2026-12-22T08:59:59Z", Some("2026-12-22T09:00:00Z")),
        ("2026-12-22T09:00:00Z", None),
        ("2026-12-22T10:59:59Z", None),
        ("2026-12-22T11:00:00Z", Some("2026-12-29T09:00:00Z")),
    ] {
        let found = may_change(&environment, moment(now)).err().and_then(|closed| closed.opens);
        assert_eq!(found, opens.map(moment), "{now}");
    }
}

#[test]
fn a_window_that_ends_before_it_begins_ends_on_the_next_day() {
    let environment = environment(vec![window(&[Weekday::Sunday], "22:00:00", "02:00:00")], vec![]);
    assert_eq!(may_change(&environment, moment("2026-12-21T01:59:00Z")), Ok(()));
    assert!(may_change(&environment, moment("2026-12-21T02:00:00Z")).is_err());
    assert!(may_change(&environment, moment("2026-12-20T01:00:00Z")).is_err());
}

#[test]
fn a_freeze_wins_over_a_window_and_people_read_when_it_opens() {
    let thursday = window(&[Weekday::Thursday], "09:00:00", "11:00:00");
    let environment = environment(vec![thursday], vec![christmas()]);
    let frozen = may_change(&environment, moment("2026-12-24T10:00:00Z")).unwrap_err();
    assert_eq!(
        frozen.to_string(),
        "a freeze is in force (Christmas); changes are allowed from 2026-12-31T09:00:00Z"
    );
    let closed = may_change(&environment, moment("2026-12-23T10:00:00Z")).unwrap_err();
    assert_eq!(
        closed.to_string(),
        "none of its windows is open; changes are allowed from 2026-12-31T09:00:00Z"
    );
}

#[test]
fn a_window_without_days_never_opens() {
    let environment = environment(vec![window(&[], "09:00:00", "11:00:00")], vec![]);
    assert_eq!(may_change(&environment, moment(MONDAY)).unwrap_err().opens, None);
}

#[test]
fn the_end_of_time_is_a_time_like_others() {
    let all_day = window(&[Weekday::Friday], "00:00:00", "00:00:00");
    let local = Window { time_zone: TimeZone::get("Europe/Amsterdam").unwrap(), ..all_day.clone() };
    let environment = environment(vec![all_day, local], vec![]);
    for edge in [Timestamp::MIN, Timestamp::MAX] {
        let _ = may_change(&environment, edge);
    }
}

/// Returns the first time at or after `now` at which a window on Sundays in this time zone is open.
fn opens_on_sunday(zone: &str, from: &str, until: &str, now: &str) -> String {
    let time_zone = TimeZone::get(zone).unwrap();
    let window = Window { time_zone, ..window(&[Weekday::Sunday], from, until) };
    next_open(&environment(vec![window], vec![]), moment(now)).unwrap().to_string()
}

#[test]
fn the_days_of_a_window_are_those_of_its_time_zone() {
    let opens = opens_on_sunday("Asia/Tokyo", "08:00:00", "10:00:00", MONDAY);
    assert_eq!(opens, "2026-12-26T23:00:00Z");
}

/// At 01:00 UTC on 2027-03-28, clocks in Amsterdam jump from 02:00 to 03:00.
#[test]
fn times_that_daylight_saving_skips_are_not_part_of_a_window() {
    for (from, until, now, expected) in [
        ("09:00:00", "11:00:00", "2027-03-21T00:00:00Z", "2027-03-21T08:00:00Z"),
        ("09:00:00", "11:00:00", "2027-03-21T10:00:00Z", "2027-03-28T07:00:00Z"),
        ("02:30:00", "04:00:00", "2027-03-28T00:00:00Z", "2027-03-28T01:00:00Z"),
        ("01:00:00", "02:30:00", "2027-03-28T00:59:00Z", "2027-03-28T00:59:00Z"),
        ("01:00:00", "02:30:00", "2027-03-28T01:00:00Z", "2027-04-03T23:00:00Z"),
        ("02:15:00", "02:45:00", "2027-03-21T02:00:00Z", "2027-04-04T00:15:00Z"),
    ] {
        assert_eq!(opens_on_sunday("Europe/Amsterdam", from, until, now), expected, "{from} {now}");
    }
}

/// At 01:00 UTC on 2027-10-31, clocks in Amsterdam go back from 03:00 to 02:00.
#[test]
fn times_that_daylight_saving_repeats_are_part_of_a_window_twice() {
    for (from, until, now, expected) in [
        ("09:00:00", "11:00:00", "2027-10-24T09:00:00Z", "2027-10-31T08:00:00Z"),
        ("02:15:00", "02:45:00", "2027-10-31T00:00:00Z", "2027-10-31T00:15:00Z"),
        ("02:15:00", "02:45:00", "2027-10-31T00:45:00Z", "2027-10-31T01:15:00Z"),
        ("02:15:00", "02:45:00", "2027-10-31T01:45:00Z", "2027-11-07T01:15:00Z"),
        ("01:00:00", "02:30:00", "2027-10-31T00:30:00Z", "2027-10-31T01:00:00Z"),
    ] {
        assert_eq!(opens_on_sunday("Europe/Amsterdam", from, until, now), expected, "{from} {now}");
    }
}

/// A window as minutes of the day and weekdays from Monday on, and a freeze as minutes since [`MONDAY`].
type PlainWindow = ([bool; 7], usize, usize);
type PlainFreeze = (usize, usize);

fn is_open(windows: &[PlainWindow], freezes: &[PlainFreeze], minute: usize) -> bool {
    let (today, time) = (minute / DAY % 7, minute % DAY);
    let yesterday = (today + 6) % 7;
    let in_window = |(days, from, until): &PlainWindow| {
        if from < until {
            days[today] && (*from..*until).contains(&time)
        } else {
            (days[today] && time >= *from) || (days[yesterday] && time < *until)
        }
    };
    !freezes.iter().any(|(from, until)| (*from..*until).contains(&minute))
        && (windows.is_empty() || windows.iter().any(in_window))
}

fn real(windows: &[PlainWindow], freezes: &[PlainFreeze]) -> Environment {
    let time = |minute: usize| Time::midnight() + (minute as i64).minutes();
    let weekday = |day: usize| Weekday::from_monday_zero_offset(day as i8).unwrap();
    let window = |(days, from, until): &PlainWindow| Window {
        days: (0..7).filter(|day| days[*day]).map(weekday).collect(),
        from: time(*from),
        until: time(*until),
        time_zone: TimeZone::UTC,
    };
    let freeze = |(from, until): &PlainFreeze| Freeze {
        from: after(*from),
        until: after(*until),
        reason: String::new(),
    };
    environment(windows.iter().map(window).collect(), freezes.iter().map(freeze).collect())
}

fn after(minutes: usize) -> Timestamp {
    moment(MONDAY) + Duration::from_secs(60 * minutes as u64)
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 24,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    /// Samples every 13 minutes, which covers every minute of the hour, and compares with a minute-by-minute model.
    #[test]
    fn it_may_change_when_a_look_at_every_minute_says_so(
        windows in prop::collection::vec((any::<[bool; 7]>(), 0..DAY, 0..DAY), 0..4),
        freezes in prop::collection::vec((0..TWO_WEEKS, 0..TWO_WEEKS), 0..4),
    ) {
        let environment = real(&windows, &freezes);
        let mut next_open = None;
        for minute in (0..TWO_WEEKS).rev() {
            if is_open(&windows, &freezes, minute) {
                next_open = Some(minute);
            }
            if minute % 13 != 0 {
                continue;
            }
            let found = match may_change(&environment, after(minute)) {
                Ok(()) => Some(after(minute)),
                Err(closed) => closed.opens,
            };
            match next_open {
                Some(next) => prop_assert_eq!(found, Some(after(next))),
                None => prop_assert!(found.is_none_or(|found| found >= after(TWO_WEEKS))),
            }
        }
    }
}
