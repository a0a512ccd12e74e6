//! A pipeline with fake clusters, a fake clock and a linear history of commits.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use ssh_key::private::{Ed25519Keypair, PrivateKey};
use tempfile::TempDir;
use vaultyard_admin::images::ImageOptions;
use vaultyard_delivery::approval::{Vote, sign};
use vaultyard_delivery::source::{Ancestry, Commit, Source};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::progress::Progress;
use vaultyard_testkit::fixed::FixedClock;

use super::fake::FakeClusters;
use crate::*;

pub(super) const PEOPLE: [&str; 3] = ["ann", "bob", "cy"];

/// The files at one commit.
#[derive(Clone)]
struct Revision {
    author: &'static str,
    /// The `spec` of the cluster.
    cluster: String,
    /// The `spec` of the pipeline, without its base.
    pipeline: String,
}

pub(super) struct Fixture {
    pub(super) directory: TempDir,
    pub(super) clusters: FakeClusters,
    /// The `spec` of the pipeline in the next commit, without its base.
    pub(super) pipeline: RefCell<String>,
    commits: RefCell<Vec<Revision>>,
    now: Cell<Timestamp>,
}

/// A full clone at the last of these commits.
struct Repository(Vec<Revision>);

impl Checkout for Repository {
    fn source(&self) -> Source {
        let number = self.0.len() - 1;
        let at = Timestamp::from_second(number as i64).unwrap();
        Source {
            commit: Some(Commit { id: number.to_string(), at, parents: Vec::new() }),
            ..Source::default()
        }
    }

    fn ancestry(&self, commit: &Commit) -> Ancestry {
        let order = self.0.len().cmp(&(commit.id.parse::<usize>().unwrap() + 1));
        [Ancestry::Behind, Ancestry::Same, Ancestry::Ahead][(order as i8 + 1) as usize]
    }

    fn authors(&self, since: Option<&Since>) -> (BTreeSet<String>, bool) {
        let first = since
            .and_then(|it| it.commit.as_ref())
            .map_or(0, |id| id.parse::<usize>().unwrap() + 1);
        (self.0.iter().skip(first).map(|it| format!("{}@example.com", it.author)).collect(), true)
    }

    fn last_author(&self) -> Option<String> {
        None
    }
}

pub(super) fn key(person: &str) -> PrivateKey {
    Ed25519Keypair::from_seed(&[person.as_bytes()[0]; 32]).into()
}

/// Signs a decision. Returns what is still missing, and the plan that the person saw.
pub(super) async fn cast(
    context: &DeliveryContext<'_>,
    person: &str,
    subject: Subject<'_>,
) -> Result<(Option<String>, Option<crate::Plan>), Failure> {
    let (folder, now) = (context.folder, context.clock.now());
    let ballot = folder.ballot(context.pipeline, None, subject, now)?;
    let statements = folder.statements(&ballot, (person, Duration::from_secs(86_400)), now)?;
    let signed = Vec::from_iter(statements.iter().map(|it| sign(it, &key(person)).unwrap()));
    Ok((folder.submit(&ballot, &signed, now).await?, ballot.plan))
}

pub(super) fn operator() -> Operator {
    Operator { name: "dee".to_owned(), reason: "test".to_owned() }
}

pub(super) fn named(environment: &str) -> ClusterName {
    ClusterName::new(environment).unwrap()
}

impl Fixture {
    pub(super) fn new(environments: &str) -> Self {
        let directory = TempDir::new().unwrap();
        let approver =
            |name| format!("{name}@example.com {}\n", key(name).public_key().to_openssh().unwrap());
        std::fs::write(directory.path().join("approvers"), PEOPLE.map(approver).concat()).unwrap();
        let (pipeline, now) =
            (format!("environments: {environments}").into(), "2026-01-01T00:00:00Z".parse());
        let (clusters, commits) = Default::default();
        Self { directory, clusters, pipeline, commits, now: Cell::new(now.unwrap()) }
    }

    /// Commits a cluster with this `spec`, and returns the commit's number.
    pub(super) fn commit(&self, author: &'static str, cluster: &str) -> usize {
        let (mut commits, pipeline) = (self.commits.borrow_mut(), self.pipeline.borrow().clone());
        commits.push(Revision { author, cluster: cluster.to_owned(), pipeline });
        commits.len() - 1
    }

    pub(super) fn head(&self) -> usize {
        self.commits.borrow().len() - 1
    }

    pub(super) fn move_clock(&self, minutes: i64) {
        self.now.set(self.now.get() + SignedDuration::from_mins(minutes));
    }

    /// Runs `work` in a checkout of this commit, with its files as the release.
    pub(super) async fn at<T>(
        &self,
        commit: usize,
        work: impl AsyncFnOnce(&DeliveryContext<'_>, &dyn Checkout) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let checkout = Repository(self.commits.borrow()[..=commit].to_vec());
        let (Revision { cluster, pipeline, .. }, path) =
            (&checkout.0[commit], self.directory.path());
        let pipeline = format!("{{base: base.yaml, {pipeline}}}");
        for (file, kind, spec) in
            [("base.yaml", "VaultCluster", cluster), ("pipeline.yaml", "Pipeline", &pipeline)]
        {
            let header = format!(
                "apiVersion: vaultyard.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: vault}}"
            );
            std::fs::write(path.join(file), format!("{header}\nspec: {spec}\n")).unwrap();
        }
        let (file, state) = (path.join("pipeline.yaml"), path.join("state"));
        let PipelineFiles { pipeline, release, settings, .. } =
            PipelineFiles::read(&file, &BTreeSet::new(), [None, None])?;
        self.now.set(self.now.get() + SignedDuration::from_secs(1));
        let mut folder = Folder::open(Some(&state), &pipeline, &file).await?;
        folder.checkout_settings = settings;
        let context = DeliveryContext {
            folder: &folder,
            pipeline: &pipeline,
            clusters: &self.clusters,
            kubernetes: &Default::default(),
            images: &ImageOptions { advisories: Some(state.clone()), ..Default::default() },
            release: (release.digest().unwrap(), release),
            progress: &Progress::quiet(),
            clock: &FixedClock::new(self.now.get()),
        };
        work(&context, &checkout).await
    }

    pub(super) async fn deliver_at(&self, commit: usize) -> Result<Ending, Failure> {
        self.at(commit, async |context, checkout| deliver_files(context, checkout, None).await)
            .await
    }

    /// Delivers the last commit.
    pub(super) async fn deliver(&self) -> Ending {
        self.deliver_at(self.head()).await.unwrap()
    }

    /// Lets ann commit this server version, and delivers it.
    pub(super) async fn release(&self, version: &str) -> Ending {
        self.commit("ann", &format!("{{servers: {{version: {version}}}}}"));
        self.deliver().await
    }

    /// Votes on the release of a commit, in the only protected environment.
    pub(super) async fn vote_at(
        &self,
        commit: usize,
        person: &str,
        vote: Vote,
    ) -> Result<Option<String>, Failure> {
        self.at(commit, async |context, _| {
            Ok(cast(context, person, Subject::Release(&context.release, vote)).await?.0)
        })
        .await
    }

    /// Starts a maintenance of production with everyone's approval, or ends it.
    pub(super) async fn maintain(&self, ends: bool) -> Result<(), Failure> {
        self.at(self.head(), async |context, _| {
            let production = &named("production");
            let context =
                &DeliveryContext { release: context.folder.running(production)?, ..*context };
            if ends {
                return crate::end_maintenance(context, production, operator().name)
                    .await
                    .map(drop);
            }
            for person in PEOPLE {
                cast(context, person, Subject::Maintenance).await?;
            }
            crate::begin_maintenance(context, production).await.map(drop)
        })
        .await
    }

    /// Lets bob approve the last commit, and delivers it.
    pub(super) async fn approve(&self) -> Ending {
        assert_eq!(self.vote_at(self.head(), "bob", Vote::Approval).await.unwrap(), None);
        self.deliver().await
    }

    pub(super) async fn promote(&self, commit: usize, environment: &str) -> Result<(), Failure> {
        self.at(commit, async |context, _| {
            promote(context, &named(environment), operator(), false).await
        })
        .await
    }

    /// Rolls production back. With `restore`, it may lose data.
    pub(super) async fn roll_back(&self, restore: bool) -> Result<Vec<String>, Failure> {
        let back = async |context: &DeliveryContext<'_>, _: &dyn Checkout| {
            let production = &named("production");
            let context =
                &DeliveryContext { release: context.folder.running(production)?, ..*context };
            let planned = plan_rollback(context, production, None, restore).await?;
            roll_back(context, production, planned, operator()).await
        };
        self.at(self.head(), back).await
    }

    /// Returns the changes to clusters since the last call.
    pub(super) fn calls(&self) -> Vec<String> {
        std::mem::take(&mut self.clusters.0.borrow_mut().calls)
    }
}
