//! The certificate that the world trusts, and the cluster's names at a DNS provider. Both are kept by who leads the
//! certificates controller: they use the same credentials, and one waits for the other.

mod addresses;
mod asked;
mod by_proxies;
mod sources;
mod store;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select_all;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::task::JoinSet;
use vaultyard_api::Record;
use vaultyard_api::report::KeepersTold;
use vaultyard_engine::keeping::Running;
use vaultyard_engine::reports::Heard;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Acme, Challenge, Existing};
use vaultyard_model::port::challenge::Challenges;
use vaultyard_model::port::keeper::{Report, Waiting};
use vaultyard_model::port::zone::RecordName;
use vaultyard_plan::keepers::{self, Row};
use vaultyard_render::kubernetes::pod::PROVIDER_FOLDER;
use vaultyard_runtime::acme::Standing;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::keepers::existing_certificate::ExistingCertificate;
use vaultyard_runtime::keepers::names::{Before, Desired, Names};
use vaultyard_runtime::keepers::public_certificate::{Found, PublicCertificate};
use vaultyard_runtime::keepers::{After, never};
use vaultyard_runtime::names::{self, Provider, naming};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::SECRET;
use zeroize::Zeroizing;

use super::declared::{DNS_APPROVED, LEAVES};
use super::leader_election::Context;
use crate::certificates::MANAGER;
use crate::error::ControllerError;
use crate::trust;
use by_proxies::ByProxies;
use store::{ExistingSecret, KubernetesStore};

/// Between two looks at the files of the providers, of which kubelet brings news within two minutes.
const LOOK: Duration = Duration::from_secs(5);
/// The rows of the keepers that run here.
const ROWS: [&Row; 2] = [&keepers::PUBLIC_CERTIFICATE, &keepers::NAMES];

/// The keepers of one document; they end when this is dropped.
pub(crate) struct PublicKeepers {
    /// The thumbprint of the account that proxies answer authorities for, once there is one.
    pub(crate) account: watch::Receiver<Option<String>>,
    found: watch::Sender<Option<String>>,
    of: Option<Cluster>,
    /// The deletions of records that a person has approved.
    approved: watch::Sender<Option<String>>,
    /// Whether the cluster is about to go.
    leaves: watch::Sender<bool>,
    task: JoinSet<()>,
}

/// What the keepers are told while they run, and what they tell.
#[derive(Clone)]
struct Words {
    approved: watch::Receiver<Option<String>>,
    leaves: watch::Receiver<bool>,
    account: watch::Sender<Option<String>>,
    /// The id of the cluster instance.
    instance: String,
}

impl Default for PublicKeepers {
    fn default() -> Self {
        let (found, account) = watch::channel(None);
        let (approved, leaves) = Default::default();
        Self { account, found, of: None, approved, leaves, task: JoinSet::new() }
    }
}

impl PublicKeepers {
    /// Has them run for this cluster, as far as it asks for them.
    pub(crate) fn follow(
        &mut self,
        context: &Context,
        cluster: &Cluster,
        declared: Option<&Value>,
        instance: String,
    ) {
        let said = |annotation: &str| {
            declared?["metadata"]["annotations"][annotation].as_str().map(str::to_owned)
        };
        self.approved.send_replace(said(DNS_APPROVED));
        self.leaves.send_replace(said(LEAVES).is_some());
        if self.of.as_ref().is_some_and(|of| is_same(of, cluster)) {
            return;
        }
        self.task = JoinSet::new();
        self.of = Some(cluster.clone());
        context.keepers.send_replace(None);
        if ROWS.iter().any(|row| (row.wanted)(cluster)) {
            let cluster = cluster.with_provider_files_in(Path::new(PROVIDER_FOLDER));
            let words = Words {
                approved: self.approved.subscribe(),
                leaves: self.leaves.subscribe(),
                account: self.found.clone(),
                instance,
            };
            self.task.spawn(keep(context.clone(), cluster, words));
        }
    }
}

fn is_same(one: &Cluster, other: &Cluster) -> bool {
    one.dns == other.dns
        && one.certificates.public == other.certificates.public
        && one.ingress.front == other.ingress.front
}

/// Runs them, anew whenever the files of the providers have changed.
async fn keep(context: Context, cluster: Cluster, words: Words) {
    let object = ClusterObject::new(context.api.clone(), &context.names);
    let mut written = None;
    loop {
        let files = contents(&cluster);
        let (publish, records) = watch::channel(Vec::new());
        let started = all_provided(&context, &cluster)
            .and_then(|()| start(&context, &cluster, words.clone(), publish));
        match started {
            Ok(mut running) => {
                while files == contents(&cluster) {
                    let told = running.heard.iter().map(|it| (it.row, it.report.borrow().clone()));
                    tell(&context, &told.collect());
                    let now: Vec<Record> = records.borrow().clone();
                    // Before the first look at the zone nothing is known of it.
                    let is_of_names = |it: &&Heard| it.row.name == keepers::NAMES.name;
                    let mut looking = running.heard.iter().filter(is_of_names);
                    let is_known = looking.all(|it| it.report.borrow().begun);
                    if is_known && written.as_ref() != Some(&now) {
                        match object.patch_status(MANAGER, &json!({"names": now})).await {
                            Ok(_) => written = Some(now),
                            Err(error) => tracing::warn!("{error}"),
                        }
                    }
                    wait(&mut running.heard).await;
                }
            }
            Err(failure) => {
                let reason = failure.message().to_owned();
                let waiting = Some(Waiting { reason, stuck: true });
                let report = Report { waiting, begun: true, ..Report::default() };
                tell(&context, &ROWS.iter().map(|row| (*row, report.clone())).collect());
                tokio::time::sleep(LOOK).await;
            }
        }
    }
}

/// # Errors
/// Which of the files that the document names is not there.
fn all_provided(context: &Context, cluster: &Cluster) -> Result<(), Failure> {
    let files = cluster.provider_files();
    let Some(missing) = files.iter().find(|file| !file.exists()) else { return Ok(()) };
    let (names, entry) = (&context.names, missing.file_name().unwrap_or_default());
    Err(failed(ControllerError::NoProviderFile {
        secret: Reference::within(SECRET, names.operations(), &names.provider_files()),
        entry: entry.to_string_lossy().into_owned(),
    }))
}

fn contents(cluster: &Cluster) -> Vec<Option<Zeroizing<Vec<u8>>>> {
    let files = cluster.provider_files().into_iter();
    files.map(|path| std::fs::read(path).ok().map(Zeroizing::new)).collect()
}

/// Has the Lease say it, from where the cluster controller takes it into the status.
fn tell(context: &Context, keepers: &KeepersTold) {
    context.keepers.send_replace(serde_json::to_string(keepers).ok());
}

/// Until one of them has news, or it is time to look.
async fn wait(heard: &mut [Heard]) {
    let news = heard.iter_mut().map(|heard| Box::pin(heard.report.changed()));
    tokio::time::timeout(LOOK, select_all(news)).await.ok();
}

fn start(
    context: &Context,
    cluster: &Cluster,
    Words { approved, leaves, account, instance }: Words,
    told: watch::Sender<Vec<Record>>,
) -> Result<Running, Failure> {
    let clock = Arc::new(SystemClock);
    let mut running = Running::new(clock.clone());
    let provider = Provider::of(&cluster.dns, clock)?;
    let (wanted, watching) = addresses::follow(context, cluster)?;
    running.tasks.spawn(watching);
    let mut certificate = None;
    if let Some(Existing::Secret(name)) = cluster.existing_certificate() {
        let object = Reference::within(SECRET, context.names.namespace(), name.as_str());
        let (api, host) = (context.api.clone(), cluster.dns.host.clone());
        let secret = ExistingSecret { api, object, addresses: wanted.clone(), host: host.clone() };
        let keeper = ExistingCertificate { host, of: Arc::new(secret), served: None };
        certificate = Some(running.start(&keepers::PUBLIC_CERTIFICATE, None, keeper, never()));
    }
    if let Some(acme) = cluster.acme() {
        let ways = (provider.as_ref(), account);
        let keeper = ordered(context, cluster, acme, ways, wanted.clone())?;
        let report = running.start(&keepers::PUBLIC_CERTIFICATE, None, keeper, never());
        // An authority that comes to port 80 finds it by the name.
        certificate = (acme.challenge != Challenge::Http01).then_some(report);
    }
    let Some(provider) = provider else { return Ok(running) };
    let why = "the name is published when its certificate is served";
    let (publish, desired) = watch::channel(Desired {
        lacks: Some("it is not known yet where the names lead".to_owned()),
        ..Desired::default()
    });
    running.tasks.spawn(sources::follow(
        context.api.clone(),
        cluster.clone(),
        (wanted, leaves),
        publish,
    ));
    let keeper = Names {
        zone: provider.zone,
        servers: provider.servers,
        desired: desired.clone(),
        host: RecordName::of(&cluster.dns.host),
        approved,
        owner: cluster.dns.ownership.id.clone(),
        instance: names::instance(&cluster.dns.ownership, instance),
        policy: cluster.dns.policy,
        naming: naming(&cluster.dns.ownership)?,
        after: After { report: certificate, why },
        told,
        before: Before::default(),
    };
    running.start(&keepers::NAMES, None, keeper, desired);
    Ok(running)
}

/// The certificate that an authority issues.
fn ordered(
    context: &Context,
    cluster: &Cluster,
    acme: &Acme,
    (provider, account): (Option<&Provider>, watch::Sender<Option<String>>),
    addresses: addresses::Known,
) -> Result<PublicCertificate, Failure> {
    let challenges: Arc<dyn Challenges> = match (acme.challenge, provider) {
        (Challenge::DnsPersist01, _) => Arc::new(Standing),
        (Challenge::Dns01, Some(provider)) => Arc::new(provider.challenges()),
        (Challenge::Http01, _) => {
            let (root, host) = (trust::object(&context.names), context.names.service_host());
            Arc::new(ByProxies { api: context.api.clone(), root, host, account })
        }
        (Challenge::Dns01, None) => {
            return Err(failed(ControllerError::NobodyWritesProofs));
        }
    };
    Ok(PublicCertificate {
        names: vec![cluster.dns.host.clone()],
        directory: acme.directory.as_str().to_owned(),
        acme: vaultyard_runtime::acme::authority(acme)?,
        challenge: acme.challenge,
        challenges,
        store: Arc::new(KubernetesStore::new(context, cluster, addresses)),
        after: After::NOTHING,
        found: Found::default(),
    })
}
