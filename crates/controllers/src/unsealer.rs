//! `vaultyard controller unsealer`: the sidecar of a server. It initialises and unseals the server, maintains the auth
//! methods on the leader, delivers certificates, restarts the server if it hangs, and reports its state.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tracing::{info, warn};
use vaultyard_certificates::tls::{client_config, server_config};
use vaultyard_engine::prober::{self, Probed};
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_engine::reports::Reports;
use vaultyard_engine::watcher::{Looks, Watched, Watcher};
use vaultyard_keys::access::Settings;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_keys::last_unsealed::UnsealLog;
use vaultyard_keys::volume::directory::DirectoryVolume;
use vaultyard_model::access::Identity;
use vaultyard_model::cluster::Snapshots;
use vaultyard_model::layout::API_PORT;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::Host;
use vaultyard_model::port::key_storage::{KeyEncryption, KeyStore};
use vaultyard_model::port::server::Server;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_plan::history::History;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::reconcilers;
use vaultyard_runtime::expiry::ExpiryCheck;
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::key_store::verifier::KeyVerifier;
use vaultyard_runtime::ownership::Stores;
use vaultyard_runtime::reconcilers::access::ServerClients;
use vaultyard_runtime::reconcilers::served_certificate::Loading;
use vaultyard_runtime::reconcilers::{
    Ports, ServerPorts, never, start_per_cluster, start_per_server,
};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::pod::{Looker, Paths, PodHost, gate, watch_server};
use vaultyard_vault::Client;

use super::audit::PodAudit;
use super::configuring::PodConfiguration;
use super::delivery::DeliveryReconciler;
use super::expiry::PodInventory;
use super::leader_access::LeaderAccess;
use super::leaving::{self, DepartureReconciler};
use super::membership::{self, Part, Role};
use super::mounted::Mounted;
use super::operating::OperationReconciler;
use super::own_logins::OwnLogins;
use super::plugins::PodSite;
use super::pod::ServerPod;
use super::prepare::{self, prepared};
use super::restore_tests::RestoreTests;
use super::reviewer::Reviewer;
use super::settings::{self, PodApplier, PodSecrets, SettingsReconciler};
use super::snapshots::SnapshotReconciler;
use super::throw_away::{self, ThrowAwayServer};
use super::trusted::{self, Trusted};
use super::unsealer_api::{Begun, UnsealerApi};
use super::{key_store, named, peer_api, probes, sealing, sites, unseal_log_sync};
use crate::error::ControllerError;

/// The delay between attempts to open the key store.
const TRY_AGAIN: Duration = Duration::from_secs(1);
/// The poll interval for the document.
const READ_AGAIN: Duration = Duration::from_secs(10);
/// How long a reconciler may take to finish at shutdown. Initialisation takes up to 9 s.
const LAST_ROUND: Duration = Duration::from_secs(15);

/// Manages this pod's server until a stop signal arrives.
pub async fn run() -> Result<(), Failure> {
    let mut stops = Stops::listen()?;
    tokio::select! {
        () = prepared() => {}
        // If `prepare` fails, kubelet stops the unsealer and retains only its exit message, so repeat the error here.
        _ = stops.next() => return prepare::run().await,
    }
    let pod = ServerPod::this()?;
    let api = Api::in_cluster().map_err(failed)?;
    let object = ClusterObject::new(api.clone(), &pod.names);
    let (declared_in, declared) = watch::channel(Value::Null);
    let mut loops = JoinSet::new();
    loops.spawn(read_on_change(object, declared_in));
    let audit = PodAudit::start(&pod, &api, &mut loops);
    if gate::is_closed(&Paths::default()) {
        return tokio::select! {
            failure = sealing::stay_sealed(&pod, declared) => failure,
            _ = stops.next() => Ok(()),
        };
    }
    let (holds_in, holds) = watch::channel(Holds::default());
    loops.spawn(sealing::follow(declared.clone(), holds_in));
    let part = Part::first(declared.clone(), &pod).await;
    let pod = Arc::new(pod.among(part.replica_count));
    let over = part.is_over(&pod, declared.clone());
    if part.role != Role::Member {
        let listener = probes::open().await?;
        return tokio::select! {
            failure = leaving::leave(&pod, part.role, listener) => Err(failure),
            () = over => Err(cannot("restart", "the unsealer")(system::reexec())),
            _ = stops.next() => Ok(()),
        };
    }
    let unsealer_api = Arc::new(UnsealerApi::new(pod.clone(), audit.clone()));
    let (listener, inner_listener) = (probes::open().await?, peer_api::open().await?);
    let answers = unsealer_api.clone();
    loops.spawn(probes::answer(listener, move |path| {
        let answers = answers.clone();
        async move { answers.answer(&path).await }
    }));
    let mut running = Running::new(Arc::new(SystemClock));
    let stop = running.stop.clone();
    let work = async {
        let target_ports = PodPorts::lay(pod.clone(), api, &unsealer_api).await?;
        // Wait for the other pods only in a new cluster.
        if membership::is_new(&declared.borrow()) {
            let others = pod.cluster.wanted().into_iter().filter(|server| *server != pod.server);
            named::all(&target_ports.api, &pod.names, others).await;
        }
        target_ports.start(
            (declared, holds),
            &unsealer_api,
            inner_listener,
            &mut running,
            &mut loops,
        )?;
        let ended = tokio::select! {
            Some(_) = running.tasks.join_next() => "a reconciler",
            Some(_) = loops.join_next() => "a background task",
        };
        Err(ControllerError::Fault(ended).failed())
    };
    let (stopped, why) = tokio::select! {
        failure = work => return failure,
        _ = stops.next() => (true, ""),
        () = over => (false, "the number of servers has changed, or this server is leaving"),
        () = trusted::others(Paths::default()) => (false, "the trusted CAs have changed"),
    };
    stop.send_replace(true);
    let ended = async { while running.tasks.join_next().await.is_some() {} };
    timeout(LAST_ROUND, ended).await.ok();
    audit.deliveries.flush().await;
    if stopped {
        return Ok(());
    }
    info!("{why}: restarting");
    Err(cannot("restart", "the unsealer")(system::reexec()))
}

/// The clients, stores and host of one server pod.
struct PodPorts {
    pod: Arc<ServerPod>,
    paths: Paths,
    api: Api,
    clock: Arc<dyn Clock>,
    store: Arc<dyn KeyStore>,
    encryption: Arc<dyn KeyEncryption>,
    host: PodHost,
    looker: Looker,
    logins: [Mounted; 2],
    served: Mounted,
    log: UnsealLog,
    /// The unsealer's TLS configuration for other components.
    inner: Arc<ClientConfig>,
    /// The administrator's TLS configuration for servers.
    administrator: Arc<ClientConfig>,
    /// A client for each server, with Vaultyard's certificate. This pod's server is reached over loopback.
    clients: BTreeMap<ServerName, Arc<Client>>,
    /// A client for each server, with the administrator certificate.
    administrators: BTreeMap<ServerName, Arc<Client>>,
    /// The address of this pod's server, and the name in its certificate.
    own: (SocketAddr, TlsName<'static>),
    root: String,
    client_authorities: String,
}

impl PodPorts {
    async fn lay(
        pod: Arc<ServerPod>,
        api: Api,
        unsealer_api: &UnsealerApi,
    ) -> Result<Self, Failure> {
        let clock: Arc<dyn Clock> = Arc::new(SystemClock);
        let paths = Paths::default();
        let (store, encryption) = loop {
            match key_store::open(&api, &pod.cluster).await {
                Ok(opened) => break opened,
                Err(failure) => {
                    unsealer_api.cannot_begin(failure.message());
                    tokio::time::sleep(TRY_AGAIN).await;
                }
            }
        };
        let read = |path: std::path::PathBuf| {
            let text = std::fs::read_to_string(&path);
            text.map_err(|error| ControllerError::Unreadable { file: path, error }.failed())
        };
        let root = read(paths.certificates().join("ca.crt"))?;
        let client_authorities = read(paths.identities().join("clients.crt"))?;
        let login = |identity: Identity| Mounted::open(&paths.identities(), identity.as_str());
        let served = Mounted::open(&paths.certificates(), pod.server.as_str())?;
        let logins = [login(Identity::Vaultyard)?, login(Identity::Administrator)?];
        let tls = |login: &Mounted| identities::tls_with(&root, login.shown.clone());
        let (vaultyard, administrator) = (tls(&logins[0])?, tls(&logins[1])?);
        let all = sites::for_cluster(&pod.cluster)?;
        let software = pod.cluster.servers.software;
        let mut clients = identities::clients(&all, software, &vaultyard)?;
        let mut administrators = identities::clients(&all, software, &administrator)?;
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, API_PORT));
        let host = sites::host(&pod.names, &pod.server)?;
        let name = identities::tls_name(&vaultyard_model::address::Host::Name(host))?;
        let own = |tls| {
            Arc::new(identities::client(address.into(), name.clone(), tls).for_software(software))
        };
        clients.insert(pod.server.clone(), own(&vaultyard));
        administrators.insert(pod.server.clone(), own(&administrator));
        let (host, looker) = watch_server(pod.server.clone(), paths.clone(), clock.clone());
        let own = (address, name);
        Ok(Self {
            pod,
            paths,
            api,
            clock,
            store,
            encryption,
            host,
            looker,
            logins,
            served,
            log: UnsealLog::new(Paths::default().last_unsealed()),
            inner: vaultyard,
            administrator,
            clients,
            administrators,
            own,
            root,
            client_authorities,
        })
    }

    fn start(
        self,
        (declared, holds): (watch::Receiver<Value>, watch::Receiver<Holds>),
        unsealer_api: &Arc<UnsealerApi>,
        inner_listener: TcpListener,
        running: &mut Running,
        loops: &mut JoinSet<()>,
    ) -> Result<(), Failure> {
        let trust = client_config(self.root.as_bytes(), None, &[]).map_err(failed)?;
        let Self { pod, paths, api, host, logins, clients, log, inner, .. } = self;
        let sites = sites::for_cluster(&pod.cluster)?;
        let new_session = || Arc::new(identities::session(&pod.cluster, &sites, clients.clone()));
        let session = new_session();
        let missing = || ControllerError::NoClient(pod.server.clone()).failed();
        let client = clients.get(&pod.server).ok_or_else(missing)?;
        let administrator = self.administrators.get(&pod.server).cloned().ok_or_else(missing)?;
        let inner_tls =
            server_config(self.served.shown.clone(), self.client_authorities.as_bytes());
        let inner_tls = inner_tls.map_err(failed)?;
        let shown = logins.iter().chain([&self.served]).map(|mounted| mounted.shown.clone());
        let trusted = Trusted {
            believed: format!("{}{}", self.root, self.client_authorities),
            shown: shown.collect(),
        };
        let (observed_in, observed) = watch::channel(None);
        let (probed_in, probed) = watch::channel(Probed::default());
        let (root_token_in, root_token) = watch::channel(None);
        let (served_in, served) = watch::channel(BTreeMap::new());
        let stores = key_store::stores(&api, &pod.cluster)?;
        let (shelf_in, repository) = watch::channel(repository(&stores, &pod.cluster));
        let (stores_in, stores) = watch::channel(stores);
        let (wanted_in, snapshots) = watch::channel(pod.cluster.snapshots.clone());
        loops.spawn(follow_schedule(wanted_in, (shelf_in, stores_in), api.clone()));
        let server_clients = ServerClients {
            vaultyard: client.clone(),
            administrator: administrator.clone(),
            socket: Client::unix(paths.admin_socket()),
        };
        let settings = pod.access_settings(&self.client_authorities);
        let leader_access = Arc::new(LeaderAccess {
            cluster: pod.cluster.name.clone(),
            server: pod.server.clone(),
            store: self.store.clone(),
            encryption: self.encryption.clone(),
            administrators: self.administrators,
            observed: observed.clone(),
            repository,
        });
        let stage = ThrowAwayServer {
            cluster: pod.cluster.clone(),
            paths: paths.clone(),
            administrator: self.administrator,
            vaultyard: inner.clone(),
            name: self.own.1.clone(),
            // Service account logins are set up later, once the data is on a server that clients reach.
            access: Settings { service_accounts: None, ..settings.clone() },
            lock_timeout: throw_away::LOCK_TIMEOUT,
        };
        let restore_tests = Arc::new(RestoreTests { leader_access: leader_access.clone(), stage });
        let ports = Ports {
            cluster: pod.cluster.clone(),
            server: Some(pod.server.clone()),
            generation: watch::channel(0).1,
            observed: observed.clone(),
            holds: holds.clone(),
            key_verifier: KeyVerifier::new(
                pod.cluster.name.clone(),
                (self.store.clone(), self.encryption.clone()),
                session.clone(),
            ),
            store: self.store,
            encryption: self.encryption,
            stores,
            session: session.clone(),
            server_clients: watch::channel(Arc::new(BTreeMap::from([(
                pod.server.clone(),
                server_clients,
            )])))
            .1,
            settings,
            record: RootRecord::new(paths.root_tokens()),
            root_token: root_token_in,
            plugins: Arc::new(PodSite {
                draining: unsealer_api.draining.clone(),
                plugins: pod.cluster.servers.plugins.clone(),
                leader_access: leader_access.clone(),
                declared: declared.clone(),
            }),
            secret_reader: Arc::new(PodSecrets(api.clone())),
            snapshots,
            taking: leader_access.clone(),
            restoring: restore_tests.clone(),
        };
        let volume =
            DirectoryVolume::open(paths.records()).map_err(cannot("use", paths.records()))?;
        let server_ports = ServerPorts {
            name: &pod.server,
            client,
            clients: &clients,
            authority: &self.root,
            operator: new_session(),
            host: Arc::new(host.clone()),
            process: host.watch_process(),
            data: paths.data(),
            admin_socket: paths.admin_socket(),
            volume: Arc::new(volume),
            log: &log,
            configuration: Arc::new(PodConfiguration { paths: paths.clone() }),
        };
        start_per_server(&ports, &server_ports, running);
        start_per_cluster(&ports, running);
        let server = Some(&pod.server);
        let (object_in, object) = watch::channel(Value::Null);
        loops.spawn(settings::follow(api.clone(), settings::object(&pod.names), object_in));
        let applier = Arc::new(PodApplier {
            api: api.clone(),
            object: settings::object(&pod.names),
            leader_access: leader_access.clone(),
            administrator: administrator.clone(),
            access: running.report(&reconcilers::ACCESS),
        });
        let settings = SettingsReconciler::new(applier, object.clone(), declared.clone());
        running.start(&reconcilers::SETTINGS_OBJECT, server, settings, object);
        let reviewer = Reviewer::new(
            api.clone(),
            pod.names.clone(),
            pod.server.clone(),
            administrator,
            observed.clone(),
            running.report(&reconcilers::ACCESS),
        )?;
        running.start(&reconcilers::LOGINS, server, reviewer, never());
        let own_logins = OwnLogins {
            api: api.clone(),
            names: pod.names.clone(),
            folder: paths.reviewer(),
            given: None,
        };
        running.start(&reconcilers::OWN_LOGINS, server, own_logins, never());
        let backup = crate::ca_backup::CaBackupReconciler {
            api: api.clone(),
            leader: leader_access.clone(),
            pod: pod.clone(),
            verified: None,
        };
        running.start(&reconcilers::CA_BACKUP, server, backup, never());
        let (answered_in, answered) = watch::channel(None);
        let snapshots = SnapshotReconciler {
            leader_access: leader_access.clone(),
            declared: declared.clone(),
            answered: answered_in,
        };
        running.start(&reconcilers::ASKED_SNAPSHOTS, server, snapshots, declared.clone());
        let departures = DepartureReconciler {
            server: pod.server.clone(),
            names: pod.names.clone(),
            declared: declared.clone(),
            observed: observed.clone(),
            operator: session.clone(),
        };
        running.start(&reconcilers::DEPARTURES, server, departures, declared.clone());
        let (operation_in, operation) = watch::channel(None);
        let (kept_in, kept_snapshots) = watch::channel(None);
        let (looks, looks_asked) = Looks::new();
        let operations = OperationReconciler {
            leader_access,
            declared: declared.clone(),
            progress_tx: operation_in,
            restore_tests,
            host: host.clone(),
            looks: looks.clone(),
            kept: kept_in,
            looked: None,
        };
        running.start(&reconcilers::OPERATIONS, server, operations, declared);
        let inventory = PodInventory {
            server: pod.server.clone(),
            paths: paths.clone(),
            process: host.watch_process(),
            served: served.clone(),
        };
        let check = ExpiryCheck { inventory, metrics: unsealer_api.expiries.clone() };
        running.start(&reconcilers::EXPIRY, server, check, served.clone());
        let delivery = DeliveryReconciler {
            server: pod.server.clone(),
            paths,
            host: host.clone(),
            shown_at: self.own,
            trust,
            loading: Loading::default(),
            shows: logins.into_iter().chain([self.served]).collect(),
            served: served_in,
        };
        running.start(&reconcilers::CERTIFICATES, server, delivery, never());
        let audit = &unsealer_api.audit;
        running.start(&reconcilers::AUDIT, server, audit.deliveries.reporter(&pod.server), never());
        loops.spawn(host.clone().rotate_audit(audit.cluster.clone()));
        let own_host: Arc<dyn Host> = Arc::new(host);
        let watched = |(name, client): (ServerName, Arc<Client>)| {
            let api: Arc<dyn Server> = client;
            let host = (name == pod.server).then(|| own_host.clone());
            (name, Watched { api, host })
        };
        let reconciler_reports = Reports {
            reconcilers: running.report_receivers.clone(),
            root_token,
            served,
            proxy_leader: None,
        };
        let key_beside_data = ports.encryption.describe().key_beside_data;
        unsealer_api.begin(Begun {
            key_verifier: ports.key_verifier.clone(),
            key_beside_data,
            observed: observed.clone(),
            looks,
            reconciler_reports: reconciler_reports.clone(),
            answered,
            operation,
            kept_snapshots,
            api: api.clone(),
            log: log.clone(),
            trusted,
        });
        let answers = unsealer_api.clone();
        loops.spawn(peer_api::answer(inner_listener, inner_tls, move |caller, request| {
            let answers = answers.clone();
            async move { answers.answer_inner(&caller, &request).await }
        }));
        let others = sites.iter().filter(|site| site.name != pod.server);
        let others =
            others.map(|site| (site.name.clone(), site.address.host.to_string())).collect();
        loops.spawn(unseal_log_sync::ask(others, inner, log));
        let watcher = Watcher {
            history: History::default(),
            cluster: watch::channel(pod.cluster.clone()).1,
            target: "kubernetes",
            url: sites::url(&pod.names),
            sites,
            servers: clients.into_iter().map(watched).collect(),
            reconciler_reports,
            key_beside_data,
            overdue: watch::channel(false).1,
            holds,
            probed,
            asked: looks_asked,
            observed: observed_in,
            status: watch::channel(None).0,
            clock: self.clock,
            began: tokio::time::Instant::now(),
        };
        loops.spawn(self.looker.run());
        loops.spawn(prober::probe(session, observed, probed_in));
        loops.spawn(watcher.run());
        Ok(())
    }
}

/// Reads the `VaultCluster` whenever it changes.
async fn read_on_change(object: ClusterObject, declared: watch::Sender<Value>) {
    let mut changes = std::pin::pin!(object.watch());
    while let Some(change) = changes.next().await {
        match change {
            Ok(now) => drop(declared.send_replace(now.unwrap_or_default())),
            Err(error) => warn!("{error}"),
        }
    }
}

/// Returns the snapshot repository.
pub(crate) fn repository(stores: &Arc<Stores>, cluster: &Cluster) -> Arc<SnapshotRepository> {
    Arc::new(
        stores
            .snapshots(Paths::default().snapshots(), &key_store::mounted(cluster).snapshots.store),
    )
}

/// Publishes changes to the snapshot schedule and store from the mounted document.
async fn follow_schedule(
    wanted: watch::Sender<Snapshots>,
    (kept, stores): (watch::Sender<Arc<SnapshotRepository>>, watch::Sender<Arc<Stores>>),
    api: Api,
) {
    loop {
        tokio::time::sleep(READ_AGAIN).await;
        // Ignore a document that cannot be read.
        if let Ok(pod) = ServerPod::this() {
            if wanted.borrow().store != pod.cluster.snapshots.store {
                let Ok(new) = key_store::stores(&api, &pod.cluster) else { continue };
                kept.send_replace(repository(&new, &pod.cluster));
                stores.send_replace(new);
            }
            wanted.send_if_modified(|wanted| {
                let news = *wanted != pod.cluster.snapshots;
                *wanted = pod.cluster.snapshots;
                news
            });
        }
    }
}
