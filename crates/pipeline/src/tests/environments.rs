//! The state of an environment is observed, and it changes its cluster or its name only by an explicit step.

use super::*;

async fn refusal(fixture: &Fixture, environments: &str) -> String {
    fixture.pipeline.replace(format!("environments: {environments}"));
    let commit = fixture.commit("ann", "{servers: {version: 2.7.2}}");
    fixture.deliver_at(commit).await.err().unwrap().message().to_owned()
}

async fn protected() -> Fixture {
    let fixture = Fixture::new(PROTECTED);
    fixture.release("2.7.1").await;
    fixture.approve().await;
    fixture.calls();
    fixture
}

#[tokio::test(start_paused = true)]
async fn a_stopped_or_edited_environment_gets_its_approved_release_back() {
    let fixture = protected().await;
    fixture.release("2.7.2").await;
    let world = || fixture.clusters.0.borrow_mut();
    world().stopped.insert("production".to_owned());
    let seen = fixture.at(1, async |context, _| survey(context).await).await.unwrap();
    assert_eq!(
        (seen.failed, fixture.calls()),
        (vec!["production is not healthy: it is stopped".to_owned()], vec![])
    );
    assert!(fixture.deliver().await.failed.is_empty());

    let edit = |cluster: &mut vaultyard_runtime::document::Document| {
        cluster.cluster.snapshots.retain = 1;
        cluster.text = "spec: {snapshots: {retain: 1}, servers: {version: 2.7.1}}".to_owned();
    };
    edit(&mut world().clusters.get_mut("production").unwrap().0);
    world().fails = Some(("production: up 2.7.1", Kind::Failed));
    assert!(
        fixture.deliver().await.failed[0]
            .contains("drift in spec.snapshots.retain, and cannot be restored")
    );
    assert!(fixture.deliver().await.failed.is_empty());
    assert_eq!(fixture.calls(), ["production: up 2.7.1"; 3]);
}

#[tokio::test]
async fn a_soak_whose_final_checks_fail_starts_again_without_a_rollback() {
    let fixture = Fixture::new(&TWO.replace("after", "soak: 10m, after"));
    fixture.release("2.7.2").await;
    fixture.move_clock(11);
    fixture.clusters.0.borrow_mut().unhealthy = Some("acceptance 2.7.2");
    assert!(fixture.deliver().await.failed[0].contains("its checks fail"));
    fixture.clusters.0.borrow_mut().unhealthy = None;
    assert!(matches!(last_step(&fixture.deliver().await), Next::Wait(Why::Soak { .. })));
    fixture.move_clock(11);
    assert!(fixture.deliver().await.arrived);
    assert_eq!(fixture.calls(), ["acceptance: up 2.7.2", "production: up 2.7.2"]);
}

#[tokio::test]
async fn a_destroyed_environment_is_created_again_only_by_an_approved_replacement() {
    let fixture = protected().await;
    fixture.clusters.0.borrow_mut().destroy("production");
    assert!(refusal(&fixture, PROTECTED).await.ends_with("that cluster no longer exists"));
    fixture
        .pipeline
        .replace_with(|it| it.replace("approvals", "replacesCluster: production-0, approvals"));
    let waits = fixture.release("2.7.2").await;
    assert!(needs_approval(&waits) && waits.environments[0].plan.review.notes[0].contains("EMPTY"));
    assert!(fixture.calls().is_empty() && fixture.approve().await.arrived);

    fixture.clusters.0.borrow_mut().destroy("production");
    assert!(fixture.deliver_at(fixture.head()).await.is_err(), "the replacement counts once");
}

#[tokio::test]
async fn a_renamed_environment_keeps_its_cluster_and_its_approvers() {
    let fixture = protected().await;
    assert!(refusal(&fixture, "[{name: prod}]").await.contains("production has a cluster"));
    fixture.pipeline.replace("environments: [{name: prod, renamedFrom: production}]".to_owned());
    assert!(needs_approval(&fixture.release("2.7.2").await) && fixture.approve().await.arrived);
    fixture.pipeline.replace("environments: [{name: prod}]".to_owned());
    assert!(fixture.release("2.7.1").await.arrived);
    assert_eq!(fixture.calls(), ["production: up 2.7.2", "production: up 2.7.1"]);
    assert!(
        refusal(&fixture, "[{name: prod}, {name: production}]").await.contains("previous name")
    );
}

#[tokio::test]
async fn removing_a_protected_environment_needs_its_approvals() {
    let fixture = protected().await;
    fixture.pipeline.replace("environments: [{name: test}], removed: [production]".to_owned());
    let waits = fixture.release("2.7.2").await;
    assert!(needs_approval(&waits) && !waits.arrived && fixture.approve().await.arrived);
    fixture.pipeline.replace("environments: [{name: test}]".to_owned());
    assert!(fixture.release("2.7.2").await.arrived);
    assert!(fixture.calls().iter().all(|call| call.starts_with("test:")));
}

#[tokio::test(start_paused = true)]
async fn the_cluster_of_another_pipeline_is_not_adopted() {
    let first = protected().await;
    let mut second = Fixture::new(PROTECTED);
    second.clusters = first.clusters.clone();
    let owners = |owner: &str| {
        let mut world = first.clusters.0.borrow_mut();
        world.pipelines.insert("production".to_owned(), owner.to_owned());
    };
    owners("shop");
    let commit = second.commit("ann", "{servers: {version: 2.7.2}}");
    let refused = second.deliver_at(commit).await.err().unwrap();
    assert!(refused.message().contains("belongs to the pipeline shop"), "{}", refused.message());
    assert!(second.calls().is_empty());
    // A cluster that is in the log stays ours, for example after the pipeline is renamed.
    assert!(first.deliver().await.failed.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_release_whose_name_is_not_published_is_applied_and_then_rolled_back() {
    let fixture = Fixture::new("[{name: production}]");
    fixture.release("2.7.1").await;
    let dns = "{zone: example.test, provider: {rfc2136: {server: ns.example.test}}}";
    let commit = fixture.commit("ann", &format!("{{servers: {{version: 2.7.2}}, dns: {dns}}}"));
    let failed = fixture.deliver_at(commit).await.unwrap().failed.join("\n");
    assert!(failed.contains("clients cannot use") && failed.contains("rolled back"), "{failed}");
    assert_eq!(fixture.calls().last().unwrap(), "production: up 2.7.1");
}

#[tokio::test]
async fn a_sealed_environment_is_reported_and_gets_its_release_only_once_it_is_unsealed() {
    let fixture = Fixture::new(TWO);
    fixture.release("2.7.1").await;
    let world = || fixture.clusters.0.borrow_mut();
    world().sealed.insert("production".to_owned());
    fixture.calls();
    let failed = fixture.release("2.7.2").await.failed;
    assert_eq!(failed, ["production is not healthy: it was sealed"]);
    assert!(!fixture.calls().iter().any(|call| call.starts_with("production")));
    world().sealed.clear();
    assert!(fixture.deliver().await.failed.is_empty());
    assert!(fixture.calls().contains(&"production: up 2.7.2".to_owned()));
}
