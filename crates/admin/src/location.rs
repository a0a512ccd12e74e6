//! Where a cluster runs, and who administers it.

use std::path::{Path, PathBuf};

use vaultyard_daemon::document::{file_for, find, named_or_default};
use vaultyard_daemon::state;
use vaultyard_manifest::{Target, with_namespace};
use vaultyard_model::Namespace;
use vaultyard_render::kubernetes::Release;
use vaultyard_runtime::document::{self, Document};
use vaultyard_runtime::failure::{Failure, Kind, bad_input};

use crate::Result;
use crate::images::ImageOptions;
use crate::kubernetes::environment;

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

    /// Like [`Self::document`], for a change to the cluster. Unless a file is given, an environment of a pipeline
    /// keeps its document, because `./vaultyard.yaml` lacks its overlay, and the images that `images` does not name.
    pub async fn desired(
        &self,
        file: Option<&Path>,
        images: &mut ImageOptions,
    ) -> Result<Document> {
        let Some((document, running)) = self.environment(file).await? else {
            return self.document(file);
        };
        if let Some(running) = running {
            images.image.get_or_insert(running.vaultyard);
            images.server_image.get_or_insert(running.server);
        }
        Ok(document)
    }

    /// Returns the user's file that a change should be written to: the given one, else `./vaultyard.yaml` unless the
    /// cluster is an environment of a pipeline.
    pub async fn file(&self, named: Option<&Path>) -> Result<Option<PathBuf>> {
        Ok(match (self, named_or_default(named)) {
            (Self::Local(directory), _) => file_for(named, &state::folder(directory.as_deref())?),
            (_, Some(file)) => self.environment(named).await?.is_none().then_some(file),
            (_, None) => None,
        })
    }

    /// Returns the document and images of the environment on Kubernetes that a command without a file would change.
    async fn environment(
        &self,
        file: Option<&Path>,
    ) -> Result<Option<(Document, Option<Release>)>> {
        let (Self::Kubernetes(location), None) = (self, file) else { return Ok(None) };
        let namespace = match &location.namespace {
            Some(namespace) => Namespace::new(namespace).map_err(bad_input)?,
            None => self.document(None)?.cluster.namespace,
        };
        environment::find(location, namespace.as_str()).await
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
