//! Converts an image's inventory to and from a CycloneDX 1.6 SBOM in JSON
//! (<https://cyclonedx.org/docs/1.6/json/>).

use jiff::Timestamp;
use packageurl::PackageUrl;
use serde_json::{Value, json};

use crate::inventory::{Ecosystem, Inventory, Package};

/// Properties for data without a CycloneDX field: the file that lists a package, its source package and version, and
/// why a file was not read.
const PATH: &str = "vaultyard:path";
const SOURCE: &str = "vaultyard:source";
const SOURCE_VERSION: &str = "vaultyard:source-version";
const UNREAD: &str = "vaultyard:unread";
/// The ecosystem of a package whose name is not valid in a package URL.
const ECOSYSTEM: &str = "vaultyard:ecosystem";

/// An error parsing an SBOM.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not a valid CycloneDX SBOM: {0}; scan the image again")]
pub struct NoInventory(&'static str);

/// Builds the SBOM. It omits the functions of binaries; see [`Inventory::functions_to_bytes`].
pub fn write(inventory: &Inventory, now: Timestamp) -> Value {
    let Inventory { image, distribution, packages, unread } = inventory;
    let mut components = Vec::with_capacity(packages.len() + unread.len() + 1);
    if let Some((name, version)) = distribution {
        components.push(json!({"type": "operating-system", "name": name, "version": version}));
    }
    components.extend(packages.iter().map(|package| component(package, distribution.as_ref())));
    components.extend(unread.iter().map(
        |(path, why)| json!({"type": "file", "name": path, "properties": [property(UNREAD, why)]}),
    ));
    let mut metadata = json!({
        "timestamp": now.to_string(),
        "tools": {"components": [{"type": "application", "name": "vaultyard"}]},
    });
    if let Some(image) = image {
        metadata["component"] = json!({
            "type": "container",
            "name": "image",
            "version": image.to_string(),
            "hashes": [{"alg": "SHA-256", "content": image.hex()}],
        });
    }
    json!({
        "$schema": "http://cyclonedx.org/schema/bom-1.6.schema.json",
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "version": 1,
        "metadata": metadata,
        "components": components,
    })
}

fn property(name: &str, value: &str) -> Value {
    json!({"name": name, "value": value})
}

fn component(package: &Package, distribution: Option<&(String, String)>) -> Value {
    let Package { name, version, source, path, .. } = package;
    let mut properties = vec![property(PATH, path)];
    if let Some((source, version)) = source {
        properties.push(property(SOURCE, source));
        properties.push(property(SOURCE_VERSION, version));
    }
    let url = package_url(package, distribution).ok();
    if url.is_none() {
        properties.push(property(ECOSYSTEM, package.ecosystem.url_type()));
    }
    let mut component = json!({
        "type": "library",
        "name": name,
        "version": version,
        "properties": properties,
    });
    if let Some(url) = url {
        component["purl"] = url.into();
    }
    component
}

/// Returns the package URL (package-url/purl-spec, types `apk`, `deb`, `rpm`, `golang`, `cargo`).
fn package_url(
    package: &Package,
    distribution: Option<&(String, String)>,
) -> Result<String, packageurl::Error> {
    let Package { ecosystem, name, version, source, .. } = package;
    let (folder, last) = match ecosystem {
        Ecosystem::Go => name.rsplit_once('/').unwrap_or(("", name)),
        _ => ("", name.as_str()),
    };
    let mut url = PackageUrl::new(ecosystem.url_type(), last)?;
    if !folder.is_empty() {
        url.with_namespace(folder)?;
    }
    let mut plain = version.as_str();
    if *ecosystem == Ecosystem::Rpm
        && let Some((epoch, rest)) = version.split_once(':')
    {
        url.add_qualifier("epoch", epoch)?;
        plain = rest;
    }
    // Go reports `(devel)` for an unknown version.
    if !version.is_empty() && version != "(devel)" {
        url.with_version(plain)?;
    }
    if matches!(ecosystem, Ecosystem::Alpine | Ecosystem::Debian | Ecosystem::Rpm) {
        let (id, release) = distribution.map_or(("", ""), |(id, release)| (id, release));
        let vendor = match (ecosystem, id) {
            (Ecosystem::Alpine, "") => "alpine",
            (Ecosystem::Debian, "") => "debian",
            (_, "") => "rpm",
            // The vendor's name, not that of its distribution.
            (_, "rhel") => "redhat",
            _ => id,
        };
        url.with_namespace(vendor)?;
        if !id.is_empty() {
            let both = if release.is_empty() { id.to_owned() } else { format!("{id}-{release}") };
            url.add_qualifier("distro", both)?;
        }
        // `upstream` is not in the specification, but syft and grype read it.
        let another = |it: &&(String, String)| {
            *ecosystem == Ecosystem::Rpm || (&it.0, &it.1) != (name, version)
        };
        if let Some((source, built)) = source.as_ref().filter(another) {
            let upstream = match (ecosystem, built == version) {
                (Ecosystem::Rpm, _) => format!("{source}-{built}.src.rpm"),
                (_, true) => source.clone(),
                (_, false) => format!("{source}@{built}"),
            };
            url.add_qualifier("upstream", upstream)?;
        }
    }
    Ok(url.to_string())
}

/// Parses an SBOM into an inventory without functions. From another tool's SBOM, it reads the components that have a
/// supported package URL type.
///
/// # Errors
/// Fails if the document is not a CycloneDX SBOM.
pub fn read(document: &Value) -> Result<Inventory, NoInventory> {
    if document["bomFormat"] != "CycloneDX" {
        return Err(NoInventory("`bomFormat` is not CycloneDX"));
    }
    let components = match &document["components"] {
        Value::Null => &[][..],
        Value::Array(components) => components,
        _ => return Err(NoInventory("`components` is not an array")),
    };
    let image = &document["metadata"]["component"]["version"];
    let mut found = Inventory { image: text(image).parse().ok(), ..Inventory::default() };
    for component in components {
        let (name, version) = (text(&component["name"]), text(&component["version"]));
        let property = |wanted: &str| {
            let all = component["properties"].as_array()?;
            let right = all.iter().find(|it| it["name"] == wanted)?;
            Some(text(&right["value"]).to_owned())
        };
        if component["type"] == "operating-system" {
            found.distribution = Some((name.to_owned(), version.to_owned()));
        } else if let Some(why) = property(UNREAD) {
            found.unread.push((name.to_owned(), why));
        } else if let Some(ecosystem) =
            ecosystem(text(&component["purl"]), property(ECOSYSTEM).as_deref())
        {
            found.packages.push(Package {
                ecosystem,
                name: name.to_owned(),
                version: version.to_owned(),
                source: property(SOURCE).zip(property(SOURCE_VERSION)),
                path: property(PATH).unwrap_or_default(),
                functions: None,
                origin: crate::inventory::Origin::Release,
            });
        }
    }
    found.packages.sort_unstable();
    found.unread.sort_unstable();
    Ok(found)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn ecosystem(url: &str, given: Option<&str>) -> Option<Ecosystem> {
    use Ecosystem::{Alpine, Debian, Go, Rpm, Rust};
    let named = url.strip_prefix("pkg:").and_then(|it| it.split('/').next()).or(given)?;
    [Alpine, Debian, Rpm, Go, Rust].into_iter().find(|it| it.url_type() == named)
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultyard_registry::digest::Digest;

    fn package(ecosystem: Ecosystem, name: &str, version: &str, source: Option<&str>) -> Package {
        let source = source.map(|it| (it.to_owned(), version.to_owned()));
        let (name, version, path) = (name.to_owned(), version.to_owned(), "a/b".to_owned());
        Package {
            ecosystem,
            name,
            version,
            source,
            path,
            functions: None,
            origin: crate::inventory::Origin::Release,
        }
    }

    fn inventory() -> Inventory {
        Inventory {
            image: Some(Digest::compute(b"")),
            distribution: Some(("debian".to_owned(), "12".to_owned())),
            packages: vec![
                package(Ecosystem::Debian, "libssl3", "3.0.17-1~deb12u2", Some("openssl")),
                package(Ecosystem::Debian, "libstdc++6", "1:12.2+b1", None),
                package(Ecosystem::Rpm, "bind", "32:9.16-1.el9", None),
                package(
                    Ecosystem::Go,
                    "github.com/BurntSushi/toml/v2",
                    "v2.0.0+incompatible",
                    None,
                ),
                package(Ecosystem::Go, "stdlib", "1.26.4", None),
                package(Ecosystem::Go, "tool", "(devel)", None),
                package(Ecosystem::Rust, "serde", "1.0.228", None),
            ],
            unread: vec![("usr/bin/a: b".to_owned(), "damaged".to_owned())],
        }
    }

    #[test]
    fn an_inventory_round_trips() {
        let found = inventory();
        let document = write(&found, Timestamp::UNIX_EPOCH);
        assert_eq!(read(&document), Ok(found.clone()));
        let text = document.to_string();
        assert_eq!(text, write(&found, Timestamp::UNIX_EPOCH).to_string());
        assert!(read(&json!({})).is_err());
    }

    #[test]
    fn package_names_follow_the_package_url_specification() {
        let document = write(&inventory(), Timestamp::UNIX_EPOCH);
        let components = document["components"].as_array().unwrap();
        let urls: Vec<_> = components.iter().filter_map(|it| it["purl"].as_str()).collect();
        assert_eq!(
            urls,
            [
                "pkg:deb/debian/libssl3@3.0.17-1~deb12u2?distro=debian-12&upstream=openssl",
                "pkg:deb/debian/libstdc%2B%2B6@1:12.2%2Bb1?distro=debian-12",
                "pkg:rpm/debian/bind@9.16-1.el9?distro=debian-12&epoch=32",
                "pkg:golang/github.com/burntsushi/toml/v2@v2.0.0%2Bincompatible",
                "pkg:golang/stdlib@1.26.4",
                "pkg:golang/tool",
                "pkg:cargo/serde@1.0.228",
            ]
        );
    }
}
