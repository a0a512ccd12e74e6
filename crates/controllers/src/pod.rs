//! A pod's own settings, from its environment and the mounted document.

use std::path::PathBuf;

use vaultyard_keys::access::Settings;
use vaultyard_manifest::Target;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_render::Paths;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::server_configuration::{paths, server_configuration};
use vaultyard_render::server_configuration::Owner;
use vaultyard_runtime::document::{self, Document};
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::reconcilers::access;
use vaultyard_runtime::system;

use crate::error::ControllerError;
use crate::{plugins, reviewer};

/// Reads the document of this pod's cluster.
pub fn document() -> Result<Document, Failure> {
    let path = PathBuf::from(variable("VAULTYARD_DOCUMENT")?);
    document::from_file(&path, Target::Kubernetes)
}

/// Returns the unique name of this pod.
pub fn name() -> Result<String, Failure> {
    variable("POD_NAME")
}

/// Returns an environment variable that the manifests set.
pub fn variable(name: &str) -> Result<String, Failure> {
    let missing = || ControllerError::NoVariable(name.to_owned()).bad_input();
    system::variable(name).ok_or_else(missing)
}

/// A server's pod.
pub struct ServerPod {
    /// The desired state of the cluster.
    pub(crate) cluster: Cluster,
    /// Whether the document is the built-in default.
    pub(crate) built_in: bool,
    /// The name of this pod's server.
    pub(crate) server: ServerName,
    /// The names of the cluster's objects.
    pub(crate) names: Names,
}

/// Returns the user and group of this process, which all containers of the pod share.
pub(crate) fn owner() -> Owner {
    Owner { user: rustix::process::geteuid().as_raw(), group: rustix::process::getegid().as_raw() }
}

impl ServerPod {
    /// Returns this pod with the server count set to `servers`.
    pub(crate) fn among(self, servers: u8) -> Self {
        Self { cluster: self.cluster.with_replicas(servers), ..self }
    }

    /// Renders the configuration of its server.
    pub(crate) fn configuration(&self) -> String {
        let paths =
            Paths { plugins: plugins::folder(), plugin_checksums: plugins::checksums(), ..paths() };
        server_configuration(&self.cluster, &self.server, &paths, owner())
    }

    /// Returns the auth settings of its cluster.
    pub(crate) fn access_settings(&self, client_authorities: &str) -> Settings {
        Settings {
            service_accounts: Some(reviewer::service_accounts(&self.names)),
            ..access::settings(&self.cluster, self.built_in, client_authorities)
        }
    }

    /// Returns the pod that this process runs in.
    pub(crate) fn this() -> Result<Self, Failure> {
        let Document { cluster, built_in, .. } = document()?;
        let name = name()?;
        let stranger = || {
            let (pod, cluster) = (name.clone(), cluster.name.clone());
            ControllerError::Stranger { pod, cluster }.bad_input()
        };
        let server = cluster.name.server_named(&name).ok_or_else(stranger)?;
        let names = Names::for_cluster(&cluster);
        Ok(Self { cluster, built_in, server, names })
    }
}
