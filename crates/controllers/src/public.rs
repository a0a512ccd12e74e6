//! Reconciles the publicly trusted certificate and the cluster's DNS records. Both run in the certificates controller's
//! leader, because they share credentials and one waits for the other.

mod addresses;
mod asked;
mod by_proxies;
mod sources;
mod store;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select_all;
use serde_json::Value;
use tokio::sync::watch;
use tokio::task::JoinSet;
use vaultyard_api::Record;
use vaultyard_api::object::{ClusterStatus, Field, VaultCluster};
use vaultyard_api::report::ReconcilerReports;
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_engine::reports::ReportReceiver;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Acme, Challenge, Existing};
use vaultyard_model::port::challenge::Challenges;
use vaultyard_model::port::reconciler::{Report, Waiting};
use vaultyard_model::port::zone::RecordName;
use vaultyard_plan::reconcilers::{self, Row};
use vaultyard_render::kubernetes::pod::PROVIDER_FOLDER;
use vaultyard_runtime::acme::PersistentChallenge;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::names::{self, Provider, naming};
use vaultyard_runtime::reconcilers::existing_certificate::ExistingCertificate;
use vaultyard_runtime::reconcilers::names::{Before, Desired, Names};
use vaultyard_runtime::reconcilers::public_certificate::{CertificateMemory, PublicCertificate};
use vaultyard_runtime::reconcilers::{After, never};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::SECRET;
use zeroize::Zeroizing;

use super::leader_election::Context;
use crate::certificates::MANAGER;
use crate::error::ControllerError;
use crate::trust;
use by_proxies::ByProxies;
use store::{ExistingSecret, KubernetesStore};

/// The poll interval for the provider files, which kubelet updates within two minutes.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The reconcilers that run here.
const ROWS: [&Row; 2] = [&reconcilers::PUBLIC_CERTIFICATE, &reconcilers::NAMES];

/// The reconcilers for one document. They stop when this is dropped.
pub(crate) struct PublicReconcilers {
    /// The thumbprint of the ACME account that the proxies answer challenges for, once known.
    pub(crate) account: watch::Receiver<Option<String>>,
    found: watch::Sender<Option<String>>,
    of: Option<Cluster>,
    /// The record deletions that the user has approved.
    approved: watch::Sender<Option<String>>,
    /// Whether the cluster is about to be deleted.
    leaves: watch::Sender<bool>,
    task: JoinSet<()>,
}

/// The inputs and outputs of the running reconcilers.
#[derive(Clone)]
struct Words {
    approved: watch::Receiver<Option<String>>,
    leaves: watch::Receiver<bool>,
    account: watch::Sender<Option<String>>,
    /// The id of the cluster instance.
    instance: String,
}

impl Default for PublicReconcilers {
    fn default() -> Self {
        let (found, account) = watch::channel(None);
        let (approved, leaves) = Default::default();
        Self { account, found, of: None, approved, leaves, task: JoinSet::new() }
    }
}

impl PublicReconcilers {
    /// Runs the reconcilers that this cluster requires.
    pub(crate) fn follow(
        &mut self,
        context: &Context,
        cluster: &Cluster,
        declared: Option<&Value>,
        instance: String,
    ) {
        let annotations = VaultCluster::new(declared.unwrap_or(&Value::Null)).annotations;
        self.approved.send_replace(annotations.dns_approved.map(str::to_owned));
        self.leaves.send_replace(annotations.leaves);
        if self.of.as_ref().is_some_and(|current| is_same(current, cluster)) {
            return;
        }
        self.task = JoinSet::new();
        self.of = Some(cluster.clone());
        context.reconcilers.send_replace(None);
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

/// Runs the reconcilers, and restarts them whenever the provider files change.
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
                    let reports = running
                        .report_receivers
                        .iter()
                        .map(|it| (it.row, it.report.borrow().clone()));
                    publish_reports(&context, &reports.collect());
                    let now: Vec<Record> = records.borrow().clone();
                    // The records are unknown until the zone has been read once.
                    let is_of_names = |it: &&ReportReceiver| it.row.name == reconcilers::NAMES.name;
                    let mut looking = running.report_receivers.iter().filter(is_of_names);
                    let is_known = looking.all(|it| it.report.borrow().begun);
                    if is_known && written.as_ref() != Some(&now) {
                        let names = Field::Valid(now.clone());
                        let patch = ClusterStatus { names, ..Default::default() }.to_patch();
                        match object.patch_status(MANAGER, &patch).await {
                            Ok(_) => written = Some(now),
                            Err(error) => tracing::warn!("{error}"),
                        }
                    }
                    wait(&mut running.report_receivers).await;
                }
            }
            Err(failure) => {
                let reason = failure.message().to_owned();
                let waiting = Some(Waiting { reason, stuck: true });
                let report = Report { waiting, begun: true, ..Report::default() };
                publish_reports(&context, &ROWS.iter().map(|row| (*row, report.clone())).collect());
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
    }
}

/// # Errors
/// Fails if a file that the document refers to is missing.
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

/// Publishes the reports on the Lease, from which the cluster controller copies them into the status.
fn publish_reports(context: &Context, reconcilers: &ReconcilerReports) {
    context.reconcilers.send_replace(serde_json::to_string(reconcilers).ok());
}

/// Waits until a report changes or the poll interval elapses.
async fn wait(report_receivers: &mut [ReportReceiver]) {
    let news = report_receivers.iter_mut().map(|receiver| Box::pin(receiver.report.changed()));
    tokio::time::timeout(POLL_INTERVAL, select_all(news)).await.ok();
}

fn start(
    context: &Context,
    cluster: &Cluster,
    Words { approved, leaves, account, instance }: Words,
    records_tx: watch::Sender<Vec<Record>>,
) -> Result<Running, Failure> {
    let clock = Arc::new(SystemClock);
    let mut running = Running::new(clock.clone());
    let provider = Provider::from_spec(&cluster.dns, clock)?;
    let (wanted, watching) = addresses::follow(context, cluster)?;
    running.tasks.spawn(watching);
    let mut certificate = None;
    if let Some(Existing::Secret(name)) = cluster.existing_certificate() {
        let object = Reference::within(SECRET, context.names.namespace(), name.as_str());
        let (api, host) = (context.api.clone(), cluster.dns.host.clone());
        let secret = ExistingSecret { api, object, addresses: wanted.clone(), host: host.clone() };
        let reconciler = ExistingCertificate { host, of: Arc::new(secret), served: None };
        certificate =
            Some(running.start(&reconcilers::PUBLIC_CERTIFICATE, None, reconciler, never()));
    }
    if let Some(acme) = cluster.acme() {
        let server_clients = (provider.as_ref(), account);
        let reconciler = ordered(context, cluster, acme, server_clients, wanted.clone())?;
        let report = running.start(&reconcilers::PUBLIC_CERTIFICATE, None, reconciler, never());
        // An HTTP-01 challenge needs the DNS record first.
        certificate = (acme.challenge != Challenge::Http01).then_some(report);
    }
    let Some(provider) = provider else { return Ok(running) };
    let why = "the DNS record is published once its certificate is served";
    let (publish, desired) = watch::channel(Desired {
        lacks: Some("the targets of the DNS records are not known yet".to_owned()),
        ..Desired::default()
    });
    running.tasks.spawn(sources::follow(
        context.api.clone(),
        cluster.clone(),
        (wanted, leaves),
        publish,
    ));
    let reconciler = Names {
        zone: provider.zone,
        servers: provider.servers,
        desired: desired.clone(),
        host: RecordName::from_host(&cluster.dns.host),
        approved,
        owner: cluster.dns.ownership.id.clone(),
        instance: names::instance(&cluster.dns.ownership, instance),
        policy: cluster.dns.policy,
        naming: naming(&cluster.dns.ownership)?,
        after: After { report: certificate, why },
        records_tx,
        before: Before::default(),
    };
    running.start(&reconcilers::NAMES, None, reconciler, desired);
    Ok(running)
}

/// Returns the reconciler for a certificate issued through ACME.
fn ordered(
    context: &Context,
    cluster: &Cluster,
    acme: &Acme,
    (provider, account): (Option<&Provider>, watch::Sender<Option<String>>),
    addresses: addresses::HostRecords,
) -> Result<PublicCertificate, Failure> {
    let challenges: Arc<dyn Challenges> = match (acme.challenge, provider) {
        (Challenge::DnsPersist01, _) => Arc::new(PersistentChallenge),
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
        found: CertificateMemory::default(),
    })
}
