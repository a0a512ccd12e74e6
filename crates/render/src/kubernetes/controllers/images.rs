//! The controller that checks the running images against new advisories. It parses untrusted data, so it has no access
//! to the servers and may change nothing.

use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, EmptyDirVolumeSource, EnvVar, PodSpec, Volume,
};
use k8s_openapi::api::rbac::v1::PolicyRule;
use vaultyard_model::Cluster;

use super::Controller;
use crate::kubernetes::labels::{Component, Scope};
use crate::kubernetes::names::Names;
use crate::kubernetes::network_policy::registries;
use crate::kubernetes::release::Release;
use crate::kubernetes::role::{FOLLOW, READ, rule};
use crate::kubernetes::{pod, pull_secrets};

/// The directory of the advisories.
pub const ADVISORIES_FOLDER: &str = "/vaultyard/advisories";
/// The directory of OpenVEX documents and of CA certificates that are trusted in addition to the public ones.
pub const FILES_FOLDER: &str = "/vaultyard/image-files";

/// The memory limit. All advisories of a distribution are in memory while they are sorted.
const LIMIT_MIB: u64 = 1024;

/// The images controller.
pub static IMAGES: Controller = Controller {
    name: "images",
    component: Component::ImagesController,
    rights,
    wanted: |cluster| cluster.images.watch.is_some(),
    speaks_to_servers: false,
    egress: registries::server_clients,
    equip,
    variables,
    alert: [
        "VaultyardNoImagesController",
        "The cluster keeps running, but its images are not being checked for new vulnerabilities.",
    ],
};

fn rights(_: &Cluster, names: &Names, scope: Scope) -> Vec<PolicyRule> {
    if scope == Scope::Operations {
        return Vec::new();
    }
    vec![
        rule("vaultyard.dev", "vaultclusters", [names.cluster().to_owned()], FOLLOW),
        rule("", "configmaps", [names.document()], READ),
    ]
}

fn variables(release: &Release) -> Vec<EnvVar> {
    vec![
        pod::variable("VAULTYARD_IMAGE", &release.vaultyard),
        // Setting either variable disables the default trust store, so set both.
        pod::variable("SSL_CERT_FILE", "/etc/ssl/certs/ca-certificates.crt"),
        pod::variable("SSL_CERT_DIR", FILES_FOLDER),
    ]
}

fn equip(cluster: &Cluster, names: &Names, pod: &mut PodSpec) {
    let named = |name: &str| Volume { name: name.to_owned(), ..Default::default() };
    let room = Volume { empty_dir: Some(EmptyDirVolumeSource::default()), ..named("advisories") };
    pod::mount(pod, room, pod::write("advisories", ADVISORIES_FOLDER));
    let files = ConfigMapVolumeSource {
        name: names.image_files(),
        optional: Some(true),
        ..Default::default()
    };
    let files = Volume { config_map: Some(files), ..named("files") };
    pod::mount(pod, files, pod::read("files", FILES_FOLDER));
    for (volume, mount) in pull_secrets::mounted(cluster) {
        pod::mount(pod, volume, mount);
    }
    for container in &mut pod.containers {
        container.resources = Some(pod::small(LIMIT_MIB));
    }
}
