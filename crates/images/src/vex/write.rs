//! Writes statements for other scanners about vulnerabilities whose functions are not in the image's binaries.

use std::collections::BTreeMap;

use jiff::Timestamp;
use packageurl::PackageUrl;
use serde::Serialize;

use super::{CONTEXT, Justification, Status};
use crate::finding::Finding;
use crate::inventory::Ecosystem;
use vaultyard_registry::digest::Digest;

/// The author, image and time of a document.
#[derive(Debug, Clone, Copy)]
pub struct Origin<'a> {
    /// The author's name and contact address.
    pub author: &'a str,
    /// The last part of the image's repository: `openbao`.
    pub name: &'a str,
    /// The digest of the image's manifest.
    pub image: Digest,
    /// The time of the scan.
    pub at: Timestamp,
}

#[derive(Serialize)]
struct Document<'a> {
    #[serde(rename = "@context")]
    context: &'a str,
    #[serde(rename = "@id")]
    id: String,
    author: &'a str,
    timestamp: Timestamp,
    version: u32,
    tooling: &'a str,
    statements: Vec<VexOutput<'a>>,
}

#[derive(Serialize)]
struct VexOutput<'a> {
    vulnerability: Vulnerability<'a>,
    products: [Product<'a>; 1],
    status: Status,
    justification: Justification,
}

#[derive(Serialize)]
struct Vulnerability<'a> {
    name: &'a str,
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    aliases: &'a [String],
}

#[derive(Serialize)]
struct Product<'a> {
    #[serde(rename = "@id")]
    id: &'a str,
    subcomponents: Vec<Part>,
}

#[derive(Serialize)]
struct Part {
    #[serde(rename = "@id")]
    id: String,
}

/// Returns a document with a statement for each vulnerability whose function is in none of the image's binaries, or
/// `None` if there are none. The output is deterministic.
pub fn write(origin: &Origin<'_>, findings: &[Finding]) -> Option<Vec<u8>> {
    // Other scanners do not distinguish binaries, so a package qualifies only if no copy of it has the function.
    let mut parts: BTreeMap<(&str, &str), Vec<&Finding>> = BTreeMap::new();
    for finding in findings {
        parts.entry((&finding.id, &finding.package.name)).or_default().push(finding);
    }
    parts.retain(|_, all| all.iter().all(|it| it.reachable == Some(false)));
    let mut product = PackageUrl::new("oci", origin.name).ok()?;
    product.with_version(origin.image.to_string()).ok()?;
    let product = product.to_string();
    let statements: Vec<_> = parts
        .values()
        .filter_map(|all| {
            let finding = all.first()?;
            let mut packages: Vec<_> = all.iter().filter_map(|it| url(it)).collect();
            packages.sort_unstable();
            packages.dedup();
            let subcomponents = packages.into_iter().map(|id| Part { id }).collect();
            Some(VexOutput {
                vulnerability: Vulnerability { name: &finding.id, aliases: &finding.aliases },
                products: [Product { id: &product, subcomponents }],
                status: Status::NotAffected,
                justification: Justification::VulnerableCodeNotPresent,
            })
        })
        .collect();
    if statements.is_empty() {
        return None;
    }
    // Derive the id from the content, as go-vex does.
    let said = serde_json::to_vec(&(origin.author, origin.at, &statements)).ok()?;
    let id = format!("https://openvex.dev/docs/public/vex-{}", Digest::compute(&said).hex());
    serde_json::to_vec_pretty(&Document {
        context: CONTEXT,
        id,
        author: origin.author,
        timestamp: origin.at,
        version: 1,
        tooling: "vaultyard",
        statements,
    })
    .ok()
}

fn url(finding: &Finding) -> Option<String> {
    let package = &finding.package;
    let (namespace, name) = match package.name.rsplit_once('/') {
        Some((namespace, name)) => (Some(namespace), name),
        None => (None, package.name.as_str()),
    };
    let mut url = PackageUrl::new(package.ecosystem.url_type(), name).ok()?;
    if let Some(namespace) = namespace {
        url.with_namespace(namespace).ok()?;
    }
    // Scanners format the standard library's version differently. A statement without one covers all versions.
    if !(package.ecosystem == Ecosystem::Go && package.name == "stdlib") {
        url.with_version(package.version.as_str()).ok()?;
    }
    Some(url.to_string())
}
