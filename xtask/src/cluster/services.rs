//! The cluster's supporting services: a registry, the pause image and DNS.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::cluster::control_plane;
use crate::cluster::layout::{FABRIC, Layout, REGISTRY, fill, within};
use crate::cluster::process::{Daemon, until, until_succeeds};
use crate::cluster::programs::Programs;
use crate::shell::write;
use crate::{image, shell};

/// Writes the configuration of the registry.
pub(super) fn configure_registry(layout: &Layout) -> Result<(), String> {
    let folder = layout.state.join("registry");
    let values = [("folder", &*folder.to_string_lossy()), ("registry", REGISTRY)];
    write(&registry_configuration(layout), fill(include_str!("templates/registry.yaml"), &values))
}

/// Writes the configuration of CoreDNS.
pub(super) fn configure_dns(layout: &Layout, ttl: &str) -> Result<(), String> {
    let kubeconfig = layout.kubernetes("super-admin.conf");
    let values = [
        ("ttl", ttl),
        ("address", layout.cluster.address),
        ("kubeconfig", &kubeconfig.to_string_lossy()),
    ];
    write(&dns_configuration(layout), fill(include_str!("templates/Corefile"), &values))
}

fn registry_configuration(layout: &Layout) -> PathBuf {
    layout.state.join("registry.yaml")
}

fn dns_configuration(layout: &Layout) -> PathBuf {
    layout.state.join("Corefile")
}

/// The registry.
pub(super) fn registry(layout: &Layout) -> Daemon {
    let configuration = registry_configuration(layout).display().to_string();
    control_plane::in_fabric("registry", &["docker-registry", "serve", &configuration])
}

/// CoreDNS, with its Service among the objects that are applied.
pub(super) fn dns(layout: &Layout, programs: &Programs) -> Daemon {
    let configuration = dns_configuration(layout).display().to_string();
    control_plane::in_fabric("coredns", &[&programs.path("coredns"), "-conf", &configuration])
}

/// Waits until a node gets an answer from DNS by the address of its Service.
pub(super) fn await_dns(layout: &Layout) -> Result<(), String> {
    let node = &layout.cluster.nodes[0];
    let (dns, api) = (layout.cluster.dns_service(), layout.cluster.api_service());
    until_succeeds(Duration::from_secs(30), "the cluster's DNS", || {
        let mut ask = within(&node.namespace(), "sh");
        let dig = "dig +short +time=1 +tries=1 kubernetes.default.svc.cluster.local";
        ask.args(["-c", &format!("{dig} @{dns} | grep -qx {api}")]);
        ask
    })
    .map_err(|reason| {
        let logs = [layout.log("coredns"), layout.log(&format!("kube-proxy:{}", node.name))];
        format!("{reason}\nlogs: {} and {}", logs[0].display(), logs[1].display())
    })
}

/// Builds the pause image and pushes it once the registry responds.
pub(super) fn push_pause(layout: &Layout) -> Result<(), String> {
    let made = image::make(image::Kind::Pause)?;
    until(Duration::from_secs(10), "the registry", || push(&made.path, &made.name).map(|_| true))
        .map_err(|reason| format!("{reason}\nits log: {}", layout.log("registry").display()))
}

/// Pushes an OCI archive as `NAME:TAG` and returns its reference by digest.
pub(super) fn push(archive: &Path, name: &str) -> Result<String, String> {
    let repository = repository(name)?;
    if !archive.is_file() {
        let archive = archive.display();
        return Err(format!("{archive}: no such archive; `cargo xtask image` builds one"));
    }
    let mut copy = within(FABRIC, "skopeo");
    copy.args(["--insecure-policy", "copy", "--quiet", "--dest-tls-verify=false"]);
    copy.args(["--digestfile", "/dev/stdout"]);
    copy.arg(format!("oci-archive:{}", archive.display()));
    let digest = shell::output(copy.arg(format!("docker://{REGISTRY}/{name}")))?;
    Ok(format!("{REGISTRY}/{repository}@{}", String::from_utf8_lossy(&digest).trim()))
}

/// The name without its tag.
fn repository(name: &str) -> Result<&str, String> {
    match name.rsplit_once(':') {
        Some((repository, tag)) if ![repository, tag].contains(&"") && !tag.contains('/') => {
            Ok(repository)
        }
        _ => Err(format!("{name:?} has no name or no tag: write NAME:TAG")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_is_put_there_by_name_and_tag() {
        assert_eq!(repository("team/tool:1.0"), Ok("team/tool"));
        for refused in ["tool", "tool:", ":1", "host:5000/tool", ""] {
            assert!(repository(refused).is_err(), "{refused}");
        }
    }
}
