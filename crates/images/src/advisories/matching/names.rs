//! The names and versions under which advisories list a package.

use std::borrow::Cow;

use crate::advisories::record::Record;
use crate::inventory::{Ecosystem, Package};
use crate::servers::{software, without_major};
use crate::versions::go_release;

/// Returns the names and versions to look up, the package's own name first.
pub(super) fn listed_as(package: &Package) -> Vec<(&str, Cow<'_, str>)> {
    if is_of_kernel(package) {
        return Vec::new();
    }
    let own = (package.name.as_str(), Cow::from(&package.version));
    let source = package.source.as_ref().map(|(name, version)| (name.as_str(), version.into()));
    match package.ecosystem {
        Ecosystem::Alpine | Ecosystem::Debian => vec![source.unwrap_or(own)],
        // Red Hat lists binary packages, and Rocky Linux lists source packages.
        Ecosystem::Rpm => {
            [own].into_iter().chain(source.filter(|it| it.0 != package.name)).collect()
        }
        Ecosystem::Go if ["stdlib", "toolchain"].contains(&own.0) => {
            vec![(own.0, go_release(&package.version))]
        }
        // The advisories of a server may omit its major version. Libraries have advisories per major version.
        Ecosystem::Go if software(package).is_some() && without_major(own.0) != own.0 => {
            vec![own.clone(), (without_major(own.0), own.1)]
        }
        Ecosystem::Go | Ecosystem::Rust => vec![own],
    }
}

/// Adds an epoch to the version of an RPM's source package, whose file name has none.
///
/// A binary package with the source's version and an epoch has inherited both. Any other may declare its own epoch, as
/// Perl's modules do, so the record's is assumed and only the versions are compared.
pub(super) fn with_source_epoch(package: &Package, version: &str, record: &Record) -> String {
    let inherited =
        package.version.split_once(':').filter(|(epoch, rest)| *epoch != "0" && *rest == version);
    let epoch = match (inherited, record.epoch()) {
        (None, epoch) | (_, epoch @ "0") | (Some((epoch, _)), _) => epoch,
    };
    let version = version.split_once(':').map_or(version, |(_, rest)| rest);
    format!("{epoch}:{version}")
}

/// Returns whether this is a kernel headers package. It shares the kernel's source package, but has none of the code
/// that its thousands of advisories affect. grype skips these too.
fn is_of_kernel(package: &Package) -> bool {
    let name = package.name.as_str();
    match package.ecosystem {
        Ecosystem::Debian => name == "linux-libc-dev" || name.starts_with("linux-headers-"),
        Ecosystem::Rpm => name == "kernel-headers",
        _ => false,
    }
}
