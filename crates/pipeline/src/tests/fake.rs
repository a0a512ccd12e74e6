//! Clusters that exist only in memory, and record what is done to them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use vaultyard_admin::{
    Activity, AdminSession, Applied, ApplyRequest, ClusterAdmin, Declared, DestroyOptions,
    DestroyPlan, Endpoint, Location, Observation, Plan, Protection, RehearsalAdmin, Result,
    SettingsAdmin,
};
use vaultyard_api::Status;
use vaultyard_delivery::identity::{Identity, Place};
use vaultyard_manifest::Target;
use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::verification::Verification;
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::Restore;
use vaultyard_settings::access::Directory;
use vaultyard_settings::{Inventory, Item, Options, Secrets, Settings, preview};
use vaultyard_vault::verification::Outcome;
use vaultyard_vault::verification::replay::Replayed;

use crate::Clusters;

#[derive(Default)]
pub(super) struct World {
    /// The changes, such as `production: up 2.7.1`.
    pub(super) calls: Vec<String>,
    /// The next of these changes fails. With [`Kind::Failed`], the release is at fault.
    pub(super) fails: Option<(&'static str, Kind)>,
    /// The checks fail for this environment and version, such as `production 2.7.2`.
    pub(super) unhealthy: Option<&'static str>,
    /// The changes that start with this text fail, because an API is down.
    pub(super) outage: Option<&'static str>,
    /// The roles that were created by hand, in every cluster.
    pub(super) manual: Vec<Item>,
    /// The settings before and after each apply, and its options.
    pub(super) written: Vec<([Settings; 2], Options)>,
    /// The clusters that refuse manual changes.
    pub(super) protected: BTreeSet<String>,
    /// Whether a copy never finishes.
    pub(super) copy_hangs: bool,
    /// The clusters that are not running.
    pub(super) stopped: BTreeSet<String>,
    /// The sealed clusters.
    pub(super) sealed: BTreeSet<String>,
    /// Every document that took effect, by cluster.
    pub(super) applied: Vec<(String, Document)>,
    /// The next document takes effect in this cluster, and then the caller is interrupted.
    pub(super) interrupts: Option<&'static str>,
    /// The settings of each cluster.
    pub(super) settings: BTreeMap<String, Settings>,
    /// The settings and the options of the last plan.
    planned: (Settings, Options),
    /// The pipeline that last delivered to each cluster.
    pub(super) pipelines: BTreeMap<String, String>,
    /// How often each cluster was destroyed.
    generations: BTreeMap<String, u8>,
    pub(super) clusters: BTreeMap<String, (Document, Option<VersionChange>)>,
}

impl World {
    pub(super) fn destroy(&mut self, name: &str) {
        self.clusters.remove(name);
        *self.generations.entry(name.to_owned()).or_default() += 1;
    }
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

    async fn check(
        &self,
        endpoint: &Endpoint,
        _: &Verification,
        _: &ClusterName,
        _: &[std::path::PathBuf],
    ) -> Result<Vec<Outcome>> {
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
        if world.outage.is_some_and(|it| call.starts_with(it)) {
            return Err(Failure::text(Kind::Failed, "503"));
        }
        let failure = world.fails.take_if(|(failing, _)| *failing == call);
        world.calls.push(call);
        failure.map_or(Ok(()), |(_, kind)| {
            Err(Failure::text(kind, "it failed").caused_by_change(kind == Kind::Failed))
        })
    }

    fn declare(&self, how: &str, document: &Document) -> Result<()> {
        let towards = document.cluster.servers.version.clone();
        self.record(&format!("{how} {towards}"))?;
        let world = &mut *self.world.borrow_mut();
        world.stopped.remove(&self.name);
        world.applied.push((self.name.clone(), document.clone()));
        let change = world.clusters.remove(&self.name).and_then(|(old, last)| {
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
        world.clusters.insert(self.name.clone(), (document.clone(), change));
        let interrupted = world.interrupts.take_if(|name| *name == self.name);
        interrupted.map_or(Ok(()), |_| Err(Failure::text(Kind::Interrupted, "interrupted")))
    }
}

fn unused<T>() -> Result<T> {
    Err(Failure::text(Kind::Failed, "the fake does not support this"))
}

#[async_trait(?Send)]
impl ClusterAdmin for FakeAdmin {
    async fn observe(&self, _: &Cluster) -> Result<Observation> {
        let (world, name) = (self.world.borrow(), &self.name);
        let place = Place::Local { host: "fake".to_owned(), directory: name.clone() };
        let Some((document, _)) = world.clusters.get(name) else {
            return Ok(Observation::stopped(Identity { place, ids: Vec::new() }));
        };
        let ids = vec![format!("{name}-{}", world.generations.get(name).unwrap_or(&0))];
        let status = serde_json::json!({
            "name": "vault", "target": "local", "phase": "Ready", "reason": "", "address": "",
            "servers": [], "controllers": [], "conditions": [],
        });
        let activity = match world.stopped.contains(name) {
            _ if world.sealed.contains(name) => Activity::Held("it was sealed".to_owned()),
            true => Activity::Stopped,
            false => {
                Activity::Running { status: serde_json::from_value(status).unwrap(), since: None }
            }
        };
        let (identity, document) = (Identity { place, ids }, Some(document.clone()));
        Ok(Observation {
            identity,
            document,
            images: None,
            is_unprotected: !world.protected.contains(name),
            pipeline: world.pipelines.get(name).cloned(),
            activity,
        })
    }

    /// The fake has no conditions, so its names are never published.
    async fn status(&self) -> Result<Status> {
        unused()
    }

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

    async fn protect(&self, _: &Cluster, protection: &Protection) -> Result<()> {
        let mut world = self.world.borrow_mut();
        world.protected.remove(&self.name);
        world.protected.extend(protection.needs_approval.then(|| self.name.clone()));
        world.pipelines.insert(self.name.clone(), protection.pipeline.clone());
        Ok(())
    }

    async fn locate(&self) -> Result<()> {
        unused()
    }

    async fn exists(&self) -> Result<bool> {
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

    async fn plan_destroy(&self, _: DestroyOptions) -> Result<Option<DestroyPlan>> {
        unused()
    }

    async fn destroy(&self, _: DestroyOptions, _: &Progress) -> Result<()> {
        unused()
    }
}

#[async_trait(?Send)]
impl RehearsalAdmin for FakeAdmin {
    async fn copy_from(&self, _: &Location, _: &Document, _: &Progress) -> Result<bool> {
        if self.world.borrow().copy_hangs {
            std::future::pending::<()>().await;
        }
        Ok(false)
    }

    async fn recorded_reads(&self, _: &Location, _: &Progress) -> Result<Vec<Replayed>> {
        unused()
    }

    async fn discard_copy(&self, _: &Document, _: &Progress) -> Result<()> {
        self.record("discard")
    }
}

#[async_trait(?Send)]
impl SettingsAdmin for FakeAdmin {
    async fn settings_secrets(&self, _: &Cluster, settings: &Settings) -> Result<Secrets> {
        settings.secret_names().iter().try_for_each(|it| self.record(&format!("read {it}")))?;
        Ok(Secrets::default())
    }

    async fn plan_settings(
        &self,
        settings: &Settings,
        _: &Secrets,
        options: Options,
    ) -> Result<vaultyard_settings::Plan> {
        let mut world = self.world.borrow_mut();
        let mut before = Settings {
            remove: BTreeSet::new(),
            ..world.settings.get(&self.name).cloned().unwrap_or_default()
        };
        // Only `remove` deletes an engine, and never in a rollback.
        let mut after = settings.clone();
        after.remove.retain(|address| {
            !options.rollback && before.items.iter().any(|it| it.address == *address)
        });
        let is_kept = |it: &&Item| {
            it.kind == vaultyard_settings::Kind::Engine
                && !settings.items.contains(it)
                && !after.remove.contains(&it.address)
        };
        after.items.extend(before.items.iter().filter(is_kept).cloned());
        world.planned = (after.clone(), options);
        for side in [&mut before, &mut after] {
            side.items.extend(world.manual.clone());
        }
        Ok(preview(&before, &after).into())
    }

    /// Records a call such as `roll back settings [shop]`, with the names of the items.
    async fn apply_settings(
        &self,
        _: vaultyard_settings::Plan,
        _: &Secrets,
        _: &Progress,
    ) -> Result<vaultyard_settings::Outcome> {
        let (settings, options) = self.world.borrow().planned.clone();
        let verb = match options {
            Options { rehearsal: true, .. } => "rehearse",
            Options { rollback: true, .. } => "roll back",
            _ => "apply",
        };
        let names: Vec<_> = settings.items.iter().map(Item::name).collect();
        self.record(&format!("{verb} settings [{}]", names.join(", ")))?;
        let mut world = self.world.borrow_mut();
        let before = world.settings.insert(self.name.clone(), settings.clone()).unwrap_or_default();
        world.written.push(([before, settings], options));
        Ok(vaultyard_settings::Outcome { changed: 0, warnings: Vec::new() })
    }

    async fn read_settings(&self) -> Result<Inventory> {
        unused()
    }

    async fn read_access(&self) -> Result<Directory> {
        unused()
    }
}
