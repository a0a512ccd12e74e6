//! One reconcile of the images controller: inventories new images, fetches advisories and evaluates the policy.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use tracing::warn;
use vaultyard_images::advisories::Source;
use vaultyard_images::gate::{Refusal, Verdict};
use vaultyard_model::cluster::{ImagePolicy, ImageWatch};
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::{Cluster, chain};
use vaultyard_registry::ImageName;
use vaultyard_registry::client::Settings;
use vaultyard_registry::logins::LoginFiles;
use vaultyard_registry::store::Image;
use vaultyard_render::kubernetes::controllers::images::{ADVISORIES_FOLDER, FILES_FOLDER};
use vaultyard_render::kubernetes::pull_secrets;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::images::gate::{Fixed, Gate, Inventories};
use vaultyard_runtime::images::registries_with;
use vaultyard_runtime::images::remedies::status_suffix;
use vaultyard_runtime::progress::Progress;

use super::advisories::Advisories;

/// The longest delay before a failed fetch is retried.
const AGAIN: Duration = Duration::from_secs(300);

/// The watched images and their settings.
#[derive(Clone, PartialEq)]
pub(super) struct Watched {
    /// The server images. There are two during a rollout.
    servers: BTreeSet<String>,
    watch: ImageWatch,
    policy: ImagePolicy,
    logins: Vec<PathBuf>,
}

impl Watched {
    /// Returns `None` while no server has a pod.
    pub(super) fn for_cluster(cluster: &Cluster, status: vaultyard_api::Status) -> Option<Self> {
        let servers: BTreeSet<_> = status.servers.into_iter().filter_map(|it| it.image).collect();
        servers.first()?;
        let mut policy = cluster.images.policy.clone().unwrap_or_default();
        // Signatures were verified before the images ran, and advisories do not affect them.
        policy.signers.clear();
        // Waiting for one scan would delay the report on the other images.
        policy.scan_timeout = Duration::ZERO;
        for file in &mut policy.statements {
            *file = Path::new(FILES_FOLDER).join(file.file_name().unwrap_or_default());
        }
        Some(Self {
            servers,
            watch: cluster.images.watch.clone()?,
            policy,
            logins: pull_secrets::files(cluster),
        })
    }

    async fn image(&self, name: &str) -> Result<Image, Failure> {
        let host = name.split('/').take(1).filter(|_| self.watch.plain_http);
        let settings =
            Settings { plain_http: host.map(str::to_owned).collect(), ..Settings::default() };
        let registries = registries_with(settings, LoginFiles::named(self.logins.clone()))?;
        Image::new(&name.parse::<ImageName>().map_err(failed)?, &registries).await.map_err(failed)
    }
}

/// The image policy reconciler.
pub(super) struct ImageWatcher {
    /// Vaultyard's own image.
    own: String,
    watched: watch::Receiver<Option<Watched>>,
    inventories: Inventories,
    advisories: Advisories,
    /// The verdicts for the images that the last check allowed.
    allowed: Vec<Verdict>,
}

impl ImageWatcher {
    pub(super) fn new(own: String, watched: watch::Receiver<Option<Watched>>) -> Self {
        Self {
            own,
            watched,
            inventories: Inventories::default(),
            advisories: Advisories::default(),
            allowed: Vec::new(),
        }
    }

    /// Returns a policy violation, or why the policy cannot be evaluated.
    async fn look(
        &mut self,
        watched: &Watched,
        now: Timestamp,
    ) -> Result<Option<Waiting>, Failure> {
        self.allowed.clear();
        let (mut all, mut sources) = (Vec::new(), BTreeSet::new());
        for name in watched.servers.iter().chain([&self.own]) {
            let image = watched.image(name).await?;
            let listed = self.inventories.inventory_for(&image).await?;
            sources.extend(
                listed.platforms.iter().flat_map(|it| Source::for_inventory(&it.inventory)),
            );
            all.push((name, image.store, listed));
        }
        // The cached advisories may already reject an image, which takes precedence over a fetch error.
        let lost = self.advisories.update(&watched.watch, sources, now).await.err();
        let mut unknown = lost.map(|why| format!("cannot fetch advisories: {}", chain(&why)));
        let quiet = Progress::quiet();
        let gate = Gate::open(&watched.policy, Path::new(ADVISORIES_FOLDER), now, &quiet)?;
        for (name, store, listed) in all {
            let mut verdict = gate.judge(&listed, &store, &store).await?;
            verdict
                .scan_warnings()
                .chain(verdict.advisory_warnings())
                .for_each(|note| warn!("{note}"));
            verdict.refusals.sort_by_key(Refusal::is_inconclusive);
            let Some(refused) = verdict.sentence(name) else {
                self.allowed.push(verdict);
                continue;
            };
            if verdict.refusals.iter().all(Refusal::is_inconclusive) {
                unknown.get_or_insert(refused);
                continue;
            }
            let fixed = gate.fixed((&listed, &verdict), &[&store], &mut self.inventories).await;
            let reason = refused + &way_out(&self.own, name, &verdict, fixed).unwrap_or_default();
            return Ok(Some(Waiting { reason, stuck: true }));
        }
        Ok(unknown.map(|reason| Waiting { reason, stuck: false }))
    }
}

/// Returns a message suffix with the command that replaces a rejected image.
fn way_out(own: &str, refused: &str, verdict: &Verdict, fixed: Option<Fixed>) -> Option<String> {
    let (version, image) = match fixed {
        Some(Fixed { image, .. }) if refused == own => {
            return Some(format!("; `vaultyard apply` with `--image {image}` replaces it"));
        }
        Some(Fixed { version, image }) => (version.to_string(), image),
        None => (verdict.upgrade.as_ref()?.to_string(), "IMAGE".to_owned()),
    };
    let images = format!("--image {own} --server-image {image}");
    Some(format!("; `vaultyard upgrade --to {version} --target kubernetes {images}` replaces it"))
}

#[async_trait]
impl Reconciler for ImageWatcher {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let unknown = |reason: &str| Some(Waiting { reason: reason.to_owned(), stuck: false });
        let Some(watched) = self.watched.borrow().clone() else {
            return ReconcileOutcome {
                did: None,
                waiting: unknown("no server has a pod yet"),
                next: AGAIN,
            };
        };
        let waiting = self.look(&watched, now).await.unwrap_or_else(|it| unknown(it.message()));
        let next = match waiting {
            Some(Waiting { stuck: false, .. }) => watched.watch.interval.min(AGAIN),
            _ => watched.watch.interval,
        };
        ReconcileOutcome { did: None, waiting, next }
    }

    fn found(&self) -> Option<String> {
        let warnings = status_suffix(self.allowed.iter());
        (!warnings.is_empty()).then(|| format!("the policy allows the running images{warnings}"))
    }
}
