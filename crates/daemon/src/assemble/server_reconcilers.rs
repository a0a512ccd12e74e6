//! The per-server reconcilers, each a row of `vaultyard_plan::reconcilers`. When the number of servers changes,
//! they stop after their current round and new ones are started.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use tokio::sync::watch;
use tokio::task::JoinSet;
use vaultyard_audit::{AuditLog, Forwarder};
use vaultyard_certificates::tls::Swappable;
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_engine::supervisor::Supervised;
use vaultyard_keys::volume::directory::DirectoryVolume;
use vaultyard_model::ServerName;
use vaultyard_model::layout::ServerPlace;
use vaultyard_model::port::host::{Host, HostError};
use vaultyard_model::status::CertificateStatus;
use vaultyard_plan::reconcilers;
use vaultyard_runtime::audit::HeaderFiles;
use vaultyard_runtime::background;
use vaultyard_runtime::expiry::ExpiryCheck;
use vaultyard_runtime::failure::{Advice, Failure, cannot};
use vaultyard_runtime::reconcilers::reload::Configuration;
use vaultyard_runtime::reconcilers::served_certificate::Loading;
use vaultyard_runtime::reconcilers::{Ports, ServerPorts, never, start_per_server};
use vaultyard_target_local::LocalLauncher;

use super::channels::Channels;
use super::target_ports::TargetPorts;
use crate::certificates::{
    CertificateReconciler, Public, ServerCertificate, proxy_certificate_spec, proxy_folder,
    server_certificate_spec,
};
use crate::error::DaemonError;
use crate::expiry::LocalInventory;

/// Starts the reconcilers that both targets run for each server.
pub(super) fn start_shared(
    target_ports: &TargetPorts,
    ports: &Ports,
    servers: &BTreeMap<ServerName, Supervised>,
    running: &mut Running,
) -> Result<(), Failure> {
    for (name, server) in servers {
        let unknown = || DaemonError::NoClient(name.clone()).failed();
        let records = target_ports.paths().server(name).unsealer();
        let volume = DirectoryVolume::open(records.clone()).map_err(cannot("use", &records))?;
        let server = ServerPorts {
            name,
            client: target_ports.clients.get(name).ok_or_else(unknown)?,
            clients: &target_ports.clients,
            authority: target_ports.prepared.authority.root_pem(),
            operator: target_ports.session.clone(),
            host: Arc::new(server.clone()),
            process: server.watch_process(),
            data: target_ports.paths().server(name).data(),
            admin_socket: target_ports.paths().server(name).admin_socket(),
            volume: Arc::new(volume),
            log: &target_ports.key_storage.log,
            configuration: Arc::new(Configured(target_ports.launcher.clone(), name.clone())),
        };
        start_per_server(ports, &server, running);
    }
    Ok(())
}

/// Starts forwarding each server's audit log, and returns those tasks. They outlast the reconcilers and the servers.
pub(super) fn start_audit(
    target_ports: &TargetPorts,
    channels: &Channels,
    running: &mut Running,
) -> JoinSet<()> {
    let mut forwarders = JoinSet::new();
    for ServerPlace { name, .. } in &target_ports.layout().servers {
        let forwarder = Forwarder {
            server: name.clone(),
            log: AuditLog(target_ports.paths().server(name).audit()),
            cluster: channels.cluster.subscribe(),
            secrets: Arc::new(HeaderFiles),
            has_stdout: !background::is_detached(),
            deliveries: channels.audit.clone(),
        };
        forwarders.spawn(forwarder.run());
        running.start(&reconcilers::AUDIT, Some(name), channels.audit.reporter(name), never());
    }
    forwarders
}

/// Starts the certificate reconciler, and returns the certificates that it sees in handshakes.
pub(super) fn start_certificates(
    target_ports: &TargetPorts,
    servers: &BTreeMap<ServerName, Supervised>,
    public: Arc<Swappable>,
    running: &mut Running,
) -> watch::Receiver<BTreeMap<ServerName, CertificateStatus>> {
    let held = |place: &ServerPlace| {
        let host: Arc<dyn Host> = Arc::new(servers.get(&place.name)?.clone());
        Some(ServerCertificate {
            name: place.name.clone(),
            wanted: server_certificate_spec(target_ports.cluster(), place),
            folder: target_ports.paths().server(&place.name),
            address: place.api,
            host,
            loading: Loading::default(),
        })
    };
    let (publish, served) = watch::channel(BTreeMap::new());
    let reconciler = CertificateReconciler {
        authority: target_ports.prepared.authority.clone(),
        random: target_ports.random.clone(),
        servers: target_ports.layout().servers.iter().filter_map(held).collect(),
        proxy: Public {
            wanted: proxy_certificate_spec(target_ports.cluster(), target_ports.layout()),
            folder: proxy_folder(target_ports.paths()),
            served: public,
            address: target_ports.layout().proxy,
        },
        pki: target_ports.paths().pki(),
        own: target_ports.own.clone(),
        own_serial: target_ports.prepared.own.certificate.serial.clone(),
        trust: target_ports.trust.clone(),
        served: publish,
    };
    running.start(&reconcilers::CERTIFICATES, None, reconciler, never());
    served
}

/// Starts the check for certificates that are about to expire.
pub(super) fn start_expiry(
    target_ports: &TargetPorts,
    channels: &Channels,
    served: watch::Receiver<BTreeMap<ServerName, CertificateStatus>>,
    running: &mut Running,
) {
    let inventory = LocalInventory {
        cluster: channels.cluster.subscribe(),
        paths: target_ports.paths().clone(),
        authority: target_ports.prepared.authority.clone(),
        servers: target_ports.layout().servers.iter().map(|place| place.name.clone()).collect(),
        served: served.clone(),
    };
    let check = ExpiryCheck { inventory, metrics: channels.expiries.clone() };
    running.start(&reconcilers::EXPIRY, None, check, served);
}

/// The configuration of one local server.
struct Configured(Arc<LocalLauncher>, ServerName);

#[async_trait]
impl Configuration for Configured {
    async fn write(&self) -> Result<Option<String>, HostError> {
        self.0.reconfigure(&self.1).await
    }

    async fn record_reload(&self, configuration: String) -> Result<(), HostError> {
        self.0.record_reload(&self.1, configuration)
    }
}
