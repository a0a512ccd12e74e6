//! Tests that take minutes: `make soak`.

mod clean_debian;
mod delivery;
mod plugins;
mod settings;
mod variants;

use std::time::Duration;

use vaultyard_e2e::sequences;
use vaultyard_e2e::{Cluster, Home, binary, wait};
use vaultyard_testkit::parts;

#[test]
fn opentofu_accepts_every_golden_module_for_aws_and_azure() {
    crate::prerequisites::opentofu_accepts(
        "opentofu-clouds",
        &[("aws", "6.46.0"), ("azurerm", "4.74.0")],
    );
}

#[test]
fn every_fault_point_alone_leads_to_a_working_cluster() {
    crate::faults::each_alone_leads_to_a_working_cluster();
}

#[test]
fn a_rollout_converges_after_a_crash_at_every_fault_point() {
    crate::rollout::a_rollout_converges_after_a_crash_at_every_fault_point();
}

#[test]
fn a_follower_with_data_under_other_keys_is_replaced_whenever_vaultyard_dies() {
    crate::faults::a_follower_with_data_under_other_keys_is_replaced_whenever_vaultyard_dies();
}

#[test]
fn an_old_server_elected_after_a_new_leader_loses_nothing() {
    crate::bad_versions::an_old_server_elected_after_a_new_leader_loses_nothing();
}

#[test]
fn one_server_is_upgraded_and_becomes_leader_when_only_old_ones_remain() {
    crate::bad_versions::one_server_is_upgraded_and_becomes_leader_when_only_old_ones_remain();
}

#[test]
fn a_server_that_panics_on_a_full_disk_is_reported_and_nothing_is_wiped() {
    crate::disk::a_server_that_panics_on_a_full_disk_is_reported_and_nothing_is_wiped();
}

#[test]
fn a_vault_patch_release_is_rolled_out_and_back_without_a_failed_request() {
    crate::vault::a_vault_patch_release_is_rolled_out_and_back_without_a_failed_request();
}

#[test]
fn servers_that_share_a_bucket_change_their_version_without_a_failed_request() {
    crate::shared_storage::servers_change_their_version_without_a_failed_request();
}

#[test]
fn three_servers_restore_and_roll_back_700_mib_under_write_load() {
    let (mut cluster, file) = crate::rollout::cluster_of("2.6.2");
    crate::safety::watchdog::three_servers_restore_700_mib_under_write_load(&mut cluster);
    crate::safety::rollback::upgrades_and_rolls_back(&mut cluster, &file);
}

/// Upgrades Vaultyard itself on one machine: the released binary is replaced, and `restart` switches to the new one.
#[test]
fn the_released_binary_is_upgraded_to_this_one_while_clients_write() {
    let released = parts::built("released-binary", "released/build/debug/vaultyard");
    let home = Home::new();
    home.has_program(&released);
    let mut cluster = Cluster::from_parts(home, &[]);
    let writing = cluster.start_writing();
    writing.wait_for(50);
    cluster.home().has_program(&binary());
    let restarted = cluster.home().run(&["restart"]);
    assert_eq!(restarted.code, Some(0), "{restarted:#?}\n{}", cluster.up().said());
    // The server configuration differs between the versions, so the servers are replaced one at a time.
    wait("all servers are as this one has them", Duration::from_secs(120), || {
        let status = cluster.status()?;
        (status.is_ready() && status.holds("RolledOut") == Some(true)).then_some(())
    });
    writing.wait_for(50);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
    let _ = cluster.home().run(&["keys", "verify"]).done();
}

#[test]
fn random_operations_lose_no_write() {
    crate::sequences::play(&sequences::chosen(|seed| sequences::random(seed, 4, &[])));
}

/// `SEED` selects one of the 22 sequences that together have every pair.
#[test]
fn pairs_of_operations_lose_no_write() {
    let all = sequences::pairs();
    crate::sequences::play(&sequences::chosen(|seed| all[seed as usize % all.len()].clone()));
}
