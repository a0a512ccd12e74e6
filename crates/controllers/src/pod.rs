//! What a pod is told about itself: by its environment, and by the document that is mounted.

use std::path::PathBuf;

use vaultyard_keys::access::Settings;
use vaultyard_manifest::Target;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_render::Paths;
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::server_configuration::{paths, server_configuration};
use vaultyard_runtime::document::{self, Document};
use vaultyard_runtime::failure::{Failure, bad_input};
use vaultyard_runtime::keepers::access;
use vaultyard_runtime::system;

use crate::error::ControllerError;
use crate::{plugins, reviewer};

/// The document of the cluster that this pod belongs to.
pub fn document() -> Result<Document, Failure> {
    let path = PathBuf::from(variable("VAULTYARD_DOCUMENT")?);
    document::from_file(&path, Target::Kubernetes)
}

/// The name of this pod, which nobody else has.
pub fn name() -> Result<String, Failure> {
    variable("POD_NAME")
}

/// A variable of the environment, which the manifests set.
pub fn variable(name: &str) -> Result<String, Failure> {
    let missing = || bad_input(ControllerError::NoVariable(name.to_owned()));
    system::variable(name).ok_or_else(missing)
}

/// A server's pod.
pub struct ServerPod {
    /// What is wanted.
    pub(crate) cluster: Cluster,
    /// Whether it is the built-in one.
    pub(crate) built_in: bool,
    /// Which server this is.
    pub(crate) server: ServerName,
    /// What everything is called.
    pub(crate) names: Names,
}

impl ServerPod {
    /// The same, among so many servers.
    pub(crate) fn among(self, servers: u8) -> Self {
        Self { cluster: self.cluster.standing(servers), ..self }
    }

    /// The configuration of its server.
    pub(crate) fn configuration(&self) -> String {
        let paths = Paths { plugins: plugins::folder(), ..paths() };
        server_configuration(&self.cluster, &self.server, &[], &paths)
    }

    /// Returns the logins that are set up in its cluster.
    pub(crate) fn access_settings(&self, client_authorities: &str) -> Settings {
        Settings {
            service_accounts: Some(reviewer::service_accounts(&self.names)),
            ..access::settings(&self.cluster, self.built_in, client_authorities)
        }
    }

    /// The pod that this program runs in.
    pub(crate) fn this() -> Result<Self, Failure> {
        let Document { cluster, built_in, .. } = document()?;
        let name = name()?;
        let stranger = || {
            let (pod, cluster) = (name.clone(), cluster.name.clone());
            bad_input(ControllerError::Stranger { pod, cluster })
        };
        let server = cluster.name.server_named(&name).ok_or_else(stranger)?;
        let names = Names::of(&cluster);
        Ok(Self { cluster, built_in, server, names })
    }
}
