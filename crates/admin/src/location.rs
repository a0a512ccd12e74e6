//! Where a cluster runs, and who administers it.

use std::path::{Path, PathBuf};

use vaultyard_daemon::document::{file_for, find, named_or_default};
use vaultyard_daemon::state;
use vaultyard_manifest::{Target, with_namespace};
use vaultyard_model::Namespace;
use vaultyard_runtime::document::{self, Document};
use vaultyard_runtime::failure::{Failure, Kind, bad_input};

use crate::Result;

/// The environment variable that makes a process a [`Caller::Delivery`].
pub const DELIVERY_VARIABLE: &str = "VAULTYARD_DELIVERY";

/// The originator of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// A user, who may change a protected environment only during a maintenance.
    User,
    /// A pipeline, which has checked the approvals. On Kubernetes, the controllers check them again.
    Delivery,
}

/// Where a cluster runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Location {
    /// On this machine, in the given or the default state directory.
    Local(Option<PathBuf>),
    /// On Kubernetes.
    Kubernetes(KubernetesLocation),
}

/// Selects an API server and a namespace, with the defaults of kubectl.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KubernetesLocation {
    /// The kubeconfig file.
    pub kubeconfig: Option<PathBuf>,
    /// The kubeconfig context.
    pub context: Option<String>,
    /// The cluster's namespace; `None` searches all.
    pub namespace: Option<String>,
}

impl Location {
    /// Returns the target that documents are validated for.
    pub fn target(&self) -> Target {
        match self {
            Self::Local(_) => Target::Local,
            Self::Kubernetes(_) => Target::Kubernetes,
        }
    }

    /// Loads the given file, else `./vaultyard.yaml`, else a local cluster's last document, else the built-in one.
    pub fn document(&self, file: Option<&Path>) -> Result<Document> {
        match (self, named_or_default(file)) {
            (Self::Local(directory), _) => find(file, &state::folder(directory.as_deref())?),
            (_, Some(path)) => {
                self.place(&path.display().to_string(), document::from_file(&path, self.target())?)
            }
            (_, None) => self.place("the built-in document", document::built_in(self.target())?),
        }
    }

    /// Returns the user's file that a change should be written to: the given one, else `./vaultyard.yaml`.
    pub fn file(&self, named: Option<&Path>) -> Result<Option<PathBuf>> {
        Ok(match self {
            Self::Local(directory) => file_for(named, &state::folder(directory.as_deref())?),
            Self::Kubernetes(_) => named_or_default(named),
        })
    }

    /// Sets the namespace of a document, if the location has one. `name` identifies the document in errors.
    pub fn place(&self, name: &str, document: Document) -> Result<Document> {
        let Self::Kubernetes(KubernetesLocation { namespace: Some(namespace), .. }) = self else {
            return Ok(document);
        };
        let namespace = Namespace::new(namespace).map_err(bad_input)?;
        let text =
            with_namespace(name, &document.text, &namespace, self.target()).map_err(|error| {
                bad_input(error)
                    .hint("nothing was changed; make the two namespaces match, or omit --namespace")
            })?;
        document::parse(name, text, self.target())
    }
}

/// Returns the error for a cluster that is not a rehearsal copy.
pub(crate) fn not_a_copy(place: impl std::fmt::Display) -> Failure {
    let what = format!(
        "the cluster in {place} is not a rehearsal copy and was not changed; give the rehearsal another name"
    );
    Failure::text(Kind::BadInput, what)
}

/// Returns the error for an original that runs on another target than its copy.
pub(crate) fn other_target() -> Failure {
    Failure::text(Kind::BadInput, "cannot copy a cluster to another target")
}

/// Returns the error for an original that has no leader.
pub(crate) fn no_leader() -> Failure {
    Failure::text(
        Kind::Failed,
        "the cluster to be rehearsed has no leader; try again when `vaultyard status` reports Ready",
    )
}
