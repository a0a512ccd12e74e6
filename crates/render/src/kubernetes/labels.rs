//! The labels that identify an object's owner, and the metadata that carries them.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};

use super::names::Names;

/// The label with the application name.
pub const NAME: &str = "app.kubernetes.io/name";
/// The label with the cluster name.
pub const INSTANCE: &str = "app.kubernetes.io/instance";
/// The label with the component.
pub const COMPONENT: &str = "app.kubernetes.io/component";
/// The label with the managing tool.
pub const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
/// The value of [`NAME`] and of [`MANAGED_BY`].
pub const VAULTYARD: &str = "vaultyard";

/// A part of a cluster that runs pods of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Component {
    /// The servers, each with its unsealer.
    Server,
    /// The proxy.
    Proxy,
    /// The controller that reconciles the objects.
    ClusterController,
    /// The controller that issues the certificates.
    CertificatesController,
    /// The controller that checks the running images against new advisories.
    ImagesController,
}

impl Component {
    /// The value of [`COMPONENT`].
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Proxy => "proxy",
            Self::ClusterController => "cluster-controller",
            Self::CertificatesController => "certificates-controller",
            Self::ImagesController => "images-controller",
        }
    }
}

/// The namespace of an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// Cluster-scoped.
    Everywhere,
    /// The namespace of the servers and proxies.
    Application,
    /// The namespace of the controllers.
    Operations,
}

/// Returns an object's labels, including the document's common labels. `component` is `None` for objects that belong to
/// the whole cluster.
pub fn labels(names: &Names, component: Option<Component>) -> BTreeMap<String, String> {
    let mut all = names.common_labels().clone();
    all.extend([
        (NAME.to_owned(), VAULTYARD.to_owned()),
        (INSTANCE.to_owned(), names.cluster().to_owned()),
        (MANAGED_BY.to_owned(), VAULTYARD.to_owned()),
    ]);
    all.extend(component.map(|part| (COMPONENT.to_owned(), part.as_str().to_owned())));
    all
}

/// Returns the selector labels. Workload selectors are immutable, so these are the minimum that identifies a component
/// of a cluster.
pub fn selector(names: &Names, component: Component) -> BTreeMap<String, String> {
    BTreeMap::from([
        (INSTANCE.to_owned(), names.cluster().to_owned()),
        (COMPONENT.to_owned(), component.as_str().to_owned()),
    ])
}

/// Returns [`selector`] as a `LabelSelector`.
pub(super) fn pods_of(names: &Names, component: Component) -> LabelSelector {
    LabelSelector { match_labels: Some(selector(names, component)), ..Default::default() }
}

/// Selects all pods of a cluster.
pub(super) fn pods_of_all(names: &Names) -> LabelSelector {
    let whose = [(NAME, VAULTYARD), (INSTANCE, names.cluster())];
    let labels = whose.map(|(label, value)| (label.to_owned(), value.to_owned()));
    LabelSelector { match_labels: Some(labels.into()), ..Default::default() }
}

/// Returns object metadata with Vaultyard's labels.
pub(super) fn metadata(
    names: &Names,
    scope: Scope,
    component: Option<Component>,
    name: impl Into<String>,
) -> ObjectMeta {
    let namespace = match scope {
        Scope::Everywhere => None,
        Scope::Application => Some(names.namespace().to_owned()),
        Scope::Operations => Some(names.operations().to_owned()),
    };
    ObjectMeta {
        name: Some(name.into()),
        namespace,
        labels: Some(labels(names, component)),
        ..Default::default()
    }
}
