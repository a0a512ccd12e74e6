//! Invariants that hold for every decision on any input. `tests/initialising` tests whole histories.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use proptest::prelude::*;
use vaultyard_model::ClusterName;
use vaultyard_model::port::server::KeyKind;
use vaultyard_testkit::fixed::SeededRandom;

use super::*;
use crate::initialise::seen::{
    Absence, Given, InitAnswer, LostAnswers, Membership, Memory, PeerSeen, Refused,
};
use crate::initialise::step::Wipe;
use crate::initialise::{LEAST_FREE_BYTES, MOST_LOOKS};
use crate::record::IntentId;

fn now() -> Timestamp {
    Timestamp::from_second(1_790_000_000).unwrap()
}

/// One of two generations, so that equal and different ones meet often.
fn generation() -> impl Strategy<Value = Generation> {
    (1..=2_u32).prop_map(|attempt| {
        let intent = IntentId::random(&SeededRandom::new(u64::from(attempt))).unwrap();
        Generation { attempt, intent }
    })
}

fn maybe() -> impl Strategy<Value = Option<Generation>> {
    prop::option::of(generation())
}

fn trouble() -> impl Strategy<Value = Trouble> {
    any::<bool>().prop_map(|passes| Trouble { passes, text: "trouble".to_owned() })
}

fn opened() -> impl Strategy<Value = Option<Result<Generation, Trouble>>> {
    prop::option::of(prop_oneof![generation().prop_map(Ok), trouble().prop_map(Err)])
}

fn own() -> impl Strategy<Value = Own> {
    prop_oneof![
        Just(Own::Absent(Absence::Silent("silent".to_owned()))),
        Just(Own::Absent(Absence::Odd("odd".to_owned()))),
        Just(Own::Uninitialised),
        (0..=3_u8).prop_map(|threshold| Own::Sealed { threshold }),
        Just(Own::Hangs("nothing within 2000 ms".to_owned())),
        Just(Own::Unsealed),
        Just(Own::Removed),
    ]
}

fn at() -> impl Strategy<Value = Timestamp> {
    (-20_i64..20).prop_map(|seconds| now() + SignedDuration::from_secs(seconds))
}

fn long_ago() -> impl Strategy<Value = Timestamp> {
    (-60_i64..0).prop_map(|seconds| now() + SignedDuration::from_secs(seconds))
}

prop_compose! {
    fn memory()(
        (encryption_probed, store_probed) in any::<(bool, bool)>(),
        verified_generation in maybe(),
        lost in prop::option::of((at(), 1..8_u32)),
        recorded in maybe(),
        may_request in maybe(),
        wiped in maybe(),
        keys in maybe(),
        answer in prop::option::weighted(
            0.1,
            (generation(), prop::option::of(any::<bool>()), any::<bool>()),
        ),
        given in prop::option::of((generation(), at())),
        refused in prop::option::of((generation(), at(), 1..4_u32)),
        uninitialised_since in prop::option::of(long_ago()),
        keys_since in prop::option::of(long_ago()),
        (join_requested_at, challenge_failed) in (prop::option::of(at()), prop::bool::weighted(0.2)),
        hang in (0..4_u32, prop::option::of(long_ago()), prop::option::of(prop::sample::select(
            vec![Wipe::HalfJoined, Wipe::ForeignData, Wipe::TakenOut],
        ))),
        outside in (prop::option::of(long_ago()), prop::option::of(long_ago())),
    ) -> Memory {
        Memory {
            encryption_probed,
            store_probed,
            recorded,
            may_request,
            wiped,
            keys,
            // An init response is dropped once it is verified.
            verified_generation: verified_generation.filter(|_| answer.is_none()),
            answer: answer.map(|(generation, kept, stored)| InitAnswer { generation, kept, stored }),
            given: given.map(|(keys, at)| Given { keys, rekey: None, at, process: Some(1) }),
            lost: lost.map(|(at, times)| LostAnswers { at, times, why: "timed out".to_owned() }),
            refused: refused
                .map(|(keys, at, times)| Refused { keys, at, times, why: "wrong".to_owned() }),
            uninitialised_since,
            keys_since,
            join_requested_at,
            challenge_failed,
            tried: None,
            unanswered: hang.0,
            idle_since: hang.1,
            restarted_for: hang.2,
            member_looked: outside.0,
            outside_since: outside.1,
        }
    }
}

prop_compose! {
    fn seen()(
        ordinal in 0..2_u8,
        kind in prop::sample::select(vec![KeyKind::Unseal, KeyKind::Recovery]),
        bucket in prop::option::weighted(0.2, Just("vault-data".to_owned())),
        own in own(),
        memory in memory(),
        volume in prop_oneof![
            9 => (maybe(), opened(), maybe()).prop_map(|(intent, answer, released)| {
                Ok(VolumeSeen { intent, answer, released })
            }),
            1 => trouble().prop_map(Err),
        ],
        store in prop_oneof![
            9 => (0..3_u32, prop::collection::vec(generation(), 0..3), opened())
                .prop_map(|(attempts, intents, keys)| Ok(StoreSeen { attempts, intents, keys })),
            1 => trouble().prop_map(Err),
        ],
        peers in prop::collection::vec(
            prop::sample::select(vec![
                PeerSeen::Silent,
                PeerSeen::Uninitialised,
                PeerSeen::Uninitialised,
                PeerSeen::Initialised,
            ]),
            2,
        ),
        leader in prop::option::of(Just("https://leader:8200".to_owned())),
        free in prop::sample::select(vec![0, LEAST_FREE_BYTES - 1, LEAST_FREE_BYTES]),
        membership in prop::option::of(any::<(bool, bool, bool)>()),
    ) -> UnsealFacts {
        let cluster = ClusterName::new("vault").unwrap();
        let others = (0..3).filter(|n| *n != ordinal).map(|n| cluster.server(n));
        let membership = membership.map(|(quorum_without, keys_verified_elsewhere, member)| {
            Membership { quorum_without, keys_verified_elsewhere, member }
        });
        UnsealFacts {
            server: cluster.server(ordinal),
            now: now(),
            kind,
            bucket,
            own,
            memory,
            volume: Some(volume),
            store: Some(store),
            peers: Some(others.zip(peers).collect::<BTreeMap<_, _>>()),
            leader: Some(leader),
            free: Some(Ok(free)),
            membership: Some(membership.ok_or("nobody answers".to_owned())),
        }
    }
}

fn nobody_else(seen: &UnsealFacts) -> bool {
    seen.peers.iter().flat_map(BTreeMap::values).all(|peer| *peer == PeerSeen::Uninitialised)
}

/// The keys that are in memory, or else in the store.
fn known(seen: &UnsealFacts) -> Option<Generation> {
    let in_store = || seen.store.clone()?.ok()?.keys?.ok();
    seen.memory.keys.clone().or_else(in_store)
}

/// Checks that the invariants allow the step for these facts.
fn check(seen: &UnsealFacts, step: &Step) -> Result<(), TestCaseError> {
    let volume = || seen.volume.clone().unwrap().unwrap();
    if seen.bucket.is_some() {
        // With a bucket, no server joins, and only uninitialised servers are wiped or lose their intent.
        let joins = matches!(step, Step::Join { .. } | Step::RemovePeer(_));
        prop_assert!(!joins);
        let starts_over = matches!(step, Step::Wipe(_) | Step::DiscardIntent(_));
        prop_assert!(!starts_over || seen.own == Own::Uninitialised);
    }
    match step {
        Step::Wipe(Wipe::LostAnswer(_)) => {}
        Step::Wipe(fault) => prop_assert_eq!(seen.memory.restarted_for.as_ref(), Some(fault)),
        Step::RemovePeer(_) => prop_assert!(seen.memory.restarted_for.is_some()),
        _ => {}
    }
    match step {
        Step::Restart(_) => {
            prop_assert!(seen.own != Own::Unsealed || seen.memory.outside_since.is_some());
        }
        Step::Wipe(Wipe::LostAnswer(intent)) => {
            prop_assert!(seen.server.initialises());
            prop_assert_eq!(volume().intent, Some(intent.clone()));
            prop_assert_eq!(volume().released, None);
            prop_assert!(seen.store.clone().unwrap().unwrap().intents.contains(intent));
            prop_assert_ne!(seen.memory.may_request.as_ref(), Some(intent));
            prop_assert!(nobody_else(seen));
            // An auto-unseal server unseals itself.
            prop_assert!(seen.own != Own::Unsealed || seen.kind == KeyKind::Recovery);
            prop_assert_eq!(&seen.memory.answer, &None);
            prop_assert_eq!(&seen.memory.keys, &None);
            prop_assert!(
                !matches!(&volume().answer, Some(Err(_))),
                "an answer may be opened later"
            );
        }
        Step::Wipe(Wipe::TakenOut) => {
            prop_assert!(!seen.server.initialises());
            prop_assert!(matches!(&seen.own, Own::Unsealed | Own::Removed));
            let membership = seen.membership.clone().unwrap().unwrap();
            prop_assert!(
                membership.quorum_without
                    && membership.keys_verified_elsewhere
                    && !membership.member
            );
            let since = seen.memory.outside_since.unwrap();
            prop_assert!(now().duration_since(since) >= SignedDuration::from_secs(10));
        }
        Step::Wipe(Wipe::ForeignData | Wipe::HalfJoined) | Step::RemovePeer(_) => {
            prop_assert!(!seen.server.initialises());
            // An auto-unseal server is replaced only when it is uninitialised or removed.
            prop_assert!(
                seen.kind == KeyKind::Unseal
                    || matches!(seen.own, Own::Uninitialised | Own::Removed)
            );
            let membership = seen.membership.clone().unwrap().unwrap();
            prop_assert!(membership.quorum_without && membership.keys_verified_elsewhere);
            prop_assert_eq!(membership.member, matches!(step, Step::RemovePeer(_)));
            prop_assert!(seen.own != Own::Unsealed);
            let memory = &seen.memory;
            let refuses = memory.refused.as_ref().is_some_and(|refused| {
                refused.times >= 2 && Some(&refused.keys) == known(seen).as_ref()
            });
            let long = |since| now().duration_since(since) >= SignedDuration::from_secs(30);
            let half_joined =
                memory.unanswered >= 2 || memory.uninitialised_since.is_some_and(long);
            let removed = seen.own == Own::Removed && memory.outside_since.is_some_and(long);
            prop_assert!(refuses || half_joined || removed);
        }
        Step::Request(intent) => {
            prop_assert!(seen.server.initialises());
            prop_assert_eq!(&seen.own, &Own::Uninitialised);
            prop_assert!(nobody_else(seen));
            prop_assert_eq!(volume().intent, Some(intent.clone()));
            prop_assert_eq!(volume().released, None);
            prop_assert_eq!(seen.memory.may_request.as_ref(), Some(intent));
            prop_assert_eq!(&seen.store.clone().unwrap().unwrap().keys, &None);
        }
        Step::RecordIntentInStore { attempt } => {
            prop_assert!(seen.server.initialises() && nobody_else(seen));
            prop_assert!(seen.memory.encryption_probed && seen.memory.store_probed);
            prop_assert_eq!(*attempt, seen.store.clone().unwrap().unwrap().attempts + 1);
            if let Some(LostAnswers { at, times: 4.., .. }) = &seen.memory.lost {
                prop_assert!(!seen.is_recent(*at, SignedDuration::from_secs(1)));
            }
        }
        Step::Release(keys) => {
            prop_assert_eq!(seen.memory.verified_generation.as_ref(), Some(keys))
        }
        Step::Unseal => {
            prop_assert_eq!(seen.kind, KeyKind::Unseal, "recovery keys unseal nothing");
            // The initialising server is unsealed only when its own intent was released.
            if seen.server.initialises() && volume().intent.is_some() {
                prop_assert!(volume().released.is_some());
            }
        }
        Step::ForgetAnswer => {
            prop_assert!(seen.memory.verified_generation.is_some());
            prop_assert_eq!(&seen.memory.verified_generation, &known(seen));
        }
        Step::DiscardIntent(intent) => {
            prop_assert_eq!(seen.memory.wiped.as_ref(), Some(intent));
            prop_assert_eq!(volume().released, None);
        }
        Step::Join { leader } => {
            let retries = matches!(seen.own, Own::Sealed { .. }) && seen.memory.challenge_failed;
            prop_assert!(seen.own == Own::Uninitialised || retries);
            prop_assert_eq!(&seen.leader, &Some(Some(leader.clone())));
            // The initialising server and auto-unseal servers join only once keys exist.
            let first = seen.server.initialises() || seen.kind == KeyKind::Recovery;
            prop_assert!(!first || known(seen).is_some());
            let requested_at = seen.memory.join_requested_at;
            let recent = |at| seen.is_recent(at, SignedDuration::from_secs(5));
            prop_assert!(!requested_at.is_some_and(recent));
        }
        Step::ProbeEncryption
        | Step::ProbeStore
        | Step::RecordIntentOnVolume(_)
        | Step::KeepAnswerOnVolume
        | Step::StoreKeys
        | Step::VerifyKeys(_) => {}
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(20_000))]

    #[test]
    fn every_step_is_justified_by_the_observations(seen in seen()) {
        match decide(&seen) {
            Decision::Do(step) => check(&seen, &step)?,
            Decision::Look(look) => prop_assert!(false, "{look:?} was looked at"),
            Decision::Hold(_) | Decision::Rest => {}
        }
    }

    #[test]
    fn observing_only_the_requested_facts_gives_the_same_decision(all in seen()) {
        let mut seen = UnsealFacts {
            volume: None,
            store: None,
            peers: None,
            leader: None,
            free: None,
            membership: None,
            ..all.clone()
        };
        let mut looks = 0;
        let decided = loop {
            match decide(&seen) {
                Decision::Look(Look::Volume) => seen.volume.clone_from(&all.volume),
                Decision::Look(Look::Store) => seen.store.clone_from(&all.store),
                Decision::Look(Look::Peers) => seen.peers.clone_from(&all.peers),
                Decision::Look(Look::Leader) => seen.leader.clone_from(&all.leader),
                Decision::Look(Look::Free) => seen.free.clone_from(&all.free),
                Decision::Look(Look::Membership) => seen.membership.clone_from(&all.membership),
                decided => break decided,
            }
            looks += 1;
            prop_assert!(looks <= MOST_LOOKS);
        };
        prop_assert_eq!(decided, decide(&all));
    }
}

/// Returns an otherwise healthy follower that has failed to join, even after a restart.
fn half_joined(own: Own, unanswered: u32, seconds: i64) -> UnsealFacts {
    let server = ClusterName::new("vault").unwrap().server(1);
    let keys = Generation { attempt: 1, intent: IntentId::random(&SeededRandom::new(7)).unwrap() };
    UnsealFacts {
        server,
        now: now(),
        kind: KeyKind::Unseal,
        bucket: None,
        own: own.clone(),
        memory: Memory {
            keys: Some(keys),
            unanswered,
            idle_since: Some(now() - SignedDuration::from_secs(10)),
            restarted_for: Some(match own {
                Own::Unsealed | Own::Removed => Wipe::TakenOut,
                _ => Wipe::HalfJoined,
            }),
            uninitialised_since: Some(now() - SignedDuration::from_secs(seconds)),
            ..Memory::default()
        },
        volume: None,
        store: None,
        peers: Some([(ClusterName::new("vault").unwrap().server(0), PeerSeen::Initialised)].into()),
        leader: Some(None),
        free: None,
        membership: Some(Ok(Membership {
            quorum_without: true,
            keys_verified_elsewhere: true,
            member: true,
        })),
    }
}

#[test]
fn a_server_that_reports_itself_removed_is_reset_and_the_first_one_needs_an_operator() {
    let mut seen = half_joined(Own::Removed, 0, 0);
    let ago = |seconds| Some(now() - SignedDuration::from_secs(seconds));
    seen.memory.outside_since = ago(29);
    assert_eq!(decide(&seen), Decision::Hold(Waiting::Removed.into()));
    seen.memory.outside_since = ago(30);
    assert_eq!(decide(&seen), Decision::Do(Step::RemovePeer(seen.server.clone())));
    let membership = |quorum_without| {
        Some(Ok(Membership { quorum_without, keys_verified_elsewhere: true, member: false }))
    };
    seen.membership = membership(true);
    assert_eq!(decide(&seen), Decision::Do(Step::Wipe(Wipe::TakenOut)));
    seen.membership = membership(false);
    assert_eq!(decide(&seen), Decision::Hold(Waiting::Removed.into()));
    seen.membership = membership(true);
    let first = ClusterName::new("vault").unwrap().server(0);
    seen.server = first.clone();
    assert_eq!(
        unseal::decide(&seen, seen.memory.keys.as_ref().unwrap()).unwrap_err(),
        hold(Stuck::Removed(first))
    );
}

#[test]
fn a_server_removed_from_raft_is_reset_once_that_is_confirmed() {
    let mut seen = half_joined(Own::Unsealed, 0, 0);
    let ago = |seconds| Some(now() - SignedDuration::from_secs(seconds));
    seen.memory.member_looked = ago(9);
    seen.membership = None;
    assert_eq!(decide(&seen), Decision::Rest, "it is not looked all the time");
    seen.memory.member_looked = ago(10);
    assert_eq!(decide(&seen), Decision::Look(Look::Membership));
    let observed = |member, quorum_without| {
        Some(Ok(Membership { quorum_without, keys_verified_elsewhere: true, member }))
    };
    for (membership, outside, expected) in [
        (observed(true, true), ago(60), Decision::Rest),
        (observed(false, true), ago(9), Decision::Rest),
        (observed(false, true), ago(10), Decision::Do(Step::Wipe(Wipe::TakenOut))),
        (observed(false, false), ago(60), Decision::Hold(Waiting::TakenOut.into())),
        (Some(Err("nobody answers".to_owned())), ago(60), Decision::Rest),
    ] {
        seen.membership = membership;
        seen.memory.outside_since = outside;
        assert_eq!(decide(&seen), expected);
    }
}

#[test]
fn a_follower_killed_while_joining_is_replaced_once_the_others_have_a_quorum() {
    for stuck in [
        half_joined(Own::Uninitialised, 0, 30),
        half_joined(Own::Sealed { threshold: 3 }, 2, 0),
        half_joined(Own::Hangs("nothing within 2000 ms".to_owned()), 2, 0),
    ] {
        let server = stuck.server.clone();
        assert_eq!(decide(&stuck), Decision::Do(Step::RemovePeer(server)));
        let mut removed = stuck.clone();
        removed.membership.as_mut().unwrap().as_mut().unwrap().member = false;
        assert_eq!(decide(&removed), Decision::Do(Step::Wipe(Wipe::HalfJoined)));
        let mut alone = removed;
        alone.membership.as_mut().unwrap().as_mut().unwrap().quorum_without = false;
        assert!(!matches!(decide(&alone), Decision::Do(Step::Wipe(_) | Step::RemovePeer(_))));
    }
}

#[test]
fn a_server_that_hangs_in_unseal_is_restarted_without_a_quorum_unless_it_is_busy() {
    let restart = Decision::Do(Step::Restart(Wipe::HalfJoined));
    let mut seen = half_joined(Own::Hangs("nothing within 2000 ms".to_owned()), 2, 0);
    seen.membership = Some(Err("no server is active".to_owned()));
    let first = None;
    let again = Some(Wipe::HalfJoined);
    for (restarted_for, idle, restarts) in
        [(&first, 9, false), (&first, 10, true), (&again, 59, false), (&again, 60, true)]
    {
        seen.memory.restarted_for.clone_from(restarted_for);
        seen.memory.idle_since = Some(now() - SignedDuration::from_secs(idle));
        assert_eq!(decide(&seen) == restart, restarts, "{restarted_for:?} {idle}");
    }
}

#[test]
fn a_first_server_that_hangs_after_a_restart_asks_to_be_replaced() {
    let mut seen = half_joined(Own::Hangs("nothing".to_owned()), 2, 0);
    (seen.server, seen.memory.restarted_for) =
        (ClusterName::new("vault").unwrap().server(0), Some(Wipe::HalfJoined));
    seen.volume = Some(Ok(VolumeSeen { intent: None, answer: None, released: None }));
    assert_eq!(
        decide(&seen),
        Decision::Hold(Waiting::NeedsReplacement(seen.server.clone()).into())
    );
}

#[test]
fn a_follower_that_may_still_join_is_left_alone() {
    assert_eq!(
        decide(&half_joined(Own::Uninitialised, 0, 29)),
        Decision::Hold(Waiting::ToJoin.into())
    );
    let once = half_joined(Own::Sealed { threshold: 3 }, 1, 0);
    assert_eq!(decide(&once), Decision::Do(Step::Unseal));
    let hangs = half_joined(Own::Hangs("nothing".to_owned()), 1, 0);
    assert!(matches!(decide(&hangs), Decision::Hold(_)));
}

#[test]
fn recovery_keys_are_never_submitted_and_only_servers_that_cannot_join_are_replaced() {
    let with_a_seal = |own, unanswered, seconds| UnsealFacts {
        kind: KeyKind::Recovery,
        ..half_joined(own, unanswered, seconds)
    };
    for threshold in [0, 3] {
        let sealed = with_a_seal(Own::Sealed { threshold }, 2, 0);
        assert_eq!(decide(&sealed), Decision::Hold(Waiting::Seal.into()));
    }
    let mut waits = with_a_seal(Own::Uninitialised, 0, 60);
    for (seconds, replaced) in [(29, false), (30, true)] {
        waits.memory.keys_since = Some(now() - SignedDuration::from_secs(seconds));
        let expected = if replaced {
            Decision::Do(Step::RemovePeer(waits.server.clone()))
        } else {
            Decision::Hold(Waiting::ToJoin.into())
        };
        assert_eq!(decide(&waits), expected, "{seconds}");
    }
    waits.membership.as_mut().unwrap().as_mut().unwrap().keys_verified_elsewhere = false;
    assert_eq!(decide(&waits), Decision::Hold(Waiting::ToJoin.into()));
    let hangs = with_a_seal(Own::Hangs("nothing".to_owned()), 2, 0);
    assert!(matches!(decide(&hangs), Decision::Hold(Reason::Waiting(Waiting::Server(_)))));
}

#[test]
fn an_auto_unseal_server_joins_only_when_the_keys_are_stored() {
    let mut joins =
        UnsealFacts { kind: KeyKind::Recovery, ..half_joined(Own::Uninitialised, 0, 0) };
    joins.leader = Some(Some("https://leader:8200".to_owned()));
    let keys = joins.memory.keys.take().unwrap();
    joins.store = Some(Ok(StoreSeen { attempts: 1, intents: vec![keys.clone()], keys: None }));
    assert_eq!(decide(&joins), Decision::Hold(Waiting::Keys.into()));
    let mut lost = joins.clone();
    lost.memory.uninitialised_since = Some(now() - SignedDuration::from_secs(30));
    let others = vec![ClusterName::new("vault").unwrap().server(0)];
    assert_eq!(decide(&lost), Decision::Hold(Stuck::PeerInitialised(others).into()));
    joins.store.as_mut().unwrap().as_mut().unwrap().keys = Some(Ok(keys));
    let step = Step::Join { leader: "https://leader:8200".to_owned() };
    assert_eq!(decide(&joins), Decision::Do(step));
}

#[test]
fn a_follower_that_cannot_be_replaced_joins_however_long_it_has_waited() {
    let mut waited = half_joined(Own::Uninitialised, 0, 600);
    waited.leader = Some(Some("https://leader:8200".to_owned()));
    let join = Decision::Do(Step::Join { leader: "https://leader:8200".to_owned() });
    waited.membership.as_mut().unwrap().as_mut().unwrap().keys_verified_elsewhere = false;
    assert_eq!(decide(&waited), join);
    waited.membership = Some(Err("permission denied".to_owned()));
    assert_eq!(decide(&waited), join);
}

#[test]
fn the_first_server_joins_after_data_loss_however_long_ago_that_was() {
    let mut joins = half_joined(Own::Uninitialised, 0, 90);
    joins.server = ClusterName::new("vault").unwrap().server(0);
    joins.volume = Some(Ok(VolumeSeen::default()));
    let keys = joins.memory.keys.clone();
    let intents = keys.iter().cloned().collect();
    joins.store = Some(Ok(StoreSeen { attempts: 1, intents, keys: keys.map(Ok) }));
    joins.leader = Some(Some("https://leader:8200".to_owned()));
    let step = Step::Join { leader: "https://leader:8200".to_owned() };
    assert_eq!(decide(&joins), Decision::Do(step));
}

#[test]
fn a_server_without_data_joins_the_current_leader_with_a_delay_between_attempts() {
    let mut joins = half_joined(Own::Uninitialised, 0, 0);
    joins.leader = Some(Some("https://leader:8200".to_owned()));
    let step = Step::Join { leader: "https://leader:8200".to_owned() };
    assert_eq!(decide(&joins), Decision::Do(step.clone()));
    joins.memory.keys = None;
    assert_eq!(decide(&joins), Decision::Do(step.clone()), "also before it knows the keys");
    for (seconds, again) in [(4, false), (5, true)] {
        joins.memory.join_requested_at = Some(now() - SignedDuration::from_secs(seconds));
        let expected =
            if again { Decision::Do(step.clone()) } else { Decision::Hold(Waiting::ToJoin.into()) };
        assert_eq!(decide(&joins), expected);
    }
}

#[test]
fn a_failed_challenge_is_renewed_but_never_delays_an_unseal() {
    let mut sealed = half_joined(Own::Sealed { threshold: 3 }, 0, 0);
    sealed.memory.challenge_failed = true;
    sealed.leader = Some(None);
    assert_eq!(decide(&sealed), Decision::Do(Step::Unseal));
    let leader = "https://leader:8200".to_owned();
    sealed.leader = Some(Some(leader.clone()));
    assert_eq!(decide(&sealed), Decision::Do(Step::Join { leader }));
    sealed.memory.join_requested_at = Some(now());
    assert_eq!(decide(&sealed), Decision::Do(Step::Unseal));
}

/// Returns a fresh initialising server that has failed `times` times, last `seconds_ago`.
fn failed(times: u32, seconds_ago: i64) -> UnsealFacts {
    let cluster = ClusterName::new("vault").unwrap();
    let at = now() - SignedDuration::from_secs(seconds_ago);
    UnsealFacts {
        server: cluster.server(0),
        now: now(),
        kind: KeyKind::Unseal,
        bucket: None,
        own: Own::Uninitialised,
        memory: Memory {
            encryption_probed: true,
            store_probed: true,
            lost: Some(LostAnswers { times, at, why: "answered 400: no".to_owned() }),
            ..Memory::default()
        },
        volume: Some(Ok(VolumeSeen::default())),
        store: Some(Ok(StoreSeen::default())),
        peers: Some([(cluster.server(1), PeerSeen::Uninitialised)].into()),
        leader: None,
        free: Some(Ok(LEAST_FREE_BYTES)),
        membership: None,
    }
}

#[test]
fn failed_initialisations_back_off_exponentially_up_to_five_minutes() {
    let begins = |seen: &UnsealFacts| {
        matches!(decide(seen), Decision::Do(Step::RecordIntentInStore { attempt: 1 }))
    };
    for times in 1..=3 {
        assert!(begins(&failed(times, 0)), "{times}");
    }
    for (times, wait) in [(4, 1), (5, 2), (6, 4), (12, 256), (13, 300), (40, 300), (u32::MAX, 300)]
    {
        assert!(!begins(&failed(times, wait - 1)), "{times}");
        assert!(begins(&failed(times, wait)), "{times}");
    }
    let Decision::Hold(reason) = decide(&failed(5, 0)) else { panic!("it waits") };
    assert_eq!(
        reason.to_string(),
        "waiting: initialisation has failed 5 times, and the server was wiped each time; the last \
         time it answered 400: no. Retrying at 2026-09-21T14:13:22Z"
    );
}

#[test]
fn a_pause_withholds_restarts_and_data_removal_but_not_unsealing() {
    let mut seen = half_joined(Own::Removed, 0, 0);
    seen.memory.outside_since = Some(now() - SignedDuration::from_secs(30));
    for decision in [
        decide(&seen),
        Decision::Do(Step::Wipe(Wipe::TakenOut)),
        Decision::Do(Step::Restart(Wipe::HalfJoined)),
    ] {
        assert_eq!(decision.during_pause(), hold(Waiting::Paused));
    }
    let sealed = half_joined(Own::Sealed { threshold: 3 }, 0, 0);
    assert_eq!(decide(&sealed).during_pause(), Decision::Do(Step::Unseal));
}
