//! Releases are ordered, and each decision counts for one change.

use super::*;

#[tokio::test]
async fn nobody_who_changed_the_files_since_the_last_accepted_release_can_approve() {
    let fixture = Fixture::new(PROTECTED);
    assert!(needs_approval(&fixture.release("2.7.1").await));
    for author_or_stranger in ["ann", "dee"] {
        let vote = fixture.vote_at(0, author_or_stranger, Vote::Approval).await;
        assert_eq!(vote.unwrap_err().kind(), Kind::Refused);
    }
    assert!(!fixture.deliver().await.arrived && fixture.calls().is_empty());
    assert!(fixture.approve().await.arrived);

    fixture.commit("bob", "{servers: {version: 2.7.2}}");
    let superseded = fixture.deliver().await.release;
    let commit = fixture.commit("cy", "{servers: {version: 2.7.2, replicas: 5}}");
    fixture.deliver().await;
    assert!(fixture.vote_at(commit, "bob", Vote::Approval).await.is_err());
    let refusal = fixture.vote_at(commit - 1, "ann", Vote::Approval).await.unwrap_err();
    assert!(refusal.message().starts_with(&format!("{superseded} is superseded")), "{refusal}");
    assert_eq!(fixture.vote_at(commit, "ann", Vote::Approval).await.unwrap(), None);
}

#[tokio::test]
async fn a_revert_and_a_rollback_need_a_new_promotion_rehearsal_soak_and_approval() {
    let fixture = Fixture::new(
        "[{name: acceptance}, {name: rehearsal, rehearses: production, after: [acceptance]}, \
         {name: production, after: [rehearsal], soak: 10m, promotion: manual, approvals: {approvers: approvers}}]",
    );
    let passes_all_gates = async |version: &str| {
        assert!(needs_approval(&fixture.deliver().await));
        assert_eq!(*last_step(&fixture.approve().await), Next::Wait(Why::Promotion));
        fixture.promote(fixture.head(), "production").await.unwrap();
        assert!(matches!(last_step(&fixture.deliver().await), Next::Wait(Why::Soak { .. })));
        fixture.move_clock(11);
        assert!(fixture.deliver().await.arrived);
        assert!(fixture.calls().contains(&format!("rehearsal: up {version}")));
    };
    for version in ["2.7.1", "2.7.2", "2.7.1", "2.7.2"] {
        fixture.release(version).await;
        passes_all_gates(version).await;
    }
    fixture.roll_back(false).await.unwrap();
    assert!(matches!(last_step(&fixture.deliver().await), Next::Wait(Why::RolledBack { .. })));
    fixture.promote(fixture.head(), "production").await.unwrap();
    assert!(needs_approval(&fixture.deliver().await));
    assert_eq!(
        fixture.calls(),
        ["production: up 2.7.1", "rehearsal: up 2.7.2", "rehearsal: discard"]
    );
    assert!(matches!(last_step(&fixture.approve().await), Next::Wait(Why::Soak { .. })));
}

#[tokio::test]
async fn a_freeze_holds_against_an_older_checkout_and_only_one_hot_fix_passes_it() {
    let fixture = Fixture::new(PROTECTED);
    fixture.release("2.7.1").await;
    fixture.approve().await;
    fixture.release("2.7.2").await;
    fixture.vote_at(1, "bob", Vote::Approval).await.unwrap();
    let freeze = "freezes: [{from: 2020-01-01, until: 2099-01-01, reason: incident}], approvals";
    let open = fixture.pipeline.replace_with(|it| it.replace("approvals", freeze));
    fixture.release("2.7.2").await;
    assert_eq!(fixture.deliver_at(1).await.err().unwrap().kind(), Kind::Refused);
    assert!(matches!(last_step(&fixture.approve().await), Next::Wait(Why::Closed(_))));

    let frozen = fixture.pipeline.replace(open);
    let lifts = fixture.release("2.7.2").await;
    assert!(needs_approval(&lifts), "the approval from before the freeze is void");
    assert!(lifts.environments[0].plan.review.notes[0].starts_with("lifts the freeze"));

    fixture.pipeline.replace(frozen);
    fixture.release("2.7.2").await;
    assert_eq!(fixture.vote_at(fixture.head(), "bob", Vote::Exception).await.unwrap(), None);
    assert!(fixture.deliver().await.arrived);
    fixture.release("2.7.1").await;
    assert!(matches!(last_step(&fixture.approve().await), Next::Wait(Why::Closed(_))));
}

#[tokio::test]
async fn a_rejection_blocks_until_the_same_person_approves_even_if_the_clock_goes_back() {
    let fixture = Fixture::new(PROTECTED);
    fixture.release("2.7.2").await;
    for (person, vote) in
        [("bob", Vote::Approval), ("cy", Vote::Approval), ("bob", Vote::Rejection)]
    {
        fixture.move_clock(-1);
        fixture.vote_at(0, person, vote).await.unwrap();
    }
    fixture.move_clock(30 * 24 * 60);
    assert!(matches!(last_step(&fixture.deliver().await), Next::Wait(Why::Rejected { .. })));
    assert!(fixture.approve().await.arrived);
}

#[tokio::test]
async fn an_author_can_lift_their_rejection_without_approving() {
    let fixture = Fixture::new(PROTECTED);
    fixture.release("2.7.2").await;
    for vote in [Vote::Rejection, Vote::Approval] {
        fixture.vote_at(0, "ann", vote).await.unwrap();
    }
    assert!(needs_approval(&fixture.deliver().await) && fixture.approve().await.arrived);
}

#[tokio::test]
async fn a_rollback_cannot_return_to_the_release_that_it_left() {
    let fixture = Fixture::new(TWO);
    for version in ["2.7.1", "2.7.2"] {
        fixture.release(version).await;
    }
    fixture.roll_back(false).await.unwrap();
    let forward = fixture.at(1, async |context, _| {
        let left = Some(context.release.0.clone());
        crate::plan_rollback(context, &fixture::named("production"), left, false).await.map(drop)
    });
    assert!(forward.await.unwrap_err().message().contains("was rolled back"));
}
