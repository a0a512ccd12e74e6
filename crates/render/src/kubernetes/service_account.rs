//! The service accounts: one for each kind of pod, and three whose tokens are only requested on demand. None automounts
//! its token, so pods must opt in.

use k8s_openapi::api::core::v1::ServiceAccount;
use vaultyard_model::Cluster;

use super::controllers::{self, Controller};
use super::labels::{Component, Scope, metadata};
use super::names::Names;
use super::object::Object;

/// All accounts of the cluster.
pub(super) fn service_accounts(cluster: &Cluster, names: &Names) -> Vec<Object> {
    let account = |scope, component, name: String| {
        Object::from_resource(&ServiceAccount {
            metadata: metadata(names, scope, component, name),
            automount_service_account_token: Some(false),
            ..Default::default()
        })
    };
    let controller =
        |it: &Controller| account(Scope::Operations, Some(it.component), it.objects(names));
    let mut all = vec![
        servers(cluster, names),
        account(Scope::Application, Some(Component::Proxy), names.proxy()),
    ];
    all.extend(controllers::for_cluster(cluster).map(controller));
    // No pod runs as these. Their tokens are requested on demand.
    let others = [names.administrator(), names.token_reviewer(), names.node_reader()];
    all.extend(others.map(|name| account(Scope::Operations, None, name)));
    all
}

/// The servers' account, with the annotations for its cloud identity.
fn servers(cluster: &Cluster, names: &Names) -> Object {
    let name = names.stateful_set().to_owned();
    let mut metadata = metadata(names, Scope::Application, Some(Component::Server), name);
    let annotations = &cluster.servers.account_annotations;
    if !annotations.is_empty() {
        metadata.annotations = Some(annotations.clone());
    }
    Object::from_resource(&ServiceAccount {
        metadata,
        automount_service_account_token: Some(false),
        ..Default::default()
    })
}
