//! Release provenance: an in-toto statement about all release files (<https://slsa.dev/spec/v1.0/provenance>).
//! It has no timestamps, so it is the same for the same commit and compilers.

use std::process::Command;

use serde_json::{Value, json};

use super::{Package, VERSION, sum};
use crate::shell::{self, fault};

/// The build type and builder ID.
const RELEASE: &str = "urn:vaultyard:make-release";

/// The statement about these files.
pub(super) fn for_packages(packages: &[Package]) -> Result<Package, String> {
    let mut inputs: Vec<_> = commit().into_iter().collect();
    // The lock file lists every crate with its checksum.
    for file in ["Cargo.lock", "rust-toolchain.toml"] {
        let path = shell::root().join(file);
        let bytes = std::fs::read(&path).map_err(|error| fault(&path, &error))?;
        inputs.push(json!({"name": file, "digest": {"sha256": sum(&bytes)}}));
    }
    let subject = |(name, bytes): &Package| json!({"name": name, "digest": {"sha256": sum(bytes)}});
    let statement = json!({
        "_type": "https://in-toto.io/Statement/v1",
        "subject": packages.iter().map(subject).collect::<Vec<_>>(),
        "predicateType": "https://slsa.dev/provenance/v1",
        "predicate": {
            "buildDefinition": {
                "buildType": RELEASE,
                "externalParameters": {"version": VERSION},
                "resolvedDependencies": inputs,
            },
            "runDetails": {
                "builder": {"id": RELEASE, "version": {
                    "rustc": version("rustc")?,
                    "cc": version("cc")?,
                }},
            },
        },
    });
    Ok((format!("vaultyard-{VERSION}-provenance.json"), format!("{statement:#}\n").into_bytes()))
}

/// Returns the commit, or `None` for sources without git history.
fn commit() -> Option<Value> {
    let git = |words: &[&str]| {
        let said =
            shell::output(Command::new("git").current_dir(shell::root()).args(words)).ok()?;
        Some(String::from_utf8_lossy(&said).trim().to_owned())
    };
    let commit = git(&["rev-parse", "HEAD"])?;
    let changed = !git(&["status", "--porcelain", "--untracked-files=no"])?.is_empty();
    let mut source = json!({"name": "source", "digest": {"gitCommit": commit}});
    if changed {
        source["annotations"] = json!({"changedSinceCommit": true});
    }
    Some(source)
}

/// Returns a compiler's version string.
fn version(compiler: &str) -> Result<String, String> {
    let mut asked = Command::new(compiler);
    let said = shell::output(asked.current_dir(shell::root()).arg("--version"))?;
    Ok(String::from_utf8_lossy(&said).lines().next().unwrap_or_default().to_owned())
}
