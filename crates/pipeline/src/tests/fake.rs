//! Clusters that exist only in memory, and record what is done to them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use vaultyard_admin::{
    AdminSession, Applied, ApplyRequest, ClusterAdmin, Declared, DestroyOptions, DestroyPlan,
    Endpoint, Location, Plan, Protection, RestorePlan, Result,
};
use vaultyard_api::Status;
use vaultyard_manifest::Target;
use vaultyard_model::Cluster;
use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::verification::Verification;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_vault::verification::Outcome;
use vaultyard_vault::verification::replay::Replayed;

use crate::Clusters;

#[derive(Default)]
pub(super) struct World {
    /// The changes, such as `production: up 2.7.1`.
    pub(super) calls: Vec<String>,
    /// The next of these changes fails.
    pub(super) fails: Option<(&'static str, Kind)>,
    /// The checks fail for this environment and version, such as `production 2.7.2`.
    pub(super) unhealthy: Option<&'static str>,
    /// Whether a copy never finishes.
    pub(super) copy_hangs: bool,
    clusters: BTreeMap<String, (Document, Option<VersionChange>)>,
}

#[derive(Default, Clone)]
pub(super) struct FakeClusters(pub(super) Rc<RefCell<World>>);

#[async_trait(?Send)]
impl Clusters for FakeClusters {
    fn open(&self, location: &Location) -> Box<dyn ClusterAdmin> {
        let Location::Local(Some(state)) = location else { panic!("{location:?}") };
        Box::new(FakeAdmin {
            name: state.file_name().unwrap().display().to_string(),
            world: self.0.clone(),
        })
    }

    async fn check(&self, endpoint: &Endpoint, _: &Verification) -> Result<Vec<Outcome>> {
        match self.0.borrow().unhealthy == Some(&endpoint.url) {
            true => Err(Failure::text(Kind::Failed, "a check failed")),
            false => Ok(Vec::new()),
        }
    }
}

struct FakeAdmin {
    name: String,
    world: Rc<RefCell<World>>,
}

impl FakeAdmin {
    fn record(&self, what: &str) -> Result<()> {
        let (mut world, call) = (self.world.borrow_mut(), format!("{}: {what}", self.name));
        let failure = world.fails.take_if(|(failing, _)| *failing == call);
        world.calls.push(call);
        failure.map_or(Ok(()), |(_, kind)| Err(Failure::text(kind, "it failed")))
    }

    fn declare(&self, how: &str, document: &Document) -> Result<()> {
        let towards = document.cluster.servers.version.clone();
        self.record(&format!("{how} {towards}"))?;
        let clusters = &mut self.world.borrow_mut().clusters;
        let change = clusters.remove(&self.name).and_then(|(old, last)| {
            let (from, snapshot) = (old.cluster.servers.version, Some("before".to_owned()));
            let change = VersionChange {
                from: [from.clone()].into(),
                towards,
                snapshot,
                taken: Default::default(),
                led: true,
            };
            if from == change.towards { last } else { Some(change) }
        });
        clusters.insert(self.name.clone(), (document.clone(), change));
        Ok(())
    }
}

fn unused<T>() -> Result<T> {
    Err(Failure::text(Kind::Failed, "the fake does not support this"))
}

#[async_trait(?Send)]
impl ClusterAdmin for FakeAdmin {
    async fn declared(&self) -> Result<Declared> {
        let (document, version_change) = self.world.borrow().clusters[&self.name].clone();
        Ok(Declared { target: Target::Local, document, former: None, version_change })
    }

    async fn endpoint(&self) -> Result<Endpoint> {
        let mut endpoint = Endpoint::default();
        endpoint.url =
            format!("{} {}", self.name, self.declared().await?.document.cluster.servers.version);
        Ok(endpoint)
    }

    async fn up(&self, request: &ApplyRequest, _: &Progress) -> Result<()> {
        self.declare("up", &request.document)
    }

    async fn check_rollback(&self, _: &Restore, _: &ApplyRequest, _: &Progress) -> Result<()> {
        Ok(())
    }

    async fn roll_back(&self, _: &Restore, request: &ApplyRequest, _: &Progress) -> Result<()> {
        self.declare("restore", &request.document)
    }

    async fn finish_rollback(&self, _: Duration, _: &Progress) -> Result<()> {
        Ok(())
    }

    async fn protect(&self, _: &Cluster, _: &Protection) -> Result<()> {
        Ok(())
    }

    async fn copy_from(&self, _: &Location, _: &Document, _: &Progress) -> Result<bool> {
        if self.world.borrow().copy_hangs {
            std::future::pending::<()>().await;
        }
        Ok(false)
    }

    async fn discard_copy(&self, _: &Document, _: &Progress) -> Result<()> {
        self.record("discard")
    }

    async fn locate(&self) -> Result<()> {
        unused()
    }

    async fn status(&self) -> Result<Status> {
        unused()
    }

    async fn log_in(&self) -> Result<AdminSession> {
        unused()
    }

    async fn authorize(&self, _: &ApplyRequest, _: &Progress) -> Result<()> {
        unused()
    }

    async fn plan(&self, _: &ApplyRequest, _: &Progress) -> Result<Plan> {
        unused()
    }

    async fn apply(&self, _: &ApplyRequest, _: &Progress) -> Result<Applied> {
        unused()
    }

    async fn down(&self, _: &Progress) -> Result<()> {
        unused()
    }

    async fn plan_restore(&self, _: &str, _: &Progress) -> Result<RestorePlan> {
        unused()
    }

    async fn restore(&self, _: &RestorePlan, _: &Progress) -> Result<()> {
        unused()
    }

    async fn plan_destroy(&self, _: DestroyOptions) -> Result<Option<DestroyPlan>> {
        unused()
    }

    async fn destroy(&self, _: DestroyOptions, _: &Progress) -> Result<()> {
        unused()
    }

    async fn recorded_reads(&self, _: &Location, _: &Progress) -> Result<Vec<Replayed>> {
        unused()
    }
}
