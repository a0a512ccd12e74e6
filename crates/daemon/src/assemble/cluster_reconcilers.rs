//! The cluster-wide reconcilers, each a row of `vaultyard_plan::reconcilers`. Their work can outlast a scaling
//! step, so they keep running and read the current servers in each round.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::watch;
use vaultyard_certificates::tls::ByHost;
use vaultyard_dns::plan::Wanted;
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_engine::rollout::Roller;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_model::cluster::Existing;
use vaultyard_model::port::zone::{RecordKind, RecordName};
use vaultyard_model::{Layout, ServerName, chain};
use vaultyard_plan::reconcilers;
use vaultyard_proxy::Handle;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::http_challenges::HttpChallenges;
use vaultyard_runtime::key_store::verifier::KeyVerifier;
use vaultyard_runtime::names::host_names;
use vaultyard_runtime::reconcilers::access::{self, ServerClients};
use vaultyard_runtime::reconcilers::image_policy::ImagePolicyReconciler;
use vaultyard_runtime::reconcilers::names::Desired;
use vaultyard_runtime::reconcilers::public_endpoint::EndpointPorts;
use vaultyard_runtime::reconcilers::{Ports, start_per_cluster};
use vaultyard_runtime::{faults, identities, images, system};
use vaultyard_target_local::release::Record;
use vaultyard_vault::Client;

use super::channels::Channels;
use super::target_ports::TargetPorts;
use crate::members::Members;
use crate::plugins::LocalSite;
use crate::public_certificate::{self, ExistingFiles, LocalStore};
use crate::rollout::LocalRollout;
use crate::snapshots::Scheduled;

/// The clients of each server for access setup.
type AllWays = Arc<BTreeMap<ServerName, ServerClients>>;

/// The cluster-wide reconcilers.
pub(super) struct ClusterReconcilers {
    /// Their tasks.
    pub(super) running: Running,
    /// The ports of the reconcilers that both targets run.
    pub(super) ports: Ports,
    /// The current servers.
    pub(super) members: watch::Sender<Members>,
    server_clients: watch::Sender<AllWays>,
}

impl ClusterReconcilers {
    /// Starts the reconcilers.
    pub(super) fn start(
        target_ports: &TargetPorts,
        members: Members,
        channels: &Channels,
        (proxy, by_host): (Handle, Arc<ByHost>),
    ) -> Result<Self, Failure> {
        let (members, server_clients) =
            (watch::Sender::new(members), watch::Sender::new(server_clients(target_ports)?));
        let ports = ports(
            target_ports,
            channels,
            members.subscribe(),
            server_clients.subscribe(),
            proxy.clone(),
        );
        let mut running = Running::new(target_ports.clock.clone());
        start_per_cluster(&ports, &mut running);
        let mut reconcilers = Self { running, ports, members, server_clients };
        reconcilers.start_rollout(target_ports, channels, proxy);
        reconcilers.start_image_policy(target_ports, channels);
        start_endpoint(target_ports, channels, by_host, &mut reconcilers.running)?;
        Ok(reconcilers)
    }

    /// Updates the set of servers.
    pub(super) fn set_servers(
        &mut self,
        target_ports: &TargetPorts,
        members: Members,
    ) -> Result<(), Failure> {
        self.server_clients.send_replace(server_clients(target_ports)?);
        self.members.send_replace(members);
        self.ports.cluster = target_ports.cluster().clone();
        Ok(())
    }

    /// Starts the rollout reconciler. A new document wakes it.
    fn start_rollout(&mut self, target_ports: &TargetPorts, channels: &Channels, proxy: Handle) {
        let rollout = LocalRollout {
            launcher: target_ports.launcher.clone(),
            members: self.members.subscribe(),
            operator: target_ports.session.clone(),
            proxy,
            key_verifier: self.ports.key_verifier.clone(),
            audit: channels.audit.clone(),
            key_storage: (
                target_ports.key_storage.clone(),
                self.running.report(&reconcilers::KEY_CHECK),
            ),
            observed: channels.observed.subscribe(),
            cluster: channels.cluster.subscribe(),
            desired_servers: channels.desired_servers.clone(),
            without_snapshot: channels.without_snapshot.subscribe(),
            generation: channels.generation.subscribe(),
            clock: target_ports.clock.clone(),
            faults: faults::hook(),
        };
        let roller = Roller::new(Arc::new(rollout), channels.observed.subscribe());
        let roller = roller.with_holds(channels.holds.subscribe());
        let wake = channels.generation.subscribe();
        self.running.start(&reconcilers::ROLLOUT, None, roller, wake);
    }

    /// Starts checking the server binary against the image policy, if the document has one.
    fn start_image_policy(&mut self, target_ports: &TargetPorts, channels: &Channels) {
        if !(reconcilers::IMAGE_POLICY.wanted)(target_ports.cluster()) {
            return;
        }
        let (members, paths) = (self.members.subscribe(), target_ports.paths().clone());
        let programs = move || {
            let servers = members.borrow().processes.keys().cloned().collect::<Vec<_>>();
            let read = |server: &ServerName| Record::read(&paths.server(server).release());
            let started = servers.iter().filter_map(|server| read(server).transpose());
            let program = |it: Record| (it.release.program, it.release.version);
            started.map(|it| it.map(program).map_err(|error| chain(&error))).collect()
        };
        // Use the same directory as the commands.
        let named = system::variable("VAULTYARD_ADVISORIES").map(PathBuf::from);
        let folder = images::advisories(named.as_deref()).ok();
        let reconciler =
            ImagePolicyReconciler::new(channels.cluster.subscribe(), Box::new(programs), folder);
        let wake = channels.generation.subscribe();
        self.running.start(&reconcilers::IMAGE_POLICY, None, reconciler, wake);
    }
}

/// Starts the reconcilers for DNS records and the public certificate, if the document requests them.
fn start_endpoint(
    target_ports: &TargetPorts,
    channels: &Channels,
    served: Arc<ByHost>,
    running: &mut Running,
) -> Result<(), Failure> {
    let (cluster, paths) = (target_ports.cluster(), target_ports.paths());
    let (address, host) = (target_ports.layout().proxy, &cluster.dns.host);
    let existing = match cluster.existing_certificate() {
        Some(Existing::Files { certificate, key }) => Some(Arc::new(ExistingFiles {
            certificate: certificate.clone(),
            key: key.clone(),
            served: served.clone(),
            address,
            host: host.clone(),
        }) as _),
        _ => None,
    };
    let hosts = host_names(&cluster.dns).into_iter();
    let records = hosts.map(|name| wanted(name, target_ports.layout())).collect();
    let listen = target_ports.layout().exposed().unwrap_or(address);
    let ports = EndpointPorts {
        existing,
        store: Arc::new(LocalStore {
            folder: public_certificate::folder(paths),
            record: paths.pki().join("acme.account"),
            authority: target_ports.prepared.authority.clone(),
            random: target_ports.random.clone(),
            served,
            address,
            host: host.clone(),
        }),
        http_solver: &|acme| Arc::new(HttpChallenges::new((listen.ip(), acme.http_port).into())),
        desired: watch::channel(Desired { records, ..Desired::default() }).1,
        // Deleting the records of host names needs no approval.
        approved: watch::channel(None).1,
        published: channels.published.clone(),
        renewal: channels.renewals.subscribe(),
        instance: target_ports.prepared.state.instance_id(),
    };
    ports.start(cluster, running)
}

/// Returns the local target's ports for the reconcilers that both targets run.
fn ports(
    target_ports: &TargetPorts,
    channels: &Channels,
    members: watch::Receiver<Members>,
    server_clients: watch::Receiver<AllWays>,
    proxy: Handle,
) -> Ports {
    let TargetPorts { prepared, key_storage, launcher, session, .. } = target_ports;
    let (cluster, paths) = (target_ports.cluster(), target_ports.paths());
    let scheduled = Arc::new(Scheduled {
        repository: Arc::new(
            key_storage.stores.snapshots(paths.snapshots(), &cluster.snapshots.store),
        ),
        key_storage: key_storage.clone(),
        members,
        observed: channels.observed.subscribe(),
    });
    let client_authorities = prepared.authority.clients_pem();
    Ports {
        cluster: cluster.clone(),
        server: None,
        generation: channels.generation.subscribe(),
        observed: channels.observed.subscribe(),
        holds: channels.holds.subscribe(),
        key_verifier: KeyVerifier::new(
            cluster.name.clone(),
            (key_storage.store.clone(), key_storage.encryption.clone()),
            session.clone(),
        ),
        store: key_storage.store.clone(),
        encryption: key_storage.encryption.clone(),
        stores: watch::channel(key_storage.stores.clone()).1,
        session: session.clone(),
        server_clients: server_clients.clone(),
        settings: access::settings(cluster, prepared.document.built_in, client_authorities),
        record: RootRecord::new(paths.root_tokens()),
        root_token: watch::Sender::new(None),
        plugins: Arc::new(LocalSite {
            proxy,
            paths: paths.clone(),
            launcher: launcher.clone(),
            cluster: channels.cluster.subscribe(),
            observed: channels.observed.subscribe(),
            server_clients,
        }),
        secret_reader: Arc::new(channels.cluster.subscribe()),
        // Schedule changes take effect after `down` and `up`.
        snapshots: watch::channel(cluster.snapshots.clone()).1,
        taking: scheduled.clone(),
        restoring: scheduled,
    }
}

/// Returns the DNS record that points to the proxy.
fn wanted(name: RecordName, layout: &Layout) -> Wanted {
    let address = layout.advertised();
    Wanted {
        name,
        kind: if address.is_ipv4() { RecordKind::A } else { RecordKind::Aaaa },
        ttl: None,
        values: BTreeSet::from([address.to_string()]),
        resource: "vaultyard".to_owned(),
    }
}

fn server_clients(target_ports: &TargetPorts) -> Result<AllWays, Failure> {
    let tls = identities::tls(
        target_ports.prepared.authority.root_pem(),
        &target_ports.prepared.administrator,
    )?;
    let software = target_ports.cluster().servers.software;
    let mut administrators = identities::clients(&target_ports.layout().sites(), software, &tls)?;
    let server_clients = |(name, vaultyard): (&ServerName, &Arc<Client>)| {
        let server_clients = ServerClients {
            vaultyard: vaultyard.clone(),
            administrator: administrators.remove(name)?,
            socket: Client::unix(target_ports.paths().server(name).admin_socket()),
        };
        Some((name.clone(), server_clients))
    };
    Ok(Arc::new(target_ports.clients.iter().filter_map(server_clients).collect()))
}
