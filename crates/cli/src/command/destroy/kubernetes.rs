//! `vaultyard destroy --target kubernetes`

mod elsewhere;
mod name;
mod namespaces;
mod remains;

use std::process::ExitCode;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use vaultyard_controllers::{rollout, trust};
use vaultyard_installer::{install, protection};
use vaultyard_manifest::KIND;
use vaultyard_model::cluster::{Dns, DnsPolicy, DnsProvider, Store};
use vaultyard_render::kubernetes::controllers;
use vaultyard_render::kubernetes::deletion_policy::MAY_BE_DELETED;
use vaultyard_render::kubernetes::labels::{COMPONENT, Component, INSTANCE, MANAGED_BY, VAULTYARD};
use vaultyard_render::kubernetes::{Names, Release, workload};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind as Fault, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::kind::{Kind, LEASE, POD, SECRET, VAULT_CLUSTER};
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use crate::arguments::{Common, Destroy};
use crate::kubernetes::find_cluster;
use crate::kubernetes::find_cluster::Found;
use crate::output;
use crate::output::document::stays_elsewhere;
use vaultyard_installer::retire;

/// How long pods may take to terminate: a server's grace period plus a margin.
const DEADLINE: Duration = Duration::from_secs(180);
const PAUSE: Duration = Duration::from_millis(500);
/// The hint for an interrupted run.
const AGAIN: &str = "run `destroy` again to resume";

/// Deletes what `up` and the controllers created. Volumes and keys are deleted only on request.
pub(crate) async fn run(common: &Common, arguments: &Destroy) -> Result<ExitCode, Failure> {
    let namespace = common.kubernetes.namespace.as_deref();
    let api = find_cluster::api(&common.kubernetes).await?;
    let declared = declared(&api, namespace).await?;
    let (names, document) = if declared.is_empty() {
        let left = remains::all(&api, namespace).await?;
        if left.is_empty() && arguments.ignore_not_found {
            return Ok(ExitCode::SUCCESS);
        }
        let names = find_cluster::only(left, namespace)?;
        let document = remains::document(&api, &names).await?;
        (names, document)
    } else {
        let names = find_cluster::only(find_cluster::names(&declared)?, namespace)?;
        let found = Found { api: api.clone(), names };
        let document = found.document().await?;
        (found.names, document)
    };
    protection::by_hand(&api, &names).await?;
    let name = names.cluster();
    let mut what = words(&names, arguments, &document.cluster.keys.store);
    what += &stays_elsewhere(&document.cluster);
    let Dns { host, provider, policy, .. } = &document.cluster.dns;
    let is_published = *provider != DnsProvider::Embedded;
    if is_published && *policy == DnsPolicy::Sync {
        what += &format!(" {host} is removed from its zone.");
    } else if is_published {
        what += &format!(" The records of {host} stay in its zone because of spec.dns.policy.");
    }
    if arguments.yes.as_deref() == Some(name) && !common.quiet {
        eprintln!("{what}");
    }
    output::ask::confirm(&what, name, arguments.yes.as_deref(), 1)?;
    let progress = output::progress(common.quiet);
    let removed = remove(&api, &names, &document, arguments, &progress).await;
    progress.end();
    removed?;
    Ok(ExitCode::SUCCESS)
}

/// Lists the `VaultCluster` objects.
async fn declared(api: &Api, namespace: Option<&str>) -> Result<Vec<Value>, Failure> {
    match api.list(VAULT_CLUSTER, namespace, &[]).await {
        Ok(all) => Ok(all),
        Err(ApiError { reason: Reason::UnknownKind { .. }, .. }) => Ok(Vec::new()),
        Err(error) => Err(find_cluster::refused(error)),
    }
}

fn words(names: &Names, arguments: &Destroy, store: &Store) -> String {
    let (name, namespace) = (names.cluster(), names.namespace());
    let this = format!("This removes the cluster {name:?} in the namespace {namespace}.");
    if store.is_a_bucket() {
        let volumes = if arguments.volumes { "are deleted too" } else { "are kept" };
        let authority = if arguments.keys { "is deleted too" } else { "is kept" };
        return format!(
            "{this} The servers' volumes {volumes}, and the certificate authority {authority}. The \
             encrypted unseal keys stay in {store}; a new cluster needs another location."
        );
    }
    let kept = match (arguments.volumes, arguments.keys) {
        (false, false) => {
            "The servers' volumes, the unseal keys and the certificate authority are kept: `up` uses them again."
        }
        (true, false) => {
            "The servers' volumes are deleted too. The unseal keys are kept but become useless: `up` cannot create a new cluster until `destroy --keys` has removed them."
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

pub(crate) async fn remove(
    api: &Api,
    names: &Names,
    document: &Document,
    arguments: &Destroy,
    progress: &Progress,
) -> Result<(), Failure> {
    // Images do not affect object names.
    let release = Release::default();
    let cluster = &document.cluster;
    let (namespace, operations) = (names.namespace(), names.operations());

    if cluster.dns.provider != DnsProvider::Embedded {
        name::withdraw(api, names, cluster, progress).await;
    }

    // Delete the controllers first, or they would recreate what is deleted.
    let installed = install::objects(document, &release)?;
    let installed = installed.iter().rev().filter(|object| !object.is_shared());
    let installed = installed.map(Reference::try_from);
    let installed = installed.collect::<Result<Vec<_>, _>>().map_err(failed)?;
    let kind = |reference: &&Reference| reference.kind().kind;
    for controller in installed.iter().filter(|it| kind(it) == "Deployment") {
        delete(api, controller).await?;
    }
    for component in controllers::of(cluster).map(|controller| controller.component) {
        ended(api, names, operations, component, progress, AGAIN).await?;
    }
    progress.done("the controllers are deleted");

    for object in workload(cluster, &release, &document.text).iter().rev() {
        delete(api, &Reference::try_from(object).map_err(failed)?).await?;
    }
    retire::unwanted(api, cluster, progress).await?;
    let servers = rollout::pods_of(api, names, namespace, Component::Server).await;
    delete_orphans(api, namespace, &servers.map_err(failed)?).await?;
    for component in [Component::Proxy, Component::Server] {
        ended(api, names, namespace, component, progress, AGAIN).await?;
    }
    progress.done("proxies and servers are deleted");

    let secrets = [names.server_certificates(), names.identities(), names.proxy_certificate()];
    for secret in &secrets {
        delete(api, &Reference::within(SECRET, namespace, secret)).await?;
    }
    delete(api, &trust::object(names)).await?;
    if arguments.keys {
        for secret in names.key_secrets() {
            delete_kept(api, &Reference::within(SECRET, namespace, &secret)).await?;
        }
        // The public certificate is otherwise kept, because ACME servers rate-limit issuance.
        for (place, secret) in [
            (operations, names.authority()),
            (operations, names.acme_account()),
            (namespace, names.public_certificate()),
        ] {
            delete_kept(api, &Reference::within(SECRET, place, &secret)).await?;
        }
        let gone = if document.cluster.keys.store.is_a_bucket() {
            "the certificate authority is deleted"
        } else {
            "the unseal keys and the certificate authority are deleted"
        };
        progress.done(gone);
    }
    if arguments.volumes {
        let claim = Kind::find("v1", "PersistentVolumeClaim");
        for (kind, name) in
            claim.iter().flat_map(|kind| names.every_claim().into_iter().map(|it| (*kind, it)))
        {
            delete_claim(api, names, &Reference::within(kind, namespace, &name)).await?;
        }
        progress.done("the servers' volumes are deleted");
    }
    for lease in controllers::objects(names) {
        delete(api, &Reference::within(LEASE, operations, &lease)).await?;
    }
    // Namespaces contain what is kept. The VaultCluster is deleted last, so that an interrupted `destroy` can find it.
    let stays = |it: &&Reference| kind(it) == "Namespace" || kind(it) == KIND;
    let (within, elsewhere): (Vec<_>, Vec<_>) =
        installed.iter().filter(|it| !stays(it)).partition(|it| it.namespace().is_some());
    for object in within {
        delete(api, object).await?;
    }
    elsewhere::delete_all(api, elsewhere.into_iter()).await?;
    let all = arguments.keys && arguments.volumes;
    let mut gone = all && namespaces::delete_empty(api, operations, progress).await?;
    for object in installed.iter().filter(|it| kind(it) == KIND) {
        delete_whoever(api, object).await?;
    }
    gone = all && namespaces::delete_empty(api, namespace, progress).await? && gone;
    if gone {
        progress.done("both namespaces are deleted");
    }
    progress.done(format!("{} is destroyed", names.cluster()));
    Ok(())
}

/// Returns the object if it exists. A kind that the API server does not know has no objects.
async fn present(api: &Api, object: &Reference) -> Result<Option<Value>, Failure> {
    match api.get(object).await {
        Err(ApiError { reason: Reason::UnknownKind { .. }, .. }) => Ok(None),
        found => found.map_err(failed),
    }
}

/// Deletes an object that Vaultyard manages. Any other object is skipped and reported.
async fn delete(api: &Api, object: &Reference) -> Result<(), Failure> {
    let Some(now) = present(api, object).await? else { return Ok(()) };
    if now["metadata"]["labels"][MANAGED_BY] != VAULTYARD {
        eprintln!("skipped {object}: not managed by Vaultyard");
        return Ok(());
    }
    delete_this(api, object, &now).await
}

/// Deletes a Secret that an admission policy protects unless it is annotated as deletable.
async fn delete_kept(api: &Api, secret: &Reference) -> Result<(), Failure> {
    let Some(now) = present(api, secret).await? else { return Ok(()) };
    if now["metadata"]["labels"][MANAGED_BY] == VAULTYARD {
        let meant = json!({"metadata": {"annotations": {MAY_BE_DELETED: "true"}}});
        api.change(secret, VAULTYARD, &meant).await.map_err(failed)?;
    }
    delete(api, secret).await
}

/// Deletes a server's PersistentVolumeClaim. Other installations use the same names, so this checks the labels that the
/// claim inherits from the StatefulSet.
async fn delete_claim(api: &Api, names: &Names, claim: &Reference) -> Result<(), Failure> {
    let Some(now) = present(api, claim).await? else { return Ok(()) };
    let labels = &now["metadata"]["labels"];
    if labels[INSTANCE] != names.cluster() || labels[COMPONENT] != Component::Server.as_str() {
        eprintln!("skipped {claim}: not used by a server of this cluster");
        return Ok(());
    }
    delete_this(api, claim, &now).await
}

/// Deletes server pods orphaned by `kubectl delete --cascade=orphan` on the StatefulSet. Nothing else would delete
/// them.
async fn delete_orphans(api: &Api, namespace: &str, pods: &[Value]) -> Result<(), Failure> {
    let orphan = |pod: &&Value| {
        let metadata = &pod["metadata"];
        metadata["ownerReferences"].is_null()
            && metadata["deletionTimestamp"].is_null()
            && metadata["labels"][MANAGED_BY] == VAULTYARD
    };
    for pod in pods.iter().filter(orphan) {
        let object = Reference::within(POD, namespace, &rollout::name(pod));
        delete_this(api, &object, pod).await?;
    }
    Ok(())
}

/// Deletes an object regardless of its owner.
pub(crate) async fn delete_whoever(api: &Api, object: &Reference) -> Result<(), Failure> {
    match present(api, object).await? {
        Some(now) => delete_this(api, object, &now).await,
        None => Ok(()),
    }
}

async fn delete_this(api: &Api, object: &Reference, now: &Value) -> Result<(), Failure> {
    let uid = now["metadata"]["uid"].as_str().unwrap_or_default();
    api.delete(object, uid).await.map(drop).map_err(failed)
}

/// Waits until all pods of a component have terminated.
pub(crate) async fn ended(
    api: &Api,
    names: &Names,
    namespace: &str,
    component: Component,
    progress: &Progress,
    hint: &str,
) -> Result<(), Failure> {
    let deadline = Instant::now() + DEADLINE;
    loop {
        let pods = rollout::pods_of(api, names, namespace, component).await.map_err(failed)?;
        let left: Vec<_> = pods.iter().map(rollout::name).collect();
        if left.is_empty() {
            return Ok(());
        }
        if Instant::now() > deadline {
            let what = format!("pods still exist after {DEADLINE:?}: {}", left.join(", "));
            return Err(Failure::text(Fault::NotInTime, what).hint(hint));
        }
        progress.waiting(format!("waiting for {} to terminate", left.join(", ")));
        sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::cluster::{Bucket, Prefix};

    use super::*;

    fn words_for(store: &Store, volumes: bool, keys: bool) -> String {
        let document =
            vaultyard_runtime::document::built_in(vaultyard_manifest::Target::Kubernetes);
        let Ok(document) = document else { panic!("the built-in document is refused") };
        let arguments = Destroy { yes: None, volumes, keys, ignore_not_found: false };
        words(&Names::of(&document.cluster), &arguments, store)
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
