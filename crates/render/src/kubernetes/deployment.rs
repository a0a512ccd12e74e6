//! The Deployments of the proxies and the controllers.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::{
    Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment,
};
use k8s_openapi::api::core::v1::{
    Affinity, Container, Lifecycle, LifecycleHandler, PodSpec, PodTemplateSpec, SleepAction,
};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use vaultyard_model::Cluster;
use vaultyard_model::azure::AZURE_CLIENT_ID;
use vaultyard_model::cluster::{Existing, Issuer, ServiceType};

use super::affinity::{in_named_zones, spread_evenly, zones};
use super::controllers::{self, Controller};
use super::labels::{Component, Scope, labels, metadata, pods_of};
use super::names::{COMMON_LABELS, Names};
use super::object::Object;
use super::placement::{placed, pod_metadata};
use super::pod::{
    self, CERTIFICATES, CERTIFICATES_FOLDER, DOCUMENT, DOCUMENT_FOLDER, PUBLIC, PUBLIC_FOLDER,
};
use super::release::Release;
use super::server_configuration::hash;
use super::stateful_set::{AZURE_IDENTITY, CONFIGURATION_HASH};

/// The container of a proxy.
pub const PROXY: &str = "proxy";
/// The container of a controller.
pub const CONTROLLER: &str = "controller";

/// The number of extra pods during a rollout, so that a new pod serves before an old one is removed.
const SURGE: i32 = 1;
/// The number of pods of a controller: one is active, and the other waits for the Lease.
const CONTROLLERS: i32 = 2;
/// How long a terminating pod still receives new connections, until every node has updated its endpoints.
const LEAVING_SECONDS: i64 = 5;
/// The delay with a cloud's load balancer, which removes a pod in a separate operation that must reach every front end.
/// Google's example sleeps 40 s (cloud.google.com/knowledge/kb, 000006416), and no cloud documents an upper bound.
const LEAVING_CLOUD_SECONDS: i64 = 60;
/// How long a terminating proxy then keeps serving its existing connections while asking clients to reconnect.
pub const LINGER_SECONDS: u64 = 3;

/// Returns the number of proxies: one per zone, at most one per server, and at least two if there are several servers.
pub fn proxies(cluster: &Cluster) -> i32 {
    let servers = i32::from(cluster.servers.replicas.count());
    let zones = i32::try_from(zones(cluster)).unwrap_or(i32::MAX);
    zones.min(servers).max(servers.min(2))
}

/// Returns the proxies' Deployment.
pub(super) fn proxy(cluster: &Cluster, names: &Names, release: &Release) -> Object {
    let at_most = proxies(cluster) + SURGE;
    let leaving = leaving_seconds(cluster);
    // An out-of-memory kill would abort all of the proxy's requests.
    let clients_mib = cluster.ingress.proxy.clients_bytes().div_ceil(1 << 20);
    let mut container = Container {
        ports: Some(vec![pod::port("api", pod::API), pod::port("probes", pod::PROBES)]),
        readiness_probe: Some(pod::probe("/ready", 1, 2)),
        liveness_probe: Some(pod::alive()),
        resources: Some(pod::small(pod::LIMIT_MIB + clients_mib)),
        lifecycle: Some(Lifecycle {
            pre_stop: Some(LifecycleHandler {
                sleep: Some(SleepAction { seconds: leaving }),
                ..Default::default()
            }),
            ..Default::default()
        }),
        volume_mounts: Some(vec![
            pod::read(DOCUMENT, DOCUMENT_FOLDER),
            pod::read(CERTIFICATES, CERTIFICATES_FOLDER),
        ]),
        ..pod::controller(PROXY, PROXY, &release.vaultyard)
    };
    container.env.get_or_insert_default().extend([
        pod::document_variable(),
        // Each proxy gets a share of the in-flight limit, which must also hold during a surge.
        pod::variable("VAULTYARD_PROXIES", at_most.to_string()),
        // During scaling, the current number of servers differs from the document's.
        pod::variable("VAULTYARD_SERVERS", cluster.servers.replicas.count().to_string()),
    ]);
    let mut volumes =
        vec![pod::document(names), pod::secret(CERTIFICATES, names.proxy_certificate())];
    if let Some(secret) =
        public_secret(cluster, names).filter(|_| shows_public_certificate(cluster))
    {
        volumes.push(pod::optional_secret(PUBLIC, secret));
        let mounts = container.volume_mounts.get_or_insert_default();
        mounts.push(pod::read(PUBLIC, PUBLIC_FOLDER));
    }
    let lasts = cluster.ingress.proxy.hold.saturating_add(cluster.servers.longest_request());
    let lasts = i64::try_from(lasts.as_secs()).unwrap_or(i64::MAX);
    let pod = PodSpec {
        automount_service_account_token: Some(false),
        // Allow for the full hold time plus the longest request.
        termination_grace_period_seconds: Some(
            lasts.saturating_add(LINGER_SECONDS.cast_signed() + leaving),
        ),
        containers: vec![container],
        volumes: Some(volumes),
        ..pod::hardened(&names.proxy(), release.platform_of(cluster))
    };
    let workload = Workload {
        scope: Scope::Application,
        component: Component::Proxy,
        name: names.proxy(),
        replicas: proxies(cluster),
        labels: BTreeMap::new(),
        annotations: Some(BTreeMap::from([(
            CONFIGURATION_HASH.to_owned(),
            proxy_configuration_hash(cluster),
        )])),
    };
    workload.deployment(cluster, names, pod)
}

/// Returns whether the proxies serve a publicly trusted certificate. If an Ingress or Gateway terminates TLS instead,
/// it verifies the proxies with the private CA.
pub fn shows_public_certificate(cluster: &Cluster) -> bool {
    !matches!(cluster.certificates.public, Issuer::PrivateCa(_)) && !cluster.front_ends_tls()
}

/// Returns the Secret with the public certificate, or `None` if the private CA issues all certificates.
pub fn public_secret(cluster: &Cluster, names: &Names) -> Option<String> {
    match &cluster.certificates.public {
        Issuer::Acme(_) => Some(names.public_certificate()),
        Issuer::Existing(Existing::Secret(name)) => Some(name.to_string()),
        Issuer::PrivateCa(_) | Issuer::Existing(Existing::Files { .. }) => None,
    }
}

/// Hashes the settings that a proxy reads at startup, so that proxies are replaced when they change. The format may
/// differ between Vaultyard versions, because an upgrade replaces the proxies anyway.
fn proxy_configuration_hash(cluster: &Cluster) -> String {
    let Cluster { name, namespace, servers, ingress, .. } = cluster;
    let front = if cluster.front_ends_tls() { " https-only" } else { "" };
    let forwards = servers.software.takes_certificates(&servers.version);
    let certificates = if forwards { "" } else { " no-certificates" };
    // These host names get the public certificate.
    let hosts = shows_public_certificate(cluster).then(|| cluster.dns.listed_hosts());
    let hosts = hosts.unwrap_or_default();
    hash(&format!(
        "{name} {namespace} {} {:?}{front}{certificates}{hosts}",
        servers.replicas.count(),
        ingress.proxy
    ))
}

/// Returns how long a terminating proxy keeps serving normally.
fn leaving_seconds(cluster: &Cluster) -> i64 {
    let front = cluster.ingress.front.as_ref();
    let in_cloud = front.is_some_and(|front| front.google.is_some() || front.way.is_of_aws())
        || cluster.ingress.service.kind == ServiceType::LoadBalancer;
    if in_cloud { LEAVING_CLOUD_SECONDS } else { LEAVING_SECONDS }
}

/// Returns the controllers' Deployments, which differ only in their settings.
pub(super) fn controllers(cluster: &Cluster, names: &Names, release: &Release) -> Vec<Object> {
    let all = controllers::for_cluster(cluster);
    all.map(|row| controller(row, cluster, names, release)).collect()
}

fn controller(row: &Controller, cluster: &Cluster, names: &Names, release: &Release) -> Object {
    let mut container = Container {
        ports: Some(vec![pod::port("probes", pod::PROBES)]),
        readiness_probe: Some(pod::probe("/ready", 5, 2)),
        liveness_probe: Some(pod::alive()),
        ..pod::controller(CONTROLLER, row.name, &release.vaultyard)
    };
    container.env.get_or_insert_default().extend([
        pod::variable("VAULTYARD_CLUSTER", names.cluster()),
        pod::variable("VAULTYARD_NAMESPACE", names.namespace()),
    ]);
    let labels = names.common_labels_value().map(|labels| pod::variable(COMMON_LABELS, labels));
    container.env.get_or_insert_default().extend(labels);
    container.env.get_or_insert_default().extend((row.variables)(release));
    let name = row.objects(names);
    let mut pod = PodSpec {
        automount_service_account_token: Some(true),
        containers: vec![container],
        ..pod::hardened(&name, release.platform_of(cluster))
    };
    (row.equip)(cluster, names, &mut pod);
    let identity = row.account_annotations(cluster);
    let uses_azure = identity.is_some_and(|it| it.contains_key(AZURE_CLIENT_ID));
    // A cloud's webhook reads the ServiceAccount only when a pod is created, so the pods must follow its changes.
    let identity_hash =
        identity.map(|it| (CONFIGURATION_HASH.to_owned(), hash(&format!("{it:?}"))));
    let workload = Workload {
        scope: Scope::Operations,
        component: row.component,
        name,
        replicas: CONTROLLERS,
        labels: uses_azure
            .then(|| (AZURE_IDENTITY.to_owned(), "true".to_owned()))
            .into_iter()
            .collect(),
        annotations: identity_hash.map(|it| [it].into()),
    };
    workload.deployment(cluster, names, pod)
}

/// The settings of a Deployment, other than its pod.
struct Workload {
    scope: Scope,
    component: Component,
    name: String,
    replicas: i32,
    /// The pod labels, in addition to those of the component.
    labels: BTreeMap<String, String>,
    /// The pod annotations.
    annotations: Option<BTreeMap<String, String>>,
}

impl Workload {
    /// Builds the Deployment, spread over the zones and rolled out with no unavailable pods.
    fn deployment(self, cluster: &Cluster, names: &Names, pod: PodSpec) -> Object {
        let Self { scope, component, name, replicas, labels: mut pod_labels, annotations } = self;
        pod_labels.extend(labels(names, Some(component)));
        let affinity = in_named_zones(cluster)
            .map(|zones| Affinity { node_affinity: Some(zones), ..Default::default() });
        let pod = PodSpec {
            affinity,
            topology_spread_constraints: Some(spread_evenly(names, component)),
            ..super::placement::leaving_lost_nodes(placed(
                cluster,
                &cluster.kubernetes.services,
                pod,
            ))
        };
        Object::from_resource(&Deployment {
            metadata: metadata(names, scope, Some(component), name),
            spec: Some(DeploymentSpec {
                replicas: Some(replicas),
                selector: pods_of(names, component),
                revision_history_limit: Some(10),
                strategy: Some(DeploymentStrategy {
                    type_: Some("RollingUpdate".to_owned()),
                    rolling_update: Some(RollingUpdateDeployment {
                        max_surge: Some(IntOrString::Int(SURGE)),
                        max_unavailable: Some(IntOrString::Int(0)),
                    }),
                }),
                template: PodTemplateSpec {
                    metadata: Some(pod_metadata(
                        &cluster.kubernetes.services,
                        pod_labels,
                        annotations.unwrap_or_default(),
                    )),
                    spec: Some(pod),
                },
                ..Default::default()
            }),
            ..Default::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::Zone;
    use vaultyard_model::cluster::FrontTls;
    use vaultyard_testkit::matrix::{PLAIN, behind, ingress};

    use super::*;
    use crate::kubernetes::tests::everything;
    use crate::sample;

    #[test]
    fn only_the_certificates_controller_gets_the_identity_for_dns() {
        let mut cluster = sample::cluster(3);
        let before = everything(&cluster);
        cluster.dns.account_annotations.insert(AZURE_CLIENT_ID.to_owned(), "id".to_owned());
        let changed: Vec<_> =
            everything(&cluster).into_iter().filter(|it| !before.contains(it)).collect();
        let [account, deployment] = &changed[..] else { panic!("{changed:?}") };
        assert_eq!(account.body["metadata"]["name"], "vault-certificates-controller");
        assert_eq!(account.body["metadata"]["annotations"][AZURE_CLIENT_ID], "id");
        let pod = &deployment.body["spec"]["template"]["metadata"];
        assert_eq!(pod["labels"][AZURE_IDENTITY], "true");
        assert!(pod["annotations"][CONFIGURATION_HASH].is_string());
    }

    #[test]
    fn proxies_are_replaced_only_when_their_limits_change() {
        let hash = proxy_configuration_hash(&sample::cluster(3));
        let mut changed = sample::cluster(3);
        changed.servers.volume_bytes += 1;
        assert_eq!(hash, proxy_configuration_hash(&changed));
        changed.ingress.proxy.max_held += 1;
        assert_ne!(hash, proxy_configuration_hash(&changed));
    }

    #[test]
    fn each_zone_has_a_proxy_and_several_servers_get_at_least_two() {
        let with = |replicas, zones: &[&str]| {
            let mut cluster = sample::cluster(replicas);
            cluster.servers.zones = zones.iter().map(|zone| Zone::new(zone).unwrap()).collect();
            proxies(&cluster)
        };
        assert_eq!(with(1, &[]), 1);
        assert_eq!(with(1, &["a", "b"]), 1);
        assert_eq!(with(3, &[]), 3);
        assert_eq!(with(3, &["a"]), 2);
        assert_eq!(with(3, &["a", "b", "c", "d", "e"]), 3);
        assert_eq!(with(5, &["a", "b", "c", "d", "e"]), 5);
    }

    #[test]
    fn a_terminating_proxy_stays_until_load_balancers_stop_using_it() {
        let own = FrontTls::OwnCertificate;
        let google = behind(3, ingress("gce"), own.clone(), Some(PLAIN));
        assert_eq!(leaving_seconds(&google), LEAVING_CLOUD_SECONDS);
        assert_eq!(leaving_seconds(&behind(3, ingress("nginx"), own, None)), LEAVING_SECONDS);
        assert_eq!(leaving_seconds(&sample::cluster(3)), LEAVING_SECONDS);
    }
}
