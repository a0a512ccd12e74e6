//! Turns command-line options into the inputs of `vaultyard_admin`.

use vaultyard_admin::images::ImageOptions;
use vaultyard_admin::kubernetes::Kubernetes;
use vaultyard_admin::kubernetes::connect::ClusterHandle;
use vaultyard_admin::local::Local;
use vaultyard_admin::{Admin, Caller, DELIVERY_VARIABLE, KubernetesLocation, Location};
use vaultyard_model::Cluster;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::system;

use crate::arguments::images::{AdvisoryFolder, Registries};
use crate::arguments::{self, Common, Images, Target};

impl Common {
    pub(crate) fn location(&self) -> Location {
        match self.target {
            Target::Local => Location::Local(self.state.clone()),
            Target::Kubernetes => self.kubernetes_location(),
        }
    }

    pub(crate) fn kubernetes_location(&self) -> Location {
        Location::Kubernetes((&self.kubernetes).into())
    }

    /// Returns the selected cluster, on either target.
    pub(crate) fn admin(&self) -> Box<dyn Admin> {
        vaultyard_admin::open(&self.location(), caller())
    }

    /// Returns the cluster that a document declares, even if `--namespace` is not given and there are several.
    pub(crate) fn admin_of(&self, cluster: &Cluster) -> Box<dyn Admin> {
        let mut location = self.location();
        if let Location::Kubernetes(at) = &mut location {
            at.namespace = Some(cluster.namespace.to_string());
        }
        vaultyard_admin::open(&location, caller())
    }

    /// Returns the selected cluster, for operations that exist only on this machine.
    pub(crate) fn local(&self) -> Local {
        Local::new(self.state.clone(), caller())
    }

    /// Returns the selected cluster, for operations that exist only on Kubernetes.
    pub(crate) fn on_kubernetes(&self) -> Kubernetes {
        Kubernetes::new((&self.kubernetes).into())
    }

    /// Finds the selected cluster on Kubernetes.
    pub(crate) async fn cluster(&self) -> Result<ClusterHandle, Failure> {
        self.on_kubernetes().cluster().await.cloned()
    }
}

pub(crate) fn caller() -> Caller {
    system::variable(DELIVERY_VARIABLE).map_or(Caller::User, |_| Caller::Delivery)
}

impl From<&arguments::Kubernetes> for KubernetesLocation {
    fn from(arguments: &arguments::Kubernetes) -> Self {
        let arguments::Kubernetes { kubeconfig, context, namespace } = arguments;
        Self {
            kubeconfig: kubeconfig.clone(),
            context: context.clone(),
            namespace: namespace.clone(),
        }
    }
}

impl Images {
    pub(crate) fn options(&self) -> ImageOptions {
        let (image, server_image) = (self.image.clone(), self.server_image.clone());
        ImageOptions { image, server_image, ..self.registries.options(&self.advisories) }
    }
}

impl Registries {
    /// Returns the registry and advisory options, without any image references.
    pub(crate) fn options(&self, advisories: &AdvisoryFolder) -> ImageOptions {
        ImageOptions {
            plain_http: self.plain_http.clone(),
            registry_ca: self.registry_ca.clone(),
            advisories: advisories.folder.clone(),
            ..ImageOptions::default()
        }
    }
}
