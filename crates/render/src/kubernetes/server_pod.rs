//! The pod of a server: the server, its unsealer as a sidecar that starts first and stops last, and the prover, which
//! runs a temporary server for restore tests. They share a user and a process namespace, so that the unsealer can
//! signal the server, kill it if it hangs, and modify its volume without `pods/exec`.

use k8s_openapi::api::core::v1::{
    ConfigMapProjection, Container, DownwardAPIProjection, DownwardAPIVolumeFile,
    EmptyDirVolumeSource, EnvVar, ExecAction, KeyToPath, Lifecycle, LifecycleHandler, PodSpec,
    ProjectedVolumeSource, ResourceRequirements, ServiceAccountTokenProjection, Volume,
    VolumeMount, VolumeProjection,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use vaultyard_model::Cluster;
use vaultyard_model::bytes::Binary;
use vaultyard_model::cluster::{
    Encryption, KeyFile, Resources, Seal, TRANSIT_AUDIENCE, TRANSIT_TOKEN,
};

use super::names::Names;
use super::pod::{self, CERTIFICATES, CERTIFICATES_FOLDER, DOCUMENT, DOCUMENT_FOLDER};
use super::release::Release;
use super::{affinity, extras, pull_secrets, server_configuration};

/// The volume of the server's data and of the unsealer's records. It outlives the pod.
pub const DATA: &str = "data";
/// Where [`DATA`] is mounted; also the server's working directory.
pub const DATA_FOLDER: &str = "/vaultyard/data";
/// The in-memory volume for files that are regenerated for every pod.
pub const RUN: &str = "run";
/// Where [`RUN`] is mounted.
pub const RUN_FOLDER: &str = "/vaultyard/run";
/// The directory in [`RUN`] with the files for the server's `kubernetes` auth method: a token that may only review
/// tokens.
pub const REVIEWER: &str = "serviceaccount";
/// The volume of the certificates that Vaultyard logs in with.
pub const IDENTITIES: &str = "identities";
/// Where [`IDENTITIES`] is mounted.
pub const IDENTITIES_FOLDER: &str = "/vaultyard/identities";
/// The volume of the files that the document's encryption refers to.
pub const KEY_FILES: &str = "key-files";
/// Where [`KEY_FILES`] is mounted, in the unsealer only.
pub const KEY_FILES_FOLDER: &str = "/vaultyard/key-files";
/// The volume of the files that the document's seal refers to.
pub const SEAL_FILES: &str = "seal-files";
/// Where [`SEAL_FILES`] is mounted, for the server.
pub const SEAL_FILES_FOLDER: &str = "/vaultyard/seal-files";
/// The volume of the unsealer's token for the API server.
pub const TOKEN: &str = "token";
/// The volume of the unsealer's token for the transit engine of another cluster.
pub const TRANSIT: &str = "transit-token";
/// The container of the server.
pub const SERVER: &str = "server";
/// The name of the unsealer sidecar container.
pub const UNSEALER: &str = "unsealer";
/// The container that runs temporary servers.
pub const RESTORE_TESTER: &str = "prover";

/// The unsealer's `postStart` hook, which writes the server's files. No other container starts until it has finished.
pub const PREPARE: [&str; 3] = ["vaultyard", "controller", "prepare"];

/// The standard directory of the service account token.
pub const TOKEN_FOLDER: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
/// The token lifetime. Kubelet replaces a token after 80% of it.
const TOKEN_SECONDS: i64 = 3600;
/// The termination grace period. It covers the proxy's hold time, and the up to 10 s that a server sleeps after
/// stepping down.
const GRACE_SECONDS: i64 = 60;

/// Returns the pod spec. The server never sees the unsealer's token, so that code it runs for its users cannot access
/// the API server as the unsealer.
pub(super) fn server_pod(cluster: &Cluster, names: &Names, release: &Release) -> PodSpec {
    PodSpec {
        automount_service_account_token: Some(false),
        share_process_namespace: Some(true),
        termination_grace_period_seconds: Some(GRACE_SECONDS),
        init_containers: Some(vec![unsealer(cluster, release)]),
        containers: [server(cluster, release), restore_tester_container(cluster, release)]
            .into_iter()
            .chain(cluster.kubernetes.extras.containers.iter().map(extras::container))
            .collect(),
        volumes: Some(volumes(cluster, names)),
        affinity: Some(affinity::for_servers(cluster, names)),
        topology_spread_constraints: affinity::spread_of_servers(cluster, names),
        ..pod::hardened(names.stateful_set(), release.platform_of(cluster))
    }
}

/// Files from an externally managed Secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyFiles {
    /// The Secret, in the application namespace.
    pub secret: String,
    /// Its entries, each the name of a file.
    pub entries: Vec<String>,
}

/// Returns the files that the unsealer needs for the document's encryption and stores, if any.
pub fn key_files(cluster: &Cluster) -> Option<KeyFiles> {
    entries(cluster, unsealer_files(cluster))
}

fn unsealer_files(cluster: &Cluster) -> impl Iterator<Item = KeyFile<'_>> {
    let of_stores = cluster.stores().into_iter().filter_map(|it| it.file());
    cluster.keys.encryptions().flat_map(Encryption::files).chain(of_stores)
}

/// Returns the files that the servers' seal needs, if any.
pub fn seal_files(cluster: &Cluster) -> Option<KeyFiles> {
    entries(cluster, cluster.asked_seal().into_iter().flat_map(Seal::files))
}

/// Returns all files of the encryption, the stores and the seal.
pub fn files(cluster: &Cluster) -> impl Iterator<Item = KeyFile<'_>> {
    unsealer_files(cluster).chain(cluster.asked_seal().into_iter().flat_map(Seal::files))
}

/// Returns the Secret and the entries that hold these files.
pub fn entries<'a>(
    cluster: &Cluster,
    files: impl Iterator<Item = KeyFile<'a>>,
) -> Option<KeyFiles> {
    let mut entries: Vec<String> = Vec::new();
    for entry in files.filter_map(|file| file.entry()) {
        if !entries.iter().any(|known| known == entry) {
            entries.push(entry.to_owned());
        }
    }
    let secret = match &cluster.keys.files_secret {
        Some(name) => name.to_string(),
        None => Names::for_cluster(cluster).key_files(),
    };
    (!entries.is_empty()).then_some(KeyFiles { secret, entries })
}

/// Returns whether the unsealer logs in to another cluster with its own service account token.
pub(super) fn takes_transit_token(cluster: &Cluster) -> bool {
    cluster.keys.encryptions().any(Encryption::takes_transit_token)
}

/// Splits [`TRANSIT_TOKEN`] into directory and file.
fn transit_token() -> (&'static str, &'static str) {
    TRANSIT_TOKEN.rsplit_once('/').unwrap_or_default()
}

/// Returns the command of the server container.
pub(super) fn command(cluster: &Cluster) -> Vec<String> {
    let program = cluster.servers.software.program();
    let configuration = format!("-config={}", server_configuration::FILE);
    vec![program.to_owned(), "server".to_owned(), configuration]
}

/// Returns the server container. It has no liveness probe, which would kill sealed servers. Kubelet restarts a server
/// that exits, and the unsealer kills one that hangs.
fn server(cluster: &Cluster, release: &Release) -> Container {
    let mut mounts = folders_of_servers(cluster);
    mounts
        .push(VolumeMount { sub_path: Some(REVIEWER.to_owned()), ..pod::read(RUN, TOKEN_FOLDER) });
    mounts.extend(cluster.kubernetes.extras.server_mounts.iter().map(extras::mount));
    Container {
        command: Some(command(cluster)),
        working_dir: Some(DATA_FOLDER.to_owned()),
        env: Some(environment(cluster)),
        ports: Some(vec![
            pod::port("api", pod::API),
            pod::port("cluster", pod::CLUSTER),
            pod::port("forwarding", pod::FORWARDING.into()),
        ]),
        resources: Some(resources(&cluster.servers.resources)),
        readiness_probe: Some(pod::probe("/ready", 1, 2)),
        lifecycle: Some(Lifecycle {
            pre_stop: Some(LifecycleHandler {
                http_get: Some(pod::ask("/drained")),
                ..Default::default()
            }),
            ..Default::default()
        }),
        volume_mounts: Some(mounts),
        // The pod's status then has the error with which the server exited.
        termination_message_policy: Some("FallbackToLogsOnError".to_owned()),
        ..pod::container(SERVER, &release.server)
    }
}

/// Returns the server's environment. Restoring a snapshot needs a temporary directory, because the root file system is
/// read-only.
fn environment(cluster: &Cluster) -> Vec<EnvVar> {
    let own = pod::variable("TMPDIR", DATA_FOLDER);
    let declared = cluster.servers.environment.iter();
    [own].into_iter().chain(declared.map(|(name, value)| pod::variable(name, value))).collect()
}

fn resources(resources: &Resources) -> ResourceRequirements {
    let Resources { requests, limits } = resources;
    let memory = |bytes: u64| Binary(bytes).to_string();
    let mut all =
        pod::resources(&requests.cpu.to_string(), &memory(requests.memory), &memory(limits.memory));
    if let Some(cpu) = limits.cpu {
        let limits = all.limits.get_or_insert_default();
        limits.insert("cpu".to_owned(), Quantity(cpu.to_string()));
    }
    all
}

/// Returns the unsealer container. Only this container mounts the files that decrypt the keys.
fn unsealer(cluster: &Cluster, release: &Release) -> Container {
    let prepare = PREPARE.map(str::to_owned).to_vec();
    let mut mounts = own_folders();
    mounts.extend([
        pod::read(DOCUMENT, DOCUMENT_FOLDER),
        pod::read(CERTIFICATES, CERTIFICATES_FOLDER),
        pod::read(IDENTITIES, IDENTITIES_FOLDER),
        pod::read(TOKEN, TOKEN_FOLDER),
    ]);
    if key_files(cluster).is_some() {
        mounts.push(pod::read(KEY_FILES, KEY_FILES_FOLDER));
    }
    if takes_transit_token(cluster) {
        mounts.push(pod::read(TRANSIT, transit_token().0));
    }
    mounts.extend(pull_secrets::for_plugins(cluster).map(|(_, mount)| mount));
    let mut container = pod::controller(UNSEALER, UNSEALER, &release.vaultyard);
    container.env.get_or_insert_default().push(pod::document_variable());
    Container {
        restart_policy: Some("Always".to_owned()),
        ports: Some(vec![pod::port("unsealer", pod::UNSEALER), pod::port("probes", pod::PROBES)]),
        liveness_probe: Some(pod::alive()),
        lifecycle: Some(Lifecycle {
            post_start: Some(LifecycleHandler {
                exec: Some(ExecAction { command: Some(prepare) }),
                ..Default::default()
            }),
            ..Default::default()
        }),
        volume_mounts: Some(mounts),
        ..container
    }
}

/// The container that runs temporary servers from the server's binary. It has the server's mounts and none of the
/// unsealer's, because that binary may have been tampered with. It requests no resources for the short-lived temporary
/// server, but has a server's memory limit.
fn restore_tester_container(cluster: &Cluster, release: &Release) -> Container {
    let limit_mib = pod::LIMIT_MIB + (cluster.servers.resources.limits.memory >> 20);
    Container {
        resources: Some(pod::small(limit_mib)),
        volume_mounts: Some(folders_of_servers(cluster)),
        ..pod::controller(RESTORE_TESTER, RESTORE_TESTER, &release.vaultyard)
    }
}

fn own_folders() -> Vec<VolumeMount> {
    vec![pod::write(DATA, DATA_FOLDER), pod::write(RUN, RUN_FOLDER)]
}

/// Returns the mounts of a server.
fn folders_of_servers(cluster: &Cluster) -> Vec<VolumeMount> {
    let mut all = own_folders();
    all.extend(seal_files(cluster).map(|_| pod::read(SEAL_FILES, SEAL_FILES_FOLDER)));
    all
}

fn volumes(cluster: &Cluster, names: &Names) -> Vec<Volume> {
    let mut all = own_volumes(names);
    if let Some(KeyFiles { secret, entries }) = seal_files(cluster) {
        all.push(pod::secret_entries(SEAL_FILES, secret, entries));
    }
    if let Some(KeyFiles { secret, entries }) = key_files(cluster) {
        all.push(pod::secret_entries(KEY_FILES, secret, entries));
    }
    if takes_transit_token(cluster) {
        all.push(projected(TRANSIT, vec![token(transit_token().1, Some(TRANSIT_AUDIENCE))]));
    }
    all.extend(pull_secrets::for_plugins(cluster).map(|(volume, _)| volume));
    all.extend(cluster.kubernetes.extras.volumes.iter().map(extras::volume));
    all
}

fn own_volumes(names: &Names) -> Vec<Volume> {
    vec![
        Volume {
            name: RUN.to_owned(),
            empty_dir: Some(EmptyDirVolumeSource {
                medium: Some("Memory".to_owned()),
                size_limit: Some(Quantity("16Mi".to_owned())),
            }),
            ..Default::default()
        },
        pod::document(names),
        pod::secret(CERTIFICATES, names.server_certificates()),
        pod::secret(IDENTITIES, names.identities()),
        projected(TOKEN, token_sources()),
    ]
}

fn projected(name: &str, sources: Vec<VolumeProjection>) -> Volume {
    let projected = ProjectedVolumeSource { default_mode: Some(0o440), sources: Some(sources) };
    Volume { name: name.to_owned(), projected: Some(projected), ..Default::default() }
}

/// Projects a token of the pod's account. Without an audience, it is for the API server.
fn token(path: &str, audience: Option<&str>) -> VolumeProjection {
    VolumeProjection {
        service_account_token: Some(ServiceAccountTokenProjection {
            path: path.to_owned(),
            expiration_seconds: Some(TOKEN_SECONDS),
            audience: audience.map(str::to_owned),
        }),
        ..Default::default()
    }
}

/// Returns the sources that kubelet projects when the token is automounted.
fn token_sources() -> Vec<VolumeProjection> {
    vec![
        token("token", None),
        VolumeProjection {
            config_map: Some(ConfigMapProjection {
                name: "kube-root-ca.crt".to_owned(),
                items: Some(vec![KeyToPath {
                    key: "ca.crt".to_owned(),
                    path: "ca.crt".to_owned(),
                    mode: None,
                }]),
                optional: None,
            }),
            ..Default::default()
        },
        VolumeProjection {
            downward_api: Some(DownwardAPIProjection {
                items: Some(vec![DownwardAPIVolumeFile {
                    path: "namespace".to_owned(),
                    field_ref: Some(pod::field_of("metadata.namespace")),
                    ..Default::default()
                }]),
            }),
            ..Default::default()
        },
    ]
}
