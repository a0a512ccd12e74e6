//! Slow clusters, failing buckets and concurrent commands.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_testkit::fake_snapshots::FakeSnapshots;

use super::PROTECTED;
use super::fixture::{Fixture, named};
use crate::{DeliveryContext, deliver_files};

#[tokio::test(start_paused = true)]
async fn a_wait_lasts_as_long_as_the_cluster_makes_progress() {
    let fixture = Fixture::new(PROTECTED);
    fixture.release("2.7.2").await;
    for (message, outcome) in
        [("N of 9 servers are ready", (true, 90)), ("waiting for N00 s", (false, 20))]
    {
        let (attempts, started) = (Cell::new(0), Instant::now());
        let result = fixture.at(0, async |context, _| {
            let production = named("production");
            let cluster = context.cluster(&production, &context.release.1)?;
            cluster
                .with_retries(async || {
                    attempts.set(attempts.get() + 1);
                    cluster.progress.waiting(message.replace('N', &attempts.get().to_string()));
                    sleep(Duration::from_mins(10)).await;
                    (attempts.get() == 9)
                        .then_some(())
                        .ok_or(Failure::text(Kind::NotInTime, "not ready"))
                })
                .await
        });
        assert_eq!((result.await.is_ok(), started.elapsed().as_secs() / 60), outcome);
    }
}

#[tokio::test(start_paused = true)]
async fn a_delivery_survives_a_short_outage_of_its_bucket_and_resumes_after_a_long_one() {
    let (fixture, bucket) = (Fixture::new("[{name: production}]"), Arc::<FakeSnapshots>::default());
    let commit = fixture.commit("ann", "{servers: {version: 2.7.2}}");
    let deliver = || {
        fixture.at(commit, async |context, checkout| {
            let mut folder = context.folder.clone();
            folder.bucket = Some(bucket.clone());
            let context =
                DeliveryContext { folder: &folder, release: context.release.clone(), ..*context };
            Ok(deliver_files(&context, checkout, None).await?.arrived)
        })
    };
    bucket.fail(Some(KeyStorageError::Retryable("503".to_owned())));
    assert!(
        deliver().await.unwrap_err().in_full().contains("it resumes") && fixture.calls().is_empty()
    );
    let recovery = async {
        sleep(Duration::from_secs(20)).await;
        bucket.fail(None);
    };
    assert!(tokio::join!(deliver(), recovery).0.unwrap());
}

#[tokio::test]
async fn a_refusal_names_the_command_that_holds_the_lock() {
    let fixture = Fixture::new(PROTECTED);
    let commit = fixture.commit("ann", "{servers: {version: 2.7.2}}");
    let _lock =
        fixture.at(commit, async |context, _| context.folder.lock("rollback")).await.unwrap();
    let refusal = fixture.deliver_at(commit).await.map(drop).unwrap_err().in_full();
    assert!(refusal.contains("rollback (process ") && refusal.contains("safe"), "{refusal}");
}
