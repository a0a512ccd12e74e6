//! The parts that tests can require by name, and what this machine needs in order to install each.

use std::collections::BTreeSet;
use std::process::Command;

use crate::parts::debian::{self, Debian};
use crate::parts::{self, clouds, conda, opentofu, vault};
use crate::{cache, cluster, release, released, shell};

/// The start of the error for a part that this machine cannot install. Its tests are left out instead of failing.
pub(crate) const UNAVAILABLE: &str = "unavailable test part: ";

/// Small programs that tests use in shell lines.
const UTILITIES: [(&str, Debian); 5] = [
    ("age", parts::AGE),
    ("dig", parts::DIG),
    ("dpkg", parts::DPKG),
    ("ssh", parts::OPENSSH),
    ("venv", parts::VENV),
];

/// Installs the packages that any test may use without requiring them.
pub(crate) fn basics() -> Result<(), String> {
    debian::install(&[parts::PIP, parts::CURL, parts::OPENSSL])
}

/// Returns the utilities that need no installation, so that no test is restarted for them.
pub(crate) fn present_utilities() -> BTreeSet<String> {
    UTILITIES.iter().filter(|(_, it)| it.is_there()).map(|(name, _)| (*name).to_owned()).collect()
}

/// Installs a part, unless it is present.
pub(crate) fn install(name: &str) -> Result<(), String> {
    let _lock = cache::lock()?;
    let conda = || {
        require(conda::can_install(), &format!("{name} needs micromamba on the PATH, on x86-64"))
    };
    match name {
        "azurite" => packages(&[parts::NPM]).and_then(|()| clouds::azurite()),
        "bind" => packages(&[parts::BIND, parts::DIG]),
        "cert-manager" => parts::cert_manager::fetch(),
        "chromium" => packages(&[parts::CHROMIUM]),
        "debian" => require(parts::can_install(), "a clean Debian needs root and apt-get")
            .and_then(|()| parts::debian_root::make()),
        "definitions" => parts::definitions::fetch(),
        "external-dns" => parts::external_dns::fetch(),
        "external-secrets" => parts::external_secrets::fetch(),
        "fake-gcs-server" => clouds::fake_gcs_server(),
        "flux" => parts::flux::build(),
        "seaweedfs" => conda().and_then(|()| clouds::seaweedfs()),
        "helm" => parts::helm::fetch(),
        "moto" => clouds::moto(),
        "mount" => require(can_mount(), "cannot mount a tmpfs: run as root, with CAP_SYS_ADMIN"),
        "network-policies" => cluster::policy_enforcer().map(drop),
        "nginx" => parts::nginx().map(drop),
        "opentofu" => conda().and_then(|()| opentofu::fetch().map(drop)),
        "opentofu-clouds" => conda().and_then(|()| opentofu::with_aws_and_azure()),
        "opentofu-google" => conda().and_then(|()| opentofu::with_google()),
        "packages" => release::for_tests().map(drop),
        "pebble" => parts::acme::fetch(),
        "plugins" => parts::plugins::fetch(),
        "postgresql" => packages(&[parts::POSTGRESQL]),
        "powerdns" => packages(&[parts::POWERDNS, parts::POWERDNS_ZONES, parts::DIG]),
        "prometheus" => packages(&[parts::PROMETHEUS]),
        "prometheus-kubernetes" => conda().and_then(|()| parts::prometheus::fetch()),
        "registry" => packages(&[parts::REGISTRY, parts::SKOPEO]),
        "released-binary" => released::binary(),
        "released-image" => released::image(),
        "scanners" => conda().and_then(|()| parts::scanners::for_comparison()),
        "softhsm" => packages(&[parts::SOFTHSM]),
        "traefik" => conda().and_then(|()| parts::traefik::fetch()),
        "vault" => vault::default(),
        _ if let Some(version) = name.strip_prefix("vault-") => {
            if !vault::VERSIONS.contains(&version) {
                conda()?;
            }
            vault::fetch(version)
        }
        _ if let Some(version) = name.strip_prefix("openbao-") => {
            parts::openbao_of(version).map(drop)
        }
        _ if let Some((_, package)) = UTILITIES.into_iter().find(|it| it.0 == name) => {
            packages(&[package])
        }
        _ => Err(format!("cannot install {name}: no such part; see {}", file!())),
    }
}

fn require(is_available: bool, reason: &str) -> Result<(), String> {
    if is_available { Ok(()) } else { Err(format!("{UNAVAILABLE}{reason}")) }
}

fn packages(packages: &[Debian]) -> Result<(), String> {
    debian::install(packages)
        .or_else(|reason| require(debian::can_install(), &reason).and(Err(reason)))
}

/// Tries a mount in a temporary mount namespace, which leaves nothing behind.
fn can_mount() -> bool {
    let mut mount = Command::new("unshare");
    mount.args(["--mount", "--propagation", "private", "--", "mount", "-t", "tmpfs", "none"]);
    shell::output(mount.arg(std::env::temp_dir())).is_ok()
}
