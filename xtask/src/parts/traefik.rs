//! Traefik, a real ingress controller for the test cluster.

use crate::parts::conda::{self, Package};

const PACKAGE: Package = Package {
    name: "traefik",
    version: "3.7.1",
    build: "h1266ff2_0",
    sha256: "3b807f754028a8c3df7e3f3abc88c441b33dc6d85601ec14faaca91b106a448a",
};

/// Installs Traefik where tests look for it.
pub(crate) fn fetch() -> Result<(), String> {
    let programs = conda::install("traefik", &[PACKAGE])?;
    let programs = programs.ok_or("cannot install Traefik: it requires micromamba and x86-64")?;
    super::link(&programs, "traefik")
}
