//! Outages, maintenances, lost keys and leftover copies.

use std::time::Duration;

use vaultyard_delivery::approval::{Vote, sign};
use vaultyard_delivery::next_steps::{Next, Why};
use vaultyard_runtime::failure::Kind;

use super::fixture::{Fixture, key, named, operator};
use super::{PROTECTED, last_step, needs_approval};
use crate::{Subject, begin_maintenance, declared_policy, reset_approvers};

async fn protected() -> Fixture {
    let fixture = Fixture::new(PROTECTED);
    fixture.release_policy("one").await;
    assert!(fixture.approve().await.arrived);
    fixture
}

#[tokio::test(start_paused = true)]
async fn an_outage_postpones_a_release_and_keeps_its_approval() {
    for outage in ["production: up", "production: apply settings"] {
        let fixture = protected().await;
        fixture.release_policy("two").await;
        fixture.clusters.0.borrow_mut().outage = Some(outage);
        let ending = fixture.approve().await;
        assert!(
            matches!(last_step(&ending), Next::Wait(Why::Postponed(_))) && ending.failed.len() == 1,
            "{:?}",
            ending.failed
        );
        assert!(ending.environments[0].remains[0].contains("is incomplete"));
        fixture.clusters.0.borrow_mut().outage = None;
        fixture.move_clock(3 * 24 * 60);
        assert!(fixture.deliver().await.arrived);
    }
}

#[tokio::test(start_paused = true)]
async fn a_maintenance_interrupts_a_running_delivery_and_its_approvals_end_with_it() {
    let fixture = protected().await;
    fixture.release_policy("two").await;
    fixture.vote_at(fixture.head(), "bob", Vote::Approval).await.unwrap();
    fixture.clusters.0.borrow_mut().outage = Some("production: up");
    let begin = async {
        tokio::time::sleep(Duration::from_secs(3)).await;
        fixture.maintain(false).await.unwrap();
    };
    let (ending, ()) = tokio::join!(fixture.deliver(), begin);
    assert!(
        matches!(last_step(&ending), Next::Wait(Why::Maintenance(..))) && ending.failed.is_empty()
    );

    fixture.clusters.0.borrow_mut().outage = None;
    fixture.maintain(true).await.unwrap();
    let again = fixture.at(fixture.head(), async |context, _| {
        begin_maintenance(context, &named("production")).await
    });
    assert_eq!(again.await.unwrap_err().kind(), Kind::Refused);
    assert!(fixture.deliver().await.arrived);
}

#[tokio::test]
async fn an_approval_without_a_plan_covers_only_what_earlier_versions_showed() {
    for (drift, is_covered) in [("enforce", true), ("report", false)] {
        let fixture = Fixture::new(PROTECTED);
        fixture.commit_settings("{drift: enforce, policies: {one: {sys/health: [read]}}}");
        fixture.deliver().await;
        fixture.approve().await;
        let commit = fixture.commit_settings(&format!(
            "{{drift: {drift}, policies: {{two: {{sys/health: [read]}}}}}}"
        ));
        fixture.deliver().await;
        let approval = fixture.at(commit, async |context, _| {
            let (folder, now) = (context.folder, context.clock.now());
            let mut ballot = folder.ballot(
                context.pipeline,
                None,
                Subject::Release(&context.release, Vote::Approval),
                now,
            )?;
            ballot.plan = None;
            let statement = &folder.statements(&ballot, ("ok", Duration::from_hours(1)), now)?[0];
            folder.submit(&ballot, &[sign(statement, &key("bob")).unwrap()], now).await
        });
        approval.await.unwrap();
        assert_eq!(fixture.deliver().await.arrived, is_covered);
    }
}

#[tokio::test]
async fn reset_approvers_are_in_force_at_once_and_appear_in_the_next_plan() {
    let fixture = protected().await;
    let line = format!("eve@example.com {}", key("eve").public_key().to_openssh().unwrap());
    std::fs::write(fixture.directory.path().join("approvers"), line).unwrap();
    assert!(
        needs_approval(&fixture.release_policy("one").await)
            && fixture.vote_at(1, "eve", Vote::Approval).await.is_err()
    );
    let reset = fixture.at(1, async |context, _| {
        let (production, file) =
            (&named("production"), context.folder.checkout.join("pipeline.yaml"));
        reset_approvers(
            context,
            production,
            declared_policy(&file, context.pipeline, production)?,
            operator(),
        )
        .await
    });
    reset.await.unwrap();
    assert!(
        fixture.deliver().await.environments[0]
            .plan
            .review
            .notes
            .concat()
            .contains("approvers reset by dee")
    );
    assert!(fixture.vote_at(1, "bob", Vote::Approval).await.is_err());
    fixture.vote_at(1, "eve", Vote::Approval).await.unwrap();
    assert!(fixture.deliver().await.arrived);
}

#[tokio::test]
async fn a_copy_is_destroyed_after_its_rehearsal_has_left_the_pipeline() {
    let fixture = Fixture::new(
        "[{name: rehearsal, rehearses: production}, {name: production, after: [rehearsal]}]",
    );
    fixture.clusters.0.borrow_mut().interrupts = Some("rehearsal");
    assert!(
        fixture.deliver_at(fixture.commit("ann", "{servers: {version: 2.7.2}}")).await.is_err()
    );
    fixture.pipeline.replace("environments: [{name: production}]".to_owned());
    fixture.clusters.0.borrow_mut().outage = Some("rehearsal: discard");
    assert!(
        fixture
            .release("2.7.2")
            .await
            .failed
            .concat()
            .contains("cannot destroy the copy in rehearsal")
    );
    fixture.calls();
    fixture.clusters.0.borrow_mut().outage = None;
    assert!(fixture.deliver().await.failed.is_empty());
    assert_eq!(fixture.calls(), ["rehearsal: discard"]);
}

#[tokio::test]
async fn a_missing_program_or_login_file_postpones_a_release_before_it_starts() {
    for check in [
        "command: [not-installed]",
        "login: {tokenFile: /missing}, request: {path: sys/mounts, expect: {status: 200}}",
    ] {
        let fixture = Fixture::new("[{name: production}], verification: checks.yaml");
        let header =
            "apiVersion: vaultyard.dev/v1alpha1\nkind: Verification\nmetadata: {name: vault}";
        std::fs::write(
            fixture.directory.path().join("checks.yaml"),
            format!("{header}\nspec: {{checks: [{{name: a, {check}}}]}}"),
        )
        .unwrap();
        assert!(
            matches!(last_step(&fixture.release("2.7.2").await), Next::Wait(Why::Postponed(_)))
                && fixture.calls().is_empty()
        );
    }
}

#[tokio::test]
async fn a_failed_rollback_that_an_operator_has_answered_causes_no_further_one() {
    let fixture = protected().await;
    fixture.release_policy("two").await;
    fixture.approve().await;
    fixture.release_policy("three").await;
    fixture.clusters.0.borrow_mut().unhealthy = Some("production 2.7.2");
    assert!(matches!(last_step(&fixture.approve().await), Next::Wait(Why::Frozen { .. })));
    fixture.clusters.0.borrow_mut().unhealthy = None;
    fixture.promote(fixture.head(), "production").await.unwrap();
    fixture.calls();
    assert!(needs_approval(&fixture.release_policy("four").await) && fixture.calls().is_empty());
    assert!(fixture.approve().await.arrived);
}

#[tokio::test]
async fn a_failed_rollback_is_repeated_and_goes_no_further_back() {
    let fixture = protected().await;
    for policy in ["two", "three"] {
        fixture.release_policy(policy).await;
        fixture.approve().await;
    }
    fixture.clusters.0.borrow_mut().unhealthy = Some("production 2.7.2");
    fixture.roll_back(false).await.unwrap_err();
    fixture.clusters.0.borrow_mut().unhealthy = None;
    fixture.roll_back(false).await.unwrap();
    assert_eq!(fixture.calls().last().unwrap(), "production: roll back settings [two]");
}
