//! Slow variants of features that have a quicker test too. Each is defined next to its feature's other tests.

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE};

use crate::courses::goes_through;
use crate::{controllers, keys, kills};

#[test]
fn more_scenarios_with_injected_failures() {
    let _machines = Machines::shared();
    let cluster = Kube::new();
    goes_through(&cluster, kills::unsealers_are_killed_and_pods_are_deleted);
    goes_through(
        &cluster,
        keys::lost_changed_and_rolled_back_objects_are_reported_and_nothing_is_wiped,
    );
}

#[test]
fn another_controller_takes_over_after_a_kill_and_at_once_after_a_clean_shutdown() {
    let _machines = Machines::shared();
    let cluster = Kube::declared_up(SINGLE);
    controllers::another_takes_over_after_a_kill_and_at_once_after_a_clean_shutdown(&cluster);
}

#[test]
fn only_an_unplanned_termination_fails_requests() {
    crate::changes::drains::only_an_unplanned_termination_fails_requests();
}

#[test]
fn plugins_need_their_registry_once() {
    crate::plugins::plugins_need_their_registry_once();
}

#[test]
fn a_crashing_sidecar_stops_the_rollout_and_is_rolled_back() {
    crate::extras::a_crashing_sidecar_stops_the_rollout_and_is_rolled_back();
}

#[test]
fn an_exhausted_quota() {
    crate::bad_input::an_exhausted_quota();
}

#[test]
fn a_zone_without_nodes() {
    crate::bad_input::a_zone_without_nodes();
}

#[test]
fn a_company_ca_signs_the_certificates() {
    crate::certificate_authority::a_company_ca_signs_the_certificates();
}

#[test]
fn two_people_and_a_ci_job_deliver_to_two_kubernetes_clusters() {
    crate::delivery::two_people_and_a_ci_job_deliver_to_two_kubernetes_clusters();
}

#[test]
fn an_identity_of_age_that_comes_later_than_the_cluster() {
    crate::key_stores::an_identity_of_age_that_comes_later_than_the_cluster();
}

#[test]
fn a_key_of_a_module_that_an_image_of_ones_own_brings() {
    crate::key_stores::a_key_of_a_module_that_an_image_of_ones_own_brings();
}

#[test]
fn other_workloads_in_the_namespace_keep_running_and_survive_destroy() {
    crate::neighbours::other_workloads_in_the_namespace_keep_running_and_survive_destroy();
}

#[test]
fn a_certificate_that_cert_manager_had_issued_is_taken_over_without_an_order() {
    crate::public_certificate::a_certificate_that_cert_manager_had_issued_is_taken_over_without_an_order();
}

#[test]
fn the_proxies_answer_acme_challenges_on_port_80() {
    crate::public_certificate::the_proxies_answer_acme_challenges_on_port_80();
}

#[test]
fn a_server_that_exits_at_start_is_reported_with_its_own_error() {
    crate::safety::a_server_that_exits_at_start_is_reported_with_its_own_error();
}

#[test]
fn the_transit_engine_of_another_cluster_opens_the_keys_and_the_server() {
    crate::key_stores::the_transit_engine_of_another_cluster_opens_the_keys_and_the_server();
}
