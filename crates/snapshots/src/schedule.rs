//! Decides when a snapshot or a restore test is due, and which snapshots to delete. Performs no I/O.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use vaultyard_keys::record::Generation;

use crate::folder::{Name, StoredSnapshot};

/// Returns whether a snapshot is due: there is none, or the newest is at least `interval` old.
pub fn is_due(newest: Option<Timestamp>, interval: Duration, now: Timestamp) -> bool {
    let interval = SignedDuration::try_from(interval).unwrap_or(SignedDuration::MAX);
    newest.is_none_or(|newest| now.duration_since(newest) >= interval)
}

/// Returns the snapshots that count for scheduling and retention. Without a bucket, all do. A bucket may also hold
/// snapshots of another cluster with the same name, so only those of the generation `ours` count there.
pub fn counting(all: Vec<StoredSnapshot>, ours: Option<&Generation>) -> Vec<StoredSnapshot> {
    let counts = |kept: &StoredSnapshot| match (ours, &kept.elsewhere) {
        (Some(ours), Some(_)) => kept.header.as_ref().is_ok_and(|it| it.generation == *ours),
        // Local leftovers, from before the bucket or from an interrupted upload, must not displace any in the bucket.
        (Some(_), None) => false,
        (None, _) => true,
    };
    all.into_iter().filter(counts).collect()
}

/// Returns the start time of the newest snapshot with a readable header. Ignores future times, which occur when the
/// clock is set back.
pub fn newest(all: &[StoredSnapshot], now: Timestamp) -> Option<Timestamp> {
    let taken = all.iter().filter_map(|kept| Some(kept.header.as_ref().ok()?.taken));
    taken.filter(|taken| *taken <= now).max()
}

/// Returns the scheduled snapshots other than the newest `retain`, and the newest that has passed a restore test.
pub fn surplus(all: &[StoredSnapshot], retain: usize) -> Vec<Name> {
    let scheduled =
        all.iter().filter(|kept| kept.header.as_ref().is_ok_and(|header| header.scheduled));
    let mut names: Vec<_> = scheduled.map(|kept| kept.name.clone()).collect();
    names.sort();
    names.truncate(names.len().saturating_sub(retain));
    let tested = all.iter().filter(|it| it.verified_at.is_some()).map(|it| &it.name).max();
    names.retain(|name| Some(name) != tested);
    names
}

/// Returns the snapshots that belong to the cluster's keys. A directory or bucket may hold others too.
pub fn filter_by_generation(all: Vec<StoredSnapshot>, ours: &Generation) -> Vec<StoredSnapshot> {
    let is_ours =
        |kept: &StoredSnapshot| kept.header.as_ref().is_ok_and(|it| it.generation == *ours);
    all.into_iter().filter(is_ours).collect()
}

/// Returns the snapshot that last passed a restore test, and when. Ignores future times, which occur when the clock is
/// set back.
pub fn last_verified(all: &[StoredSnapshot], now: Timestamp) -> Option<(&Name, Timestamp)> {
    let verified_at = all.iter().filter_map(|kept| Some((&kept.name, kept.verified_at?)));
    verified_at.filter(|(_, at)| *at <= now).max_by_key(|(_, at)| *at)
}

#[cfg(test)]
mod tests {
    use vaultyard_keys::record::IntentId;
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;
    use crate::file::{FileError, Header};

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn kept(second: i64, scheduled: bool) -> StoredSnapshot {
        let intent = IntentId::random(&SeededRandom::new(1)).unwrap();
        let header = Header {
            cluster: "vault".to_owned(),
            taken: at(second),
            server: "vault-0".to_owned(),
            version: "2.7.2".to_owned(),
            generation: Generation { attempt: 1, intent },
            rekey: None,
            scheduled,
        };
        StoredSnapshot {
            name: Name::at(at(second)),
            bytes: 1,
            header: Ok(header),
            verified_at: None,
            elsewhere: None,
        }
    }

    #[test]
    fn a_snapshot_is_due_when_the_newest_is_old_or_in_the_future() {
        let hour = Duration::from_secs(3600);
        assert!(is_due(None, hour, at(0)));
        assert!(!is_due(Some(at(100)), hour, at(3699)));
        assert!(is_due(Some(at(100)), hour, at(3700)));
    }

    #[test]
    fn a_tested_snapshot_is_retained_until_a_newer_one_has_passed() {
        let mut all = [1, 2, 3].map(|second| kept(second, true));
        all[0].verified_at = Some(at(4));
        assert_eq!(surplus(&all, 1), [Name::at(at(2))]);
        all[2].verified_at = Some(at(5));
        assert_eq!(surplus(&all, 1).len(), 2);
    }

    #[test]
    fn a_clock_set_back_does_not_cause_continuous_snapshots() {
        let (minute, mut all) = (Duration::from_secs(60), vec![kept(9000, true)]);
        for second in 1..200 {
            if is_due(newest(&all, at(second)), minute, at(second)) {
                all.push(kept(second, true));
            }
        }
        assert_eq!(all.len(), 5, "the one of the future, and one a minute");
    }

    #[test]
    fn only_this_clusters_snapshots_in_the_bucket_count() {
        let random = SeededRandom::new(2);
        let ours = Generation { attempt: 1, intent: IntentId::random(&random).unwrap() };
        let all = || {
            let mut all = vec![kept(1, true), kept(2, true), kept(3, true), kept(4, true)];
            for at in [0, 1, 3] {
                all[at].elsewhere = Some("bucket".to_owned());
            }
            for at in [1, 2] {
                all[at].header.as_mut().unwrap().generation = ours.clone();
            }
            all[3].header = Err(FileError::Changed);
            all
        };
        let names =
            |all: &[StoredSnapshot]| all.iter().map(|kept| kept.name.clone()).collect::<Vec<_>>();
        assert_eq!(names(&counting(all(), Some(&ours))), [Name::at(at(2))]);
        assert_eq!(counting(all(), None).len(), 4);
    }

    #[test]
    fn the_last_restore_test_counts_unless_it_is_in_the_future() {
        let verified_at =
            |second, proof| StoredSnapshot { verified_at: Some(at(proof)), ..kept(second, true) };
        let all = [verified_at(1, 50), verified_at(2, 40), kept(3, true), verified_at(4, 9000)];
        assert_eq!(last_verified(&all, at(100)), Some((&Name::at(at(1)), at(50))));
        assert_eq!(last_verified(&all[2..], at(100)), None);
    }

    #[test]
    fn only_scheduled_snapshots_are_pruned() {
        let mut all: Vec<_> = [1, 2, 3, 4].map(|second| kept(second, second != 2)).into();
        all.push(StoredSnapshot { header: Err(FileError::Changed), ..kept(0, true) });
        let names = |seconds: &[i64]| -> Vec<_> {
            seconds.iter().map(|second| Name::at(at(*second))).collect()
        };
        assert_eq!(surplus(&all, 1), names(&[1, 3]));
        assert_eq!(surplus(&all, 2), names(&[1]));
        assert_eq!(surplus(&all, 3), []);
        assert_eq!(newest(&all, at(4)), Some(at(4)));
        assert_eq!(newest(&all, at(3)), Some(at(3)));
    }
}
