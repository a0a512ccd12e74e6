//! An environment's cluster, as one release declares it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use vaultyard_admin::images::ImageOptions;
use vaultyard_admin::kubernetes::connect;
use vaultyard_admin::{ApplyRequest, ClusterAdmin, KubernetesLocation, Location, Takeover};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::identity::Place;
use vaultyard_delivery::release::Release;
use vaultyard_durable as durable;
use vaultyard_model::ClusterName;
use vaultyard_runtime::document::parse;
use vaultyard_runtime::failure::{Failure, cannot};
use vaultyard_runtime::progress::{Progress, Show};

use crate::documents::{document, namespace, original};
use crate::obstacles::Milestones;
use crate::{DeliveryContext, executables};

/// How long one attempt waits until the cluster is ready. It is repeated while the cluster makes progress.
const TIMEOUT: Duration = Duration::from_secs(600);
const RESTART: &str = "the change affects more than the servers, so the cluster is restarted; requests fail during the restart";

/// An environment's cluster, and the request that applies a release to it.
pub(crate) struct Cluster<'a> {
    pub(crate) context: &'a DeliveryContext<'a>,
    pub(crate) environment: &'a ClusterName,
    pub(crate) location: Location,
    pub(crate) admin: Box<dyn ClusterAdmin>,
    pub(crate) request: ApplyRequest,
    /// The progress reporter, which prefixes messages with the environment's name.
    pub(crate) progress: Progress,
    pub(crate) release: Release,
    /// The digests of the binaries and libraries that the servers run, by path.
    pub(crate) files: BTreeMap<String, Digest>,
    pub(crate) milestones: Arc<Milestones>,
}

impl DeliveryContext<'_> {
    /// Returns an environment's cluster, as this release declares it.
    pub(crate) fn cluster<'a>(
        &'a self,
        environment: &'a ClusterName,
        release: &Release,
    ) -> Result<Cluster<'a>, Failure> {
        let document = document(self.pipeline, release, environment)?;
        let original = original(self.pipeline, environment);
        let images = release.images_of(original.as_str()).cloned();
        let location = match images {
            None => Location::Local(Some(self.folder.environment(environment))),
            Some(_) => Location::Kubernetes(KubernetesLocation {
                kubeconfig: self.kubernetes.kubeconfig.clone(),
                context: self.kubeconfig_context(original)?,
                namespace: Some(namespace(&document).to_owned()),
            }),
        };
        let name = environment.as_str();
        let document =
            location.place(name, parse(name, format!("{document:#}"), location.target())?)?;
        let (image, server_image) = images.map(|it| (it.vaultyard, it.server)).unzip();
        let mut request = ApplyRequest::new(
            document,
            ImageOptions { image, server_image, ..self.images.clone() },
            TIMEOUT,
        );
        request.takeover = Takeover::Fields;
        let files = release.environments.get(original.as_str()).map(|it| it.files.clone());
        let milestones = Arc::<Milestones>::default();
        let progress = Progress::to(Prefixed {
            environment: environment.clone(),
            to: self.progress.clone(),
            milestones: milestones.clone(),
        });
        Ok(Cluster {
            context: self,
            environment,
            admin: self.clusters.open(&location),
            location,
            request,
            progress,
            release: release.clone(),
            files: files.unwrap_or_default(),
            milestones,
        })
    }

    /// Returns the declared context, else that of `--context`, else the one that the environment was found with.
    fn kubeconfig_context(&self, environment: &ClusterName) -> Result<Option<String>, Failure> {
        let declared = self.declaration(environment).and_then(|it| it.kubernetes.as_ref());
        let named =
            declared.and_then(|it| it.context.as_ref()).or(self.kubernetes.context.as_ref());
        if named.is_some() || declared.is_some() || self.kubernetes.kubeconfig.is_some() {
            return Ok(named.cloned());
        }
        Ok(match self.folder.state(environment)?.identity.map(|identity| identity.place) {
            // Another user, or a pod, may reach the same cluster without that context.
            Some(Place::Kubernetes { context, .. }) => {
                context.filter(|it| connect::has_context(it))
            }
            _ => None,
        })
    }
}

impl Cluster<'_> {
    /// Applies the release, and waits until the cluster is ready.
    pub(crate) async fn apply(&self) -> Result<(), Failure> {
        executables::verify(&self.files)?;
        self.share_binaries()?;
        if self.admin.needs_restart(&self.request.document) && self.admin.status().await.is_ok() {
            self.context.progress.done(format!("{}: {RESTART}", self.environment));
        }
        self.with_retries(async || self.admin.up(&self.request, &self.progress).await).await
    }

    /// Stops the servers if they were started from files that this release has replaced.
    pub(crate) async fn stop_if_replaced(&self, running: &Release) -> Result<(), Failure> {
        let before = running.environments.get(self.environment.as_str());
        if before.is_some_and(|before| executables::are_replaced(&before.files, &self.files))
            && executables::verify(&self.files).is_ok()
            && self.admin.status().await.is_ok()
        {
            self.context.progress.done(format!("{}: {RESTART}", self.environment));
            self.admin.down(&self.progress).await?;
        }
        Ok(())
    }

    /// Returns the plan for applying the release, as text and, if the cluster has computed it, as data.
    pub(crate) async fn plan(
        &self,
    ) -> Result<(String, Option<vaultyard_api::plan::Plan>), Failure> {
        if self.admin.needs_restart(&self.request.document) {
            return Ok((format!("Plan: {RESTART}."), None));
        }
        let plan = self.admin.plan(&self.request, &self.progress).await?;
        Ok((format!("{}\n", plan.text.trim_end()), Some(plan.changes)))
    }

    /// Creates this cluster as a copy of `original`. Returns false if that does not exist.
    pub(crate) async fn copy_from(&self, original: &Cluster<'_>) -> Result<bool, Failure> {
        self.share_binaries()?;
        self.admin.copy_from(&original.location, &self.request.document, &self.progress).await
    }

    /// Links a local cluster to the shared directory of server binaries, so that each version is fetched once.
    fn share_binaries(&self) -> Result<(), Failure> {
        let Location::Local(Some(state)) = &self.location else { return Ok(()) };
        let (shared, own) = (self.context.folder.binaries(), state.join("binaries"));
        let share = || {
            durable::make_private_folder(&shared)?;
            durable::make_private_folder(state)?;
            if own.exists() { Ok(()) } else { std::os::unix::fs::symlink(&shared, &own) }
        };
        share().map_err(cannot("create", &own))
    }
}

/// Forwards the steps and warnings of one environment. Summaries for interactive users are dropped.
struct Prefixed {
    environment: ClusterName,
    to: Progress,
    milestones: Arc<Milestones>,
}

impl Show for Prefixed {
    fn done(&self, what: &str) {
        self.milestones.note(what);
        self.to.say(format!("  {}: {what}", self.environment));
    }

    fn warn(&self, what: &str) {
        what.lines().filter(|line| !line.is_empty()).for_each(|line| self.done(line.trim_start()));
    }

    fn waiting(&self, what: String) {
        self.milestones.note(&what);
        self.to.waiting(format!("{}: {what}", self.environment));
    }

    fn say(&self, _: &str) {}
    fn end(&self) {}
    fn resume(&self) {}
}
