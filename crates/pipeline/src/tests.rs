//! The branches of a delivery, on fake clusters.

mod decisions;
mod emergencies;
mod environments;
mod fake;
mod fixture;
mod outages;
mod reader;
mod sequences;
mod settings;

use std::path::Path;

use vaultyard_delivery::approval::Vote;
use vaultyard_delivery::next_steps::{Next, Why};
use vaultyard_runtime::failure::Kind;

use self::fixture::Fixture;
use super::*;

const TWO: &str = "[{name: acceptance}, {name: production, after: [acceptance]}]";
const PROTECTED: &str = "[{name: production, approvals: {approvers: approvers}}]";

fn last_step(ending: &Ending) -> &Next {
    &ending.environments.last().unwrap().stage.next
}

fn needs_approval(ending: &Ending) -> bool {
    matches!(last_step(ending), Next::Wait(Why::Approvals(_)))
}

#[tokio::test]
async fn an_interrupted_delivery_resumes_where_it_stopped() {
    let fixture = Fixture::new(TWO);
    fixture.clusters.0.borrow_mut().fails = Some(("production: up 2.7.1", Kind::Interrupted));
    let commit = fixture.commit("ann", "{servers: {version: 2.7.1}}");
    assert_eq!(fixture.deliver_at(commit).await.err().unwrap().kind(), Kind::Interrupted);
    assert_eq!(fixture.calls(), ["acceptance: up 2.7.1", "production: up 2.7.1"]);

    assert!(fixture.deliver().await.arrived);
    assert_eq!(fixture.calls(), ["production: up 2.7.1"]);
    assert!(fixture.deliver().await.arrived && fixture.calls().is_empty());
}

#[tokio::test]
async fn a_release_that_fails_is_rolled_back_and_reported_until_an_operator_decides() {
    for fails_to_start in [false, true] {
        let fixture = Fixture::new(TWO);
        fixture.release("2.7.1").await;
        fixture.calls();
        match fails_to_start {
            true => {
                fixture.clusters.0.borrow_mut().fails = Some(("acceptance: up 2.7.2", Kind::Failed))
            }
            false => fixture.clusters.0.borrow_mut().unhealthy = Some("acceptance 2.7.2"),
        }
        let ending = fixture.release("2.7.2").await;
        assert!(
            !ending.arrived && ending.failed.concat().contains("rolled back"),
            "{:?}",
            ending.failed
        );
        assert_eq!(fixture.calls(), ["acceptance: up 2.7.2", "acceptance: up 2.7.1"]);
        let again = fixture.deliver().await;
        assert!(!again.arrived && again.failed.len() == 1 && fixture.calls().is_empty());
        assert!(fixture.release("2.7.1").await.failed.is_empty());
    }
}

#[tokio::test]
async fn a_failed_rollback_also_reports_why_the_release_failed() {
    let fixture = Fixture::new(TWO);
    fixture.release("2.7.1").await;
    fixture.clusters.0.borrow_mut().unhealthy = Some("acceptance 2.7.2");
    fixture.clusters.0.borrow_mut().fails = Some(("acceptance: up 2.7.1", Kind::Failed));
    let ending = fixture.release("2.7.2").await;
    let (_, first) = ending.failed[0].split_once(": ").unwrap();
    let next = &ending.environments[0].stage.next;
    assert!(
        matches!(next, Next::Wait(Why::Frozen { reason }) if reason.ends_with(first)),
        "{next:?}"
    );
}

#[tokio::test]
async fn a_failed_minor_upgrade_freezes_until_it_is_rolled_back_with_one_restore() {
    let fixture = Fixture::new(TWO);
    fixture.release("2.6.2").await;
    fixture.calls();
    fixture.clusters.0.borrow_mut().unhealthy = Some("production 2.7.2");
    assert!(matches!(last_step(&fixture.release("2.7.2").await), Next::Wait(Why::Frozen { .. })));
    assert_eq!(fixture.calls(), ["acceptance: up 2.7.2", "production: up 2.7.2"]);

    assert_eq!(fixture.roll_back(false).await.unwrap_err().kind(), Kind::Refused);
    fixture.clusters.0.borrow_mut().fails = Some(("production: up 2.6.2", Kind::Interrupted));
    fixture.roll_back(true).await.unwrap_err();
    fixture.roll_back(true).await.unwrap();
    assert_eq!(
        fixture.calls(),
        ["production: restore 2.6.2", "production: up 2.6.2", "production: up 2.6.2"]
    );
    assert!(fixture.deliver().await.failed.is_empty(), "the rollback was the decision");
}

#[tokio::test]
async fn a_promotion_resumes_a_frozen_environment() {
    let fixture = Fixture::new("[{name: production}]");
    fixture.clusters.0.borrow_mut().unhealthy = Some("production 2.7.2");
    assert!(matches!(last_step(&fixture.release("2.7.2").await), Next::Wait(Why::Frozen { .. })));
    fixture.clusters.0.borrow_mut().unhealthy = None;
    assert!(!fixture.deliver().await.arrived);
    fixture.promote(0, "production").await.unwrap();
    assert!(fixture.deliver().await.arrived);
}

#[tokio::test(start_paused = true)]
async fn a_rehearsal_that_times_out_is_discarded_and_stops_the_release() {
    let fixture = Fixture::new(
        "[{name: rehearsal, rehearses: production}, {name: production, after: [rehearsal]}]",
    );
    fixture.clusters.0.borrow_mut().copy_hangs = true;
    let ending = fixture.release("2.7.2").await;
    assert!(ending.failed.concat().contains("timed out"), "{:?}", ending.failed);
    assert_eq!(fixture.calls(), ["rehearsal: discard"]);
}

#[tokio::test]
async fn a_dry_run_plans_a_change_and_stores_nothing() {
    let fixture = Fixture::new(PROTECTED);
    fixture.release("2.7.1").await;
    let running = fixture.approve().await.release;
    fixture.calls();
    let commit = fixture.commit("cy", "{servers: {version: 2.7.2}}");
    let ending = fixture.at(commit, preview).await.unwrap();
    let plan = &ending.environments[0].plan;
    assert_eq!(
        (plan.changes[0].path.as_str(), &plan.review.authors[..]),
        ("spec.servers.version", &["cy@example.com".to_owned()][..])
    );
    assert!(needs_approval(&ending) && fixture.calls().is_empty());
    assert_eq!(fixture.deliver_at(0).await.unwrap().release, running, "nothing superseded it");
}

#[test]
fn the_examples_are_valid() {
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples");
    PipelineFiles::read(
        &examples.join("pipeline/pipeline.yaml"),
        &Default::default(),
        [None, None],
    )
    .unwrap();
    let files = std::fs::read_dir(examples).unwrap().map(|entry| entry.unwrap().path());
    let documents: Vec<_> =
        files.filter(|file| file.extension().is_some_and(|it| it == "yaml")).collect();
    assert!(documents.len() >= 4);
    for file in documents {
        use vaultyard_manifest::Target::{Kubernetes, Local};
        let target = if file.ends_with("local.yaml") { Local } else { Kubernetes };
        vaultyard_runtime::document::from_file(&file, target).unwrap();
    }
}
