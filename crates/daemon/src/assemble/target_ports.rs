//! The ports that several loops share.

use std::collections::BTreeMap;
use std::sync::Arc;

use rustls::ClientConfig;
use vaultyard_certificates::Leaf;
use vaultyard_certificates::tls::{Swappable, client_config};
use vaultyard_model::port::clock::{Clock, Random};
use vaultyard_model::port::server::Server;
use vaultyard_model::{Cluster, Layout, ServerName};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::key_store::Missing;
use vaultyard_runtime::system::{SystemClock, SystemRandom};
use vaultyard_target_local::{LocalLauncher, Paths};
use vaultyard_vault::{Client, Session};

use crate::document;
use crate::keys::{self, KeyStorage};
use crate::prepare::{self, Prepared};

/// The ports of one cluster.
pub(super) struct TargetPorts {
    /// The prepared cluster.
    pub(super) prepared: Prepared,
    /// The clock.
    pub(super) clock: Arc<dyn Clock>,
    /// The random number source.
    pub(super) random: Arc<dyn Random>,
    /// The key store and encryption.
    pub(super) key_storage: KeyStorage,
    /// The server launcher.
    pub(super) launcher: Arc<LocalLauncher>,
    /// Vaultyard's own client certificate; replaced on renewal.
    pub(super) own: Arc<Swappable>,
    /// A client for each server that presents that certificate.
    pub(super) clients: BTreeMap<ServerName, Arc<Client>>,
    /// Vaultyard's own login.
    pub(super) session: Arc<Session>,
    /// TLS settings that trust the cluster's root CA and present no certificate.
    pub(super) trust: Arc<ClientConfig>,
}

/// The resources for a new set of servers.
pub(super) struct Next {
    document: Document,
    layout: Layout,
    /// The certificates of the proxy, Vaultyard and the administrator.
    leaves: [Leaf; 3],
    clients: BTreeMap<ServerName, Arc<Client>>,
}

impl TargetPorts {
    pub(super) async fn lay(prepared: Prepared) -> Result<Self, Failure> {
        let clock: Arc<dyn Clock> = Arc::new(SystemClock);
        let paths = prepared.state.paths();
        let key_storage = keys::open(prepared.cluster(), &prepared.state, Missing::Create).await?;
        let root = prepared.authority.root_pem();
        let own = Arc::new(identities::shown(&prepared.own)?);
        let (cluster, sites) = (prepared.cluster(), prepared.layout.sites());
        let tls = identities::tls_with(root, own.clone())?;
        let clients = identities::clients(&sites, cluster.servers.software, &tls)?;
        let launcher = LocalLauncher::new(
            cluster.clone(),
            prepared.layout.clone(),
            paths.clone(),
            prepared.program.clone(),
            prepared.spawner.clone(),
            clock.clone(),
        );
        let launcher = launcher.with_certificates_in(certificate_header(&prepared));
        Ok(Self {
            session: Arc::new(identities::session(cluster, &sites, clients.clone())),
            trust: client_config(root.as_bytes(), None, &[]).map_err(failed)?,
            random: Arc::new(SystemRandom),
            launcher: Arc::new(launcher),
            prepared,
            clock,
            key_storage,
            own,
            clients,
        })
    }

    /// Prepares this number of servers under the current document: certificates for new ones, and clients for all.
    pub(super) fn next(&self, servers: u8) -> Result<Next, Failure> {
        let prepared = &self.prepared;
        let declared = document::from_state(&prepared.state)?;
        let document = declared.unwrap_or_else(|| prepared.document.clone());
        let (cluster, first) = (&document.cluster, prepare::first(&prepared.layout));
        let layout = Layout::for_servers(cluster, servers, first).map_err(bad_input)?;
        let paths = prepared.state.paths();
        let (authority, now) = (&prepared.authority, self.clock.now());
        let leaves = prepare::leaves(cluster, &layout, paths, authority, now)?;
        let tls = identities::tls_with(authority.root_pem(), self.own.clone())?;
        let clients = identities::clients(&layout.sites(), cluster.servers.software, &tls)?;
        Ok(Next { document, layout, leaves, clients })
    }

    /// Switches to the prepared set of servers.
    pub(super) fn set_servers(&mut self, next: Next) {
        let Next { document, layout, leaves, clients } = next;
        self.launcher.set_servers(layout.clone());
        let prepared = &mut self.prepared;
        (prepared.document, prepared.layout) = (document, layout);
        [prepared.proxy, prepared.own, prepared.administrator] = leaves;
        let session = identities::session(
            &prepared.document.cluster,
            &prepared.layout.sites(),
            clients.clone(),
        );
        self.session.ask_servers_of(&session);
        self.clients = clients;
    }

    /// Returns the header in which the proxy forwards client certificates to servers.
    pub(super) fn certificate_header(&self) -> String {
        certificate_header(&self.prepared)
    }

    pub(super) fn cluster(&self) -> &Cluster {
        self.prepared.cluster()
    }

    pub(super) fn layout(&self) -> &Layout {
        &self.prepared.layout
    }

    pub(super) fn paths(&self) -> &Paths {
        self.prepared.state.paths()
    }

    /// Returns a server's unauthenticated API.
    pub(super) fn api(&self, server: &ServerName) -> Option<Arc<dyn Server>> {
        Some(self.clients.get(server)?.clone())
    }
}

/// Returns the client certificate header's name. It is secret, so that a client cannot forge the header.
fn certificate_header(prepared: &Prepared) -> String {
    format!("Client-Cert-{}", prepared.authority.word("the header of clients' certificates"))
}
