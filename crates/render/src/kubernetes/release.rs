//! The images of a release, and what was discovered about the Kubernetes cluster that runs them.

use vaultyard_model::Cluster;
use vaultyard_model::cluster::Platform;

use super::ports::Ports;

/// The variable and the value that pass a detected [`Platform::OpenShift`] to the cluster controller.
pub(super) const OPENSHIFT: (&str, &str) = ("VAULTYARD_KUBERNETES_PLATFORM", "openshift");

/// The images of one release, as references by digest: `registry/name@sha256:...`, with or without a
/// tag before the `@`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Release {
    /// The Vaultyard image, for controllers, unsealers and proxies.
    pub vaultyard: String,
    /// The server image.
    pub server: String,
    /// The ports of the Kubernetes API server and DNS.
    pub ports: Ports,
    /// The platform that was detected when the cluster was created.
    pub platform: Platform,
}

impl Release {
    /// Reads the detected platform from the cluster controller's variables.
    pub fn read_platform(variable: impl Fn(&str) -> Option<String>) -> Platform {
        if variable(OPENSHIFT.0).as_deref() == Some(OPENSHIFT.1) {
            Platform::OpenShift
        } else {
            Platform::Standard
        }
    }

    /// Returns the ports of the API server and DNS. OpenShift's DNS pods listen on 5353 (cluster-dns-operator,
    /// `assets/dns/daemonset.yaml`), which `render` and most users cannot detect.
    pub(super) fn ports_of(&self, cluster: &Cluster) -> Ports {
        let mut ports = self.ports.clone();
        ports.dns.extend((self.platform_of(cluster) == Platform::OpenShift).then_some(5353));
        ports
    }

    /// Returns the declared platform, or else the detected one.
    pub(super) fn platform_of(&self, cluster: &Cluster) -> Platform {
        cluster.kubernetes.platform.unwrap_or(self.platform)
    }
}

/// Returns the repository of a reference, without its digest and tag.
pub(super) fn repository(reference: &str) -> &str {
    let named = reference.split_once('@').map_or(reference, |(named, _)| named);
    // A colon before the last slash belongs to the registry's port.
    match named.rsplit_once(':') {
        Some((repository, tag)) if !tag.contains('/') => repository,
        _ => named,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repository_has_neither_tag_nor_digest() {
        for reference in
            ["h:5000/a/b", "h:5000/a/b:1.2", "h:5000/a/b@sha256:0", "h:5000/a/b:1@sha256:0"]
        {
            assert_eq!(repository(reference), "h:5000/a/b");
        }
        assert_eq!(repository("openbao/openbao:2.7.2"), "openbao/openbao");
    }
}
