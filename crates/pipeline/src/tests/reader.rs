//! The state that a reader returns as deliveries change the directory.

use std::sync::Arc;

use super::*;

const NOW: &str = "2026-01-01T01:00:00Z";

fn reader(fixture: &Fixture) -> PipelineReader {
    let path = fixture.directory.path();
    PipelineReader::new(path.join("pipeline.yaml"), Some(path.join("state")), Default::default())
}

async fn read(reader: &mut PipelineReader) -> Arc<PipelineState> {
    reader.read(NOW.parse().unwrap()).await.unwrap()
}

#[tokio::test]
async fn a_state_is_reused_until_a_file_changes_and_has_partial_approvals() {
    let fixture =
        Fixture::new("[{name: production, approvals: {required: 2, approvers: approvers}}]");
    fixture.release("2.7.1").await;
    let mut reader = reader(&fixture);
    let before = read(&mut reader).await;
    assert!(Arc::ptr_eq(&before, &read(&mut reader).await));
    fixture.vote_at(0, "bob", Vote::Approval).await.unwrap();
    let state = read(&mut reader).await;
    let production = &state.environments[0];
    assert_eq!((production.situation.votes.given.len(), production.required), (1, Some(2)));
    assert!(matches!(
        state.stages(|_| None, NOW.parse().unwrap())[0].next,
        Next::Wait(Why::Approvals(_))
    ));
}

#[tokio::test]
async fn a_deployed_release_keeps_the_plan_that_it_had() {
    let fixture = Fixture::new(TWO);
    for spec in [
        "servers: {version: 2.7.1}",
        "servers: {version: 2.7.2}",
        "servers: {version: 2.7.2}, snapshots: {retain: 3}",
    ] {
        fixture.commit("ann", &format!("{{{spec}}}"));
        fixture.deliver().await;
    }
    let state = read(&mut reader(&fixture)).await;
    let plans = state.releases.iter().map(|release| {
        let plan =
            state.plan(&release.digest, &state.environments[1], NOW.parse().unwrap()).unwrap();
        (
            Vec::from_iter(plan.changes.iter().map(|it| it.path.as_str())).join(" "),
            plan.impact.map(|it| it.restart),
        )
    });
    let expected = [
        ("spec.snapshots.retain", Some(Restart::Full)),
        ("spec.servers.version", Some(Restart::Rolling)),
        (
            "metadata.name pipeline.base pipeline.environments.acceptance.name pipeline.environments.production.after \
             pipeline.environments.production.name spec.servers.version",
            None,
        ),
    ];
    assert_eq!(Vec::from_iter(plans), expected.map(|(path, restart)| (path.to_owned(), restart)));
}

#[tokio::test]
async fn a_log_that_loses_entries_is_reported_until_it_has_them_again() {
    let fixture = Fixture::new(TWO);
    fixture.release("2.7.1").await;
    let (mut reader, file) =
        (reader(&fixture), fixture.directory.path().join("state/production.log"));
    let whole = std::fs::read_to_string(&file).unwrap();
    let truncated = whole.rsplit_once("\n{").unwrap().0.to_owned() + "\n";
    for (text, is_lost) in
        [(&whole, false), (&truncated, true), (&String::new(), true), (&whole, false)]
    {
        std::fs::write(&file, text).unwrap();
        let state = read(&mut reader).await;
        assert_eq!(state.logs[&fixture::named("production")].lost_head.is_some(), is_lost);
    }
}

#[tokio::test]
async fn a_pipeline_is_idle_unless_a_delivery_holds_its_lock() {
    let fixture = Fixture::new(TWO);
    fixture.release("2.7.1").await;
    let mut reader = reader(&fixture);
    let folder = read(&mut reader).await.folder();
    let lock = folder.lock("deliver").unwrap();
    assert!(!read(&mut reader).await.is_idle && folder.lock("deliver").is_err());
    lock.unlock().unwrap();
    assert!(read(&mut reader).await.is_idle);
}
