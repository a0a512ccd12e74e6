//! The SBOM of each package (CycloneDX 1.6). The release binary scans its own image; all packages hold that binary.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use super::{Package, VERSION, sum};
use crate::architecture::Architecture;
use crate::shell;

/// Lists the components of the image for one architecture, using the binary `own`.
pub(super) fn list(own: &Path, image: &Path, architecture: Architecture) -> Result<Value, String> {
    let mut list = Command::new(own);
    list.args(["images", "list", "--output", "json", "--platform"]);
    list.arg(format!("linux/{}", architecture.short())).arg(format!("oci:{}", image.display()));
    let said = shell::output(&mut list)?;
    serde_json::from_slice(&said).map_err(|error| format!("the list of {own:?}: {error}"))
}

/// Returns the SBOM of a package, given one component list per architecture.
pub(super) fn for_package(lists: &[&Value], (name, bytes): &Package) -> Result<Package, String> {
    let mut document = lists.first().copied().cloned().unwrap_or_default();
    let mut components: Vec<Value> = Vec::new();
    for listed in lists.iter().filter_map(|list| list["components"].as_array()).flatten() {
        let mut component = listed.clone();
        if let Some(fields) = component.as_object_mut() {
            // These give the binary's path in the image.
            fields.remove("properties");
        }
        if !components.contains(&component) {
            components.push(component);
        }
    }
    if components.is_empty() {
        return Err(format!("cannot create the SBOM of {name}: no components found"));
    }
    document["components"] = components.into();
    if let Some(metadata) = document["metadata"].as_object_mut() {
        // The image has no timestamp either.
        metadata.remove("timestamp");
    }
    document["metadata"]["component"] = json!({
        "type": "file",
        "name": name,
        "version": VERSION,
        "hashes": [{"alg": "SHA-256", "content": sum(bytes)}],
    });
    Ok((format!("{name}.cdx.json"), format!("{document:#}\n").into_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_two_architectures_have_in_common_is_listed_once() {
        let list = |names: &[&str]| {
            let component = |name| json!({"name": name, "properties": [{"name": "path"}]});
            json!({"components": names.iter().map(component).collect::<Vec<_>>()})
        };
        let package = ("image.tar".to_owned(), Vec::new());
        let (name, document) =
            for_package(&[&list(&["a", "b"]), &list(&["b", "c"])], &package).unwrap();
        assert_eq!(name, "image.tar.cdx.json");
        let document: Value = serde_json::from_slice(&document).unwrap();
        assert_eq!(document["components"], json!([{"name": "a"}, {"name": "b"}, {"name": "c"}]));
        assert_eq!(document["metadata"]["component"]["name"], "image.tar");
        assert!(for_package(&[&list(&[])], &package).is_err());
    }
}
