//! A Prometheus for the test cluster. Debian's is built without Kubernetes service discovery.

use crate::parts::conda::{self, Package};

const PACKAGE: Package = Package {
    name: "prometheus",
    version: "2.34.0",
    build: "ha8f183a_0",
    sha256: "8fa3d0b91d722c2e98ce9f74f497f9e5a7134f60cd9454766a84bd887b948954",
};

/// Installs Prometheus.
pub(crate) fn fetch() -> Result<(), String> {
    conda::install("prometheus", &[PACKAGE]).map(drop)
}
