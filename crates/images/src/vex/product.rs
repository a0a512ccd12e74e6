//! Matches a statement's products against an image's packages.

use std::collections::BTreeMap;
use std::str::FromStr;

use packageurl::PackageUrl;
use serde::Deserialize;

use crate::finding::Finding;
use crate::inventory::{Ecosystem, Inventory, Package};
use vaultyard_registry::digest::Digest;

/// A product in the document, with one or more identifiers of different kinds.
#[derive(Deserialize)]
pub(super) struct RawProduct {
    #[serde(rename = "@id")]
    id: Option<String>,
    #[serde(default)]
    identifiers: BTreeMap<String, String>,
    #[serde(default)]
    hashes: BTreeMap<String, String>,
    #[serde(default)]
    subcomponents: Vec<RawProduct>,
}

/// A product and the subcomponents that a statement covers.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Product {
    itself: Vec<Software>,
    /// `None` covers the whole product. An empty list means that no subcomponent was recognized, and covers nothing.
    parts: Option<Vec<Software>>,
}

#[derive(Debug, Clone, PartialEq)]
enum Software {
    Image(Digest),
    Package(PackageUrl<'static>),
}

impl From<RawProduct> for Product {
    fn from(written: RawProduct) -> Self {
        let parts = written.subcomponents.iter().flat_map(RawProduct::software).collect();
        Self {
            itself: written.software(),
            parts: (!written.subcomponents.is_empty()).then_some(parts),
        }
    }
}

impl RawProduct {
    /// Returns the supported identifiers. Other kinds (CPE) are inexact and match nothing.
    fn software(&self) -> Vec<Software> {
        let names = self.id.iter().chain(self.identifiers.get("purl"));
        let named = names.filter_map(|it| PackageUrl::from_str(it).ok()).filter_map(|it| {
            match it.ty() {
                // Require a digest, because a name alone could be any image.
                "oci" => it.version()?.parse().ok().map(Software::Image),
                _ => Some(Software::Package(it)),
            }
        });
        let hash = self.hashes.get("sha-256").and_then(|it| format!("sha256:{it}").parse().ok());
        named.chain(hash.map(Software::Image)).collect()
    }
}

impl Product {
    /// Returns whether the product covers this finding's package.
    pub(super) fn covers(&self, inventory: &Inventory, finding: &Finding) -> bool {
        let package = &finding.package;
        let is_package =
            |it: &Software| matches!(it, Software::Package(url) if is(url, inventory, package));
        let is_image = |it: &Software| matches!(it, Software::Image(digest) if inventory.image == Some(*digest));
        match &self.parts {
            None => self.itself.iter().any(|it| is_image(it) || is_package(it)),
            Some(parts) => {
                let whole = |it: &Software| match it {
                    Software::Image(_) => is_image(it),
                    Software::Package(url) => holds(url, inventory, package),
                };
                parts.iter().any(is_package) && self.itself.iter().any(whole)
            }
        }
    }
}

/// Returns whether the package is linked into the same binary as `url`. Distribution packages contain no others.
fn holds(url: &PackageUrl<'_>, inventory: &Inventory, package: &Package) -> bool {
    matches!(package.ecosystem, Ecosystem::Go | Ecosystem::Rust)
        && inventory.packages.iter().any(|it| it.path == package.path && is(url, inventory, it))
}

/// Returns whether a package URL matches this package. Omitted parts, such as the version, match anything. The
/// architecture is ignored, because distributions build the same source for all of them.
fn is(url: &PackageUrl<'_>, inventory: &Inventory, package: &Package) -> bool {
    let qualifier = |key: &str| url.qualifiers().get(key).map(AsRef::<str>::as_ref);
    let (name, version) = match &package.source {
        Some((name, version)) if qualifier("arch") == Some("source") => (name, version),
        _ => (&package.name, &package.version),
    };
    let is_version = url.version().is_none_or(|it| it == version);
    let namespace = url.namespace();
    let is_name = match package.ecosystem {
        Ecosystem::Alpine | Ecosystem::Debian | Ecosystem::Rpm => {
            let distribution = inventory.distribution.as_ref();
            let is_release = qualifier("distro").is_none_or(|distro| {
                distribution.is_some_and(|(id, release)| {
                    let rest = distro.strip_prefix(&format!("{id}-{release}"));
                    rest.is_some_and(|it| it.is_empty() || it.starts_with('.'))
                })
            });
            is_release && url.name() == name && namespace == distribution.map(|it| it.0.as_str())
        }
        Ecosystem::Go | Ecosystem::Rust => {
            let whole = match namespace {
                None => url.name().to_owned(),
                Some(namespace) => format!("{namespace}/{}", url.name()),
            };
            // Package URLs have Go module paths in lower case.
            whole.eq_ignore_ascii_case(name)
        }
    };
    url.ty() == package.ecosystem.url_type() && is_name && is_version
}
