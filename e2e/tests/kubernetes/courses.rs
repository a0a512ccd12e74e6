//! Sequences of scenarios that share a cluster, because creating and deleting one costs more CPU time than most
//! scenarios.

use std::any::type_name;
use std::time::Instant;

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE};

use crate::changes::volumes;
use crate::{controllers, drift, first_run, keys, kills, neighbours, permissions, pods, safety};

/// Runs one scenario and prints its name and duration.
#[track_caller]
fn goes_through<Part: FnOnce(&Kube)>(cluster: &Kube, part: Part) {
    let (what, began) = (type_name::<Part>(), Instant::now());
    println!("{what} begins");
    part(cluster);
    println!("{what} took {:.1} s", began.elapsed().as_secs_f64());
}

#[test]
fn of_a_cluster_under_harm() {
    let _machines = Machines::shared();
    let cluster = Kube::new();
    goes_through(&cluster, kills::processes_are_killed_and_stand_still_and_pods_are_deleted);
    goes_through(
        &cluster,
        keys::objects_that_are_lost_changed_and_rolled_back_are_told_of_and_nothing_is_wiped,
    );
}

#[test]
fn of_a_single_server() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(SINGLE);
    goes_through(
        &cluster,
        first_run::what_is_rendered_is_applied_by_kubectl_and_brought_up_afterwards,
    );
    goes_through(&cluster, neighbours::what_is_rendered_is_applied_again_and_nothing_changes);
    goes_through(
        &cluster,
        neighbours::an_application_logs_in_with_its_service_account_as_the_guides_say,
    );
    goes_through(
        &cluster,
        controllers::another_leads_after_a_kill_and_at_once_after_an_orderly_end,
    );
    goes_through(&cluster, safety::a_field_that_was_added_with_kubectl_is_removed);
    goes_through(&cluster, safety::a_deleted_login_is_named_and_repaired);
    goes_through(&cluster, pods::an_audit_file_that_has_grown);
    goes_through(&cluster, volumes::one_grows_under_its_server);
    goes_through(&cluster, permissions::what_is_not_needed_is_refused);
    goes_through(&cluster, first_run::what_was_stopped_or_destroyed_comes_back_with_its_data);
}

#[test]
fn of_the_built_in_document() {
    let _machines = Machines::shared();
    let cluster = Kube::new();
    goes_through(&cluster, first_run::a_cluster_comes_up_takes_a_secret_and_answers);
    goes_through(
        &cluster,
        drift::edited_and_deleted_objects_come_back_and_a_wrong_document_changes_none,
    );
    goes_through(&cluster, safety::a_leader_that_cannot_write_its_audit_file_hands_over);
    goes_through(&cluster, first_run::it_goes_without_a_trace);
}
