//! The per-server keepers (reconcilers), each a row of `vaultyard_plan::keepers`. When the number of servers changes,
//! they stop after their current round and new ones are started.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use tokio::sync::watch;
use vaultyard_certificates::tls::Swappable;
use vaultyard_engine::keeping::Running;
use vaultyard_engine::supervisor::Supervised;
use vaultyard_keys::envelope::Split;
use vaultyard_keys::initialise::{Ports, Subject, Unsealer};
use vaultyard_keys::volume::directory::DirectoryVolume;
use vaultyard_model::ServerName;
use vaultyard_model::layout::ServerPlace;
use vaultyard_model::port::host::{Host, HostError};
use vaultyard_model::status::CertificateStatus;
use vaultyard_plan::keepers;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::faults;
use vaultyard_runtime::keepers::never;
use vaultyard_runtime::keepers::reload::{Configuration, ConfigurationKeeper};
use vaultyard_runtime::keepers::served_certificate::Loading;
use vaultyard_runtime::keepers::unseal::UnsealKeeper;
use vaultyard_target_local::LocalLauncher;

use super::target_ports::TargetPorts;
use crate::certificates::{
    CertificateKeeper, Public, ServerCertificate, of_proxy, of_server, proxy_folder,
};
use crate::error::DaemonError;

/// The reconcilers of the current servers.
pub(super) struct ServerKeepers<'a> {
    target_ports: &'a TargetPorts,
    /// Their tasks.
    pub(super) running: Running,
}

impl<'a> ServerKeepers<'a> {
    pub(super) fn new(target_ports: &'a TargetPorts) -> Self {
        Self { target_ports, running: Running::new(target_ports.clock.clone()) }
    }

    /// Starts the unsealer of every server. Each is woken when its server's process changes.
    pub(super) fn start_unsealers(
        &mut self,
        servers: &BTreeMap<ServerName, Supervised>,
    ) -> Result<(), Failure> {
        let target_ports = self.target_ports;
        for (name, server) in servers {
            let (unsealer, custody) =
                (unsealer(target_ports, name, server)?, &target_ports.custody);
            let stores = custody.stores.clone();
            let keeper = UnsealKeeper::new(unsealer, target_ports.cluster(), stores, &custody.log);
            self.running.start(&keepers::UNSEALER, Some(name), keeper, server.watch_process());
        }
        Ok(())
    }

    /// Starts each server's configuration reloader. A new document wakes it.
    pub(super) fn start_configuration(
        &mut self,
        servers: &BTreeMap<ServerName, Supervised>,
        generation: &watch::Receiver<u64>,
    ) {
        let target_ports = self.target_ports;
        for (name, server) in servers {
            let configuration = Arc::new(Configured(target_ports.launcher.clone(), name.clone()));
            let host = Arc::new(server.clone());
            let keeper = ConfigurationKeeper::new(name.clone(), configuration, host);
            let wake = generation.clone();
            self.running.start(&keepers::CONFIGURATION, Some(name), keeper, wake);
        }
    }

    /// Starts the certificate reconciler, and returns the certificates that it sees in handshakes.
    pub(super) fn start_certificates(
        &mut self,
        servers: &BTreeMap<ServerName, Supervised>,
        public: Arc<Swappable>,
    ) -> watch::Receiver<BTreeMap<ServerName, CertificateStatus>> {
        let target_ports = self.target_ports;
        let held = |place: &ServerPlace| {
            let host: Arc<dyn Host> = Arc::new(servers.get(&place.name)?.clone());
            Some(ServerCertificate {
                name: place.name.clone(),
                wanted: of_server(target_ports.cluster(), place),
                folder: target_ports.paths().server(&place.name),
                address: place.api,
                host,
                loading: Loading::default(),
            })
        };
        let (publish, served) = watch::channel(BTreeMap::new());
        let keeper = CertificateKeeper {
            authority: target_ports.prepared.authority.clone(),
            random: target_ports.random.clone(),
            servers: target_ports.layout().servers.iter().filter_map(held).collect(),
            proxy: Public {
                wanted: of_proxy(target_ports.cluster(), target_ports.layout()),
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
        self.running.start(&keepers::CERTIFICATES, None, keeper, never());
        served
    }
}

/// The configuration of one local server.
struct Configured(Arc<LocalLauncher>, ServerName);

#[async_trait]
impl Configuration for Configured {
    async fn write(&self) -> Result<Option<String>, HostError> {
        self.0.reconfigure(&self.1).await
    }

    async fn note_told(&self, configuration: String) -> Result<(), HostError> {
        self.0.note_told(&self.1, configuration)
    }
}

fn unsealer(
    target_ports: &TargetPorts,
    name: &ServerName,
    server: &Supervised,
) -> Result<Unsealer, Failure> {
    let cluster = target_ports.cluster();
    let subject = Subject {
        cluster: cluster.name.clone(),
        server: name.clone(),
        split: Split {
            kind: cluster.key_kind(),
            shares: cluster.keys.shares,
            threshold: cluster.keys.threshold,
        },
        software: cluster.servers.software,
        authority: target_ports.prepared.authority.root_pem().to_owned(),
        bucket: cluster.servers.bucket.as_ref().map(ToString::to_string),
    };
    let unknown = || failed(DaemonError::NoClient(name.clone()));
    let peers = target_ports.clients.keys().filter(|peer| *peer != name);
    let records = target_ports.paths().server(name).unsealer();
    let volume = DirectoryVolume::open(records.clone()).map_err(cannot("use", &records))?;
    let ports = Ports {
        own: target_ports.api(name).ok_or_else(unknown)?,
        peers: peers.filter_map(|peer| Some((peer.clone(), target_ports.api(peer)?))).collect(),
        host: Arc::new(server.clone()),
        volume: Arc::new(volume),
        store: target_ports.custody.store.clone(),
        encryption: target_ports.custody.encryption.clone(),
        random: target_ports.random.clone(),
        operator: Some(target_ports.session.clone()),
        log: Some(target_ports.custody.log.clone()),
        faults: faults::hook(),
    };
    Ok(Unsealer::new(subject, ports))
}
