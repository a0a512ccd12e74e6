//! Deletes what `up` and the controllers created. Volumes and keys are deleted only on request.

mod cluster_scoped;
mod dns;
mod namespaces;
pub(super) mod objects;
mod remains;

use std::time::Duration;

use serde_json::Value;
use vaultyard_controllers::{rollout, trust};
use vaultyard_manifest::KIND;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{Dns, DnsPolicy, DnsProvider, Store};
use vaultyard_plan::operation::Operation;
use vaultyard_render::kubernetes::controllers;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_render::kubernetes::{Names, Release, workload};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::kind::{Kind, LEASE, SECRET, VAULT_CLUSTER};
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use self::objects::{delete, delete_claim, delete_kept, delete_orphans};
pub(super) use self::objects::{delete_any, down, until_terminated};
use super::connect::{self, ClusterHandle};
use super::{Kubernetes, install, retire};
use crate::plan::stays_elsewhere;
use crate::{DestroyOptions, DestroyPlan, Guarded};

/// How long pods may take to terminate: a server's grace period plus a margin.
const DEADLINE: Duration = Duration::from_secs(180);
const PAUSE: Duration = Duration::from_millis(500);
/// The hint for an interrupted run.
const AGAIN: &str = "run `destroy` again to resume";

/// Finds the cluster or its leftovers, and refuses a protected one.
pub(super) async fn find(
    kubernetes: &Kubernetes,
    options: DestroyOptions,
) -> Result<Option<(Names, Document)>, Failure> {
    let (api, namespace) = (kubernetes.api().await?, kubernetes.location.namespace.as_deref());
    let declared = declared(api, namespace).await?;
    let (names, document) = if declared.is_empty() {
        let left = remains::all(api, namespace).await?;
        if left.is_empty() && options.ignore_not_found {
            return Ok(None);
        }
        let names = connect::only(left, namespace)?;
        (names.clone(), remains::document(api, &names).await?)
    } else {
        let names = connect::only(connect::names(&declared)?, namespace)?;
        (names.clone(), ClusterHandle { api: api.clone(), names }.document().await?)
    };
    ClusterHandle { api: api.clone(), names: names.clone() }.permit(Operation::Destroy).await?;
    Ok(Some((names, document)))
}

pub(super) fn plan(names: &Names, cluster: &Cluster, options: DestroyOptions) -> DestroyPlan {
    let mut warning = warning(names, options, &cluster.keys.store) + &stays_elsewhere(cluster);
    let Dns { provider, policy, .. } = &cluster.dns;
    let is_published = *provider != DnsProvider::Embedded;
    if is_published && *policy == DnsPolicy::Sync {
        let hosts = cluster.dns.hosts().into_iter();
        warning.extend(hosts.map(|host| format!(" {host} is removed from its zone.")));
    } else if is_published {
        let hosts = cluster.dns.listed_hosts();
        warning += &format!(" The records of {hosts} stay in its zone because of spec.dns.policy.");
    }
    DestroyPlan { cluster: names.cluster().to_owned(), warning }
}

/// Lists the `VaultCluster` objects.
async fn declared(api: &Api, namespace: Option<&str>) -> Result<Vec<Value>, Failure> {
    match api.list(VAULT_CLUSTER, namespace, &[]).await {
        Ok(all) => Ok(all),
        Err(ApiError { reason: Reason::UnknownKind { .. }, .. }) => Ok(Vec::new()),
        Err(error) => Err(connect::refused(error)),
    }
}

fn warning(names: &Names, options: DestroyOptions, store: &Store) -> String {
    let (name, namespace) = (names.cluster(), names.namespace());
    let this = format!("This removes the cluster {name:?} in the namespace {namespace}.");
    if store.is_a_bucket() {
        let volumes = if options.volumes { "are deleted too" } else { "are kept" };
        let authority = if options.keys { "is deleted too" } else { "is kept" };
        return format!(
            "{this} The servers' volumes {volumes}, and the certificate authority {authority}. The \
             encrypted unseal keys stay in {store}; a new cluster needs another location."
        );
    }
    let kept = match (options.volumes, options.keys) {
        (false, false) => {
            "The servers' volumes, the unseal keys and the certificate authority are kept: `up` uses them again."
        }
        (true, false) => {
            "The servers' volumes are deleted too, with any snapshots on them. The unseal keys are kept: `up` then waits for a snapshot to be restored, unless `destroy --keys` has removed them."
        }
        (false, true) => {
            "The unseal keys are deleted too; without them the kept volumes cannot be unsealed."
        }
        (true, true) => {
            "The servers' volumes and the unseal keys are deleted too, and both namespaces if nothing else is in them. This cannot be undone."
        }
    };
    format!("{this} {kept}")
}

pub(super) async fn remove(
    api: &Api,
    names: &Names,
    document: &Document,
    options: DestroyOptions,
    progress: &Progress,
) -> Result<(), Failure> {
    // Images do not affect object names.
    let release = Release::default();
    let cluster = &document.cluster;
    let (namespace, operations) = (names.namespace(), names.operations());

    if cluster.dns.provider != DnsProvider::Embedded {
        dns::withdraw(api, names, cluster, progress).await;
    }

    // Delete the controllers first, or they would recreate what is deleted.
    let installed = install::objects(document, &release)?;
    let installed = installed.iter().rev().filter(|object| !object.is_shared());
    let installed = installed.map(Reference::try_from);
    let installed = installed.collect::<Result<Vec<_>, _>>().map_err(failed)?;
    let kind = |reference: &&Reference| reference.kind().kind;
    for controller in installed.iter().filter(|it| kind(it) == "Deployment") {
        delete(api, controller, progress).await?;
    }
    for component in controllers::for_cluster(cluster).map(|controller| controller.component) {
        until_terminated(api, names, operations, component, progress, AGAIN).await?;
    }
    retire::delete(
        api,
        cluster,
        &vaultyard_render::kubernetes::gitops::objects(cluster),
        &Progress::quiet(),
    )
    .await?;
    progress.done("the controllers are deleted");

    for object in workload(cluster, &release, &document.text).iter().rev() {
        delete(api, &Reference::try_from(object).map_err(failed)?, progress).await?;
    }
    retire::unwanted(api, cluster, progress).await?;
    let servers = rollout::pods_of(api, names, namespace, Component::Server).await;
    delete_orphans(api, namespace, &servers.map_err(failed)?).await?;
    for component in [Component::Proxy, Component::Server] {
        until_terminated(api, names, namespace, component, progress, AGAIN).await?;
    }
    progress.done("proxies and servers are deleted");

    let secrets = [
        names.server_certificates(),
        names.identities(),
        names.proxy_certificate(),
        names.route_ca(),
    ];
    for secret in &secrets {
        delete(api, &Reference::within(SECRET, namespace, secret), progress).await?;
    }
    delete(api, &trust::object(names), progress).await?;
    if options.keys {
        for secret in names.key_secrets() {
            delete_kept(api, &Reference::within(SECRET, namespace, &secret), progress).await?;
        }
        // The public certificate is otherwise kept, because ACME servers rate-limit issuance.
        for (place, secret) in [
            (operations, names.authority()),
            (operations, names.acme_account()),
            (namespace, names.public_certificate()),
        ] {
            delete_kept(api, &Reference::within(SECRET, place, &secret), progress).await?;
        }
        let gone = if document.cluster.keys.store.is_a_bucket() {
            "the certificate authority is deleted"
        } else {
            "the unseal keys and the certificate authority are deleted"
        };
        progress.done(gone);
    }
    if options.volumes {
        let claim = Kind::find("v1", "PersistentVolumeClaim");
        for (kind, name) in
            claim.iter().flat_map(|kind| names.every_claim().into_iter().map(|it| (*kind, it)))
        {
            delete_claim(api, names, &Reference::within(kind, namespace, &name), progress).await?;
        }
        progress.done("the servers' volumes are deleted, unless their reclaim policy is Retain");
    }
    for lease in controllers::objects(names) {
        delete(api, &Reference::within(LEASE, operations, &lease), progress).await?;
    }
    // Namespaces contain what is kept. The VaultCluster is deleted last, so that an interrupted `destroy` can find it.
    let stays = |it: &&Reference| kind(it) == "Namespace" || kind(it) == KIND;
    let (within, elsewhere): (Vec<_>, Vec<_>) =
        installed.iter().filter(|it| !stays(it)).partition(|it| it.namespace().is_some());
    for object in within {
        delete(api, object, progress).await?;
    }
    cluster_scoped::delete_all(api, elsewhere.into_iter(), progress).await?;
    let all = options.keys && options.volumes;
    let mut gone = all && namespaces::delete_empty(api, operations, progress).await?;
    for object in installed.iter().filter(|it| kind(it) == KIND) {
        delete_any(api, object).await?;
    }
    gone = all && namespaces::delete_empty(api, namespace, progress).await? && gone;
    if gone {
        progress.done("both namespaces are deleted");
    }
    progress.done(format!("{} is destroyed", names.cluster()));
    Ok(())
}

#[cfg(test)]
mod tests {
    use vaultyard_model::cluster::{Bucket, Prefix};

    use super::*;

    fn words_for(store: &Store, volumes: bool, keys: bool) -> String {
        let document =
            vaultyard_runtime::document::built_in(vaultyard_manifest::Target::Kubernetes);
        let Ok(document) = document else { panic!("the built-in document is refused") };
        let options = DestroyOptions { volumes, keys, ignore_not_found: false };
        warning(&Names::for_cluster(&document.cluster), options, store)
    }

    #[test]
    fn keys_in_a_bucket_stay_whatever_is_asked_for() {
        let (bucket, prefix) = (Bucket::new("vault-keys").unwrap(), Prefix::new("vault").unwrap());
        let bucket = Store::GoogleStorage { bucket, prefix };
        for (volumes, keys) in [(false, false), (true, true)] {
            let said = words_for(&bucket, volumes, keys);
            let stay = "The encrypted unseal keys stay in gs://vault-keys/vault; a new cluster";
            assert!(said.contains(stay), "{said}");
        }
        let said = words_for(&Store::KubernetesSecret, true, true);
        assert!(said.ends_with("This cannot be undone."), "{said}");
    }
}
