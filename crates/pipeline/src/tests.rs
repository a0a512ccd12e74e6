//! The branches of a delivery, on fake clusters.

mod fake;

use std::path::Path;
use std::time::Duration;

use ssh_key::private::{Ed25519Keypair, PrivateKey};
use tempfile::TempDir;
use vaultyard_delivery::course::{Next, Why};
use vaultyard_model::ClusterName;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;

use self::fake::FakeClusters;
use super::*;

const TWO: &str = "[{name: acceptance}, {name: production, after: [acceptance]}]";

struct Fixture {
    directory: TempDir,
    clusters: FakeClusters,
}

impl Fixture {
    fn new(environments: &str) -> Self {
        let fixture =
            Self { directory: TempDir::new().unwrap(), clusters: FakeClusters::default() };
        fixture.write(
            "pipeline.yaml",
            "Pipeline",
            &format!("{{base: base.yaml, environments: {environments}}}"),
        );
        let approver = |(name, seed)| {
            format!("{name}@example.com {}\n", key(seed).public_key().to_openssh().unwrap())
        };
        std::fs::write(
            fixture.directory.path().join("approvers"),
            [("ann", 1), ("bob", 2)].map(approver).concat(),
        )
        .unwrap();
        fixture
    }

    fn write(&self, file: &str, kind: &str, spec: &str) {
        let text = format!(
            "apiVersion: vaultyard.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: vault}}\nspec: {spec}\n"
        );
        std::fs::write(self.directory.path().join(file), text).unwrap();
    }

    /// Runs `work` on the release that ann wrote for this version.
    async fn with<T>(
        &self,
        version: &str,
        work: impl AsyncFnOnce(&DeliveryContext<'_>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        self.write("base.yaml", "VaultCluster", &format!("{{servers: {{version: {version}}}}}"));
        let (file, state) =
            (self.directory.path().join("pipeline.yaml"), self.directory.path().join("state"));
        let PipelineFiles { pipeline, release } =
            PipelineFiles::read(&file, Some("ann@example.com".to_owned()), None)?;
        let context = DeliveryContext {
            folder: &Folder::open(Some(&state), &pipeline, &file).await?,
            pipeline: &pipeline,
            clusters: &self.clusters,
            kubernetes: &Default::default(),
            images: &vaultyard_admin::images::ImageOptions {
                advisories: Some(state.clone()),
                ..Default::default()
            },
            release: (release.digest().unwrap(), release),
            progress: &Progress::quiet(),
            clock: &SystemClock,
        };
        work(&context).await
    }

    async fn deliver(&self, version: &str) -> Ending {
        self.with(version, deliver_written).await.unwrap()
    }

    /// Returns the changes to clusters since the last call.
    fn calls(&self) -> Vec<String> {
        std::mem::take(&mut self.clusters.0.borrow_mut().calls)
    }
}

fn key(seed: u8) -> PrivateKey {
    Ed25519Keypair::from_seed(&[seed; 32]).into()
}

fn production() -> ClusterName {
    ClusterName::new("production").unwrap()
}

fn last_step(ending: &Ending) -> &Next {
    &ending.stages.last().unwrap().0.next
}

#[tokio::test]
async fn an_interrupted_delivery_resumes_where_it_stopped() {
    let fixture = Fixture::new(TWO);
    fixture.clusters.0.borrow_mut().fails = Some(("production: up 2.7.1", Kind::Interrupted));
    assert_eq!(
        fixture.with("2.7.1", deliver_written).await.err().unwrap().kind(),
        Kind::Interrupted
    );
    assert_eq!(fixture.calls(), ["acceptance: up 2.7.1", "production: up 2.7.1"]);

    assert!(fixture.deliver("2.7.1").await.arrived);
    assert_eq!(fixture.calls(), ["production: up 2.7.1"]);
    assert!(fixture.deliver("2.7.1").await.arrived && fixture.calls().is_empty());
}

#[tokio::test]
async fn a_release_that_fails_is_rolled_back_and_does_not_reach_production() {
    for fails_to_start in [false, true] {
        let fixture = Fixture::new(TWO);
        fixture.deliver("2.7.1").await;
        fixture.calls();
        match fails_to_start {
            true => {
                fixture.clusters.0.borrow_mut().fails = Some(("acceptance: up 2.7.2", Kind::Failed))
            }
            false => fixture.clusters.0.borrow_mut().unhealthy = Some("acceptance 2.7.2"),
        }
        let ending = fixture.deliver("2.7.2").await;
        assert!(
            !ending.arrived && ending.failed.concat().contains("rolled back"),
            "{:?}",
            ending.failed
        );
        assert_eq!(fixture.calls(), ["acceptance: up 2.7.2", "acceptance: up 2.7.1"]);
        assert!(!fixture.deliver("2.7.2").await.arrived && fixture.calls().is_empty());
    }
}

#[tokio::test]
async fn a_failed_minor_upgrade_freezes_until_it_is_rolled_back_with_one_restore() {
    let (fixture, production) = (Fixture::new(TWO), &production());
    fixture.deliver("2.6.2").await;
    fixture.calls();
    fixture.clusters.0.borrow_mut().unhealthy = Some("production 2.7.2");
    assert!(matches!(last_step(&fixture.deliver("2.7.2").await), Next::Wait(Why::Frozen { .. })));
    assert_eq!(fixture.calls(), ["acceptance: up 2.7.2", "production: up 2.7.2"]);

    let keep = fixture.with("2.7.2", async |context| {
        roll_back(context, production, None, Data::Keep, "test").await
    });
    assert_eq!(keep.await.unwrap_err().kind(), Kind::Refused);
    let restore = async |context: &DeliveryContext<'_>| {
        let plan = plan_restore(context, production, None).await?.map(|(restore, _)| restore);
        roll_back(context, production, None, Data::Restore(plan), "test").await
    };
    fixture.clusters.0.borrow_mut().fails = Some(("production: up 2.6.2", Kind::Interrupted));
    fixture.with("2.7.2", restore).await.unwrap_err();
    fixture.with("2.7.2", restore).await.unwrap();
    assert_eq!(
        fixture.calls(),
        ["production: restore 2.6.2", "production: up 2.6.2", "production: up 2.6.2"]
    );
}

#[tokio::test]
async fn a_promotion_resumes_a_frozen_environment() {
    let fixture = Fixture::new("[{name: production}]");
    fixture.clusters.0.borrow_mut().unhealthy = Some("production 2.7.2");
    assert!(matches!(last_step(&fixture.deliver("2.7.2").await), Next::Wait(Why::Frozen { .. })));
    fixture.clusters.0.borrow_mut().unhealthy = None;
    assert!(!fixture.deliver("2.7.2").await.arrived);
    fixture
        .with("2.7.2", async |context| promote(context, &production(), "fixed").await)
        .await
        .unwrap();
    assert!(fixture.deliver("2.7.2").await.arrived);
}

#[tokio::test]
async fn a_release_waits_for_an_approver_who_is_not_its_author() {
    let fixture =
        Fixture::new("[{name: production, approvals: {required: 1, approvers: approvers}}]");
    let approve = async |seed| {
        let approval =
            Approval { key: &key(seed), reason: "seen", valid_for: Duration::from_secs(60) };
        let approve = async |context: &DeliveryContext<'_>| {
            context
                .folder
                .approve(
                    &production(),
                    &Subject::release(&context.release),
                    &approval,
                    SystemClock.now(),
                )
                .await
        };
        fixture.with("2.7.2", approve).await
    };
    assert!(matches!(last_step(&fixture.deliver("2.7.2").await), Next::Wait(Why::Approvals(_))));
    for author_or_stranger in [1, 3] {
        assert_eq!(approve(author_or_stranger).await.unwrap_err().kind(), Kind::Refused);
    }
    assert!(!fixture.deliver("2.7.2").await.arrived && fixture.calls().is_empty());
    assert_eq!(approve(2).await.unwrap(), None);
    assert!(fixture.deliver("2.7.2").await.arrived);
    assert!(!fixture.deliver("2.7.1").await.arrived, "the approval is for one release");
}

#[tokio::test(start_paused = true)]
async fn a_rehearsal_that_times_out_is_discarded_and_stops_the_release() {
    let fixture = Fixture::new(
        "[{name: rehearsal, rehearses: production}, {name: production, after: [rehearsal]}]",
    );
    fixture.clusters.0.borrow_mut().copy_hangs = true;
    let ending = fixture.deliver("2.7.2").await;
    assert!(ending.failed.concat().contains("timed out"), "{:?}", ending.failed);
    assert_eq!(fixture.calls(), ["rehearsal: discard"]);
}

#[test]
fn the_examples_are_valid() {
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples");
    PipelineFiles::read(&examples.join("pipeline/pipeline.yaml"), None, None).unwrap();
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
