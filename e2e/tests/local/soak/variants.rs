//! Slow variants of features that have a quicker test too. Each is defined next to its feature's other tests.

#[test]
fn a_version_that_serves_but_lags() {
    crate::bad_versions::a_version_that_serves_but_lags();
}

#[test]
fn a_clock_jump_stops_no_server_and_loses_no_request() {
    crate::clock::a_clock_jump_stops_no_server_and_loses_no_request();
}

#[test]
fn with_auto_unseal_its_copy_reaches_the_seal_and_nothing_else() {
    crate::delivery::production::with_auto_unseal_its_copy_reaches_the_seal_and_nothing_else();
}

#[test]
fn a_leader_with_a_full_data_disk_is_reported_while_the_others_continue() {
    crate::disk::a_leader_with_a_full_data_disk_is_reported_while_the_others_continue();
}

#[test]
fn an_interrupt_while_followers_join_does_not_keep_the_next_up_from_working() {
    crate::first_run::an_interrupt_while_followers_join_does_not_keep_the_next_up_from_working();
}

#[test]
fn a_killed_standby() {
    crate::kills::a_killed_standby();
}

#[test]
fn a_terminated_leader() {
    crate::kills::a_terminated_leader();
}

#[test]
fn a_plugin_version_is_rolled_out_or_back_and_an_unused_one_is_removed() {
    crate::plugins::a_plugin_version_is_rolled_out_or_back_and_an_unused_one_is_removed();
}

#[test]
fn a_seal_whose_new_plugin_does_not_start_costs_one_server_until_it_is_rolled_back() {
    crate::plugins::a_seal_whose_new_plugin_does_not_start_costs_one_server_until_it_is_rolled_back(
    );
}

#[test]
fn acme_with_a_manual_challenge_record_needs_no_zone_access() {
    crate::public_certificate::acme_with_a_manual_challenge_record_needs_no_zone_access();
}

#[test]
fn a_server_that_reports_itself_removed_is_reported_and_reset() {
    crate::removed_server::a_server_that_reports_itself_removed_is_reported_and_reset();
}

#[test]
fn no_server_is_touched_while_the_disk_of_another_is_full() {
    crate::rollout_troubles::no_server_is_touched_while_the_disk_of_another_is_full();
}

#[test]
fn servers_are_changed_while_key_decryption_is_unavailable() {
    crate::rollout_troubles::servers_are_changed_while_key_decryption_is_unavailable();
}

#[test]
fn a_sealed_leader_that_hangs_in_unseal_is_restarted_with_its_data() {
    crate::safety::watchdog::a_sealed_leader_that_hangs_in_unseal_is_restarted_with_its_data();
}

#[test]
fn a_single_server_becomes_three_and_one_again_with_another_configuration() {
    crate::scale::a_single_server_becomes_three_and_one_again_with_another_configuration();
}

#[test]
fn interrupted_scaling_resumes() {
    crate::scale::interrupted_scaling_resumes();
}

#[test]
fn a_crash_while_initialising_with_a_seal_ends_in_one_working_cluster() {
    crate::seal::a_crash_while_initialising_with_a_seal_ends_in_one_working_cluster();
}

#[test]
fn vault_recovers_from_crashes_at_its_own_fault_points() {
    crate::vault::vault_recovers_from_crashes_at_its_own_fault_points();
}

#[test]
fn prometheus_monitors_vault_too() {
    crate::monitoring::prometheus_monitors_vault_too();
}
