//! Reconciles the publicly trusted certificate and the cluster's DNS records, and checks the Ingress or Gateway. All
//! run in the certificates controller's leader, because they share credentials and addresses.

mod addresses;
mod asked;
mod by_proxies;
mod expiry;
mod load_balancer;
mod reachability;
mod sources;
mod store;
mod targets;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use by_proxies::ByProxies;
use expiry::PublicInventory;
use futures_util::future::select_all;
use jiff::Timestamp;
use load_balancer::LoadBalancer;
use reachability::Reachability;
use serde_json::Value;
use store::{ExistingSecret, KubernetesStore};
use tokio::sync::watch;
use tokio::task::JoinSet;
use vaultyard_api::Record;
use vaultyard_api::object::{ClusterStatus, Field, VaultCluster};
use vaultyard_api::report::ReconcilerReports;
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_engine::reports::ReportReceiver;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Existing;
use vaultyard_model::port::reconciler::{Report, Waiting};
use vaultyard_plan::reconcilers::{self, Row};
use vaultyard_render::kubernetes::pod::PROVIDER_FOLDER;
use vaultyard_runtime::expiry::ExpiryCheck;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::reconcilers::names::Desired;
use vaultyard_runtime::reconcilers::public_endpoint::EndpointPorts;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::kind::SECRET;
use zeroize::Zeroizing;

use super::leader_election::Context;
use crate::certificates::MANAGER;
use crate::error::ControllerError;
use crate::trust;

/// The poll interval for the provider files, which kubelet updates within two minutes.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The reconcilers that run here.
pub(crate) const ROWS: [&Row; 3] =
    [&reconcilers::PUBLIC_CERTIFICATE, &reconcilers::NAMES, &reconcilers::REACHABILITY];

/// The reconcilers for one document. They stop when this is dropped.
pub(crate) struct PublicReconcilers {
    /// The thumbprint of the ACME account that the proxies answer challenges for, once known.
    pub(crate) account: watch::Receiver<Option<String>>,
    found: watch::Sender<Option<String>>,
    of: Option<Cluster>,
    /// The record deletions that the user has approved.
    approved: watch::Sender<Option<String>>,
    /// Whether the cluster's deletion has been requested.
    leaves: watch::Sender<bool>,
    /// When a new ACME certificate was last requested.
    renewal: watch::Sender<Option<Timestamp>>,
    task: JoinSet<()>,
}

/// The inputs and outputs of the running reconcilers.
#[derive(Clone)]
struct Channels {
    approved: watch::Receiver<Option<String>>,
    leaves: watch::Receiver<bool>,
    renewal: watch::Receiver<Option<Timestamp>>,
    account: watch::Sender<Option<String>>,
    /// The id of the cluster instance.
    instance: String,
}

impl Default for PublicReconcilers {
    fn default() -> Self {
        let (found, account) = watch::channel(None);
        let (approved, leaves, renewal) = Default::default();
        Self { account, found, of: None, approved, leaves, renewal, task: JoinSet::new() }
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
        let renewal = annotations.renewal.and_then(|time| time.parse().ok());
        self.renewal.send_if_modified(|last| std::mem::replace(last, renewal) != renewal);
        if self.of.as_ref().is_some_and(|current| is_same(current, cluster)) {
            return;
        }
        self.task = JoinSet::new();
        self.of = Some(cluster.clone());
        context.reconcilers.send_replace(None);
        context.expiries.set(Vec::new());
        if ROWS.iter().any(|row| (row.wanted)(cluster)) {
            let cluster = cluster.with_provider_files_in(Path::new(PROVIDER_FOLDER));
            let channels = Channels {
                approved: self.approved.subscribe(),
                leaves: self.leaves.subscribe(),
                renewal: self.renewal.subscribe(),
                account: self.found.clone(),
                instance,
            };
            self.task.spawn(keep(context.clone(), cluster, channels));
        }
    }
}

fn is_same(one: &Cluster, other: &Cluster) -> bool {
    one.dns == other.dns
        && one.certificates.public == other.certificates.public
        && one.ingress.front == other.ingress.front
        && one.ingress.service == other.ingress.service
}

/// Runs the reconcilers, and restarts them whenever the provider files change.
async fn keep(context: Context, cluster: Cluster, channels: Channels) {
    let object = ClusterObject::new(context.api.clone(), &context.names);
    let mut written = None;
    loop {
        let files = contents(&cluster);
        let (publish, records) = watch::channel(Vec::new());
        let started = all_provided(&context, &cluster)
            .and_then(|()| start(&context, &cluster, channels.clone(), publish));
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
                    let is_known = looking.any(|it| it.report.borrow().begun);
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
    // The files of an existing CA are needed only to create or rotate the cluster's CA.
    let mut cluster = cluster.clone();
    cluster.certificates.given = None;
    let files = cluster.provider_files();
    let Some(missing) = files.iter().find(|file| !file.exists()) else { return Ok(()) };
    let (names, entry) = (&context.names, missing.file_name().unwrap_or_default());
    Err(ControllerError::NoProviderFile {
        secret: Reference::within(SECRET, names.operations(), &names.provider_files()),
        entry: entry.to_string_lossy().into_owned(),
    }
    .failed())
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
    Channels { approved, leaves, renewal, account, instance }: Channels,
    published: watch::Sender<Vec<Record>>,
) -> Result<Running, Failure> {
    let Context { api, names, .. } = context;
    let mut running = Running::new(Arc::new(SystemClock));
    let addresses = addresses::follow(context, cluster, &mut running)?;
    let (publish, desired) = watch::channel(Desired {
        lacks: Some("the targets of the DNS records are not known yet".to_owned()),
        ..Desired::default()
    });
    if (reconcilers::NAMES.wanted)(cluster) {
        let targets = targets::follow(context, cluster, &mut running);
        let inputs = (targets.unwrap_or_else(|| addresses.clone()), leaves);
        running.tasks.spawn(sources::follow(api.clone(), cluster.clone(), inputs, publish));
    }
    if (reconcilers::REACHABILITY.wanted)(cluster) {
        let reconciler = Reachability::new(cluster.dns.host.clone(), addresses.clone())?;
        running.start(&reconcilers::REACHABILITY, None, reconciler, addresses.clone());
    }
    let load_balancer = Arc::new(LoadBalancer::new(context, cluster, addresses.clone()));
    let existing = match cluster.existing_certificate() {
        Some(Existing::Secret(name)) => Some(Arc::new(ExistingSecret {
            api: api.clone(),
            object: Reference::within(SECRET, names.namespace(), name.as_str()),
            load_balancer: load_balancer.clone(),
        }) as _),
        _ => None,
    };
    let ports = EndpointPorts {
        existing,
        store: Arc::new(KubernetesStore::new(context, cluster, load_balancer)),
        renewal,
        http_solver: &|_| {
            let (root, host) = (trust::object(names), names.service_host());
            Arc::new(ByProxies { api: api.clone(), root, host, account: account.clone() })
        },
        desired,
        approved,
        published,
        instance,
    };
    ports.start(cluster, &mut running)?;
    let inventory = PublicInventory {
        context: context.clone(),
        cluster: cluster.clone(),
        addresses,
        public: None,
    };
    let check = ExpiryCheck { inventory, metrics: context.expiries.clone() };
    let renewed = running.report(&reconcilers::PUBLIC_CERTIFICATE);
    running.start(&reconcilers::EXPIRY, None, check, renewed);
    Ok(running)
}
