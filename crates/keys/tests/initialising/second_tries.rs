//! Retries and recovery after failures, losses and replacements.

use std::sync::Arc;

use vaultyard_keys::fault::NoFaults;
use vaultyard_keys::initialise::reason::Stuck;
use vaultyard_keys::initialise::step::Step;
use vaultyard_model::port::key_storage::ObjectName;
use vaultyard_testkit::fake_cluster::Initialising;
use vaultyard_testkit::fake_store::Contents;

use crate::histories::store_of_another;
use crate::situations::{died_at, stuck_after, working};
use crate::world::{End, World};

#[tokio::test]
async fn a_lost_response_permits_a_wipe_only_while_the_store_has_the_same_intent() {
    for other in [Contents::nothing(), store_of_another("keys/request/before").await] {
        let mut world = died_at("keys/request/after", Initialising::GetsStuck).await;
        let own = world.store.contents();
        world.store.roll_back(other);
        assert!(matches!(stuck_after(&mut world).await, Stuck::IntentLost(_)));
        world.store.roll_back(own);
        assert_eq!(world.up().await.0, End::Works);
    }
}

#[tokio::test]
async fn an_initialisation_that_always_fails_backs_off_and_is_reported() {
    let mut world = World::new();
    let mut process = world.process(Arc::new(NoFaults));
    for _ in 0..120 {
        world.cluster.next_initialisation(Initialising::GetsStuck);
        world.reconcile(&mut process).await;
    }
    let wipes = world.cluster.wipes().len();
    assert!((7..12).contains(&wipes), "{wipes} wipes in a minute");
    let told = process.held[&0].to_string();
    assert!(told.contains("connection reset"), "the server's own words: {told}");
    world.cluster.next_initialisation(Initialising::Works);
    assert_eq!(world.settle(&mut process).await, Some(End::Works));
}

#[tokio::test]
async fn a_request_that_was_never_sent_is_sent_again_and_nothing_is_wiped() {
    let mut world = World::new();
    world.cluster.next_initialisation(Initialising::Unreachable);
    assert_eq!(world.up().await.0, End::Works);
    assert!(world.cluster.wipes().is_empty());
    assert_eq!(world.store.names(), [ObjectName::Intent(1), ObjectName::Keys(1)]);
}

#[tokio::test]
async fn an_intent_lost_before_it_reaches_the_volume_is_recorded_again() {
    for other in [Contents::nothing(), store_of_another("keys/request/before").await] {
        let mut world = World::new();
        let mut process = world.process(Arc::new(NoFaults));
        while !matches!(process.did.last(), Some(Step::RecordIntentInStore { .. })) {
            world.reconcile(&mut process).await;
        }
        world.store.roll_back(other);
        assert_eq!(world.settle(&mut process).await, Some(End::Works));
        let probes = process.did.iter().filter(|step| **step == Step::ProbeStore).count();
        assert_eq!(probes, 2, "a store that loses an object is probed again");
    }
}

#[tokio::test]
async fn the_matching_store_is_used_as_soon_as_it_is_back() {
    let mut world = working().await;
    let own = world.store.contents();
    world.store.roll_back(store_of_another("keys/unseal/after").await);
    world.restart_all();
    let mut process = world.process(Arc::new(NoFaults));
    let stuck = world.settle(&mut process).await;
    assert!(matches!(stuck, Some(End::Stuck(Stuck::OtherGeneration { .. }))), "{stuck:?}");
    world.store.roll_back(own);
    for _ in 0..5 {
        world.reconcile(&mut process).await;
    }
    assert!(world.works(), "{:?}", process.held);
    world.check();
}

#[tokio::test]
async fn a_process_that_outlives_its_cluster_uses_the_next_clusters_keys() {
    let mut world = World::new();
    let mut outlives = world.process(Arc::new(NoFaults));
    assert_eq!(world.settle(&mut outlives).await, Some(End::Works));
    for server in 0..3 {
        world.cluster.delete_data(server);
        world.volumes[usize::from(server)].lose();
    }
    world.store.roll_back(Contents::nothing());
    assert_eq!(world.up().await.0, End::Works);
    world.restart_all();
    assert_eq!(world.settle(&mut outlives).await, Some(End::Works));
}

#[tokio::test]
async fn only_a_currently_active_member_verifies_the_keys() {
    let mut world = working().await;
    world.cluster.plant_foreign_data(2);
    world.log_only(9);
    assert!(matches!(stuck_after(&mut world).await, Stuck::KeysRefused { .. }));
    world.log_only(1);
    assert_eq!(world.up().await.0, End::Works);
    world.check();
}

#[tokio::test]
async fn unknown_voters_count_towards_the_quorum() {
    let mut world = working().await;
    world.cluster.plant_foreign_data(2);
    world.strangers = 2;
    assert!(matches!(stuck_after(&mut world).await, Stuck::KeysRefused { .. }));
    world.strangers = 0;
    assert_eq!(world.up().await.0, End::Works);
}
