//! The StatefulSet of the servers.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{
    StatefulSet, StatefulSetPersistentVolumeClaimRetentionPolicy, StatefulSetSpec,
    StatefulSetUpdateStrategy,
};
use k8s_openapi::api::core::v1::{
    PersistentVolumeClaim, PersistentVolumeClaimSpec, PersistentVolumeClaimStatus, PodTemplateSpec,
    VolumeResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use vaultyard_model::Cluster;
use vaultyard_model::azure::AZURE_CLIENT_ID;
use vaultyard_model::bytes::Binary;
use vaultyard_model::cluster::{Keys, Kubernetes, Plugin, Seal};

use super::labels::{Component, Scope, labels, metadata, pods_of, selector};
use super::names::Names;
use super::object::Object;
use super::placement::{placed, pod_metadata};
use super::release::Release;
use super::server_configuration::configuration_hash;
use super::server_pod::{DATA, RESTORE_TESTER, SERVER, UNSEALER, server_pod};

/// The pod annotation that changes when the configuration requires a restart.
pub const CONFIGURATION_HASH: &str = "vaultyard.dev/configuration-hash";

/// The pod annotation with the comma-separated plugin files.
pub const PLUGINS: &str = "vaultyard.dev/plugins";

/// The pod annotation that changes when the unsealers must restart to use another key encryption.
const KEYS_OPENED_BY: &str = "vaultyard.dev/keys-opened-by";

/// The pod annotation that changes when the unsealers must restart to use another key store. It is absent for Secrets.
const KEYS_KEPT_IN: &str = "vaultyard.dev/keys-kept-in";

/// The pod annotation that lists the containers that get no AWS role.
const WITHOUT_AWS_ROLE: &str = "eks.amazonaws.com/skip-containers";

/// The pod label for which the webhook of Azure Workload Identity mounts a federated token.
pub(super) const AZURE_IDENTITY: &str = "azure.workload.identity/use";

/// The pod annotation that lists the containers that get no Azure identity.
const WITHOUT_AZURE_IDENTITY: &str = "azure.workload.identity/skip-containers";

/// Returns the StatefulSet with `servers` replicas. `cluster` has the larger of the old and new counts during scaling.
///
/// Pods start in parallel, because the unsealers decide which one initialises. Kubernetes replaces none automatically,
/// because only Vaultyard knows the leader. Volumes are always retained.
pub(super) fn stateful_set(
    cluster: &Cluster,
    servers: u8,
    names: &Names,
    release: &Release,
) -> Object {
    let keep = || Some("Retain".to_owned());
    let pod = server_pod(cluster, names, release);
    let component = Some(Component::Server);
    Object::from_resource(&StatefulSet {
        metadata: metadata(names, Scope::Application, component, names.stateful_set()),
        spec: Some(StatefulSetSpec {
            service_name: Some(names.servers()),
            replicas: Some(servers.into()),
            selector: pods_of(names, Component::Server),
            pod_management_policy: Some("Parallel".to_owned()),
            update_strategy: Some(StatefulSetUpdateStrategy {
                type_: Some("OnDelete".to_owned()),
                rolling_update: None,
            }),
            persistent_volume_claim_retention_policy: Some(
                StatefulSetPersistentVolumeClaimRetentionPolicy {
                    when_deleted: keep(),
                    when_scaled: keep(),
                },
            ),
            revision_history_limit: Some(10),
            template: PodTemplateSpec {
                metadata: Some(pod_metadata(
                    &cluster.kubernetes.servers,
                    pod_labels(cluster, names),
                    annotations(cluster),
                )),
                spec: Some(placed(cluster, &cluster.kubernetes.servers, pod)),
            },
            volume_claim_templates: Some(vec![claim(cluster, names)]),
            ..Default::default()
        }),
        ..Default::default()
    })
}

/// Returns the pod labels. An Azure seal alone opts in to workload identity only if the ServiceAccount names an
/// identity: otherwise the servers use their node's identity, or credentials from their environment.
fn pod_labels(cluster: &Cluster, names: &Names) -> BTreeMap<String, String> {
    let mut all = labels(names, Some(Component::Server));
    let has_identity = cluster.servers.account_annotations.contains_key(AZURE_CLIENT_ID);
    if cluster.keeps_at_azure() || (is_sealed_by_azure(cluster) && has_identity) {
        all.insert(AZURE_IDENTITY.to_owned(), "true".to_owned());
    }
    all
}

fn is_sealed_by_azure(cluster: &Cluster) -> bool {
    matches!(cluster.asked_seal(), Some(Seal::Azurekeyvault(_)))
}

/// Returns the pod annotations that exclude containers from the account's identity on AWS and Azure. The unsealer needs
/// it for keys and snapshots, and servers, including temporary ones, for a seal in that cloud. Extra containers never do.
fn without_identity(cluster: &Cluster) -> impl Iterator<Item = (String, String)> {
    let is_sealed_by_aws = matches!(cluster.asked_seal(), Some(Seal::Awskms(_)));
    let aws = match (cluster.keeps_at_aws(), is_sealed_by_aws) {
        (true, false) => vec![RESTORE_TESTER, SERVER],
        (false, true) => vec![UNSEALER],
        _ => Vec::new(),
    };
    let azure = match (cluster.keeps_at_azure(), is_sealed_by_azure(cluster)) {
        (true, false) => vec![RESTORE_TESTER, SERVER],
        _ => Vec::new(),
    };
    // The document's own list may name injected containers, such as the proxy of a service mesh.
    let declared = |key: &str| {
        let Kubernetes { servers, annotations, .. } = &cluster.kubernetes;
        servers.pod_annotations.get(key).or(annotations.get(key)).map(String::as_str)
    };
    let lists = [(WITHOUT_AWS_ROLE, aws, ","), (WITHOUT_AZURE_IDENTITY, azure, ";")];
    lists.into_iter().filter_map(move |(key, mut containers, separator)| {
        containers.extend(cluster.kubernetes.extras.containers.iter().map(|it| it.name.as_str()));
        containers.extend(declared(key));
        (!containers.is_empty()).then(|| (key.to_owned(), containers.join(separator)))
    })
}

fn annotations(cluster: &Cluster) -> BTreeMap<String, String> {
    let mut all = BTreeMap::from([(CONFIGURATION_HASH.to_owned(), configuration_hash(cluster))]);
    all.extend(without_identity(cluster));
    let plugins: Vec<_> = cluster.servers.plugins.iter().map(Plugin::file).collect();
    all.extend((!plugins.is_empty()).then(|| (PLUGINS.to_owned(), plugins.join(","))));
    let Keys { encryption, former_encryption, store, .. } = &cluster.keys;
    let former =
        former_encryption.as_ref().map(|former| format!("{encryption}, formerly {former}"));
    all.extend(former.map(|former| (KEYS_OPENED_BY.to_owned(), former)));
    if store.is_a_bucket() {
        all.insert(KEYS_KEPT_IN.to_owned(), store.to_string());
    }
    all
}

/// Returns the volume claim template. It is immutable, so it depends on only two mutable settings: the class, whose
/// change `vaultyard_plan::change` refuses, and the size, for which the cluster controller recreates the StatefulSet.
fn claim(cluster: &Cluster, names: &Names) -> PersistentVolumeClaim {
    let size = Quantity(Binary(cluster.servers.volume_bytes).to_string());
    PersistentVolumeClaim {
        metadata: ObjectMeta {
            name: Some(DATA.to_owned()),
            labels: Some(selector(names, Component::Server)),
            ..Default::default()
        },
        spec: Some(PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".to_owned()]),
            resources: Some(VolumeResourceRequirements {
                requests: Some(BTreeMap::from([("storage".to_owned(), size)])),
                limits: None,
            }),
            storage_class_name: cluster.servers.storage_class.as_ref().map(ToString::to_string),
            volume_mode: Some("Filesystem".to_owned()),
            ..Default::default()
        }),
        // Match the API server's default. The list is compared as a whole, so otherwise a repeated apply would conflict
        // with the previous field manager.
        status: Some(PersistentVolumeClaimStatus {
            phase: Some("Pending".to_owned()),
            ..Default::default()
        }),
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::cluster::{AwsRegion, Bucket, Prefix, Store};
    use vaultyard_testkit::matrix::sealed_by_azure;

    use super::*;

    #[test]
    fn declared_containers_stay_excluded_from_the_identity() {
        let mut cluster = vaultyard_testkit::sample::cluster(1);
        cluster.snapshots.store = Store::S3 {
            bucket: Bucket::new("snapshots").unwrap(),
            prefix: Prefix::new("vault").unwrap(),
            region: AwsRegion::new("eu-west-1").unwrap(),
            endpoint: None,
            credentials_file: None,
            ca_bundle: None,
        };
        cluster
            .kubernetes
            .servers
            .pod_annotations
            .insert(WITHOUT_AWS_ROLE.to_owned(), "mesh".to_owned());
        assert_eq!(annotations(&cluster)[WITHOUT_AWS_ROLE], "prover,server,mesh");
    }

    #[test]
    fn an_azure_seal_uses_workload_identity_only_if_the_account_names_one() {
        let mut cluster = sealed_by_azure();
        let names = Names::for_cluster(&cluster);
        assert_eq!(pod_labels(&cluster, &names).get(AZURE_IDENTITY), None);
        cluster.servers.account_annotations.insert(AZURE_CLIENT_ID.to_owned(), "id".to_owned());
        assert_eq!(pod_labels(&cluster, &names)[AZURE_IDENTITY], "true");
        assert_eq!(annotations(&cluster).get(WITHOUT_AZURE_IDENTITY), None);
    }
}
