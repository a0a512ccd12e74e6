//! Checks the release image against the default policy: no known vulnerability that has a fix.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::architecture::Architecture;
use crate::shell;

/// The advisory source that applies to the binary.
const SOURCE: &str = "crates.io";

/// Checks the image with the binary `own`, and returns a summary. Fails if the image is rejected.
pub(super) fn check(own: &Path, image: &Path) -> Result<&'static str, String> {
    let folder = image.parent().unwrap_or(image);
    let ask = |words: &[&str]| {
        // Run in a directory with no document, so that no custom policy applies.
        shell::output(Command::new(own).current_dir(folder).arg("images").args(words))
    };
    let known = ask(&["advisories", "list", "--output", "json"])?;
    let known: Vec<Value> = serde_json::from_slice(&known)
        .map_err(|error| format!("cannot parse the list of advisories: {error}"))?;
    if !known.iter().any(|it| it["source"] == SOURCE) {
        return Ok(
            "not checked for known vulnerabilities: `vaultyard images advisories update crates.io` fetches them",
        );
    }
    let image = format!("oci:{}", image.display());
    for architecture in Architecture::ALL {
        let platform = format!("linux/{}", architecture.short());
        ask(&["check", &image, "--platform", &platform])?;
    }
    Ok("checked for known vulnerabilities")
}
